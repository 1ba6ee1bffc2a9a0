find_package(Boost 1.81 REQUIRED COMPONENTS json)
pkg_check_modules(ICU_COLLATION REQUIRED IMPORTED_TARGET icu-i18n)

kadenza_library(kadenza_services_folder_trees HOT
  SOURCES collection_cache.cpp layout.cpp tree_builder.cpp tree_cache.cpp
  LINK kadenza_core kadenza_rules_ingest kadenza_services_file_lists PkgConfig::ICU_COLLATION Boost::json fmt)
