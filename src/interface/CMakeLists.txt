find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(Gettext REQUIRED)
pkg_check_modules(SQLITE3 REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(QRENCODE REQUIRED IMPORTED_TARGET libqrencode)

kadenza_library(kadenza_interface COLD
  SOURCES account_command.cpp account_options.cpp client_command.cpp cluster_command.cpp command_line.cpp completion.cpp console.cpp doctor_command.cpp get_command.cpp i18n.cpp
          login_command.cpp network_command.cpp network_view.cpp node_command.cpp node_socket.cpp progress.cpp run.cpp search_command.cpp search_view.cpp secret_input.cpp  serve_options.cpp
          replication_command.cpp settings.cpp song_file.cpp suggestion.cpp table.cpp usage_error.cpp
          attic/attic_command.cpp attic/rescue_command.cpp attic/rescue_plan.cpp
          export/destination.cpp export/export_command.cpp export/file_names.cpp export/selection.cpp
          folder/folder_command.cpp folder/folder_view.cpp folder/restore_command.cpp folder/restore_target.cpp
          folder/folder_options.cpp folder/give_up_commands.cpp preview_view.cpp
          folder/fitting_names.cpp folder/folder_restore.cpp folder/restore_reporter.cpp folder/restore_selection.cpp
          importing/history_sender.cpp importing/import_command.cpp importing/import_files.cpp importing/import_view.cpp
          importing/navidrome_database.cpp importing/navidrome_import.cpp importing/subsonic_server.cpp
          listening/personal_export.cpp listening/playlist_command.cpp listening/requests.cpp
          upload/batch.cpp upload/change_tracker.cpp upload/folder_scan.cpp upload/report.cpp
          health_command.cpp help.cpp help_groups.cpp setting_lists.cpp status_command.cpp stopped_node.cpp sudo_advice.cpp
          folder/seed_command.cpp folder/verify_command.cpp notify_command.cpp uplink_command.cpp
          domain_command.cpp domain_prompts.cpp link_scope.cpp qr_code.cpp scrobble_command.cpp
          upload/dry_run.cpp upload/file_memory.cpp upload/playlists.cpp upload/folder_groups.cpp upload/planner.cpp upload/retry.cpp upload/sender.cpp upload/upload_cache.cpp
          upload/upload_command.cpp upload/upload_options.cpp upload/watch.cpp
          edit/edit_commands.cpp edit/tag_options.cpp export/sidecars.cpp
          id_prefix.cpp join_view.cpp trash/trash_command.cpp trash/trash_files.cpp trash/trash_view.cpp
  LINK kadenza_middleware kadenza_rules_ingest_library kadenza_rules_scanning kadenza_core Boost::json CLI11::CLI11 fmt::fmt tomlplusplus::tomlplusplus
    kadenza_rules_import_readers kadenza_rules_journal SQLiteCpp PkgConfig::SQLITE3 PkgConfig::QRENCODE)

# Translations lie where the program looks for them: share/locale beside its bin, built or installed.
include(GNUInstallDirs)
foreach(language es)
  set(catalogue ${CMAKE_BINARY_DIR}/share/locale/${language}/LC_MESSAGES/kadenza.mo)
  add_custom_command(OUTPUT ${catalogue}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/share/locale/${language}/LC_MESSAGES
    COMMAND ${GETTEXT_MSGFMT_EXECUTABLE} --check -o ${catalogue} ${PROJECT_SOURCE_DIR}/po/${language}.po
    DEPENDS ${PROJECT_SOURCE_DIR}/po/${language}.po VERBATIM)
  list(APPEND catalogues ${catalogue})
endforeach()
add_custom_target(kadenza_translations DEPENDS ${catalogues})
add_dependencies(kadenza_interface kadenza_translations)
install(DIRECTORY ${CMAKE_BINARY_DIR}/share/locale DESTINATION ${CMAKE_INSTALL_DATADIR})
