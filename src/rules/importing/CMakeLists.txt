find_package(ZLIB REQUIRED)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(LIBARCHIVE REQUIRED IMPORTED_TARGET libarchive)
find_library(CSV_LIBRARY csv REQUIRED)

# The readers and the rules of matching: they ask no library, so that their tests and fuzzer need none.
kadenza_library(kadenza_rules_import_readers COLD
  SOURCES csv.cpp history.cpp input.cpp itunes.cpp json_lines.cpp library_index.cpp listenbrainz.cpp names.cpp
    navidrome_ids.cpp own_formats.cpp reader.cpp rule_references.cpp song_clues.cpp spotify.cpp subsonic.cpp
    unique_entries.cpp
  LINK kadenza_rules_ingest_library kadenza_core_json PkgConfig::EXPAT PkgConfig::LIBARCHIVE ${CSV_LIBRARY} ZLIB::ZLIB)

kadenza_library(kadenza_rules_importing COLD
  SOURCES lease.cpp m3u_import.cpp matcher.cpp merge.cpp merge_annotations.cpp merge_matches.cpp merge_playlists.cpp
    merge_run.cpp playlist_targets.cpp
  LINK kadenza_rules_import_readers kadenza_rules_smart)
