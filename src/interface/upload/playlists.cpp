// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/playlists.hpp"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "interface/i18n.hpp"
#include "middleware/file_body.hpp"
#include "middleware/json_answers.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/m3u.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/playlist_files.hpp"
#include "rules/ingest/text.hpp"
#include "rules/smart/rules.hpp"

namespace kadenza::interface {
namespace {

using FoundSong = std::optional<core::SongId>;

/// Playlists from Windows and macOS may spell a name in another case.
std::string as_spelt_on_disk(const std::filesystem::path& path) {
  std::filesystem::path found;
  for (const auto& name : path) {
    std::error_code error;
    auto next = found / name;
    if (!std::filesystem::exists(next, error)) {
      next.clear();
      const auto wanted = rules::ingest::path_key(name.native());
      for (std::filesystem::directory_iterator entry(found, error), end; !error && entry != end;
           entry.increment(error)) {
        if (rules::ingest::path_key(entry->path().filename().native()) == wanted) next = entry->path();
      }
      if (next.empty()) return path.native();
    }
    found = std::move(next);
  }
  return found.native();
}

/// By the memory if the file is unchanged or gone, or else by its hash.
core::Task<FoundSong> song_at(middleware::Client& client, FileMemory& memory, std::string path) {
  const auto* known = memory.find(path);
  const FoundSong remembered =
      known != nullptr && known->songs.size() == 1 ? FoundSong(known->songs[0].song) : std::nullopt;
  const auto stamp = file_stamp(path);
  if (!stamp || (remembered && known->stamp == *stamp)) co_return remembered;
  const auto file = middleware::FileBody::open(path, {});
  if (!file) co_return remembered;
  const auto hash = co_await (*file)->hash();
  if (!hash) co_return remembered;
  auto request = client.call(boost::beast::http::verb::get, "/api/v1/audio/" + hash->text());
  const auto answer = co_await std::move(request);
  const auto* song = answer ? answer->if_contains("song") : nullptr;
  if (song == nullptr || !song->is_object()) co_return remembered;
  co_return core::SongId::parse(middleware::text(song->get_object(), "id"));
}

core::Task<FoundSong> song_of_entry(middleware::Client& client, FileMemory& memory, std::string playlist,
                                    std::string location) {
  auto paths = rules::ingest::entry_paths(playlist, location);
  std::erase_if(paths, [](const std::string& path) {
    return rules::ingest::file_kind(rules::ingest::name_of(path)) == rules::ingest::FileKind::kOther;
  });
  for (std::size_t i = 0; i < paths.size() * 2; ++i) {
    const std::string& literal = paths[i % paths.size()];
    const std::string path = i < paths.size() ? literal : as_spelt_on_disk(literal);
    const auto song = co_await song_at(client, memory, path);
    if (song || file_stamp(path)) co_return song;
  }
  co_return std::nullopt;
}

core::Task<core::Result<boost::json::object>> sync_playlist(middleware::Client& client, FileMemory& memory,
                                                            std::string path) {
  KADENZA_CO_TRY(auto text, co_await resolved_playlist(client, memory, path));
  middleware::TextBody body(std::move(text));
  const auto source = middleware::percent_encoded(rules::ingest::utf8_name(memory.key(path), ""));
  auto request =
      client.call(boost::beast::http::verb::put, "/api/v1/playlists/import?source=" + source, &body);
  co_return co_await std::move(request);
}

}  // namespace

core::Task<core::Result<std::string>> resolved_playlist(middleware::Client& client, FileMemory& memory,
                                                        std::string path) {
  KADENZA_CO_TRY(const auto file, middleware::FileBody::open(path, {}));
  if (file->size() > rules::ingest::kPlaylistFileBytesMax) {
    co_return core::fail(core::Errc::kTooLarge, trf("A playlist file is limited to {} MiB. Split it.",
                                                    rules::ingest::kPlaylistFileBytesMax >> 20U));
  }
  std::string bytes(file->size(), '\0');
  for (std::span rest(reinterpret_cast<std::uint8_t*>(bytes.data()), bytes.size()); !rest.empty();) {
    KADENZA_CO_TRY(const std::size_t count, co_await file->read(rest));
    rest = rest.subspan(count > 0 ? count : rest.size());
  }
  if (rules::ingest::is_nsp_name(path)) co_return bytes;
  const std::string text = rules::ingest::unify_text_file(bytes);
  const auto playlist = rules::ingest::parse_m3u(text);
  if (!playlist) co_return bytes;  // the node says what is wrong
  std::map<std::size_t, core::SongId> songs;
  for (const auto& entry : playlist->entries) {
    if (entry.id) continue;
    const auto song = co_await song_of_entry(client, memory, memory.key(path), entry.location);
    if (song) songs.emplace(entry.line, *song);
  }
  co_return songs.empty() ? bytes : text + rules::ingest::resolved_lines(songs);
}

core::Task<void> sync_playlists(middleware::Client& client, std::span<const UploadFile> playlists,
                                UploadReport& report) {
  if (playlists.empty()) co_return;
  FileMemory memory;
  // Rules may refer to the other playlists.
  std::vector<UploadFile> ordered(playlists.begin(), playlists.end());
  std::ranges::stable_partition(
      ordered, [](const UploadFile& file) { return !rules::ingest::is_nsp_name(file.path); });
  std::map<std::string, std::size_t> retries;
  for (std::size_t next = 0; next < ordered.size(); ++next) {
    const UploadFile playlist = std::move(ordered[next]);
    const auto answer = co_await sync_playlist(client, memory, playlist.path);
    if (answer) {
      report.add_playlist(playlist.path, *answer);
    } else if (answer.error().code == core::Errc::kCancelled) {
      co_return;
    } else if (answer.error().detail.id() == "smart_playlist_reference_unknown" &&
               ++retries[playlist.path] <= rules::smart::kPlaylistDepthMax) {
      ordered.push_back(playlist);  // it may refer to a smart playlist that comes later
    } else {
      report.warn(playlist.path,
                  trf("it was not imported; try “kadenza playlist import”: {}", describe(answer.error())));
    }
  }
}

}  // namespace kadenza::interface
