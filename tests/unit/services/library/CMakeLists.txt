kadenza_test(scrub_test SOURCES scrub_test.cpp LINK kadenza_services_scrub)
target_include_directories(scrub_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)

kadenza_test(library_test SANITIZED
  THREADED burst_reads_test.cpp commit_gate_test.cpp
           early_probe_test.cpp referenced_songs_test.cpp local_library_test.cpp local_song_store_test.cpp
           short_calls_test.cpp upload_plan_test.cpp verified_chunks_test.cpp
  LINK kadenza_services_library kadenza_contract)
target_compile_definitions(library_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(library_test kadenza-media)
