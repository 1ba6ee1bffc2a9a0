kadenza_test(listening_test SANITIZED
  SOURCES commands_test.cpp notices_test.cpp sessions_test.cpp
  LINK kadenza_distributed_notices kadenza_services_listening kadenza_sim_engine)
target_include_directories(listening_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
