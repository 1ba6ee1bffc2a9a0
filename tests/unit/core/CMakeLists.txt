kadenza_test(core_test SANITIZED
  SOURCES base32_test.cpp error_test.cpp file_system_test.cpp identity_test.cpp lru_cache_test.cpp message_test.cpp path_tags_test.cpp
          quota_test.cpp sha256_test.cpp song_test.cpp source_test.cpp
  THREADED await_on_test.cpp background_test.cpp spawn_test.cpp
  LINK kadenza_core fmt)

kadenza_test(importing_test SANITIZED
  SOURCES importing/library_index_test.cpp importing/readers_test.cpp
  LINK kadenza_core_import_readers)

kadenza_test(import_merge_test
  SOURCES importing/merge_test.cpp
  LINK kadenza_core_importing kadenza_services_library kadenza_services_listeners fmt)
target_include_directories(import_merge_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(import_merge_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(import_merge_test kadenza-media)

kadenza_test(ingest_test SANITIZED
  SOURCES ingest/cue_sheet_test.cpp ingest/encoding_test.cpp ingest/ignore_rules_test.cpp ingest/recordings_test.cpp
  LINK kadenza_core_ingest fmt)
