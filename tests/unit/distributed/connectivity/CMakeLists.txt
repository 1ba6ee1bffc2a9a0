kadenza_test(connectivity_test
  SOURCES address_book_test.cpp port_mapper_test.cpp bandwidth_limiter_test.cpp
  LINK kadenza_distributed_connectivity)
