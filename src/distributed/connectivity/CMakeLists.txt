find_package(fmt REQUIRED)
pkg_check_modules(MINIUPNPC REQUIRED IMPORTED_TARGET miniupnpc)
find_library(NATPMP_LIBRARY natpmp REQUIRED)

kadenza_proto(kadenza_proto_connectivity COLD connectivity.proto)

kadenza_library(kadenza_distributed_connectivity COLD
  SOURCES address_book.cpp address_record.cpp addresses.cpp connectivity.cpp dial_back.cpp dialer.cpp gateway.cpp
    kademlia_tunnel.cpp port_mapper.cpp presence.cpp relay.cpp relay_client.cpp rendezvous.cpp successor_search.cpp
  LINK kadenza_distributed_cluster kadenza_distributed_rpc kadenza_proto_connectivity kadenza_core
    PkgConfig::MINIUPNPC ${NATPMP_LIBRARY} fmt::fmt)
