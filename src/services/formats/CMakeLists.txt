kadenza_proto(kadenza_proto_song HOT song.proto)
kadenza_proto(kadenza_proto_sidecar sidecar.proto LINK kadenza_proto_song)

kadenza_library(kadenza_services_formats HOT
  SOURCES song_limits.cpp song_proto.cpp
  LINK kadenza_core kadenza_proto_song)
