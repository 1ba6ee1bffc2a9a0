kadenza_library(kadenza_services_attic COLD
  SOURCES follower.cpp journal_file.cpp keeper.cpp retention.cpp
  LINK kadenza_services_blobs kadenza_services_folders kadenza_rules_journal kadenza_core fmt)
