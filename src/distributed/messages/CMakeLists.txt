kadenza_library(kadenza_distributed_messages
  SOURCES song_message.cpp
  LINK kadenza_core kadenza_services_formats)
