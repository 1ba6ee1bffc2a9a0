# Single sources, so that the fuzzers' build needs neither library.
kadenza_fuzzer(documents_fuzz
  SOURCES documents_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/services/listeners/fields.cpp
          ${CMAKE_SOURCE_DIR}/src/services/listening/session_document.cpp
  LINK kadenza_distributed_document kadenza_proto_listening)
