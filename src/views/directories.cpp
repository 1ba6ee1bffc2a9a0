// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/directories.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <random>
#include <string>

#include "views/folder_source.hpp"
#include "views/handlers.hpp"
#include "views/json.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

using core::FolderTree;
using JsonResult = core::Task<core::Result<std::string>>;

constexpr std::size_t kSongDirectoriesMax = 100;
/// The path of a real directory is 0 or odd.
constexpr std::uint64_t kTopSongsPath = 2;

/// The positions of a page in a list of `size` items. A cursor is a position.
struct Positions {
  std::size_t first = 0, end = 0;
  std::string next;
};

core::Result<Positions> requested_positions(const Request& request, std::size_t size) {
  KADENZA_TRY(const auto limit, request.number("limit", 1, core::kPageLimitMax, core::PageRequest().limit));
  KADENZA_TRY(const auto cursor, request.number("cursor", 0, std::numeric_limits<std::uint32_t>::max(), 0));
  const std::size_t end = std::min<std::size_t>(cursor + limit, size);
  return Positions{std::min<std::size_t>(cursor, size), end, end < size ? std::to_string(end) : ""};
}

void write_directory_members(JsonWriter& json, const FolderTree& tree,
                             const FolderTree::Directory& directory) {
  json.member("id", tree.id_of(directory).text()).member("name", tree.name_of(directory));
  json.member("song_count", directory.end - directory.first);
  json.member("duration_ms", directory.duration.count());
  if (directory.cover_song)
    json.member("cover_song", directory.cover_song->text()).member("cover_hash", directory.cover.text());
  if (directory.item && directory.item->kind == core::ItemKind::kAlbum)
    json.member("album_id", directory.item->id.text());
}

void write_directory_path(JsonWriter& json, const FolderTree& tree, const FolderTree::Directory& directory) {
  json.key("path").begin_array();
  for (const auto* step : tree.path_to(directory))
    json.begin_object()
        .member("id", tree.id_of(*step).text())
        .member("name", tree.name_of(*step))
        .end_object();
  json.end_array();
}

JsonResult roots_json(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto folders, co_await browsable_folders(environment, request.deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto& folder : folders) {
    const core::DirectoryId root{folder.number};
    json.begin_object().member("id", root.text()).member("name", folder.name).end_object();
  }
  co_return json.end_array().end_object().take();
}

JsonResult directory_json(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto open, co_await open_directory(environment, request.argument, request.deadline));
  const FolderTree& tree = *open.tree;
  const auto& children = open.directory->children;
  const auto entries = tree.own_entries(*open.directory);
  KADENZA_CO_TRY(const auto page, requested_positions(request, children.size() + entries.size()));
  const auto first_song = std::max(page.first, children.size());
  const auto on_page =
      entries.subspan(first_song - children.size(), std::max(page.end, first_song) - first_song);
  KADENZA_CO_TRY(const auto songs, co_await songs_of(environment, on_page, request.deadline));

  JsonWriter json;
  write_directory_members(json.begin_object(), tree, *open.directory);
  write_directory_path(json, tree, *open.directory);
  json.key("items").begin_array();
  for (auto i = page.first; i < std::min(page.end, children.size()); ++i) {
    write_directory_members(json.begin_object().key("directory").begin_object(), tree,
                            tree.directories[children[i]]);
    json.end_object().end_object();
  }
  for (const auto& [entry, song] : songs) {
    json.begin_object().member("file", entry.name);
    if (entry.track > 0) json.member("cue_track", entry.track);
    write(json.key("song"), song);
    json.end_object();
  }
  write_cursor(json.end_array(), page.next, tree.partial);
  co_return json.end_object().take();
}

JsonResult songs_below_json(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto open, co_await open_directory(environment, request.argument, request.deadline));
  auto entries = open.tree->entries_below(*open.directory);
  KADENZA_CO_TRY(const auto positions, requested_positions(request, entries.size()));
  std::vector<FolderTree::Entry> shuffled;
  if (request.parameter("seed")) {
    KADENZA_CO_TRY(const auto seed, request.number("seed", 0, std::numeric_limits<std::uint64_t>::max(), 0));
    shuffled.assign(entries.begin(), entries.end());
    std::ranges::shuffle(shuffled, std::mt19937_64(seed));
    entries = shuffled;
  }
  entries = entries.subspan(positions.first, positions.end - positions.first);
  KADENZA_CO_TRY(auto songs, co_await songs_of(environment, entries, request.deadline));
  core::Page<core::Song> page{{}, positions.next, open.tree->partial};
  for (auto& found : songs) page.items.push_back(std::move(found.second));
  co_return to_json(page);
}

