// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/seen_rows.hpp"

#include <array>
#include <string_view>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/writing.hpp"

namespace kadenza::services::search {
namespace {

using catalogue::Position;

/// What a row takes of its cache: 1 when it is ordinary, nearly 90 with the longest names that tags may have.
std::size_t cost_of(const SearchedRow& row) {
  constexpr std::size_t kOrdinaryTokens = 32;
  std::size_t tokens = 0;
  for (const auto& field : row.fields) tokens += field.tokens.size() + field.unshown.size();
  return 1 + tokens / kOrdinaryTokens;
}

/// Rows of one kind: those that are kept, and the places of the others.
template <class T, class Kept>
class Wanted {
 public:
  Wanted(Kept& kept, std::uint64_t writes, std::span<const Position> positions)
      : kept_(kept), writes_(writes), positions_(positions) {
    found_.reserve(positions.size());
    for (const auto position : positions) {
      found_.push_back(kept_.get(key(position)).value_or(nullptr));
      if (!found_.back()) missing_.push_back(position);
    }
  }

  std::span<const Position> missing() const { return missing_; }

  /// Puts the missing rows where they belong, as far as they are there.
  SeenList<T> with(std::vector<catalogue::Row<T>> read) {
    std::size_t at = 0;
    for (auto& row : read) {
      while (positions_[at] != row.position) ++at;
      found_[at] = std::make_shared<const SeenRow<T>>(std::move(row));
      kept_.put(key(positions_[at]), found_[at], cost_of(found_[at]->words));
    }
    std::erase(found_, nullptr);
    return std::move(found_);
  }

 private:
  std::uint64_t key(Position position) const { return writes_ << 32 | position; }

  Kept& kept_;
  const std::uint64_t writes_;
  const std::span<const Position> positions_;
  SeenList<T> found_;
  std::vector<Position> missing_;
};

template <class Id>
std::vector<Position> positions_of(catalogue::Connection& connection, std::string_view sql,
                                   const std::vector<Id>& ids) {
  std::vector<Position> positions;
  for (const auto& id : ids) {
    if (const auto found = catalogue::find_integer(connection, sql, id))
      positions.push_back(static_cast<Position>(*found));
  }
  return positions;
}

}  // namespace

core::Result<SeenRows::Rows> SeenRows::with_ids(const core::LookupRequest& ids) {
  using Positions = std::array<std::vector<Position>, 3>;
  const auto read = [&](catalogue::Connection& connection) -> core::Result<Positions> {
    return Positions{positions_of(connection, "SELECT position FROM songs WHERE id = ?1", ids.songs),
                     positions_of(connection, "SELECT position FROM albums WHERE id = ?1", ids.albums),
                     positions_of(connection, "SELECT position FROM artists WHERE id = ?1", ids.artists)};
  };
  KADENZA_TRY(const auto positions, catalogue_.database().read(read));
  return at(positions[0], positions[1], positions[2]);
}

core::Result<SeenRows::Rows> SeenRows::at(std::span<const Position> songs, std::span<const Position> albums,
                                          std::span<const Position> artists) {
  const auto writes = catalogue_.database().writes();  // before reading: what comes later is not too old
  Wanted<core::Song, Kept<core::Song>> of_songs(songs_, writes, songs);
  Wanted<core::Album, Kept<core::Album>> of_albums(albums_, writes, albums);
  Wanted<core::Artist, Kept<core::Artist>> of_artists(artists_, writes, artists);
  catalogue::Catalogue::Rows read;
  if (!of_songs.missing().empty() || !of_albums.missing().empty() || !of_artists.missing().empty()) {
    KADENZA_TRY(read, catalogue_.rows(of_songs.missing(), of_albums.missing(), of_artists.missing()));
  }
  return Rows{of_songs.with(std::move(read.songs)), of_albums.with(std::move(read.albums)),
              of_artists.with(std::move(read.artists))};
}

}  // namespace kadenza::services::search
