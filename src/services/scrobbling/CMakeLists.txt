find_package(Boost 1.81 REQUIRED COMPONENTS json)

kadenza_library(kadenza_services_scrobbling COLD
  SOURCES connections.cpp lastfm.cpp listenbrainz.cpp protocol.cpp queue.cpp scrobbler.cpp sender.cpp track.cpp
  LINK kadenza_core kadenza_services_accounts kadenza_services_catalogue Boost::json fmt)
