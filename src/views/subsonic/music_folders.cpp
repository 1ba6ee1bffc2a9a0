// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/music_folders.hpp"

#include <array>
#include <cstdint>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/text.hpp"
#include "rules/ingest/text.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

using core::FolderTree;

/// Of one request, after directories have been replaced with their songs.
constexpr std::size_t kResolvedIdsMax = 20'000;

/// What an endpoint does with the id of a directory.
enum class DirectoryUse : std::uint8_t {
  kItself,
  kItem,             ///< the album or artist that it is
  kItemOrFirstSong,  ///< for what is only read
  kCover,
  kPicture,  ///< its artist's, or else its cover
  kSongs,    ///< its album would have more songs than a disc's directory
};
constexpr auto kDirectoryUses = [] {
  using enum DirectoryUse;
  return std::to_array<std::pair<std::string_view, DirectoryUse>>(
      {{"/rest/getMusicDirectory", kItself},
       {"/rest/download", kItself},
       {"/rest/star", kItem},
       {"/rest/unstar", kItem},
       {"/rest/setRating", kItem},
       {"/rest/getAlbum", kItem},
       {"/rest/getArtist", kItem},
       {"/rest/getArtistInfo", kItemOrFirstSong},
       {"/rest/getArtistInfo2", kItemOrFirstSong},
       {"/rest/getSimilarSongs", kItemOrFirstSong},
       {"/rest/getSimilarSongs2", kItemOrFirstSong},
       {"/rest/getAlbumInfo2", kCover},
       {"/rest/getAlbumInfo", kCover},
       {"/rest/getCoverArt", kPicture},
       {"/rest/createShare", kSongs}});
}();

core::Result<std::vector<core::ItemRef>> items_for(const OpenDirectory& open, DirectoryUse use) {
  const auto& directory = *open.directory;
  const auto entries = open.tree->entries_below(directory);
  std::vector<core::ItemRef> items;
  if (use == DirectoryUse::kSongs) {
    for (const auto& entry : entries) items.push_back(core::ItemRef::of(entry.song));
  } else if (directory.item && use != DirectoryUse::kCover &&
             (use != DirectoryUse::kPicture || directory.item->kind == core::ItemKind::kArtist)) {
    items.push_back(*directory.item);
  } else if (use != DirectoryUse::kItem && !entries.empty()) {
    items.push_back(core::ItemRef::of(directory.cover_song.value_or(entries.front().song)));
  }
  if (items.empty())
    return core::fail(core::Errc::kNotFound,
                      "This folder is not one album or artist. Choose a folder or song inside it.");
  return items;
}

/// What a listing shows of the album or artist that a directory is.
struct ItemDetails {
  std::string artist, artist_id;
  std::uint16_t year = 0;
  std::optional<core::Digest> picture = {};
};
using DetailsByItem = std::map<core::ItemRef, ItemDetails>;

Outcome load_details(const Call& call, const FolderTree& tree, std::span<const std::uint32_t> directories,
                     DetailsByItem& details) {
  while (!directories.empty()) {
    const auto batch = directories.first(std::min<std::size_t>(directories.size(), core::kPageLimitMax));
    directories = directories.subspan(batch.size());
    core::LookupRequest request;
    request.best_effort = true;
    for (const auto index : batch) {
      const auto& item = tree.directories[index].item;
      if (item && item->kind == core::ItemKind::kAlbum) request.albums.push_back({item->id.bytes});
      if (item && item->kind == core::ItemKind::kArtist) request.artists.push_back({item->id.bytes});
    }
    KADENZA_CO_TRY(const auto found, co_await call.library().lookup(std::move(request), call.deadline()));
    for (const auto& album : found.albums) {
      if (album)
        details[core::ItemRef::of(album->id)] = {album->artist, to_text(call.shown(album->artist_id)),
                                                 album->year};
    }
    for (const auto& artist : found.artists) {
      if (artist)
        details[core::ItemRef::of(artist->id)] = {artist->name, to_text(artist->id), 0, artist->picture};
    }
  }
  co_return core::Result<void>();
}

ItemDetails details_of(const FolderTree::Directory& directory, const DetailsByItem& details) {
  const auto found = directory.item ? details.find(*directory.item) : details.end();
  return found == details.end() ? ItemDetails() : found->second;
}

