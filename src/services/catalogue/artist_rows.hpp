// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "services/catalogue/writing.hpp"

namespace kadenza::services::catalogue {

/// An artist whose page lists a song.
struct Credit {
  core::ArtistId id;
  std::string name;
  std::string sort_name;  ///< as this song's tags give it
  bool listed = false;    ///< the song's album is listed under the artist
  std::optional<core::Digest> picture = {};
  std::uint64_t picture_stamp = 0;  ///< of an artist's pictures, the one with the highest stamp is shown
};
/// The credited artists and the listed ones, each once.
std::vector<Credit> credits_of(const core::Song& song);

/// Keeps the table of artists and the lists of their songs. A song that goes may have been the one that named
/// the artist: settle() then looks at all of the artist's songs, once for all changes of a transaction.
class ArtistRows {
 public:
  explicit ArtistRows(Writing& writing) : writing_(writing) {}

  /// The artist's position; a new one gets a row.
  std::int64_t ensure(const StoredSong& song, const Credit& credit);
  void add_song(const StoredSong& song, const Credit& credit, std::int64_t artist);
  void remove_song(const StoredSong& song, const Credit& credit, std::int64_t artist);
  void count_album(std::int64_t artist, std::int64_t difference);

  /// After the albums are settled.
  core::Result<void> settle();

 private:
  std::int64_t create(const StoredSong& song, const Credit& credit);
  void rename(std::int64_t artist, const std::string& name, const std::string& sort);
  core::Result<void> look_again(std::int64_t artist);
  void erase(std::int64_t artist);

  Writing& writing_;
  std::set<std::int64_t> unsettled_;
};

}  // namespace kadenza::services::catalogue
