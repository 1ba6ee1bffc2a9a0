kadenza_test(folders_test SOURCES coverage_test.cpp walk_test.cpp LINK kadenza_services_folders)
target_include_directories(folders_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)

kadenza_test(folder_scan_test SANITIZED SOURCES backup_test.cpp changes_test.cpp damage_test.cpp holds_test.cpp scan_test.cpp LINK kadenza_services_folders kadenza_services_library)
target_include_directories(folder_scan_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(folder_scan_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(folder_scan_test kadenza-media)
