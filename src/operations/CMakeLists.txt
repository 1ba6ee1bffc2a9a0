find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)

# What a node does for its operator. It uses real sockets, files and processes, so the simulator does not link it.
kadenza_library(kadenza_operations COLD
  SOURCES
    attic/attic_commands.cpp attic/stored_songs.cpp
    child_process.cpp container.cpp
    doctor/checks.cpp doctor/doctor.cpp
    domain/certifier.cpp domain/code_relay.cpp domain/diagnosis.cpp domain/domain.cpp domain/exposure.cpp domain/lego.cpp
    domain/publisher.cpp domain/store.cpp domain/web_client.cpp
    folders/backup_monitor.cpp folders/folder_changes.cpp folders/folder_findings.cpp folders/folder_summaries.cpp
    folders/summary_parser.cpp
    folders/library_folders.cpp folders/restore_commands.cpp folders/restore_tests.cpp folders/uplink_verdict.cpp
    health/cluster_status.cpp health/health_monitor.cpp health/member_probe.cpp
    https/https.cpp https/public_urls.cpp https/trust.cpp
    joining/detach.cpp joining/finish.cpp joining/pending.cpp joining/preview.cpp joining/saved_cluster.cpp joining/standing.cpp
    joining/reverse_join.cpp joining/successor.cpp
    problems/apprise.cpp problems/kinds.cpp problems/monitor.cpp problems/notification.cpp problems/notifier.cpp
    problems/problem_list.cpp problems/safety_report.cpp
    metadata.cpp scrobbling.cpp settle.cpp
    storage/ballast.cpp storage/data_folder.cpp storage/folder_access.cpp storage/json_file.cpp
    zones/own_marks.cpp zones/zone_findings.cpp
  LINK
    kadenza_distributed kadenza_distributed_catalogue kadenza_distributed_cluster kadenza_distributed_connectivity
    kadenza_distributed_control kadenza_distributed_domain kadenza_distributed_enrolment
    kadenza_services_accounts kadenza_services_folder_trees kadenza_services_folders kadenza_services_library kadenza_services_listeners kadenza_services_scrobbling
    kadenza_distributed_attic kadenza_distributed_metadata kadenza_services_metadata kadenza_services_radio
    kadenza_interface kadenza_views kadenza_net Boost::json fmt::fmt)
target_compile_definitions(kadenza_operations PRIVATE KADENZA_VERSION="${PROJECT_VERSION}")
