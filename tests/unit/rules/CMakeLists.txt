kadenza_test(rules_test SANITIZED
  SOURCES
    importing/library_index_test.cpp importing/readers_test.cpp
    ingest/cue_sheet_test.cpp ingest/encoding_test.cpp ingest/ignore_rules_test.cpp ingest/recordings_test.cpp
    scanning/directory_reader_test.cpp scanning/playlist_paths_test.cpp scanning/playlist_queue_test.cpp smart/fields_test.cpp
  LINK
    kadenza_rules_import_readers kadenza_rules_ingest kadenza_rules_scanning kadenza_rules_smart)
