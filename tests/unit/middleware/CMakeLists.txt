kadenza_test(middleware_test
  SOURCES client_test.cpp download_test.cpp endpoint_test.cpp extent_test.cpp failover_test.cpp hostile_server_test.cpp
          node_book_test.cpp node_memory_test.cpp proxy/forwarding_test.cpp proxy/spool_test.cpp retry_test.cpp tls_test.cpp token_store_test.cpp
          ../net/fetch_test.cpp
  LINK kadenza_middleware)
target_include_directories(middleware_test PRIVATE ${PROJECT_SOURCE_DIR}/tests)
