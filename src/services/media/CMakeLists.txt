# What the node and its media process say to each other; the node itself links no media library.
kadenza_library(kadenza_services_media_messages
  SOURCES job_socket.cpp messages.cpp
  LINK kadenza_core)

kadenza_library(kadenza_services_media COLD
  SOURCES early_probe.cpp ingest_flac.cpp ingest_media.cpp interpret.cpp job_reply.cpp media_process.cpp media_service.cpp reference_file.cpp
  LINK kadenza_services_media_messages kadenza_rules_ingest kadenza_core fmt)

add_subdirectory(worker)
