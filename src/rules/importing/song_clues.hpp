// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"
#include "rules/importing/library_index.hpp"
#include "rules/importing/names.hpp"
#include "rules/ingest/m3u.hpp"

namespace kadenza::rules::importing {

using ingest::M3uEntry;

/// Reads what a playlist entry from another program says about its song; LibraryIndex decides which song that
/// is. A path does not say where its names begin and end, so it is read with the names of a candidate. Pure.
class SongClues {
 public:
  /// `entry` is in UTF-8.
  explicit SongClues(const M3uEntry& entry);

  /// Ids that the song has if its tags are exactly what the entry says.
  std::vector<core::SongId> exact_ids() const;
  /// Searches that may find it, the most specific first.
  std::vector<std::string> queries() const;
  /// The entry as a track, with those names of `song` that it spells. None unless it spells the title.
  std::optional<Guess> read_as(const core::Song& song) const;

 private:
  /// One way to read a name: "Artist - Title", "Title - Artist", "Title".
  struct Reading {
    Words title;
    Words rest;
    bool reversed = false;  ///< counts only if `rest` is the artist
  };

  void add_readings(std::string_view name);
  /// The song's title, in full or without neutral additions; empty if the entry has neither.
  std::string spelt_title(const core::Song& song) const;

  core::Tags guess_;  ///< from the path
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

}  // namespace kadenza::rules::importing
