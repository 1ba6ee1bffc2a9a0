find_package(Boost 1.81 REQUIRED COMPONENTS json)
pkg_check_modules(ICU_I18N REQUIRED IMPORTED_TARGET icu-i18n)

kadenza_library(kadenza_rules_ingest
  SOURCES albums.cpp covers.cpp cue_sheet.cpp encoding.cpp file_roles.cpp folder_plan.cpp languages.cpp tag_rules.cpp
    grouping.cpp ignore_rules.cpp known_files.cpp m3u.cpp name_rules.cpp playlist_mark.cpp playlist_merge.cpp recordings.cpp
  LINK kadenza_core PkgConfig::ICU_I18N fmt::fmt)

# The parts that ask a library.
kadenza_library(kadenza_rules_ingest_library COLD
  SOURCES library_plan.cpp playlist_files.cpp
  LINK kadenza_rules_ingest kadenza_rules_smart Boost::json)
