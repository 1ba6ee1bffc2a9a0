kadenza_proto(kadenza_proto_crdt crdt.proto)

kadenza_library(kadenza_services_crdt
  SOURCES add_wins_set.cpp codec.cpp final_map.cpp lww_map.cpp ordered_list.cpp position.cpp stamp.cpp
  LINK kadenza_core kadenza_proto_crdt)
