find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)

add_subdirectory(kademlia)
add_subdirectory(load)
add_subdirectory(media)
add_subdirectory(search)

add_custom_target(kadenza_benchmarks)
add_dependencies(kadenza_benchmarks kadenza-load kadenza-sim kademlia_client kademlia_loopback media_bench search_bench)
