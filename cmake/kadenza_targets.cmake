# Short forms for the targets of this project.

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)

# Compiles a target with the precompiled header of Asio.
function(kadenza_precompile_asio name)
  target_precompile_headers(${name} REUSE_FROM kadenza_boost)
endfunction()

# kadenza_library(NAME SOURCES ... LINK ... [PRECOMPILED_ASIO])
# A static library of a folder of src/, or of the part of it that others need by itself.
function(kadenza_library name)
  cmake_parse_arguments(ARG "PRECOMPILED_ASIO" "" "SOURCES;LINK" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_LINK})
  if(ARG_PRECOMPILED_ASIO)
    kadenza_precompile_asio(${name})
  endif()
endfunction()

# kadenza_test(NAME [SOURCES ...] [THREADED ...] LINK ... [TIMEOUT SECONDS] [PRECOMPILED_ASIO])
# One GoogleTest executable, run by CTest as one test. THREADED: the files that test what several threads do; the thread
# sanitizer's build has these alone.
function(kadenza_test name)
  cmake_parse_arguments(ARG "PRECOMPILED_ASIO" "TIMEOUT" "SOURCES;THREADED;LINK" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  set(label unit)
  if(ARG_THREADED AND KADENZA_SANITIZE STREQUAL thread)
    set(ARG_SOURCES)
    set(label thread)
    add_dependencies(kadenza_thread_tests ${name})
  endif()
  add_executable(${name} ${ARG_SOURCES} ${ARG_THREADED})
  add_dependencies(kadenza_unit_tests ${name})
  target_link_libraries(${name} PRIVATE ${ARG_LINK} GTest::gtest GTest::gmock GTest::gtest_main)
  if(ARG_PRECOMPILED_ASIO)
    kadenza_precompile_asio(${name})
  endif()
  add_test(NAME ${name} COMMAND ${name} --gtest_brief=1)
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS ${label})
endfunction()
