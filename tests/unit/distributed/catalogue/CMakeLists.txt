kadenza_test(shared_catalogue_test SANITIZED
  SOURCES shared_catalogue_test.cpp
  LINK kadenza_distributed_catalogue kadenza_sim_engine
  TIMEOUT 300)
target_include_directories(shared_catalogue_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
