// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/music_library.hpp"
#include "rules/importing/library_index.hpp"
#include "rules/ingest/m3u.hpp"

namespace kadenza::rules::importing {

/// Finds the library's songs, albums and artists for the entries of an import. It prefers no match to a wrong
/// one. The library must outlive it, and its errors are passed on. Use it from one strand; it yields between
/// batches so that other requests can run.
class Matcher {
 public:
  using SongFiles = std::vector<std::pair<std::string, core::SongId>>;
  struct Sources {
    core::MusicLibrary& library;
    std::function<core::Deadline()> deadline;  ///< of one step
    std::function<core::Task<SongFiles>()> song_files =
        {};  ///< relative paths in library folders; may be null
  };

  explicit Matcher(Sources sources) : sources_(std::move(sources)) {}

  core::MusicLibrary& library() const { return sources_.library; }
  core::Deadline deadline() const { return sources_.deadline(); }

  /// One result for each entry: by Kadenza's id, or else through an index of the whole library, which is
  /// cheaper than thousands of searches. `history` outlives the call.
  core::Task<core::Result<std::vector<Found>>> find_all(const History& history);
  /// For an entry without tags, in UTF-8: by its id, or else through an index of the songs that a search
  /// for its path and label finds.
  core::Task<core::Result<std::optional<core::SongId>>> find(ingest::M3uEntry entry);

  /// "Artist - Title (Album)" for each; empty for one that is gone.
  core::Task<core::Result<std::vector<std::string>>> labels(std::vector<core::ItemRef> items);

 private:
  struct Item {
    core::Digest id;
    std::string label;
    std::chrono::milliseconds duration{0};
  };

  /// Returns one result for each item, in the same order.
  core::Task<core::Result<std::vector<std::optional<Item>>>> look_up(std::span<const core::ItemRef> items);
  /// For the entries that have an id and no match yet. `by_name`: by the id that their names give.
  core::Task<core::Result<void>> find_ids(const History& history, bool by_name, std::vector<Found>& found);
  core::Task<core::Result<void>> index_songs(LibraryIndex& index, bool with_paths);
  core::Task<core::Result<void>> index_albums_and_artists(LibraryIndex& index);

  Sources sources_;
};

}  // namespace kadenza::rules::importing