void write_directory_cover(Call& call, const FolderTree::Directory& directory, const ItemDetails& details) {
  if (details.picture) {
    call.out.set("coverArt", cover_art_id(details.artist_id, *details.picture));
  } else if (directory.cover_song) {
    call.out.set("coverArt", cover_art_id(directory.cover_song->text(), directory.cover));
  }
}

/// Ultrasonic caches a cover under this. It starts with the folder's name, since friends have equal paths.
std::string directory_path(const FolderTree& tree, const FolderTree::Directory& directory) {
  std::string path;
  for (const auto* step : tree.path_to(directory))
    path += (path.empty() ? "" : "/") + path_segment(std::string(tree.name_of(*step)));
  return path;
}

/// Without `album`, which DSub would show in place of the names "Disc 1" and "Disc 2".
void write_subdirectory(Call& call, const FolderTree& tree, const FolderTree::Directory& directory,
                        const ItemDetails& details) {
  call.out.item().set("id", tree.id_of(directory).text()).set("isDir", true).set("title", directory.name);
  call.out.set("parent", tree.id_of(tree.directories[directory.parent]).text());
  call.out.set("duration", whole_seconds(directory.duration)).set("path", directory_path(tree, directory));
  call.out.set_if_known("artist", details.artist).set_if_known("artistId", details.artist_id);
  call.out.set_if_known("year", details.year);
  write_directory_cover(call, directory, details);
  if (directory.item) write_annotation(call, *directory.item);
  if (directory.item && directory.item->kind == core::ItemKind::kAlbum)
    call.out.set("albumId", to_text(*directory.item));
  call.out.end();
}

/// Adds the directories' own songs to the open list, a page at a time while the response is sent.
void stream_entries(Call& call, std::vector<OpenDirectory> directories) {
  call.next_items = [&call, directories = std::move(directories), current = std::size_t{0},
                     done = std::size_t{0}]() mutable -> core::Task<core::Result<bool>> {
    const OpenDirectory& open = directories[current];
    const auto rest = open.tree->own_entries(*open.directory).subspan(done);
    const auto page = rest.first(std::min<std::size_t>(rest.size(), kListSizeMax));
    KADENZA_CO_TRY(const auto songs, co_await songs_of(call.environment, page, call.deadline()));
    co_await load_gains(call, songs, &EntrySongs::value_type::second);
    const auto parent = open.tree->id_of(*open.directory).text();
    for (const auto& found : songs) {
      call.out.item();
      write_song(call, found.second, parent);
      call.out.end();
    }
    done = page.size() < rest.size() ? done + page.size() : 0;
    co_return done > 0 || ++current < directories.size();
  };
}

}  // namespace

Outcome resolve_folders(Call& call, const Endpoint& endpoint) {
  bool wants_all = endpoint.kind != Endpoint::Kind::kList;
  std::vector<core::DirectoryId> roots;
  for (const auto& text : call.request.parameters("musicFolderId")) {
    const core::DirectoryId root{core::parse_integer<std::uint32_t>(text).value_or(0)};
    wants_all = wants_all || root.folder < core::kFolderNumberMin;
    if (std::ranges::count(roots, root.folder, &core::DirectoryId::folder) == 0) roots.push_back(root);
  }
  if (wants_all) roots.clear();
  for (const auto& root : roots) {
    KADENZA_CO_TRY(auto open, co_await open_directory(call.environment, root, call.deadline()));
    call.folders.push_back(std::move(open.tree));
  }

  const auto* use =
      std::ranges::find(kDirectoryUses, endpoint.path, [](const auto& one) { return one.first; });
  auto& query = call.request.target.query;
  for (std::size_t i = 0; use != kDirectoryUses.end() && i < query.size(); ++i) {
    const std::string name = query[i].first;
    if (!query[i].second.starts_with(core::DirectoryId::kPrefix) ||
        (name != "id" && name != "albumId" && name != "artistId"))
      continue;
    KADENZA_CO_TRY(auto open, co_await open_directory(call.environment, query[i].second, call.deadline()));
    if (use->second == DirectoryUse::kItself) {
      call.directory = std::move(open);
      break;
    }
    KADENZA_CO_TRY(const auto items, items_for(open, use->second));
    if (query.size() + items.size() > kResolvedIdsMax)
      co_return core::fail(core::Errc::kTooLarge, "This folder has too many songs. Choose one inside it.");
    query[i].second = to_text(items.front());
    for (const auto& item : std::span(items).subspan(1)) query.emplace_back(name, to_text(item));
  }
  co_return core::Result<void>();
}

