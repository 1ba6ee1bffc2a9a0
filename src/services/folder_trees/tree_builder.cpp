// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folder_trees/tree_builder.hpp"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <utility>

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "rules/ingest/albums.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/pattern.hpp"

namespace kadenza::services::folder_trees {
namespace {

using Directory = core::FolderTree::Directory;

constexpr std::size_t kLookupBatch = 500;

void drop_duplicates(std::vector<core::ItemRef>& items) {
  std::ranges::sort(items);
  items.erase(std::ranges::unique(items).begin(), items.end());
}

/// "CD1", "FLAC" or "MP3 320".
bool is_disc_or_format(std::string_view name) {
  static const rules::ingest::NamePattern format_pattern(
      u"\\W*(?:flac|alac|wav|aiff?|ape|wv|dsd|dsf|mp3|aac|m4a|ogg|opus|lossless)(?:\\P{L}.*)?");
  return rules::ingest::joins_parent(name) || format_pattern.match(name);
}

}  // namespace

void TreeBuilder::Shared::merge(const Shared& other) {
  if (!has_songs) *this = other;
  if (album != other.album) album.reset();
  if (artist != other.artist) artist.reset();
}

TreeBuilder::TreeBuilder(std::shared_ptr<const Layout> layout)
    : layout_(std::move(layout)), shared_(layout_->directories.size()) {
  tree_.names = layout_;
  tree_.entries.reserve(layout_->entries.size());
  for (const auto& directory : layout_->directories)
    tree_.directories.push_back({directory.path, directory.name, directory.parent});
}

std::vector<core::SongId> TreeBuilder::wanted() const {
  std::vector<core::SongId> songs;
  for (auto i = next_entry_; i < layout_->entries.size() && songs.size() < kLookupBatch; ++i)
    songs.push_back(layout_->entries[i].song);
  return songs;
}

void TreeBuilder::add(std::span<const std::optional<core::Song>> songs) {
  for (const auto& song : songs) {
    while (layout_->directories[directory_].own_end <= next_entry_) ++directory_;
    if (song) add_song(layout_->entries[next_entry_], *song);
    ++next_entry_;
  }
}

/// Until finish(), `own_end` and `end` are counts.
void TreeBuilder::add_song(const Layout::Entry& entry, const core::Song& song) {
  Directory& directory = tree_.directories[directory_];
  tree_.entries.push_back({entry.song, entry.name, entry.track});
  directory.end = ++directory.own_end;
  directory.duration += song.properties.duration;
  if (song.cover && !directory.cover_song) {
    directory.cover_song = song.id;
    directory.cover = *song.cover;
  }
  const auto album = song.album_id();
  const auto artist = core::ItemRef::of(song.listed_artist_id());
  // Subsonic puts a song without an album on one whose id is its artist's.
  const auto on_album = core::ItemRef::of(album.value_or(core::AlbumId{artist.id.bytes}));
  shared_[directory_].merge({true, album ? std::optional(on_album) : std::nullopt, artist, song.tags.album,
                             std::string(song.tags.listed_artist())});

  auto& items = tree_.items;
  const auto note = [&items](const core::ItemRef& item) {
    constexpr std::size_t kRecent = 64;  // most are those of the song before
    const auto recent = std::span(items).last(std::min(items.size(), kRecent));
    if (!std::ranges::contains(recent, item)) items.push_back(item);
  };
  items.push_back(core::ItemRef::of(song.id));
  note(on_album);
  note(artist);
  for (const auto& name : song.tags.album_artists) note(core::ItemRef::of(core::artist_id(name)));
  for (const auto& name : song.tags.credited_artists()) {
    if (name != song.tags.listed_artist()) note(core::ItemRef::of(core::artist_id(name)));
  }
}

bool TreeBuilder::is_album(const Directory& directory, const Shared& shared) const {
  if (!shared.album) return false;
  if (directory.own_end > directory.first || directory.children.size() != 1) return true;
  const Directory& child = tree_.directories[directory.children.front()];
  if (tree_.is_root(directory) || child.item != shared.album) return false;
  // In "Ana/Ana/FLAC", the second is a self-titled album.
  if (const auto artist = core::fold_name(shared.artist_name); core::fold_name(directory.name) == artist)
    return core::fold_name(tree_.directories[directory.parent].name) == artist;
  return rules::ingest::is_named_after(directory.name, shared.album_name) || is_disc_or_format(child.name);
}

core::FolderTree TreeBuilder::finish() && {
  auto all = std::exchange(tree_.directories, {});
  for (auto i = all.size() - 1; i > 0; --i) {
    if (all[i].end == 0) continue;
    Directory& parent = all[all[i].parent];
    parent.end += all[i].end;
    parent.duration += all[i].duration;
    shared_[all[i].parent].merge(shared_[i]);
  }

  auto& kept = tree_.directories;
  std::vector<std::uint32_t> new_index(all.size());
  std::vector<std::size_t> old_index;
  std::uint32_t first = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (i > 0 && all[i].end == 0) continue;
    new_index[i] = static_cast<std::uint32_t>(kept.size());
    old_index.push_back(i);
    Directory& directory = kept.emplace_back(std::move(all[i]));
    directory.parent = new_index[directory.parent];
    if (i > 0) kept[directory.parent].children.push_back(new_index[i]);
    directory.first = first;
    directory.end += first;
    first = directory.own_end += first;
  }

  for (auto i = kept.size(); i-- > 0;) {
    Directory& directory = kept[i];
    const Shared& shared = shared_[old_index[i]];
    directory.item = is_album(directory, shared) ? shared.album : shared.artist;
    for (const auto child : directory.children) {
      if (directory.cover_song) break;
      directory.cover_song = kept[child].cover_song;
      directory.cover = kept[child].cover;
    }
  }
  tree_.by_path.resize(kept.size());
  std::iota(tree_.by_path.begin(), tree_.by_path.end(), 0U);
  std::ranges::sort(tree_.by_path, {}, [&kept](std::uint32_t index) { return kept[index].path; });
  drop_duplicates(tree_.items);
  tree_.items.shrink_to_fit();
  return std::move(tree_);
}

}  // namespace kadenza::services::folder_trees
