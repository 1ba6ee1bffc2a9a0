kadenza_test(kademlia_test SANITIZED
  SOURCES codec_test.cpp distance_test.cpp endpoint_test.cpp limits_test.cpp lookup_test.cpp node_test.cpp
    request_book_test.cpp routing_table_test.cpp rtt_test.cpp size_estimate_test.cpp transcript.cpp transcript_test.cpp
  LINK kadenza_distributed_kademlia)
target_compile_definitions(kademlia_test PRIVATE KADENZA_SCRIPTS="${CMAKE_SOURCE_DIR}/tests/script")
