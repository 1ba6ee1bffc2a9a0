find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
pkg_check_modules(ICU REQUIRED IMPORTED_TARGET icu-uc)

kadenza_library(kadenza_boost HOT SOURCES boost_impl.cpp LINK OpenSSL::SSL OpenSSL::Crypto Threads::Threads)

kadenza_library(kadenza_core HOT
  SOURCES await_on.cpp background.cpp base32.cpp blocking.cpp change_signal.cpp check.cpp clock.cpp disk_id.cpp error.cpp file_system.cpp identity.cpp
          folded_names.cpp grouped_search.cpp groups.cpp log.cpp loopback.cpp other_copies.cpp parse_time.cpp
    music_library.cpp path_tags.cpp quota.cpp replace_file.cpp seek_table.cpp semaphore.cpp sha256.cpp song.cpp source.cpp spawn.cpp system_timers.cpp time_zone.cpp
    address_range.cpp amendments.cpp artist_picture.cpp attachments.cpp date_added.cpp file_identity.cpp folder_tree.cpp holds.cpp lyrics.cpp message.cpp tag_fields.cpp
  LINK kadenza_boost PkgConfig::ICU OpenSSL::Crypto fmt::fmt spdlog::spdlog)
# Apart, so that the media process, which logs nothing, links no spdlog: it unmaps the libraries it does not need, and others of
# its libraries would have taken some templates from there.
set_source_files_properties(background.cpp log.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Apart, so that the media process links no JSON library.
find_package(Boost 1.81 REQUIRED COMPONENTS json)
kadenza_library(kadenza_core_json SOURCES json_input.cpp loss_preview.cpp LINK kadenza_core Boost::json)
