kadenza_library(kadenza_rules_journal
  SOURCES journal.cpp
  LINK kadenza_core fmt)
