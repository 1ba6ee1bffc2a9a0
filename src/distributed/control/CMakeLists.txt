find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)

kadenza_library(kadenza_distributed_control COLD
  SOURCES account_commands.cpp control_server.cpp
  LINK kadenza_services_accounts kadenza_core Boost::json fmt::fmt)
