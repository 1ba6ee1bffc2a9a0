// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/music_library.hpp"
#include "rules/smart/rules.hpp"

namespace kadenza::services::listeners {

/// The catalogue in memory, with one column for each field that rules have used. It follows the catalogue's
/// change feed: a changed song gets a new row, and its old one is marked dead. One owner.
class SongColumns {
 public:
  using Field = rules::smart::Field;
  using Row = std::uint32_t;
  static constexpr std::uint32_t kNoAlbum = UINT32_MAX;

  enum class State : std::uint8_t { kPlayable, kMissing, kDead };
  /// What every evaluation needs of a song.
  struct Basics {
    core::SongId id;
    std::uint32_t album = kNoAlbum;  ///< index of albums()
    std::uint32_t artist = 0;        ///< index of artists()
    std::uint32_t disc_and_track = 0;
    std::uint32_t duration_ms = 0;
    State state = State::kPlayable;
  };

  class Texts {
   public:
    void push_back(std::string_view text) {
      bytes_ += text;
      starts_.push_back(bytes_.size());
    }
    std::string_view operator[](Row row) const {
      return {bytes_.data() + starts_[row], starts_[row + 1] - starts_[row]};
    }

   private:
    std::string bytes_;
    std::vector<std::size_t> starts_{0};
  };

  /// The form in which rules compare texts: without case, and never with a line feed.
  static std::string comparable(std::string_view text);

  /// Starts again from the beginning of the feed if `rules` need another column, or half the rows are dead.
  void prepare(const rules::smart::Rules& rules);
  void apply(const core::SongChanges& changes);
  std::uint64_t last_change() const { return last_change_; }

  const std::vector<Basics>& rows() const { return rows_; }
  const std::vector<core::AlbumId>& albums() const { return albums_; }
  const std::vector<core::ArtistId>& artists() const { return artists_; }

  // For the fields of the rules that were prepared.
  const std::vector<double>& numbers(const Field& field) const { return numbers_.at(&field); }
  /// Each comparable() value between line feeds: "\nrock\npop\n", or "\n\n" for none.
  const Texts& texts(const Field& field) const { return texts_.at(&field); }
  /// The first value, also without accents.
  const Texts& sort_keys(const Field& field) const { return sort_keys_.at(&field); }

 private:
  /// Returns false if the column already exists.
  bool add_column(const Field* field, bool for_sorting);
  void clear_rows();
  void empty_slot(std::uint32_t slot);
  void append(std::uint32_t slot, const core::Song& song);

  std::uint64_t last_change_ = 0;
  std::vector<Basics> rows_;
  std::unordered_map<std::uint32_t, Row> row_of_slot_;
  std::vector<core::AlbumId> albums_;
  std::unordered_map<core::AlbumId, std::uint32_t> album_indexes_;
  std::vector<core::ArtistId> artists_;
  std::unordered_map<core::ArtistId, std::uint32_t> artist_indexes_;
  std::map<const Field*, std::vector<double>> numbers_;
  std::map<const Field*, Texts> texts_, sort_keys_;
};

}  // namespace kadenza::services::listeners
