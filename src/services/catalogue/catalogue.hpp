// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/music_library.hpp"
#include "core/song.hpp"
#include "services/catalogue/bookmarks.hpp"
#include "services/catalogue/database.hpp"
#include "services/catalogue/row_query.hpp"

namespace kadenza::services::catalogue {

/// Where a row lies in search results: larger positions are newer, and each kind of row has its own range.
/// Local to this database; never leaves the node.
using Position = std::uint32_t;

/// A row with what search needs beside it.
template <class T>
struct Row {
  Position position = 0;
  core::WallTime newest{};  ///< of the song, or of the newest song of the album or artist
  T item;
};

/// Rows in the order in which they came, for what is derived from the catalogue.
struct Changes {
  std::vector<Row<core::Song>> songs;
  std::vector<Row<core::Album>> albums;    ///< that came, or were named anew, with one of these songs
  std::vector<Row<core::Artist>> artists;  ///< likewise
  struct Removed {
    std::vector<Position> songs, albums, artists;
  } removed;               ///< forget these before taking in the rows above: places are used again
  std::uint64_t last = 0;  ///< pass it on to get the next; unchanged: nothing is new
};

/// The rows that lists, albums and artists are made of. Each row carries its catalogue shard. Sums and
/// counts are kept with every change, so every page costs the same wherever it lies. Thread-safe; calls
/// block on the disk. `database` must outlive the catalogue. A cursor that is not one of the list it is
/// given to answers kInvalidArgument; so does a limit outside 1 … kPageLimitMax.
class Catalogue {
 public:
  explicit Catalogue(Database& database) : database_(database) {}

  struct Merged {
    std::size_t added = 0;               ///< rows of songs that had none
    std::vector<core::Song> superseded;  ///< rows that a given one changed, as they were
    std::vector<core::Song> stale;       ///< rows that have more than a given one, as they are now
    bool changed() const { return added > 0 || !superseded.empty(); }
  };
  /// Of all rows that a song ever had, the merged_row() stays, whatever the order.
  core::Result<Merged> merge(Transaction& transaction, std::span<const core::Song> songs);
  /// The same in a transaction of its own.
  core::Result<Merged> merge(std::span<const core::Song> songs);

  core::Result<core::Song> song(core::SongId id) const;  ///< kNotFound
  /// Also that of a removed song or an attachment. kNotFound.
  core::Result<core::Song> row(core::SongId id) const;
  core::Result<std::vector<core::Song>> find(const RowQuery& query) const;
  /// Adds `elapsed` to the time for which this node has run. Returns the songs that it holds and has known as
  /// removed for at least `age` of that time, and the attachments that no song has used for as long.
  /// A removed or released row of which this node has no record is returned a day later.
  core::Result<std::vector<core::Song>> age_removals(core::Duration elapsed, core::Duration age);
  /// Hidden rows included.
  core::Result<std::vector<core::Song>> songs_with_audio(core::Digest audio) const;
  /// The song with this audio to which an upload with these overrides would lead. kNotFound.
  core::Result<core::Song> song_of(core::Digest audio, const core::TagOverrides& overrides) const;
  core::Result<core::Page<core::Song>> songs(const core::SongListRequest& request) const;
  core::Result<core::Page<core::Album>> albums(const core::AlbumListRequest& request) const;
  core::Result<core::AlbumDetail> album(core::AlbumId id) const;  ///< kNotFound
  core::Result<core::Page<core::Artist>> artists(const core::PageRequest& page) const {
    return artist_list({page});
  }
  core::Result<core::Page<core::Artist>> artist_list(const core::ArtistListRequest& list) const;
  core::Result<std::shared_ptr<const core::Groups>> groups() const;
  core::Result<core::AlbumDetail> grouped_album(core::AlbumId id) const;
  core::Result<core::ArtistDetail> grouped_artist(core::ArtistId id) const;
  core::Result<core::ArtistDetail> artist(core::ArtistId id) const;  ///< kNotFound
  core::Result<core::Page<core::Genre>> genres(const core::PageRequest& page) const;
  core::Result<core::Genre> genre(std::string_view name) const;  ///< kNotFound
  core::Result<core::LibraryTotals> totals() const;
  core::Result<core::LookupResult> lookup(const core::LookupRequest& request) const;

  // ---- for search

  /// What came after change `after`: up to `limit` songs, with the albums and artists that came with them,
  /// and what went.
  core::Result<Changes> changes(std::uint64_t after, std::size_t limit) const;
  core::Result<std::uint64_t> last_change() const;

  struct Rows {
    std::vector<Row<core::Song>> songs;
    std::vector<Row<core::Album>> albums;
    std::vector<Row<core::Artist>> artists;
  };
  /// The rows at these positions, in this order; positions without a row are left out.
  core::Result<Rows> rows(std::span<const Position> songs, std::span<const Position> albums,
                          std::span<const Position> artists) const;

  const Database& database() const noexcept { return database_; }

 private:
  static bool has_offset(const core::PageRequest& page) { return page.offset > 0 && page.cursor.empty(); }
  template <class T, class Read>
  core::Result<core::Page<T>> at_offset(const std::string& list, const core::PageRequest& page,
                                        Read read) const {
    KADENZA_TRY(const auto version, last_change());
    return bookmarks_.page<T>(list, version, page, std::move(read));
  }

  Database& database_;
  mutable Bookmarks bookmarks_;
  mutable std::mutex groups_mutex_;  // guards the two below
  mutable std::shared_ptr<const core::Groups> groups_;
  mutable std::int64_t group_changes_ = 0;
};

}  // namespace kadenza::services::catalogue
