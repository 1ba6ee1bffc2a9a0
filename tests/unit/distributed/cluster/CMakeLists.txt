kadenza_test(cluster_test
  SOURCES cluster_test.cpp
  LINK kadenza_distributed_cluster kadenza_sim_engine)
target_include_directories(cluster_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
