# Planted bugs (docs/design/simulation.md). Only the targets that include core/planted_bugs.hpp get the definition. The others
# are compiled as in the release, so the compiler cache has them.

# kadenza_plant_bugs(TARGET...), before kadenza_unify replaces their sources.
function(kadenza_plant_bugs)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS src/*.[ch]pp sim/*.[ch]pp tests/*.[ch]pp benchmarks/*.[ch]pp)
  # Any edit may add the include.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
  execute_process(
    COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/tests/lint/includers.py ${CMAKE_SOURCE_DIR}/src/core/planted_bugs.hpp ${files}
    OUTPUT_VARIABLE includers COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL "[^\n]+" includers "${includers}")
  foreach(target ${ARGN})
    get_target_property(sources ${target} SOURCES)
    get_target_property(source_dir ${target} SOURCE_DIR)
    foreach(source ${sources})
      get_filename_component(path ${source} ABSOLUTE BASE_DIR ${source_dir})
      if(path IN_LIST includers)
        target_compile_definitions(${target} PRIVATE KADENZA_PLANTED_BUGS)
        break()
      endif()
    endforeach()
  endforeach()
endfunction()
