kadenza_test(transfer_test SANITIZED SOURCES delta_test.cpp uplink_test.cpp LINK kadenza_distributed_transfer)
target_include_directories(transfer_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
