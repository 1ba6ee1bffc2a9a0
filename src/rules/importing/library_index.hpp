// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "rules/importing/history.hpp"
#include "rules/importing/names.hpp"

namespace kadenza::rules::importing {

inline constexpr std::size_t kCandidatesMax = 3;

/// The result for one entry: found, ambiguous (only `candidates`) or missing (neither).
struct Found {
  std::optional<core::Digest> id;
  std::vector<core::Digest> candidates = {};  ///< the likeliest first
  bool other_release = false;  ///< the same recording, as far as one can tell, but not in the same place
  bool wants_hash = false;     ///< another song has the size of its file, so the file's hash could decide
  std::uint32_t position = 0;  ///< of `id`, in the order in which it was added to the index
};

/// One reading of a path and a label, which have no tags: a folder need not be the album, nor a number the
/// track number. `track.artist` is empty unless it is one that the library knows.
struct Guess {
  Track track;
  bool names_no_artist = false;  ///< rather than an unknown one
  bool bare = false;             ///< no folder could be an artist or album
};

/// An in-memory index that matches imported tracks to a library by the rules in docs/guides/importing.md. It
/// keeps hashes instead of names, about 300 bytes a song. Add the songs and seal(); add paths, albums and
/// artists and seal() again; then call find(). It does no I/O and is not thread-safe.
class LibraryIndex {
 public:
  void add(const core::Song& song);
  void add(const core::Album& album);
  void add(const core::Artist& artist);
  /// `path` is relative to a library folder. Ignored unless the song was added before the last seal().
  void add_path(const std::string& path, const core::SongId& song);
  void seal();

  Found find(const Track& track, core::ItemKind kind) const;
  /// The song that fits any of the readings best. For an index of a few songs, since it may visit them all.
  Found find(std::span<const Guess> guesses) const;

 private:
  using Hash = std::uint64_t;  ///< 0: not given
  using Rows = std::vector<std::uint32_t>;
  struct Facts {
    core::Digest id;
    Hash title = 0, plain_title = 0, base_title = 0, album = 0, plain_album = 0, base_album = 0;
    Hash artist = 0;  ///< the whole credit; only of the library's songs
    std::uint64_t size = 0;
    std::int64_t duration_ms = 0;
    std::uint16_t track = 0, disc = 0, year = 0;
    std::uint8_t title_versions = 0;  ///< versions_in() the additions to its title
    std::uint8_t versions = 0;        ///< and in its album
    std::uint32_t streamed_ms = 0;
    bool streamed_whole = false;
    AlbumKind album_kind = AlbumKind::kOrdinary;
    bool has_guests = false;  ///< in its title
  };
  struct Fit;

  static Facts facts_of(const Track& track);
  void add_key(Hash key);
  Rows rows_of(Hash key) const;
  Fit fit(const Facts& wanted, std::uint32_t row) const;
  Found best_of(const Facts& wanted, Rows rows) const;
  Found doubtful(const Rows& rows) const;
  Rows by_path(const Track& track, const Facts& wanted) const;
  Rows by_artist(const Track& track, const Facts& wanted) const;
  Rows related_rows(const Track& track, const Facts& wanted) const;
  Rows namesakes(const Track& track, const Facts& wanted) const;
  Found by_base_title(const Track& track, const Facts& wanted) const;
  Rows likely_rows(const Facts& wanted, const Rows& of_artist) const;
  Rows by_guess(const Guess& guess, const Facts& wanted) const;
  bool credits_guest(const Track& track, const Facts& wanted, std::uint32_t row) const;
  bool is_same_recording(const Track& track, const Facts& wanted, std::uint32_t row) const;
  Found by_names(const Track& track, const Facts& wanted) const;
  Found find_song(const Track& track, const Facts& wanted) const;

  std::vector<Facts> rows_;
  std::vector<std::pair<Hash, std::uint32_t>> keys_;  ///< of all kinds; sorted up to `sealed_`
  std::size_t sealed_ = 0;
};

}  // namespace kadenza::rules::importing
