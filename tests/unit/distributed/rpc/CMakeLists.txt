kadenza_test(distributed_rpc_test
  SOURCES fair_places_test.cpp hostile_traffic_test.cpp kademlia_driver_test.cpp saved_contacts_test.cpp udp_seal_test.cpp udp_socket_test.cpp
  LINK kadenza_distributed_rpc)
target_include_directories(distributed_rpc_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)

kadenza_test(rpc_calls_test SANITIZED
  SOURCES calls/calls_test.cpp calls/grpc_client_test.cpp calls/grpc_form_test.cpp calls/refusals_test.cpp
  LINK kadenza_distributed_rpc)
target_include_directories(rpc_calls_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(rpc_calls_test PRIVATE
  KADENZA_GRPC_CLIENT="${CMAKE_CURRENT_SOURCE_DIR}/calls/grpc_client.py")
