kadenza_test(folders_test SOURCES coverage_test.cpp walk_test.cpp LINK kadenza_services_folders)
target_include_directories(folders_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
