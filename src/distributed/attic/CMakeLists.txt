kadenza_proto(kadenza_proto_attic COLD attic.proto)

kadenza_library(kadenza_distributed_attic COLD
  SOURCES changed_documents.cpp cluster_journals.cpp
  LINK kadenza_distributed_member kadenza_proto_attic kadenza_services_attic kadenza_core)
