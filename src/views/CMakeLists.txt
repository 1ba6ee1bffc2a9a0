find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)

# What strangers send, taken apart: pure, and a library so that its fuzzers need no server to be built.
kadenza_library(kadenza_views_requests HOT
  SOURCES http_date.cpp multipart.cpp range.cpp redaction.cpp request.cpp router.cpp url.cpp
  LINK kadenza_core Boost::json Boost::url fmt::fmt)

kadenza_library(kadenza_views HOT
  SOURCES
    accounts/common.cpp accounts/invitations.cpp accounts/users.cpp
    container_url.cpp directories.cpp domain.cpp
    folder_metrics.cpp scrobbling_metrics.cpp
    admission/connection_gate.cpp admission/cover_loader.cpp admission/descriptors.cpp admission/visitors.cpp corrections.cpp
    ingest/facts_json.cpp ingest/inspect.cpp ingest/plan.cpp ingest/routes.cpp ingest/upload_parameters.cpp
    audio_segment.cpp batches.cpp browse.cpp connection.cpp connection_io.cpp dispatch.cpp fetched_metadata.cpp grouping.cpp http_server.cpp json.cpp
    json_writer.cpp link_base.cpp message_writer.cpp metrics.cpp network.cpp network_json.cpp network_metrics.cpp paged_body.cpp problem.cpp response.cpp routes.cpp
    plain_http.cpp playlist_cover.cpp safety.cpp session.cpp shown_music.cpp site.cpp songs.cpp status.cpp tls_context.cpp transcoding.cpp transport.cpp trash.cpp upload.cpp
  LINK kadenza_views_requests kadenza_rules_ingest_library kadenza_core OpenSSL::SSL Boost::json Boost::url fmt::fmt spdlog::spdlog PkgConfig::PROMETHEUS)

add_subdirectory(subsonic)
add_subdirectory(listening)
