// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/ids.hpp"
#include "core/music_library.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"
#include "sim/visit.hpp"

namespace kadenza::sim {

/// Uploads of different tracks and releases with equal names, which need qualified names, and corrections of
/// their tags, covers, lyrics and audio. Lives as long as the world runs.
class LibraryTracks {
 public:
  explicit LibraryTracks(LibraryWorld& world) : world_(world), random_(world.engine().random().fork()) {}

  core::Task<void> prepare(Visit& visit);
  /// One random request.
  core::Task<void> request(Visit& visit);
  core::Task<void> survey(Visit& visit, bool with_bytes);

  /// Songs that prepare() has stored and that nobody changes.
  const std::vector<core::SongId>& fixed_songs() const { return fixed_songs_; }

 private:
  using Bytes = std::vector<std::uint8_t>;
  struct Track {
    std::string label;  ///< in the history's keys
    std::string album;
    std::string release;
    std::uint16_t number = 0;
    bool stored = false;
    std::vector<core::Digest> files = {};  ///< all that were sent
  };

  Track& add_track(std::string album, std::string release, std::uint16_t number);
  /// A name for the bytes, by which the history knows them.
  std::string remember(const Bytes& content, std::string name);
  std::string name_of(const std::optional<core::Digest>& content) const;
  static std::vector<core::Song> rows_of(const Visit& visit, const Track& track);
  /// Notes that a request may have released every file of the track that its host knows, but `kept`.
  void release_files(const Visit& visit, const Track& track, core::Instant began,
                     const core::Digest& kept = {});
  /// A new file of the track, or of the song that it `replaces`.
  core::Task<void> upload(Visit& visit, Track& track, std::optional<core::Song> replaces);
  core::Task<void> correct(Visit& visit, const Track& track, core::Song row);
  core::Task<void> check_content(Visit& visit, std::string what, core::SongId id, core::Digest content);

  LibraryWorld& world_;
  Random random_;
  std::deque<Track> tracks_;
  std::vector<core::SongId> fixed_songs_;
  struct Content {
    std::string name;
    std::uint64_t size = 0;
  };
  std::map<core::Digest, Content> contents_;
  std::uint16_t serial_ = 0;
};

}  // namespace kadenza::sim
