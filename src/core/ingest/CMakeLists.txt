pkg_check_modules(ICU_I18N REQUIRED IMPORTED_TARGET icu-i18n)

kadenza_library(kadenza_core_ingest
  SOURCES albums.cpp covers.cpp cue_sheet.cpp encoding.cpp file_roles.cpp folder_plan.cpp languages.cpp tag_rules.cpp
  LINK kadenza_core PkgConfig::ICU_I18N fmt::fmt)
