# Handlers and the route table refer to each other, as static libraries may.
kadenza_library(kadenza_views_listening COLD
  SOURCES
    scrobbling.cpp
    annotations.cpp backup_export.cpp handler.cpp import.cpp people.cpp recommendations.cpp
    playback.cpp playlists.cpp radio.cpp session_json.cpp sessions.cpp share_page.cpp shares.cpp
  LINK kadenza_views kadenza_rules_importing kadenza_rules_ingest kadenza_rules_ingest_library kadenza_rules_smart)
target_link_libraries(kadenza_views PUBLIC kadenza_views_listening)
