kadenza_test(streaming_test SANITIZED
  SOURCES demand_test.cpp hedge_test.cpp remote_songs_test.cpp source_book_test.cpp
  LINK kadenza_distributed_streaming kadenza_sim_engine)
