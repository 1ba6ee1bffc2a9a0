kadenza_proto(kadenza_proto_catalogue catalogue.proto LINK kadenza_proto_song)

kadenza_library(kadenza_distributed_catalogue COLD
  SOURCES catalogue_service.cpp follower.cpp reconciler.cpp row_intake.cpp row_messages.cpp
          member_rows.cpp shared_catalogue.cpp
  LINK kadenza_distributed_catch_up kadenza_distributed_messages kadenza_distributed_placement kadenza_distributed_cluster
       kadenza_services_catalogue kadenza_core kadenza_proto_catalogue)
