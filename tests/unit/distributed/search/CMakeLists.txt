kadenza_test(cluster_search_test
  SOURCES cover_test.cpp
  LINK kadenza_distributed_search)
