// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/listening/personal_export.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <system_error>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "core/replace_file.hpp"
#include "interface/console.hpp"
#include "interface/export/file_names.hpp"
#include "interface/listening/requests.hpp"

namespace kadenza::interface {
namespace {

using SavedSongs = std::map<std::string, const boost::json::value*>;

/// Beyond the dates added, which an admin or uploader has for songs that they never touched.
bool has_personal_data(const boost::json::value& data) {
  constexpr std::array kLists{"albums", "artists", "playlists", "bookmarks", "shares", "radio_stations"};
  const auto is_annotated = [](const boost::json::value& song) {
    constexpr std::array kFields{"starred", "rating", "plays", "base_count"};
    return song.is_object() &&
           std::ranges::any_of(kFields, [&](const char* field) { return song.get_object().contains(field); });
  };
  return std::ranges::any_of(kLists,
                             [&](const char* name) { return !core::json_items(data, name).empty(); }) ||
         std::ranges::any_of(core::json_items(data, "songs"), is_annotated);
}

/// With paths that other players can open from `folder`.
std::string exported_playlist(const boost::json::value& playlist, const SavedSongs& songs,
                              const ExportedFiles& files, const std::filesystem::path& folder) {
  auto text = fmt::format("#EXTM3U\n#PLAYLIST:{}\n", printable(core::json_text(playlist, "name")));
  for (const auto& entry : core::json_items(playlist, "songs")) {
    const auto id = entry.is_string() ? std::string(entry.get_string()) : std::string();
    const auto song = songs.find(id);
    const auto file = files.find(id);
    if (song == songs.end() || file == files.end()) continue;
    text += fmt::format("#EXTINF:{},{} - {}\n#KADENZA-ID:{}\n{}\n",
                        (core::json_number(*song->second, "duration_ms") + 500) / 1000,
                        printable(core::json_text(*song->second, "artist")),
                        printable(core::json_text(*song->second, "title")), id,
                        file->second.lexically_relative(folder).string());
  }
  return text;
}

std::string exported_rules(const boost::json::value& playlist, boost::json::object rules) {
  rules["name"] = core::json_text(playlist, "name");
  rules["comment"] = core::json_text(playlist, "comment");
  return boost::json::serialize(rules) + '\n';
}

core::Result<void> write_playlists(const boost::json::value& data, const ExportedFiles& files,
                                   const std::filesystem::path& folder) {
  SavedSongs songs;
  for (const auto& song : core::json_items(data, "songs")) songs.emplace(core::json_text(song, "id"), &song);
  std::set<std::string> taken;
  for (const auto& playlist : core::json_items(data, "playlists")) {
    const auto plain = portable_name(core::json_text(playlist, "name"));
    auto name = plain;
    for (int number = 2; !taken.insert(core::normalise(name)).second; ++number)
      name = fmt::format("{} ({})", plain, number);
    if (const auto* rules = core::json_member(playlist, "rules").if_object()) {
      KADENZA_TRY_VOID(core::replace_file(folder / (name + ".nsp"), exported_rules(playlist, *rules), 0644));
      continue;
    }
    KADENZA_TRY_VOID(core::replace_file(folder / (name + ".m3u8"),
                                        exported_playlist(playlist, songs, files, folder), 0644));
  }
  return {};
}

}  // namespace

core::Task<core::Result<std::filesystem::path>> export_personal_data(middleware::Client& client,
                                                                     std::filesystem::path root,
                                                                     const ExportedFiles& files) {
  KADENZA_CO_TRY(const auto text, co_await fetch_text(client, "/api/v1/me/export"));
  KADENZA_CO_TRY(const auto data, parse_response_json(text));
  auto folder = root / portable_name("kadenza-" + core::json_text(data, "user"));
  std::error_code reported_by_the_write;
  // An account without a history, as in a new library, must not replace the backup of one.
  if (!has_personal_data(data) &&
      (core::json_items(data, "songs").empty() || exists(folder / kPersonalDataFile, reported_by_the_write)))
    co_return std::filesystem::path();
  create_directory(folder, reported_by_the_write);
  KADENZA_CO_TRY_VOID(core::replace_file(folder / kPersonalDataFile, text, 0600));
  KADENZA_CO_TRY_VOID(write_playlists(data, files, folder));
  co_return folder;
}

}  // namespace kadenza::interface
