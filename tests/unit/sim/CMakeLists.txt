kadenza_test(sim_engine_test
  SOURCES calls_test.cpp engine_test.cpp memory_song_store_test.cpp network_test.cpp
  LINK kadenza_sim_engine kadenza_sim_stores)
kadenza_test(sim_listening_test
  SOURCES listening_test.cpp player_test.cpp swarm_lookups_test.cpp
  LINK kadenza_sim_listening)
kadenza_test(sim_cluster_test
  SOURCES file_ledger_test.cpp library_folders_test.cpp whole_cluster_test.cpp write_history_test.cpp
  LINK kadenza_sim_library TIMEOUT 600)
