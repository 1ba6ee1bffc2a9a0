kadenza_test(placement_test
  SOURCES directory_test.cpp known_regions_test.cpp observed_peers_test.cpp order_test.cpp
  LINK kadenza_distributed_placement kadenza_sim_engine)
