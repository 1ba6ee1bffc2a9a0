find_package(Boost 1.81 REQUIRED COMPONENTS json)

kadenza_library(kadenza_services_folders
  SOURCES album_import.cpp backup_rules.cpp damage.cpp erase.cpp folder_state.cpp plain_files.cpp scan_progress.cpp scrub.cpp
          skipped_files.cpp song_uses.cpp takeover.cpp vanished_files.cpp
          coverage.cpp file_reader.cpp folder.cpp folder_backup.cpp folder_status.cpp verdict.cpp folder_service.cpp group_import.cpp registry.cpp scan.cpp
          held_files.cpp lost_references.cpp prune.cpp scan_cache.cpp walk.cpp watcher.cpp
          restore/restore_state.cpp restore/restored_files.cpp restore/restores.cpp restore/shared_options.cpp
          folder_playlists.cpp hung_paths.cpp disc_images.cpp
          changes/audio_proof.cpp changes/old_tags.cpp changes/originals.cpp changes/review.cpp verify/restore_test.cpp
          changes/accept_plan.cpp folder_events.cpp hard_links.cpp previews.cpp
          history/journal_erasure.cpp history/past.cpp history/purges.cpp
          vanished/deletions.cpp vanished/moves.cpp vanished/upgrades.cpp
  LINK kadenza_core kadenza_core_json kadenza_rules_ingest kadenza_rules_ingest_library kadenza_rules_scanning kadenza_services_catalogue kadenza_services_file_lists
       kadenza_rules_journal kadenza_services_listeners Boost::json fmt)
target_sources(kadenza_services_folders PRIVATE access_advice.cpp successors.cpp)
