kadenza_test(documents_test SANITIZED SOURCES copies_test.cpp document_repair_test.cpp document_test.cpp documents_test.cpp
             cut_off_test.cpp edit_test.cpp pair_test.cpp read_proof_test.cpp steps_test.cpp
             LINK kadenza_sim_library)
target_include_directories(documents_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
