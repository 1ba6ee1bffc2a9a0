kadenza_library(kadenza_services_file_lists
  SOURCES file_lists.cpp shards.cpp versions.cpp
  LINK kadenza_services_document kadenza_rules_ingest kadenza_core fmt)
