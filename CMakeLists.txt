cmake_minimum_required(VERSION 3.25)
project(kadenza VERSION 0.6.0 LANGUAGES C CXX)

if(NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  message(FATAL_ERROR "Kadenza needs a 64-bit system. On a Raspberry Pi, install the 64-bit edition of its OS.")
endif()

if(POLICY CMP0167)
  cmake_policy(SET CMP0167 NEW)  # Boost's own package files
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(kadenza_options)
include(kadenza_proto)
include(kadenza_targets)
include(kadenza_tiers)
include(kadenza_unity)

enable_testing()
add_subdirectory(web)
add_subdirectory(src)
add_subdirectory(sim EXCLUDE_FROM_ALL)
add_subdirectory(benchmarks EXCLUDE_FROM_ALL)
# ./run does not install GoogleTest; ./test does, and then adds the tests to the same build.
if(KADENZA_TESTS)
  find_package(GTest QUIET)
  if(GTest_FOUND)
    add_subdirectory(tests EXCLUDE_FROM_ALL)
  endif()
endif()
if(KADENZA_FUZZ)
  add_subdirectory(tests/fuzz)
  add_subdirectory(tests/lint)
endif()

kadenza_unify_all(${CMAKE_SOURCE_DIR})
