find_package(ZLIB REQUIRED)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(LIBARCHIVE REQUIRED IMPORTED_TARGET libarchive)
find_library(CSV_LIBRARY csv REQUIRED)

# The readers and the rules of matching: they ask no library, so that their tests and fuzzer need none.
kadenza_library(kadenza_core_import_readers
  SOURCES exportify.cpp history.cpp input.cpp itunes.cpp library_index.cpp names.cpp own_formats.cpp reader.cpp
    rule_references.cpp song_clues.cpp spotify.cpp subsonic.cpp
  LINK kadenza_core_ingest_library kadenza_core_json PkgConfig::EXPAT PkgConfig::LIBARCHIVE ${CSV_LIBRARY} ZLIB::ZLIB)

kadenza_library(kadenza_core_importing
  SOURCES lease.cpp m3u_import.cpp matcher.cpp merge.cpp
  LINK kadenza_core_import_readers kadenza_core_smart)
