kadenza_proto(kadenza_proto_document document.proto)

# What a document is, how two states merge, and their encoding. Pure.
kadenza_library(kadenza_services_document
  SOURCES codec.cpp document.cpp edit.cpp
  LINK kadenza_services_crdt kadenza_proto_document kadenza_core fmt)

kadenza_library(kadenza_services_documents
  SOURCES document_snapshots.cpp local_documents.cpp
  LINK kadenza_core kadenza_proto_sidecar kadenza_services_blobs kadenza_services_catalogue)
