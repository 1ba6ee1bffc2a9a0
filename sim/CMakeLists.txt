# The deterministic simulator: a library and the program kadenza-sim.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)

kadenza_library(kadenza_sim_engine
  SOURCES connections.cpp coroutines.cpp engine.cpp latency.cpp network.cpp
  LINK kadenza_core)
target_include_directories(kadenza_sim_engine PUBLIC ${CMAKE_SOURCE_DIR})

kadenza_library(kadenza_sim_stores
  SOURCES memory_references.cpp memory_song_store.cpp
  LINK kadenza_services_catalogue kadenza_sim_engine)

kadenza_library(kadenza_sim
  SOURCES balance.cpp kademlia_swarm.cpp measure.cpp population.cpp probes.cpp swarm_options.cpp swarm_run.cpp
  LINK kadenza_sim_engine kadenza_distributed_cluster kadenza_distributed_kademlia kadenza_distributed_placement
    fmt::fmt)

kadenza_library(kadenza_sim_lookups SOURCES swarm_lookups.cpp LINK kadenza_sim)

kadenza_library(kadenza_sim_library COLD
  SOURCES enrolled.cpp file_ledger.cpp idle.cpp lease_ledger.cpp library_checks.cpp library_documents.cpp library_faults.cpp library_options.cpp library_run.cpp library_work.cpp library_world.cpp
          member_process.cpp
  LINK kadenza_sim_lookups kadenza_sim_stores kadenza_distributed_member kadenza_distributed_membership
       kadenza_services_listeners)

target_sources(kadenza_sim_library PRIVATE
  library_accounts.cpp library_annotations.cpp library_clients.cpp library_corrections.cpp library_folders.cpp
  library_playlists.cpp library_search.cpp library_tracks.cpp memory_shard_index.cpp search_cost.cpp seeded_sodium.cpp visit.cpp write_history.cpp)

kadenza_library(kadenza_sim_listening COLD
  SOURCES listening.cpp listening_world.cpp player.cpp streaming_process.cpp
  LINK kadenza_sim_lookups kadenza_sim_stores kadenza_distributed_member)

kadenza_library(kadenza_sim_sessions COLD
  SOURCES session_run.cpp session_world.cpp
  LINK kadenza_sim_library kadenza_distributed_notices kadenza_services_listening)

add_executable(kadenza-sim library_command.cpp main.cpp)
target_link_libraries(kadenza-sim PRIVATE kadenza_sim kadenza_sim_library kadenza_sim_listening kadenza_sim_sessions CLI11::CLI11)
kadenza_use_tier(kadenza-sim cold)
