kadenza_test(importing_test SANITIZED
  SOURCES importing/library_index_test.cpp importing/readers_test.cpp
  LINK kadenza_rules_import_readers)

kadenza_test(import_merge_test
  SOURCES importing/merge_test.cpp
  LINK kadenza_rules_importing kadenza_services_library kadenza_services_listeners fmt)
target_include_directories(import_merge_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(import_merge_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(import_merge_test kadenza-media)

kadenza_test(ingest_test SANITIZED
  SOURCES ingest/cue_sheet_test.cpp ingest/encoding_test.cpp ingest/ignore_rules_test.cpp ingest/recordings_test.cpp
    scanning/directory_reader_test.cpp scanning/playlist_paths_test.cpp scanning/playlist_queue_test.cpp
    smart/fields_test.cpp
  LINK kadenza_rules_smart kadenza_rules_ingest kadenza_rules_scanning fmt)
target_include_directories(ingest_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