JsonResult song_directories_json(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto folders, co_await browsable_folders(environment, request.deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  std::size_t written = 0;
  for (const auto& folder : folders) {
    const core::DirectoryId root{folder.number};
    KADENZA_CO_TRY(const auto open, co_await open_directory(environment, root, request.deadline));
    if (!open.tree->contains(core::ItemRef::of(id))) continue;
    for (const auto* directory : open.tree->directories_of(id)) {
      if (++written > kSongDirectoriesMax) break;
      write_directory_members(json.begin_object(), *open.tree, *directory);
      write_directory_path(json, *open.tree, *directory);
      json.end_object();
    }
  }
  co_return json.end_array().end_object().take();
}

template <JsonResult (*handler)(Environment&, Request&)>
core::Task<Response> directory_response(Environment& environment, Request& request) {
  auto json = co_await handler(environment, request);
  co_return json ? json_response(std::move(*json)) : problem(json.error());
}

}  // namespace

std::vector<Route> directory_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/directories", kLogIn, directory_response<roots_json>, {}},
      {verb::get,
       "/api/v1/directories/{id}",
       kLogIn,
       directory_response<directory_json>,
       {"limit", "cursor"}},
      {verb::get,
       "/api/v1/directories/{id}/songs",
       kLogIn,
       directory_response<songs_below_json>,
       {"seed", "limit", "cursor"}},
      {verb::get, "/api/v1/songs/{id}/directories", kLogIn, directory_response<song_directories_json>, {}},
  };
}

core::Task<core::Result<std::vector<core::BrowsableFolder>>> browsable_folders(Environment& environment,
                                                                               core::Deadline deadline) {
  if (environment.folders == nullptr) co_return std::vector<core::BrowsableFolder>();
  co_return co_await environment.folders->trees().folders(deadline);
}

OpenDirectory top_songs(std::shared_ptr<const FolderTree> tree) {
  struct Owner {
    std::shared_ptr<const FolderTree> tree;
    std::string name;
    FolderTree::Directory directory;
  };
  const auto owner = std::make_shared<Owner>();
  owner->tree = std::move(tree);
  owner->name = '[' + owner->tree->folder.name + ']';
  auto& directory = owner->directory;
  directory.path = kTopSongsPath;
  directory.name = owner->name;
  const auto& root = owner->tree->root();
  directory.end = directory.own_end = root.own_end;
  directory.duration = root.duration;
  for (const auto child : root.children) directory.duration -= owner->tree->directories[child].duration;
  return {std::shared_ptr<const FolderTree>(owner, owner->tree.get()), &directory};
}

std::unexpected<core::Error> incomplete_tree() {
  return core::fail(
      core::Errc::kUnavailable,
      core::message(
          "directories_incomplete",
          "Too few nodes are online to list all of this folder. Browse by tags, or try again later."));
}

core::Task<core::Result<OpenDirectory>> open_directory(Environment& environment, core::DirectoryId id,
                                                       core::Deadline deadline) {
  if (environment.folders == nullptr) co_return core::no_such_directory();
  OpenDirectory open;
  KADENZA_CO_TRY(open.tree, co_await environment.folders->trees().tree(id.folder, deadline));
  if (id.path == kTopSongsPath) co_return top_songs(std::move(open.tree));
  open.directory = open.tree->find(id.path);
  if (open.directory == nullptr) co_return open.tree->partial ? incomplete_tree() : core::no_such_directory();
  co_return open;
}

core::Task<core::Result<OpenDirectory>> open_directory(Environment& environment, std::string_view id,
                                                       core::Deadline deadline) {
  return open_directory(environment, core::DirectoryId::parse(id).value_or(core::DirectoryId()), deadline);
}

core::Task<core::Result<EntrySongs>> songs_of(Environment& environment,
                                              std::span<const FolderTree::Entry> entries,
                                              core::Deadline deadline) {
  core::LookupRequest request;
  request.best_effort = true;
  for (const auto& entry : entries) request.songs.push_back(entry.song);
  KADENZA_CO_TRY(auto found, co_await environment.library.lookup(std::move(request), deadline));
  EntrySongs songs;
  songs.reserve(entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (auto& song = found.songs[i]) songs.emplace_back(entries[i], std::move(*song));
  }
  co_return songs;
}

}  // namespace kadenza::views
