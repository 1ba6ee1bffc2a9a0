kadenza_test(crdt_test SANITIZED
  SOURCES arrange_test.cpp crdt_test.cpp merge_laws_test.cpp
  LINK kadenza_services_crdt fmt)
target_include_directories(crdt_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
