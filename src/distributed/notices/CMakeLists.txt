kadenza_proto(kadenza_proto_notices COLD notices.proto)

kadenza_library(kadenza_distributed_notices COLD
  SOURCES exchange.cpp session_clock.cpp
  LINK kadenza_services_notices kadenza_proto_notices kadenza_core)
