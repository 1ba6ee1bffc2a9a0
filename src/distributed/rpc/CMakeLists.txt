find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)

# The protocol on the bytes, without a socket: pure, and a library so that its fuzzer needs no network to be built.
kadenza_library(kadenza_distributed_http2
  SOURCES http2/client_session.cpp http2/grpc_form.cpp http2/message_reader.cpp http2/server_session.cpp http2/session.cpp
  LINK kadenza_core PkgConfig::NGHTTP2)

kadenza_library(kadenza_distributed_rpc
  SOURCES channel.cpp client_connection.cpp connection_race.cpp fair_places.cpp join_call.cpp json_call.cpp kademlia_driver.cpp
    kademlia_driver_tunnel.cpp peer.cpp peer_connections.cpp peer_versions.cpp
    preamble.cpp refusals.cpp reverse_join.cpp route.cpp rpc_server.cpp saved_contacts.cpp secure_random.cpp server_connection.cpp tls/peer_check.cpp tls/tls_engine.cpp
    tls/tls_identity.cpp tcp_state.cpp udp_seal.cpp udp_socket.cpp
  LINK kadenza_distributed_http2 kadenza_distributed_kademlia kadenza_distributed_identity kadenza_core kadenza_proto_node
    OpenSSL::SSL fmt::fmt)
# Its <linux/tcp.h> conflicts with the <netinet/tcp.h> of Asio.
set_source_files_properties(tcp_state.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
