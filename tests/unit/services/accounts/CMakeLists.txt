kadenza_test(services_accounts_test
  SOURCES account_keys_test.cpp accounts_file_test.cpp backoff_test.cpp
  THREADED local_accounts_test.cpp sessions_test.cpp user_manager_test.cpp
  LINK kadenza_services_accounts)
target_include_directories(services_accounts_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
