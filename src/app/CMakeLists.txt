find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(spdlog REQUIRED)

add_executable(kadenza cluster.cpp cluster_status.cpp data_folder.cpp doctor/checks.cpp doctor/doctor.cpp https.cpp machine_addresses.cpp main.cpp logging.cpp music.cpp network.cpp node.cpp proxy.cpp public_urls.cpp saved_cluster.cpp serve.cpp standing.cpp)
target_sources(kadenza PRIVATE ballast.cpp health_monitor.cpp joining/detach.cpp joining/finish.cpp joining/pending.cpp joining/preview.cpp)
target_link_libraries(kadenza PRIVATE
  kadenza_distributed kadenza_distributed_catalogue kadenza_distributed_cluster kadenza_distributed_control kadenza_distributed_enrolment
  kadenza_interface kadenza_middleware kadenza_services_accounts kadenza_services_library kadenza_views kadenza_web
  Boost::json fmt::fmt spdlog::spdlog)
target_sources(kadenza PRIVATE library_folders.cpp)
target_link_libraries(kadenza PRIVATE kadenza_services_folders kadenza_services_listeners kadenza_services_transcoding)
target_link_libraries(kadenza PRIVATE kadenza_distributed_connectivity)
target_sources(kadenza PRIVATE member_probe.cpp systemd.cpp)
target_sources(kadenza PRIVATE scrobbling.cpp)
target_link_libraries(kadenza PRIVATE kadenza_services_scrobbling)
target_sources(kadenza PRIVATE domain/certifier.cpp domain/diagnosis.cpp domain/domain.cpp domain/exposure.cpp domain/lego.cpp
  domain/code_relay.cpp domain/publisher.cpp domain/store.cpp domain/web_client.cpp)
target_link_libraries(kadenza PRIVATE kadenza_distributed_domain)
kadenza_use_tier(kadenza default)
target_compile_definitions(kadenza PRIVATE KADENZA_VERSION="${PROJECT_VERSION}")
add_dependencies(kadenza kadenza-media)
install(TARGETS kadenza DESTINATION bin)
