find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)

kadenza_proto(kadenza_proto_domain COLD domain.proto)

# Formats and decisions, without I/O. src/operations/domain runs them.
kadenza_library(kadenza_distributed_domain COLD
  SOURCES cloudflare.cpp config.cpp desec.cpp duckdns.cpp lego_output.cpp links.cpp provider.cpp publishing.cpp records.cpp renewal.cpp replies.cpp
  LINK kadenza_distributed_cluster kadenza_distributed_identity kadenza_proto_domain kadenza_core Boost::json fmt::fmt)
