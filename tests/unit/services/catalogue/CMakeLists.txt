kadenza_test(catalogue_test SANITIZED
  SOURCES amendment_test.cpp catalogue_test.cpp credits_test.cpp date_added_test.cpp merge_test.cpp paging_test.cpp record_store_test.cpp
          integrity_test.cpp song_format_test.cpp
  THREADED database_test.cpp
  LINK kadenza_services_catalogue kadenza_distributed_messages)
target_include_directories(catalogue_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
