# Compiles every header as if by itself: header_chains.py says how, and does so again when a header has changed. The precompiled
# header halves the time, and Clang loads it sooner than GCC does; what it would hide, standard_includes.py finds.
set(folders src sim tests benchmarks web/include)
list(TRANSFORM folders REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.hpp")
file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${folders})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${headers} header_chains.py headers.py)
execute_process(
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/header_chains.py ${CMAKE_CURRENT_BINARY_DIR}/chains
  OUTPUT_VARIABLE units COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "[^\n]+" units ${units})
add_library(kadenza_headers_alone OBJECT EXCLUDE_FROM_ALL ${units})
set_target_properties(kadenza_headers_alone PROPERTIES UNITY_BUILD OFF)
# Nothing runs what comes out, so nothing is optimised: a third of the time.
target_compile_options(kadenza_headers_alone PRIVATE -emit-llvm "SHELL:-Xclang -disable-llvm-passes")
# What a header of the tests is told by their own build.
target_compile_definitions(kadenza_headers_alone PRIVATE KADENZA_MEDIA="" KADENZA_MEDIA_FIXTURES="")
target_include_directories(kadenza_headers_alone PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests)
get_property(protos GLOBAL PROPERTY KADENZA_PROTO_LIBRARIES)
target_link_libraries(kadenza_headers_alone PRIVATE ${protos})
kadenza_use_tier(kadenza_headers_alone default)
