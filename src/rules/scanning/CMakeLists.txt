kadenza_library(kadenza_rules_scanning
  SOURCES directory_reader.cpp file_status.cpp playlist_paths.cpp playlist_queue.cpp
  LINK kadenza_rules_ingest kadenza_rules_ingest_library)
