// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/music_library.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "distributed/kademlia/contact.hpp"

namespace kadenza::distributed::streaming {

/// How soon a listener needs a read. A source serves the late ones first.
enum class Urgency : std::uint8_t {
  kNormal,
  kLate,   ///< its sources barely keep up, and the listener is about to run dry
  kAhead,  ///< the listener has plenty buffered
};

/// Which of 64 consecutive chunks a node has in its cache, and which it is going to fetch.
struct CachedChunks {
  std::uint64_t first = 0;
  std::uint64_t mask = 0, fetching = 0;  ///< bit 0 is `first`

  bool contains(std::uint64_t chunk) const { return (mask & bit(chunk)) != 0; }
  bool is_fetching(std::uint64_t chunk) const { return (fetching & bit(chunk)) != 0; }
  /// Zero for a chunk outside of the 64.
  std::uint64_t bit(std::uint64_t chunk) const {
    return chunk >= first && chunk - first < 64 ? std::uint64_t{1} << (chunk - first) : 0;
  }
};

/// A read for a listener.
struct PieceRequest {
  core::SongId song;
  std::optional<core::Digest> audio;  ///< none: whatever the node has
  core::ByteRange range;
  bool with_record = false;
  bool with_readers = false;
  bool shares = false;  ///< this node may be named to other readers
  Urgency urgency = Urgency::kNormal;
  /// Reads from the cache of another listener's node, which also says what it has from this chunk on. The
  /// reply has no bytes if it lacks any of them.
  std::optional<std::uint64_t> cached_from = {};
};

/// What a holder answers to a read. Nothing of it is trusted before it is verified.
struct RemotePiece {
  std::vector<std::uint8_t> bytes;
  std::shared_ptr<const core::SongRecord> record;  ///< when it was asked for
  std::vector<core::NodeId> readers;               ///< likewise
  CachedChunks cached_chunks;                      ///< likewise
  bool cached = false;  ///< the node does not store the song: its cache may lose it at any time
};

/// A cover that is being read.
struct PartialCover {
  core::Image image;
  std::uint64_t size = 0;  ///< of all of it
  bool more = true;
};

/// Reading from one other node. kNotFound: it does not hold the song, or not with this audio. Thread-safe.
class Replicas {
 public:
  virtual ~Replicas() = default;
  virtual core::Task<core::Result<RemotePiece>> read(kademlia::Contact from, PieceRequest request,
                                                     core::Deadline deadline) = 0;
  core::Task<core::Result<RemotePiece>> read(kademlia::Contact from, core::SongId id,
                                             std::optional<core::Digest> audio, core::ByteRange range,
                                             bool with_record, core::Deadline deadline) {
    return read(from, {.song = id, .audio = audio, .range = range, .with_record = with_record}, deadline);
  }
  virtual core::Task<core::Result<core::Image>> cover(kademlia::Contact from, core::SongId id,
                                                      core::Deadline deadline) = 0;
  /// A range of the cover, as the bytes of the result's image.
  virtual core::Task<core::Result<PartialCover>> cover_part(kademlia::Contact from, core::SongId id,
                                                            core::ByteRange range,
                                                            core::Deadline deadline) = 0;
  virtual core::Task<core::Result<core::DerivedFacts>> facts(kademlia::Contact from, core::SongId id,
                                                             core::Deadline deadline) = 0;
};

}  // namespace kadenza::distributed::streaming
