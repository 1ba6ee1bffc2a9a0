kadenza_test(distributed_enrolment_test
  SOURCES document_membership_test.cpp enrolment_test.cpp membership_test.cpp removal_risks_test.cpp
    web_certificates_test.cpp
  LINK kadenza_distributed_enrolment)
target_include_directories(distributed_enrolment_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
