kadenza_test(distributed_control_test
  SOURCES control_server_test.cpp
  LINK kadenza_distributed_control)
target_include_directories(distributed_control_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
