// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/playlists.hpp"

#include <cstddef>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "interface/i18n.hpp"
#include "middleware/file_body.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/m3u.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/playlist_files.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/directory_reader.hpp"
#include "rules/scanning/playlist_paths.hpp"
#include "rules/scanning/playlist_queue.hpp"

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
      rules::scanning::DirectoryReader reader(found.native());
      while (const auto entry = reader.next()) {
        if (rules::ingest::path_key(entry->name) == wanted) next = found / entry->name;
      }
      if (next.empty()) return path.native();
    }
    found = std::move(next);
  }
  return found.native();
}

/// Looks up playlist entries on the local disk. An uploaded file still counts after it has been deleted.
class DiskLookup final : public rules::scanning::PathLookup {
 public:
  explicit DiskLookup(FileMemory& memory) : memory_(memory) {}

  bool contains(const std::string& path) override {
    return may_be_audio(path) && is_present_or_uploaded(path);
  }

  std::optional<std::string> find_equivalent(const std::string& path) override {
    if (!may_be_audio(path)) return std::nullopt;
    std::string found = as_spelt_on_disk(path);
    if (!is_present_or_uploaded(found)) return std::nullopt;
    return found;
  }

 private:
  static bool may_be_audio(const std::string& path) {
    return rules::ingest::file_kind(rules::ingest::name_of(path)) != rules::ingest::FileKind::kOther;
  }

  bool is_present_or_uploaded(const std::string& path) {
    const auto* known = memory_.find(path);
    return (known != nullptr && known->songs.size() == 1) || file_stamp(path).has_value();
  }

  FileMemory& memory_;
};

/// The song that the file was uploaded as. An unchanged or deleted file is looked up in `memory`. Any other
/// file is hashed, and the node is asked for the song with that hash.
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
  co_return core::SongId::parse(core::json_text(song->get_object(), "id"));
}

core::Task<core::Result<boost::json::object>> sync_playlist(middleware::Client& client, FileMemory& memory,
                                                            std::string path) {
  KADENZA_CO_TRY(auto text, co_await resolved_playlist(client, memory, path));
  middleware::TextBody body(std::move(text));
  const auto source = core::percent_encoded(rules::ingest::utf8_name(memory.key(path), ""));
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
  DiskLookup files(memory);
  for (const auto& entry : playlist->entries) {
    if (entry.id) continue;
    const auto target = rules::scanning::match_entry(memory.key(path), entry.location, files);
    if (!target) continue;
    const auto song = co_await song_at(client, memory, *target);
    if (song) songs.emplace(entry.line, *song);
  }
  co_return songs.empty() ? bytes : text + rules::ingest::resolved_lines(songs);
}

core::Task<void> sync_playlists(middleware::Client& client, std::span<const UploadFile> playlists,
                                UploadReport& report) {
  if (playlists.empty()) co_return;
  FileMemory memory;
  std::vector<std::string> paths;
  paths.reserve(playlists.size());
  for (const UploadFile& file : playlists) paths.push_back(file.path);
  rules::scanning::PlaylistQueue queue(paths);
  while (!queue.empty()) {
    const std::string path = queue.pop();
    const auto answer = co_await sync_playlist(client, memory, path);
    if (answer) {
      report.add_playlist(path, *answer);
    } else if (answer.error().code == core::Errc::kCancelled) {
      co_return;
    } else if (!queue.retry(path, answer.error())) {
      report.warn(path,
                  trf("it was not imported; try “kadenza playlist import”: {}", describe(answer.error())));
    }
  }
}

}  // namespace kadenza::interface
