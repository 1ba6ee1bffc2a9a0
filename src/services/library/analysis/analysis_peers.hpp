// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/seek_table.hpp"
#include "core/song.hpp"
#include "core/sound.hpp"
#include "core/task.hpp"

namespace kadenza::services::library {

/// The other nodes that store a song, as sources of its loudness and waveform. Any failure gives no result.
/// Thread-safe; calls can be cancelled, and `song` must outlive them.
class AnalysisPeers {
 public:
  virtual ~AnalysisPeers() = default;

  /// Waits for the node whose turn it is to analyse the song. None if that is this node.
  virtual core::Task<std::optional<core::DerivedFacts>> delegate(const core::Song& song) = 0;
  /// A result that another node already has, for the song's file or for this recording_key().
  virtual core::Task<std::optional<core::DerivedFacts>> find(const core::Song& song,
                                                             std::optional<core::Digest> recording) = 0;
  /// The song's sound vector, from a node that has it or whose turn comes before this node's.
  virtual core::Task<std::optional<core::SoundVector>> sound(const core::Song& song) = 0;
  /// From the node that answers soonest.
  virtual core::Task<std::optional<core::SeekTable>> seek_table(const core::Song& song,
                                                                core::Deadline deadline) = 0;
};

}  // namespace kadenza::services::library
