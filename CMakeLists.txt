cmake_minimum_required(VERSION 3.25)
project(kadenza VERSION 0.5.0 LANGUAGES C CXX)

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
include(kadenza_unity)

enable_testing()
add_subdirectory(src)
add_subdirectory(web)
add_subdirectory(sim)
if(KADENZA_TESTS)
  add_subdirectory(tests)
endif()
if(KADENZA_BENCH)
  add_subdirectory(benchmarks)
endif()
if(KADENZA_FUZZ)
  add_subdirectory(tests/fuzz)
  add_subdirectory(tests/lint)
endif()

kadenza_unify_all(${CMAKE_SOURCE_DIR})
