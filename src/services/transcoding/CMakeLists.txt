kadenza_library(kadenza_services_transcoding COLD
  SOURCES sandbox_transcoder.cpp song_reader.cpp transcode_cache.cpp transcode_stream.cpp
  LINK kadenza_services_media kadenza_core fmt)
