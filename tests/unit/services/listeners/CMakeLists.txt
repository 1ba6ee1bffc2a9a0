kadenza_test(listeners_test SOURCES erasure_test.cpp import_lease_test.cpp listeners_test.cpp play_counts_test.cpp smart_playlists_test.cpp stale_node_test.cpp
  LINK kadenza_services_listeners)
target_include_directories(listeners_test PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests)