core::Task<std::vector<core::BrowsableFolder>> music_folders(Call& call, core::Deadline deadline) {
  const auto browsable = co_await browsable_folders(call.environment, deadline);
  auto folders = browsable.value_or(std::vector<core::BrowsableFolder>());
  const bool is_taken = std::ranges::count(folders, "Music", &core::BrowsableFolder::name) > 0;
  folders.insert(folders.begin(), core::BrowsableFolder{kMusicFolderId, is_taken ? "All music" : "Music"});
  co_return folders;
}

Outcome write_folder_index(Call& call) {
  std::map<std::string, std::vector<OpenDirectory>> by_letter;
  std::vector<OpenDirectory> roots;
  DetailsByItem details;
  for (const auto& tree : call.folders) {
    roots.push_back({tree, &tree->root()});
    // Tempus, Ultrasonic and Feishin read only the index. DSub shows `child` too.
    if (tree->root().own_end > 0 && call.text("c") != "DSub") by_letter["#"].push_back(top_songs(tree));
    KADENZA_CO_TRY_VOID(co_await load_details(call, *tree, tree->root().children, details));
    for (const auto child : tree->root().children)
      by_letter[index_letter(tree->directories[child].name)].push_back({tree, &tree->directories[child]});
  }
  call.out.set_if_known("partial", std::ranges::any_of(call.folders, &FolderTree::partial));
  call.out.list("index");
  for (const auto& [letter, group] : by_letter) {
    call.out.item().set("name", letter).list("artist");
    for (const auto& [tree, directory] : group) {
      call.out.item().set("id", tree->id_of(*directory).text()).set("name", directory->name);
      write_directory_cover(call, *directory, details_of(*directory, details));
      if (directory->item) write_star(call, *directory->item);
      call.out.end();
    }
    call.out.end().end();
  }
  call.out.end().list("child");
  stream_entries(call, std::move(roots));
  co_return core::Result<void>();
}

Outcome write_directory(Call& call) {
  const FolderTree& tree = *call.directory.tree;
  const auto& directory = *call.directory.directory;
  // DSub deletes the downloads of what a listing omits. After an error it keeps its cached listing.
  if (tree.partial && call.text("c") == "DSub") co_return incomplete_tree();
  DetailsByItem details;
  KADENZA_CO_TRY_VOID(co_await load_details(call, tree, directory.children, details));
  call.out.set_if_known("partial", tree.partial);
  call.out.set("id", tree.id_of(directory).text()).set("name", tree.name_of(directory));
  if (!tree.is_root(directory)) call.out.set("parent", tree.id_of(tree.directories[directory.parent]).text());
  if (directory.item) write_annotation(call, *directory.item);
  call.out.list("child");
  for (const auto child : directory.children)
    write_subdirectory(call, tree, tree.directories[child], details_of(tree.directories[child], details));
  stream_entries(call, {call.directory});
  co_return core::Result<void>();
}

std::string entry_file_name(const FolderTree::Entry& entry, const core::Song& song) {
  const auto extension = core::file_extension(song.properties.format);
  const auto stem = rules::ingest::stem_of(entry.name);
  // The song may play from a better file of another format.
  const bool is_served = core::lower_ascii(entry.name.substr(stem.size())) == fmt::format(".{}", extension);
  if (entry.track == 0) return is_served ? std::string(entry.name) : fmt::format("{}.{}", stem, extension);
  return fmt::format("{} - {:02} {}.{}", stem, entry.track, song.tags.title, extension);
}

core::Task<core::Result<std::vector<core::Song>>> songs_in_folders(const Call& call, Window window) {
  std::vector<core::ItemRef> merged;
  std::span<const core::ItemRef> items = call.folders.front()->items;
  for (const auto& tree : std::span(call.folders).subspan(1)) {
    std::vector<core::ItemRef> both;
    std::ranges::set_union(items, tree->items, std::back_inserter(both));
    items = merged = std::move(both);
  }
  core::LookupRequest request;
  request.best_effort = true;
  // Songs come first.
  for (std::size_t i = window.offset; i < items.size() && request.songs.size() < window.count; ++i) {
    if (items[i].kind == core::ItemKind::kSong) request.songs.push_back({items[i].id.bytes});
  }
  KADENZA_CO_TRY(auto found, co_await call.library().lookup(std::move(request), call.deadline()));
  std::vector<core::Song> songs;
  for (auto& song : found.songs) {
    if (song) songs.push_back(std::move(*song));
  }
  co_return songs;
}

}  // namespace kadenza::views::subsonic
