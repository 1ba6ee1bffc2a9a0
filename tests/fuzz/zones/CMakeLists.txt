# Single sources, so that the fuzzers' build needs neither a whole member nor the operations.
kadenza_fuzzer(zones_fuzz
  SOURCES zones_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/distributed/zones/site_record.cpp
          ${CMAKE_SOURCE_DIR}/src/distributed/zones/zones.cpp ${CMAKE_SOURCE_DIR}/src/operations/zones/own_marks.cpp
  LINK kadenza_distributed_cluster)
