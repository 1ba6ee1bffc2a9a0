// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/importing/names.hpp"
#include "core/ingest/m3u.hpp"
#include "core/song.hpp"

namespace kadenza::core::importing {

using ingest::M3uEntry;

/// What a playlist entry from another program says about its song. Names are compared without case, accents
/// and punctuation, which file systems replace. A missing song must stay unmatched, so an equal title alone
/// is rarely enough. Pure.
class SongClues {
 public:
  /// `entry` is in UTF-8.
  explicit SongClues(const M3uEntry& entry);

  /// Ids that the song has if its tags are exactly what the entry says.
  std::vector<SongId> exact_ids() const;
  /// Whether its position, year and length are the entry's, as far as that gives them.
  bool agrees_with_track(const Song& song) const;
  /// Searches that may find it, the most specific first.
  std::vector<std::string> queries() const;
  /// The candidate that fits best; null if none fits well enough, or two recordings fit equally.
  const Song* choose(std::span<const Song> candidates) const;

 private:
  /// One way to read a name: "Artist - Title", "Title - Artist", "Title".
  struct Reading {
    Words title;
    Words rest;
    bool reversed = false;  ///< counts only if `rest` is the artist
  };

  void add_readings(std::string_view name);
  /// The length of the title if it fits; else 0.
  std::size_t title_fit(const Song& song) const;
  /// 0: not this song.
  int evidence(const Song& song, bool only_with_title) const;

  Tags guess_;  ///< from the path
  std::string label_;
  std::string album_;
  std::vector<Reading> readings_;
  Words all_words_;
  Words folder_words_;
  std::optional<std::chrono::seconds> duration_;
  bool artist_given_ = false;  ///< the label or file name has more than a title
  bool bare_ = false;          ///< no folder could be an artist or album
  bool untitled_ = false;      ///< "Track 03.mp3"
};

}  // namespace kadenza::core::importing
