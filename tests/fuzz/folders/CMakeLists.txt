kadenza_fuzzer(folder_tree_fuzz LINK kadenza_services_folder_trees)
kadenza_fuzzer(folder_summary_fuzz
  SOURCES folder_summary_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/operations/folders/summary_parser.cpp LINK kadenza_core_json)
kadenza_fuzzer(journal_fuzz LINK kadenza_rules_journal)
