// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "interface/console.hpp"

namespace kadenza::interface {

struct PlannedUpload;

/// The albums that an upload would give. Refers to the scan's files. One thread.
class DryRun {
 public:
  void add(const PlannedUpload& song);

  std::size_t songs() const { return songs_; }
  std::size_t albums() const;
  void print_albums(Console& console) const;
  /// `"albums":[...],`
  void print_json_member(Console& console) const;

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

  std::map<std::string, Album> albums_;
  std::size_t songs_ = 0;
};

}  // namespace kadenza::interface
