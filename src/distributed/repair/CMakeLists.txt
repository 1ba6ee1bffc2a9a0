kadenza_proto(kadenza_proto_repair repair.proto)

kadenza_library(kadenza_distributed_repair
  SOURCES branch.cpp comparison.cpp custody.cpp declined_copies.cpp deleted_copies.cpp duties.cpp fetcher.cpp hand_over.cpp held_copies.cpp lanes.cpp
          mender.cpp occasions.cpp pace.cpp promises.cpp referenced_copies.cpp repair_messages.cpp
          retention.cpp row_cursor.cpp scrubber.cpp song_handoff.cpp song_repair.cpp
  LINK kadenza_distributed_messages kadenza_distributed_placement kadenza_distributed_replication
       kadenza_proto_repair kadenza_services_catalogue kadenza_services_scrub kadenza_core)
