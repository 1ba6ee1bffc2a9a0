kadenza_proto(kadenza_proto_documents documents.proto LINK kadenza_proto_repair)

# Steps and views of the RPCs: pure, and apart so that their fuzzer needs no network to be built.
kadenza_library(kadenza_distributed_document
  SOURCES steps.cpp view.cpp
  LINK kadenza_services_document kadenza_proto_documents kadenza_core fmt)

kadenza_library(kadenza_distributed_documents COLD
  SOURCES copies.cpp document_backup.cpp document_handoff.cpp document_repair.cpp documents.cpp large_states.cpp read_proof.cpp
  LINK kadenza_distributed_document kadenza_distributed_messages kadenza_distributed_placement kadenza_distributed_repair
       kadenza_distributed_catalogue kadenza_services_documents kadenza_core)
