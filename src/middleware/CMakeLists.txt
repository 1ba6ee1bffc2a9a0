find_package(Boost 1.81 REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)

kadenza_library(kadenza_middleware
  SOURCES acknowledged.cpp client.cpp connection.cpp discovery.cpp download.cpp endpoint.cpp extent.cpp failover.cpp file_body.cpp health.cpp
          happy_eyeballs.cpp hedged_ask.cpp http_client.cpp json_answers.cpp node_book.cpp node_memory.cpp retry.cpp stream.cpp token_store.cpp
          user_folders.cpp
          proxy/app_body.cpp proxy/app_connection.cpp proxy/forwarding.cpp proxy/frame_clock.cpp
          proxy/proxy.cpp proxy/resumable_body.cpp proxy/spool.cpp proxy/subsonic_error.cpp
  LINK kadenza_core Boost::json Boost::url fmt::fmt)
# Boost.Asio includes the C library's struct tcp_info, this file the kernel's.
set_source_files_properties(acknowledged.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
# Its <linux/tcp.h> does not go with the <netinet/tcp.h> of Asio.
set_source_files_properties(acknowledged.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
