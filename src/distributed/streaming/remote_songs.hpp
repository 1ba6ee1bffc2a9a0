// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/streaming/known_copies.hpp"
#include "distributed/streaming/piece.hpp"
#include "distributed/streaming/replicas.hpp"
#include "distributed/streaming/shared_fetches.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "distributed/streaming/source_book.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::streaming {

/// What reading from others came to, since the start.
struct StreamingCounters {
  std::atomic<std::uint64_t> pieces{0};
  std::atomic<std::uint64_t> bytes{0};
  std::atomic<std::uint64_t> hedged{0};   ///< pieces for which a second source was asked
  std::atomic<std::uint64_t> corrupt{0};  ///< answers that were not what the record says
};

/// Songs that other nodes hold. Their bytes come from the replica that should answer soonest; the next one is
/// asked when it is late or fails, and every chunk is verified before anybody sees it. What several listeners
/// want at once is fetched once. Thread-safe: what is awaited runs on its caller's strand.
class RemoteSongs : public std::enable_shared_from_this<RemoteSongs> {
 public:
  using MemberNames = std::function<std::map<core::NodeId, std::string>()>;
  struct Parts {
    placement::Directory& directory;
    Replicas& replicas;
    const core::Clock& clock;
    core::Timers& timers;
    SongCache* cache = nullptr;  ///< none: nothing is kept
    boost::asio::any_io_executor blocking;
    cluster::LiveSettings settings;
    services::library::RowStore* rows = nullptr;  ///< names the source of a song in a library folder
    std::function<bool(const core::NodeId&)> is_removed = {};
    /// Of all members, online or not. Without it, offline nodes are waited for like any other.
    MemberNames member_names = {};
  };
  explicit RemoteSongs(Parts parts)
      : parts_(std::move(parts)), sources_(parts_.clock), copies_(parts_.clock) {}

  /// kNotFound: none of the partition's candidates has it with this audio; kUnavailable: those that answered
  /// have not, and not all did.
  core::Task<core::Result<std::unique_ptr<core::AudioStream>>> open(core::SongId id, core::Digest audio,
                                                                    core::ByteRange range,
                                                                    core::Deadline deadline);
  /// For a song that no online node has: names the storing members that are offline, if there are any.
  std::optional<core::Error> offline_members_error() const;
  /// Looks for the song's holders now, however lately that was done.
  core::Task<void> look_around(core::SongId id, core::Deadline deadline);

  core::Task<core::Result<std::shared_ptr<const core::SongRecord>>> record(core::SongId id,
                                                                           core::Deadline deadline);
  /// The song's picture with this hash: one that gave way may have had another.
  core::Task<core::Result<core::Image>> cover(core::SongId id, core::Digest cover, core::Deadline deadline);
  core::Task<core::Result<core::DerivedFacts>> facts(core::SongId id, core::Deadline deadline);

  /// The chunks that `range` touches, whole.
  core::Task<core::Result<Piece>> fetch(std::shared_ptr<const core::SongRecord> record, core::ByteRange range,
                                        core::Deadline deadline);

  /// This record gave way to another one of its song: nothing of it stays in the cache.
  void forget(const core::Song& loser);

  const StreamingCounters& counters() const noexcept { return counters_; }
  /// Bytes that all streams together have requested and not yet begun to deliver.
  std::atomic<std::uint64_t>& read_ahead() noexcept { return read_ahead_; }
  const core::Clock& clock() const noexcept { return parts_.clock; }
  core::Timers& timers() const noexcept { return parts_.timers; }

 private:
  struct Request;
  /// With the record that the holder has; of any audio, unless it is said.
  core::Task<core::Result<Piece>> fetch_first(core::SongId id, std::optional<core::Digest> audio,
                                              std::uint64_t offset, core::Deadline deadline);
  core::Task<core::Result<Piece>> fetch(std::shared_ptr<const Request> request);
  core::Task<std::optional<core::NodeId>> source_node(core::SongId id);
  core::Task<std::vector<Source>> ranked_sources(core::SongId id, core::Deadline deadline);
  core::Task<std::optional<Piece>> cached(std::shared_ptr<const Request> request);
  core::Task<core::Result<Piece>> fetch_from_others(std::shared_ptr<const Request> request);
  core::Task<core::Result<Piece>> fetch_once(std::shared_ptr<const Request> request);
  core::Task<core::Result<Piece>> ask(std::shared_ptr<const Request> request, Source source);
  core::Task<core::Result<core::Image>> ask_for_cover(core::SongId id, core::Digest cover, Source source,
                                                      core::Deadline deadline);
  void keep(const Piece& piece);
  /// Asks the sources one by one, hedged. A stream that is `playing` waits for offline ones to return.
  template <class T, class Ask>
  core::Task<core::Result<T>> ask_any(core::SongId id, core::Deadline deadline, Ask ask,
                                      bool playing = false);
  /// Gives a node that seems offline a moment to show that it is back.
  core::Task<bool> is_offline(kademlia::Contact node, core::SongId id, core::Deadline deadline);

  const Parts parts_;
  SourceBook sources_;
  KnownCopies copies_;
  SharedFetches fetches_;
  core::LruCache<core::NodeId, bool> failed_probes_{256};  ///< the directory tracks only storing members
  StreamingCounters counters_;
  std::atomic<std::uint64_t> read_ahead_{0};
  std::atomic<std::size_t> keeping_{0};  ///< bytes on their way to the cache's disk
};

}  // namespace kadenza::distributed::streaming
