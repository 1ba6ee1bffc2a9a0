find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)

kadenza_library(kadenza_distributed_identity COLD
  SOURCES authority.cpp certificate.cpp certificate_maker.cpp cluster_keys.cpp invitations.cpp join_token.cpp key_ring.cpp node_identity.cpp
    node_key.cpp sealed_backup.cpp secret_file.cpp web_authority.cpp web_key.cpp web_names.cpp
  LINK kadenza_services_crdt kadenza_distributed_kademlia kadenza_core PkgConfig::SODIUM OpenSSL::Crypto Boost::json fmt::fmt)
