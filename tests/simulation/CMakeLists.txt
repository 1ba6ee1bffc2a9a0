# simulation_test(LABEL NAME COMMAND...)
function(simulation_test label name)
  add_test(NAME simulation_${name} COMMAND ${ARGN})
  set_tests_properties(simulation_${name} PROPERTIES TIMEOUT 1200 LABELS ${label})
endfunction()

# ./test sample. Sanitized, the simulator is several times slower.
if(KADENZA_SANITIZE)
  simulation_test(sample sample_swarm kadenza-sim seeds --from 1001 --count 4 --nodes 100)
  simulation_test(sample sample_library kadenza-sim libraries --from 1001 --count 4)
  simulation_test(sample sample_sessions kadenza-sim sessions --seed 1002 --count 2)
else()
  simulation_test(sample sample_swarm kadenza-sim seeds --from 1 --count 1 --nodes 300)
  simulation_test(sample sample_library kadenza-sim libraries --from 1 --count 1)
  simulation_test(sample sample_sessions kadenza-sim sessions --seed 1 --count 1)
endif()

# ./test scenarios
simulation_test(scenarios more_swarms kadenza-sim seeds --from 2 --count 7 --nodes 300)
simulation_test(scenarios more_libraries kadenza-sim libraries --from 2 --count 5)
simulation_test(scenarios more_sessions kadenza-sim sessions --seed 2 --count 5)
foreach(scenario homes cancelled-drain replication conflicts failing-disks cut-off absence wrong-clocks folders search zones)
  simulation_test(scenarios ${scenario} kadenza-sim library --seed 1 --scenario ${scenario})
endforeach()
# 70: the last playable version of a song outlives its hold. 232: only a laptop has an intact copy.
# 365: an upload loses its id after a replica stored it. 842: a leased file is overwritten in its folder.
# 122: a song's cover is lost everywhere. 329 and 526: a folder is on a full extra replica. 703: a distant node hands off many documents.
# 668: a laptop writes just after a replica has returned. 985: a listener's plays arrive long after their head.
# 379: a crash keeps a moved file off the file list, and it is deleted before its backup.
foreach(seed 70 122 232 329 365 379 526 668 703 842 985)
  simulation_test(scenarios seed_${seed} kadenza-sim library --seed ${seed})
endforeach()
simulation_test(scenarios same_twice ${CMAKE_CURRENT_SOURCE_DIR}/same_twice.py $<TARGET_FILE:kadenza-sim>)

# ./test simulate. Several processes share the seeds.
foreach(half 1 2)
  simulation_test(simulation swarm_${half} kadenza-sim seeds --from ${half} --count 100 --step 2 --nodes 300)
endforeach()
foreach(first RANGE 1 1000 125)
  simulation_test(simulation library_${first} kadenza-sim libraries --from ${first} --count 125)
endforeach()
foreach(first 1 101)
  simulation_test(simulation sessions_${first} kadenza-sim sessions --seed ${first} --count 100)
endforeach()
set(session_bugs 1 2 3)
set(session_violations "devices disagree" "playback jumps after a crash" "was applied twice")
foreach(bug violation IN ZIP_LISTS session_bugs session_violations)
  simulation_test(simulation sessions_bug_${bug} kadenza-sim sessions --bug ${bug} --count 12)
  set_tests_properties(simulation_sessions_bug_${bug} PROPERTIES PASS_REGULAR_EXPRESSION "${violation}")
endforeach()
simulation_test(simulation balance ${CMAKE_CURRENT_SOURCE_DIR}/balance.py $<TARGET_FILE:kadenza-sim>)
# Too many nodes for each to know all others.
simulation_test(simulation large_search kadenza-sim search --nodes 200 --json)
set_tests_properties(simulation_large_search PROPERTIES PASS_REGULAR_EXPRESSION "\"partial\":0}")
if(KADENZA_PLANTED_BUGS)
  simulation_test(planted planted_bugs ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.py $<TARGET_FILE:kadenza-sim>)
endif()
