// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/tag_fields.hpp"
#include "interface/console.hpp"
#include "rules/ingest/recordings.hpp"

namespace kadenza::interface {

struct PlannedUpload;
struct UploadFile;

/// Collects the planned songs of `upload --dry-run` and prints the albums and totals that a real upload would
/// produce. It sends nothing. It points to the scan's files, which must outlive it. One thread.
class DryRun {
 public:
  /// Returns the path of an earlier file of this upload that is the same song; then this one adds nothing.
  const std::string* add(const PlannedUpload& song);
  /// Records a song that the library already has.
  void add_stored(const PlannedUpload& song, bool update);

  std::size_t stored() const { return stored_; }
  /// Of the audio and pictures that one replica would store.
  std::uint64_t bytes() const { return bytes_; }
  std::size_t songs() const { return songs_; }
  std::size_t albums() const;
  void print_albums(Console& console) const;
  /// `"albums":[...],` and the totals.
  void print_json_member(Console& console) const;

  std::size_t playlists = 0;

 private:
  struct Track {
    std::uint64_t disc = 0, number = 0;
    std::string title, artist;
    const std::string* path = nullptr;
    const std::string* cover = nullptr;
    bool lyrics = false;
  };
  struct Album {
    std::string artist, title;  ///< no title: the artist's songs without an album
    std::uint64_t year = 0;
    std::vector<Track> tracks;  ///< by disc and number
  };

  struct Recording {
    core::TagValues tags;  ///< those that tell recordings apart
    rules::ingest::AudioTraits audio;
    bool lossless = false;
    const std::string* path = nullptr;
  };

  void count_bytes(const UploadFile* file);

  std::map<std::string, Album> albums_;
  std::multimap<core::SongId, Recording> recordings_;  ///< by the id of their names
  std::set<const UploadFile*> counted_;
  std::size_t songs_ = 0, stored_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace kadenza::interface
