kadenza_test(interface_test
  SOURCES
    cluster_test.cpp command_line_test.cpp commands_test.cpp network_test.cpp rendering_test.cpp restore_target_test.cpp
    settings_test.cpp song_file_test.cpp sudo_advice_test.cpp upload_test.cpp
    ../middleware/client_test.cpp ../middleware/download_test.cpp ../middleware/endpoint_test.cpp ../middleware/extent_test.cpp
    ../middleware/failover_test.cpp ../middleware/hostile_server_test.cpp ../middleware/node_book_test.cpp
    ../middleware/node_memory_test.cpp ../middleware/proxy/forwarding_test.cpp ../middleware/proxy/spool_test.cpp
    ../middleware/retry_test.cpp ../middleware/tls_test.cpp ../middleware/token_store_test.cpp ../net/fetch_test.cpp
  LINK
    kadenza_interface kadenza_middleware)
target_compile_definitions(interface_test PRIVATE KADENZA_UPLOAD_NAMES="${CMAKE_CURRENT_SOURCE_DIR}/upload_names.json")
