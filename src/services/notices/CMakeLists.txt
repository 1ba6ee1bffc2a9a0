kadenza_library(kadenza_services_notices COLD SOURCES device_list.cpp LINK kadenza_core fmt)
