kadenza_test(operations_test
  SOURCES checks_test.cpp diagnosis_test.cpp folder_findings_test.cpp library_folders_test.cpp pending_test.cpp problem_list_test.cpp
          publisher_test.cpp store_test.cpp
  LINK kadenza_operations)
target_include_directories(operations_test PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(operations_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(operations_test kadenza-media)
