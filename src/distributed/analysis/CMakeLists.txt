kadenza_proto(kadenza_proto_analysis COLD analysis.proto)

kadenza_library(kadenza_distributed_analysis COLD
  SOURCES shared_analysis.cpp sound_exchange.cpp
  LINK kadenza_distributed_cluster kadenza_distributed_messages kadenza_distributed_placement kadenza_proto_analysis
       kadenza_services_library kadenza_core)
