kadenza_library(kadenza_services_notices SOURCES device_list.cpp LINK kadenza_core fmt)
