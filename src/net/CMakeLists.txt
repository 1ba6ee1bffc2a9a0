find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS url)
find_package(fmt REQUIRED)

kadenza_library(kadenza_net COLD
  SOURCES acknowledged.cpp connection.cpp endpoint.cpp fetch.cpp happy_eyeballs.cpp http_client.cpp machine_addresses.cpp
  LINK kadenza_core OpenSSL::SSL Boost::url fmt::fmt)
# Boost.Asio includes the C library's struct tcp_info, this file the kernel's.
set_source_files_properties(acknowledged.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
# Its <linux/tcp.h> does not go with the <netinet/tcp.h> of Asio.
set_source_files_properties(acknowledged.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
