// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/archive.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/text.hpp"
#include "rules/ingest/text.hpp"
#include "views/attachment.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/music_folders.hpp"
#include "views/subsonic/zip_stream.hpp"

namespace kadenza::views::subsonic {
namespace {

/// One path segment that every file system accepts, with room for a number and an extension.
std::string archive_segment(std::string name) {
  constexpr std::size_t kBytesMax = 200;
  core::truncate_utf8(name, kBytesMax);
  const auto is_special = [](char c) {
    return static_cast<unsigned char>(c) < ' ' || std::string_view("/\\:*?\"<>|\x7F").contains(c);
  };
  std::ranges::replace_if(name, is_special, '_');
  if (name.empty() || name.starts_with('.')) name.insert(0, 1, '_');
  if (name.ends_with('.') || name.ends_with(' ')) name.back() = '_';
  return name;
}

/// The files of one folder, under names that differ also where case is ignored.
class ArchiveFolder {
 public:
  explicit ArchiveFolder(std::string name) : name_(archive_segment(std::move(name))) {}

  /// `below`: empty, or segments that each end in a slash.
  void add(const core::Song& song, std::string stem, const std::string& below = {}) {
    stem = below + archive_segment(std::move(stem));
    const auto extension = core::file_extension(song.properties.format);
    auto path = fmt::format("{}/{}.{}", name_, stem, extension);
    for (int copy = 2; !taken_.insert(core::normalise(path)).second; ++copy)
      path = fmt::format("{}/{} ({}).{}", name_, stem, copy, extension);
    files_.push_back({std::move(path), song.id, song.audio, song.size, song.first_stored});
  }
  const std::string& name() const { return name_; }
  std::vector<ZipMember> take_files() { return std::move(files_); }

 private:
  std::string name_;
  std::set<std::string> taken_;
  std::vector<ZipMember> files_;
};

core::Task<core::Result<ArchiveFolder>> album_folder(const Call& call, core::AlbumId id) {
  KADENZA_CO_TRY(const auto detail, co_await find_album(call, id));
  ArchiveFolder folder(fmt::format("{} - {}", detail.album.artist, detail.album.title));
  const bool has_discs =
      std::ranges::any_of(detail.songs, [](const auto& song) { return song.tags.disc > 1; });
  for (const auto& song : detail.songs) {
    std::string stem = has_discs ? fmt::format("{}-", song.tags.disc) : std::string();
    if (song.tags.track > 0) stem += fmt::format("{:02} ", song.tags.track);
    folder.add(song, stem + song.tags.title);
  }
  co_return folder;
}

core::Task<core::Result<ArchiveFolder>> playlist_folder(const Call& call, core::PlaylistId id) {
  KADENZA_CO_TRY(const auto playlist, co_await call.listeners().playlist(call.who(), id, call.deadline()));
  ArchiveFolder folder(playlist.info.name);
  const auto digits = std::max<std::size_t>(std::to_string(playlist.entries.size()).size(), 2);
  std::size_t number = 0;
  for (const auto& entry : playlist.entries) {
    const core::Tags& tags = entry.song.tags;
    folder.add(entry.song, fmt::format("{:0{}} {} - {}", ++number, digits, tags.artist, tags.title));
  }
  co_return folder;
}

core::Task<core::Result<ArchiveFolder>> directory_folder(const Call& call) {
  const core::FolderTree& tree = *call.directory.tree;
  const auto& top = *call.directory.directory;
  if (tree.entries_below(top).size() > core::kPlaylistSongsMax)
    co_return core::fail(core::Errc::kTooLarge, "This folder has too many songs. Choose one inside it.");
  ArchiveFolder folder{std::string(tree.name_of(top))};
  const auto depth = tree.path_to(top).size();
  for (const auto& directory : tree.directories) {
    if (directory.first < top.first || directory.own_end > top.end || directory.first == directory.own_end)
      continue;
    const auto path = tree.path_to(directory);
    std::string below;
    for (auto i = depth; i < path.size(); ++i) below += archive_segment(std::string(path[i]->name)) + '/';
    KADENZA_CO_TRY(const auto songs,
                   co_await songs_of(call.environment, tree.own_entries(directory), call.deadline()));
    for (const auto& found : songs) {
      const auto name = path_segment(entry_file_name(found.first, found.second));
      folder.add(found.second, std::string(rules::ingest::stem_of(name)), below);
    }
  }
  co_return folder;
}

core::Task<core::Result<ArchiveFolder>> list_folder(const Call& call, core::ItemRef item) {
  const auto timeout = call.deadline() - call.environment.clock.now();
  const auto permit = co_await call.environment.budgets.queries.acquire(timeout);
  if (!permit) co_return std::unexpected(overloaded());
  if (call.directory.tree) co_return co_await directory_folder(call);
  const core::AlbumId album{item.id.bytes};
  const core::PlaylistId playlist{item.id.bytes};
  if (item.kind == core::ItemKind::kAlbum) co_return co_await album_folder(call, album);
  co_return co_await playlist_folder(call, playlist);
}

}  // namespace

Outcome send_archive(Call& call, core::ItemRef item) {
  if (item.kind == core::ItemKind::kArtist)
    co_return core::fail(core::Errc::kNotFound, "Download a song, an album or a playlist, not an artist.");
  KADENZA_CO_TRY(auto folder, co_await list_folder(call, item));
  StreamBody body{nullptr, kUnknownLength};
  if (call.request.method != http::verb::head) {
    auto files = folder.take_files();
    KADENZA_CO_TRY(body.stream, co_await open_zip(call.library(), call.environment.clock, std::move(files),
                                                  call.deadline()));
  }
  Response response;
  response.add("Content-Type", "application/zip")
      .add("Content-Disposition", attachment(folder.name() + ".zip"));
  response.add("Accept-Ranges", "none").add("Cache-Control", "no-store");
  response.body = std::move(body);
  call.binary = std::move(response);
  co_return core::Result<void>();
}

}  // namespace kadenza::views::subsonic
