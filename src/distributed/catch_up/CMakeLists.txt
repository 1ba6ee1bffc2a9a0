kadenza_library(kadenza_distributed_catch_up COLD
  SOURCES catch_up_file.cpp catch_up_state.cpp
  LINK kadenza_core fmt)
