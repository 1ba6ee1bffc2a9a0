find_package(Boost 1.81 REQUIRED COMPONENTS json)

# Single sources, so that the fuzzers' build does not need the listeners' library.
set(sources listeners/fields.cpp metadata/answers.cpp metadata/queries.cpp metadata/replies.cpp metadata/service.cpp
  metadata/sources.cpp)
list(TRANSFORM sources PREPEND ${CMAKE_SOURCE_DIR}/src/services/)
kadenza_fuzzer(metadata_replies_fuzz
  SOURCES metadata_replies_fuzz.cpp ${sources} LINK kadenza_services_document kadenza_proto_metadata Boost::json)
