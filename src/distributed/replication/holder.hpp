// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <variant>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/replication/claims.hpp"
#include "distributed/replication/offers.hpp"
#include "distributed/replication/remote_replicas.hpp"
#include "distributed/replication/served_time.hpp"
#include "distributed/replication/source_turn.hpp"
#include "distributed/replication/transfers.hpp"
#include "distributed/streaming/recent_readers.hpp"
#include "distributed/transfer/uplink.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::v1 {
class ClaimReply;
class ClaimRequest;
class CoverReply;
class CoverRequest;
class DeltaReply;
class DeltaRequest;
class FactsReply;
class FactsRequest;
class ProgressReply;
class ProgressRequest;
class ReadReply;
class ReadRequest;
class StoreReply;
class StoreRequest;
}  // namespace kadenza::v1

namespace kadenza::services::library {
class RowStore;
}
namespace kadenza::distributed::placement {
class Directory;
}
namespace kadenza::distributed::streaming {
class SongCache;
}  // namespace kadenza::distributed::streaming

namespace kadenza::distributed::replication {

/// What a claim came to: the time from which the song is stored, another upload of it that is under way, or
/// the song that is there.
using ClaimOutcome = std::variant<core::WallTime, core::Digest, core::Song>;

/// This node as a holder of songs: it serves the Replicas service (docs/design/replication.md). Thread-safe;
/// outlives the server that calls it.
class Holder {
 public:
  static constexpr std::size_t kStoresAtOnce = 64;
  static constexpr std::uint32_t kVerifiedChunksMax = 256;  ///< in one read
  static constexpr std::size_t kSourcesMax = 8;
  /// A new song dated further ahead of this node's clock is refused: it would lose against everything.
  static constexpr auto kClockErrorMax = std::chrono::seconds(60);

  struct Parts {
    services::library::SongStore& store;
    Offers& offers;
    RemoteReplicas& replicas;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor blocking;
    streaming::SongCache* cache = nullptr;  ///< what it has can be read, too
    /// Knows where a source is that does not know its own address; none: such sources are not usable.
    const placement::Directory* directory = nullptr;
    services::library::RowStore* rows = nullptr;  ///< finds more bases for deltas
  };
  explicit Holder(Parts parts)
      : parts_(std::move(parts)),
        claims_(parts_.clock),
        served_(parts_.clock),
        transfers_(parts_.clock, parts_.timers) {}

  /// Decides whether a record may be stored, and saves what it would displace.
  using Admission = std::function<core::Task<core::Result<void>>(core::Song, services::library::OnConflict)>;
  /// Before anything is served.
  void set_admission(Admission admission) { admit_ = std::move(admission); }
  /// Likewise. Without it, replicas read from a library folder's node regardless of each other.
  void set_source_turn(const SourceTurn& turn) { source_turn_.emplace(turn); }

  void add_methods(peers::Handlers& handlers);

  /// As one of the first live nodes of the song's order, which decide among uploads of it.
  core::Task<core::Result<ClaimOutcome>> claim(core::SongId song, core::Digest upload);

  /// kInvalidArgument when a song's time is to come: somebody's clock is wrong.
  core::Result<void> check_time(core::WallTime first_stored) const;
  /// The same for a new song. Replacements and repairs keep the date that has been acknowledged.
  core::Result<void> check_date(const core::Song& song, services::library::OnConflict on_conflict) const;

  /// Copies the song from `sources` and becomes a holder; when it is one, or another call is making it one,
  /// that is all. Yes means durable. `deadline` limits the wait for the copy to start; the copy fails only
  /// when it stalls or is cancelled, and a retry resumes it.
  core::Task<core::Result<services::library::HeldSong>> store(core::SongRecord record,
                                                              std::vector<kademlia::Contact> sources,
                                                              services::library::OnConflict on_conflict,
                                                              core::Deadline deadline);
  /// The same, reading from the sources by other means: repair's, which go slowly. With kMerge, a song whose
  /// cover none of `all_nodes` has is stored without it; an empty list requires the cover.
  core::Task<core::Result<services::library::HeldSong>> store(core::SongRecord record,
                                                              std::vector<kademlia::Contact> sources,
                                                              services::library::OnConflict on_conflict,
                                                              core::Deadline deadline,
                                                              RemoteReplicas& through,
                                                              std::vector<kademlia::Contact> all_nodes);

