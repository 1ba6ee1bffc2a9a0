kadenza_proto(kadenza_proto_notices notices.proto)

kadenza_library(kadenza_distributed_notices
  SOURCES exchange.cpp session_clock.cpp
  LINK kadenza_services_notices kadenza_proto_notices kadenza_core)
