kadenza_test(search_test
  SOURCES relaxed_test.cpp relevance_test.cpp replacement_test.cpp search_test.cpp shards_test.cpp text_test.cpp
  THREADED concurrency_test.cpp
  LINK kadenza_services_search)
target_include_directories(search_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
