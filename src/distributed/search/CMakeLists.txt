kadenza_proto(kadenza_proto_search search.proto)

kadenza_library(kadenza_distributed_search
  SOURCES cluster_search.cpp fan_out.cpp hit_messages.cpp merge.cpp shard_keeper.cpp shard_map.cpp
  LINK kadenza_distributed_catalogue kadenza_distributed_placement kadenza_distributed_repair kadenza_services_search
       kadenza_core kadenza_proto_search)
