find_package(Boost 1.81 REQUIRED COMPONENTS json)

kadenza_library(kadenza_rules_smart COLD
  SOURCES fields.cpp nsp.cpp
  LINK kadenza_core Boost::json fmt::fmt)
