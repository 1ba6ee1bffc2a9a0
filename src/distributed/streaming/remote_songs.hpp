// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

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
#include "core/song_sources.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/streaming/piece.hpp"
#include "distributed/streaming/replicas.hpp"
#include "distributed/streaming/shared_fetches.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::streaming {

class Downloader;
struct Source;

/// Songs that other nodes hold. A record, a cover or facts come from the replica that should answer soonest,
/// and the next one is asked when it is late or fails. The Downloader fetches the audio from all of them.
/// Thread-safe: what is awaited runs on its caller's strand.
class RemoteSongs : public std::enable_shared_from_this<RemoteSongs> {
 public:
  using MemberNames = std::function<std::map<core::NodeId, std::string>()>;
  struct Parts {
    placement::Directory& directory;
    Replicas& replicas;
    const core::Clock& clock;
    core::Timers& timers;
    SongCache* cache = nullptr;  ///< none: nothing is kept
    boost::asio::any_io_executor executor;
    boost::asio::any_io_executor blocking;
    cluster::LiveSettings settings;
    services::library::RowStore* rows = nullptr;  ///< names the source of a song in a library folder
    std::function<bool(const core::NodeId&)> is_removed = {};
    /// Of all members, online or not. Without it, offline nodes are waited for like any other.
    MemberNames member_names = {};
    /// Whether other readers of a song may be sent to this node's cache. Without it, they are not.
    std::function<bool()> shares_cache = {};
  };
  explicit RemoteSongs(Parts parts);

  /// kNotFound: none of the partition's candidates has it with this audio; kUnavailable: those that answered
  /// have not, and not all did; kCorrupted: every copy is corrupt at the start of the range.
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

  using Call = std::function<core::Task<core::Result<std::string>>(kademlia::Contact, core::Deadline)>;
  /// The first success of `call`, which goes to the song's sources like a request for its facts.
  core::Task<core::Result<std::string>> call_any(core::SongId id, Call call, core::Deadline deadline);

  /// The nodes that may have the song: its replicas, the quickest first, then the others in the order in
  /// which they would stand in.
  core::Task<std::vector<Source>> sources(core::SongId id, core::Deadline deadline);

  /// This record gave way to another one of its song: nothing of it stays in the cache.
  void forget(const core::Song& loser);

  /// Call when a read fails because every copy is corrupt. A media element cannot see why its request
  /// failed, so sources_of() reports that for a while.
  void note_corrupt(const core::SongId& id);
  /// Where the song's bytes have come from lately.
  core::SongSources sources_of(const core::SongId& id) const;
  /// A bit for each of the 64 chunks from `first` on that this node is about to have in its cache.
  std::uint64_t fetching(const core::SongId& id, std::uint64_t first) const;

  Downloader& downloader() noexcept { return *downloader_; }
  const core::Clock& clock() const noexcept { return parts_.clock; }

 private:
  struct Request;
  struct Round;
  /// Proves that some node serves the song at `offset`, and gets its record unless that is known.
  core::Task<core::Result<Piece>> fetch_first(Request request);
  core::Task<core::Result<Piece>> fetch_from_others(Request request);
  core::Task<std::optional<core::Song>> row_of(core::SongId id);
  core::Task<core::Result<Piece>> ask(Request request, Source source, core::Deadline deadline);
  core::Task<core::Result<PartialCover>> ask_for_cover_part(core::SongId id, std::uint64_t offset,
                                                            Source source, core::Deadline deadline);
  core::Task<core::Result<core::Image>> ask_for_cover(core::SongId id, core::Digest cover, Source source,
                                                      core::Deadline deadline);
  /// Asks the sources one by one, hedged. One that sends nothing for `timeout` may be reported as offline.
  template <class T, class Ask>
  core::Task<core::Result<T>> ask_any(core::SongId id, core::Deadline deadline, Ask ask,
                                      std::optional<core::Duration> timeout = std::nullopt);
  /// Gives a node that seems offline a moment to show that it is back.
  core::Task<bool> is_offline(kademlia::Contact node, core::SongId id, core::Deadline deadline);

  const Parts parts_;
  const std::shared_ptr<Downloader> downloader_;
  SharedFetches fetches_;
  core::LruCache<core::NodeId, bool> failed_probes_{256};  ///< the directory tracks only storing members
  mutable core::LruCache<core::SongId, core::Instant> found_corrupt_{256};
};

}  // namespace kadenza::distributed::streaming