  /// Becomes a holder of what this node received itself, once no other call is storing the song.
  core::Task<core::Result<services::library::HeldSong>> store(
      const Offer& offer, core::SongRecord record, core::Deadline deadline,
      services::library::OnConflict on_conflict = services::library::OnConflict::kKeep);

  /// As SongStore::adopt(), if the record is admitted.
  core::Task<bool> adopt(core::SongRecord record);

  /// Copies a song that this node holds once more, because the disk lost bytes of it; what is right stays.
  core::Task<core::Result<void>> mend(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                      core::Deadline deadline, RemoteReplicas& through, Traffic traffic);

  /// For how long other nodes have been reading here what somebody listens to or uploads, all in all.
  core::Duration served() const { return served_.total(); }
  std::size_t stores_under_way() const;
  transfer::Uplink& uplink() noexcept { return uplink_; }

 private:
  class Storing;
  core::Task<core::Result<void>> wait_for_another(core::Deadline deadline);
  void locate(std::vector<kademlia::Contact>& sources) const;
  core::Task<core::Result<services::library::HeldSong>> copy(const core::SongRecord& record,
                                                             std::vector<kademlia::Contact> sources,
                                                             services::library::OnConflict on_conflict,
                                                             core::Deadline deadline, RemoteReplicas& through,
                                                             Traffic traffic,
                                                             std::vector<kademlia::Contact> all_nodes);
  core::Task<core::Result<std::unique_ptr<services::library::IncomingSong>>> allocate(
      const core::Song& song, core::Deadline deadline);
  core::Task<core::Result<void>> make_whole(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                            core::Deadline deadline);
  /// Serves a request within the limits of the uplink.
  template <class Request, class Reply>
  core::Task<core::Result<Reply>> limited(core::Task<core::Result<Reply>> (Holder::*serve)(Request),
                                          Request request);
  core::Task<core::Result<v1::ClaimReply>> serve_claim(v1::ClaimRequest request);
  core::Task<core::Result<v1::StoreReply>> serve_store(peers::Caller caller, v1::StoreRequest request);
  core::Task<core::Result<v1::ProgressReply>> serve_progress(v1::ProgressRequest request);
  /// Waits while a listener is about to run dry, but no longer than `limit`.
  core::Task<void> yield_to_listeners(core::Duration limit);
  core::Task<core::Result<v1::ReadReply>> serve_reader(peers::Caller caller, v1::ReadRequest request);
  core::Task<core::Result<v1::ReadReply>> serve_read(v1::ReadRequest request);
  core::Task<core::Result<v1::DeltaReply>> serve_delta(v1::DeltaRequest request);
  core::Task<core::Result<v1::CoverReply>> serve_cover(v1::CoverRequest request);
  core::Task<core::Result<v1::FactsReply>> serve_facts(v1::FactsRequest request);
  core::Task<core::Result<std::vector<std::uint8_t>>> read_cached(core::SongId id, core::ByteRange range,
                                                                  const core::SongRecord& record);

  const Parts parts_;
  Admission admit_;
  std::optional<SourceTurn> source_turn_;
  Claims claims_;
  ServedTime served_;
  streaming::RecentReaders readers_;
  Transfers transfers_;
  transfer::Uplink uplink_{parts_.clock};
  mutable std::mutex mutex_;  // guards the one below
  std::set<core::SongId> storing_;
};

}  // namespace kadenza::distributed::replication
