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
  return std::ranges::any_of(kLists, [&](const char* name) { return !list_in(data, name).empty(); }) ||
         std::ranges::any_of(list_in(data, "songs"), is_annotated);
}

/// With paths that other players can open from `folder`.
std::string exported_playlist(const boost::json::value& playlist, const SavedSongs& songs,
                              const ExportedFiles& files, const std::filesystem::path& folder) {
  auto text = fmt::format("#EXTM3U\n#PLAYLIST:{}\n", printable(text_in(playlist, "name")));
  for (const auto& entry : list_in(playlist, "songs")) {
    const auto id = entry.is_string() ? std::string(entry.get_string()) : std::string();
    const auto song = songs.find(id);
    const auto file = files.find(id);
    if (song == songs.end() || file == files.end()) continue;
    text += fmt::format(
        "#EXTINF:{},{} - {}\n#KADENZA-ID:{}\n{}\n", (number_in(*song->second, "duration_ms") + 500) / 1000,
        printable(text_in(*song->second, "artist")), printable(text_in(*song->second, "title")), id,
        file->second.lexically_relative(folder).string());
  }
  return text;
}

std::string exported_rules(const boost::json::value& playlist, boost::json::object rules) {
  rules["name"] = text_in(playlist, "name");
  rules["comment"] = text_in(playlist, "comment");
  return boost::json::serialize(rules) + '\n';
}

core::Result<void> write_playlists(const boost::json::value& data, const ExportedFiles& files,
                                   const std::filesystem::path& folder) {
  SavedSongs songs;
  for (const auto& song : list_in(data, "songs")) songs.emplace(text_in(song, "id"), &song);
  std::set<std::string> taken;
  for (const auto& playlist : list_in(data, "playlists")) {
    const auto plain = portable_name(text_in(playlist, "name"));
    auto name = plain;
    for (int number = 2; !taken.insert(core::normalise(name)).second; ++number)
      name = fmt::format("{} ({})", plain, number);
    const auto* rules = playlist.is_object() ? playlist.get_object().if_contains("rules") : nullptr;
    if (rules != nullptr && rules->is_object()) {
      KADENZA_TRY_VOID(
          core::replace_file(folder / (name + ".nsp"), exported_rules(playlist, rules->get_object()), 0644));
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
  const auto text = co_await fetch_text(client, "/api/v1/me/export");
  if (!text && text.error().code == core::Errc::kNotFound) co_return std::filesystem::path();
  if (!text) co_return std::unexpected(text.error());
  KADENZA_CO_TRY(const auto data, parse_response_json(*text));
  auto folder = root / portable_name("kadenza-" + text_in(data, "user"));
  std::error_code reported_by_the_write;
  // An account without a history, as in a new library, must not replace the backup of one.
  if (!has_personal_data(data) &&
      (list_in(data, "songs").empty() || exists(folder / kPersonalDataFile, reported_by_the_write)))
    co_return std::filesystem::path();
  create_directory(folder, reported_by_the_write);
  KADENZA_CO_TRY_VOID(core::replace_file(folder / kPersonalDataFile, *text, 0600));
  KADENZA_CO_TRY_VOID(write_playlists(data, files, folder));
  co_return folder;
}

}  // namespace kadenza::interface
