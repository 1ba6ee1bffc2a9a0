find_package(ZLIB REQUIRED)
pkg_check_modules(SQLITE3 REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(ICU_COLLATION REQUIRED IMPORTED_TARGET icu-i18n)

kadenza_library(kadenza_services_catalogue HOT
  SOURCES album_lists.cpp album_rows.cpp artist_rows.cpp catalogue.cpp connection.cpp cursor.cpp database.cpp
          former_ids.cpp genre_rows.cpp integrity.cpp legacy_song.cpp
          grouping/album_groups.cpp grouping/group_rows.cpp grouping/grouped_reads.cpp grouping/replacements.cpp
          page_filler.cpp permutation.cpp record_store.cpp regroup.cpp row_version.cpp row_writer.cpp rows.cpp
          schema.cpp shard_reader.cpp song_codec.cpp song_keys.cpp song_lists.cpp sort_key.cpp writing.cpp
  LINK kadenza_core kadenza_services_formats ZLIB::ZLIB SQLiteCpp PkgConfig::SQLITE3 PkgConfig::ICU_COLLATION fmt)
