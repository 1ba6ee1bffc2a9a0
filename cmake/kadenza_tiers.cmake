# Every target is compiled in one of four tiers (docs/design/decisions/build.md):
#
#   hot      search, the catalogue and the HTTP path, with KADENZA_HOT_FLAGS
#   cold     commands, and code that mostly waits for a disk or the network, with KADENZA_COLD_FLAGS
#   default  the rest of the program, and the simulator's engine
#   test     the unit tests, with KADENZA_TEST_FLAGS
#
# GCC forces the -O level of a precompiled header on every unit that uses it, without a warning. So each tier has its own.

set(KADENZA_HOT_FLAGS "" CACHE STRING "Compiler flags of the libraries marked HOT; empty: like the others")
set(KADENZA_COLD_FLAGS "" CACHE STRING "Compiler flags of the libraries marked COLD; empty: like the others")
set(KADENZA_TEST_FLAGS "" CACHE STRING "Compiler flags of the unit tests")

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)

# kadenza_tier(TIER FLAGS HEADER...)
function(kadenza_tier tier flags)
  set(empty ${CMAKE_BINARY_DIR}/empty.cpp)
  file(CONFIGURE OUTPUT ${empty} CONTENT "")
  add_library(kadenza_tier_${tier} STATIC EXCLUDE_FROM_ALL ${empty})
  target_precompile_headers(kadenza_tier_${tier} PRIVATE <core/boost_pch.hpp> ${ARGN})
  target_compile_options(kadenza_tier_${tier} PRIVATE ${flags})
  target_link_libraries(kadenza_tier_${tier} PRIVATE Boost::json fmt::fmt protobuf::libprotobuf)
endfunction()

function(kadenza_use_tier name tier)
  if(NOT TARGET kadenza_tier_${tier})
    set(tier default)
  endif()
  set_target_properties(${name} PROPERTIES KADENZA_TIER ${tier})
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${name} REUSE_FROM kadenza_tier_${tier})
  endif()
  # A precompiled header is valid only with the options and macros that it was made with.
  target_compile_options(${name} PRIVATE $<TARGET_PROPERTY:kadenza_tier_${tier},COMPILE_OPTIONS>)
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:kadenza_tier_${tier},COMPILE_DEFINITIONS>)
endfunction()

# Of a template's or an inline function's copies, the linker keeps the first. Linking a program's optimised libraries
# before everything else keeps them from calling the copy of a cold one.
function(kadenza_link_optimised_first program)
  get_target_property(pending ${program} LINK_LIBRARIES)
  while(pending)
    list(POP_FRONT pending target)
    if(TARGET ${target} AND NOT target IN_LIST seen)
      list(APPEND seen ${target})
      get_property(tier TARGET ${target} PROPERTY KADENZA_TIER)
      list(APPEND objects_${tier} $<TARGET_OBJECTS:${target}>)
      get_property(linked TARGET ${target} PROPERTY LINK_LIBRARIES)
      list(APPEND pending ${linked})
    endif()
  endwhile()
  target_sources(${program} PRIVATE ${objects_hot} ${objects_default} ${objects_cold})
endfunction()

kadenza_tier(default "")
if(KADENZA_HOT_FLAGS)
  kadenza_tier(hot "${KADENZA_HOT_FLAGS}")
endif()
if(KADENZA_COLD_FLAGS)
  kadenza_tier(cold "${KADENZA_COLD_FLAGS}")
endif()
