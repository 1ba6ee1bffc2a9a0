kadenza_test(replication_test SANITIZED SOURCES claims_test.cpp further_copies_test.cpp holder_test.cpp lost_winners_test.cpp row_queue_test.cpp
                 slow_link_test.cpp upload_test.cpp LINK kadenza_distributed kadenza_sim_stores)
target_include_directories(replication_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
kadenza_test(corrections_test SOURCES corrections_test.cpp stale_corrections_test.cpp LINK kadenza_sim_library TIMEOUT 600)
