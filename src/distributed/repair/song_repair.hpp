// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/network.hpp"
#include "core/random.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/comparison.hpp"
#include "distributed/repair/custody.hpp"
#include "distributed/repair/declined_copies.hpp"
#include "distributed/repair/deleted_copies.hpp"
#include "distributed/repair/duties.hpp"
#include "distributed/repair/fetcher.hpp"
#include "distributed/repair/hand_over.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/mender.hpp"
#include "distributed/repair/occasions.hpp"
#include "distributed/repair/pace.hpp"
#include "distributed/repair/promises.hpp"
#include "distributed/repair/referenced_copies.hpp"
#include "distributed/repair/repair_book.hpp"
#include "distributed/repair/retention.hpp"
#include "distributed/repair/scrubber.hpp"
#include "distributed/repair/song_handoff.hpp"
#include "distributed/replication/holder.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::repair {

/// Keeps songs on as many nodes as shall hold them (docs/design/replication.md): compares what this node
/// holds with the other holders, copies to this node what it lacks, and reads its own disk for rot. Each node
/// makes itself whole; nobody copies for others, so nothing is copied twice.
///
/// Lives until stop() has answered. state() and the served methods may be called on any thread; all else runs
/// on a strand of its own.
class SongRepair {
 public:
  struct Options {
    Schedule schedule;
    std::uint64_t bytes_per_second = 20'000'000;    ///< of copying
    std::uint64_t scrubbed_per_second = 4'000'000;  ///< 0: the store has a scrub of its own
    core::Duration scrub_every = std::chrono::hours(24 * 7);
    Retention::Options retention = {};
    DeclinedCopies::IsDeferred is_deferred = [](std::uint64_t, const std::string&) { return false; };
    DeletedCopies::OwnFolders own_folders = [] { return std::vector<std::string>(); };
  };
  struct Parts {
    placement::Directory& directory;
    peers::Peers& peers;
    replication::Holder& holder;
    services::library::SongStore& songs;
    const core::Clock& clock;
    core::Timers& timers;
    core::Random& random;  ///< used on the strand only
    boost::asio::any_io_executor executor;
    cluster::LiveSettings settings;
    Options options;
    services::library::RowStore* rows = nullptr;      ///< needed if `songs` has references
    core::Duration grace = std::chrono::minutes(15);  ///< until an unavailable reference is replaced
  };
  explicit SongRepair(Parts parts);
  SongRepair(const SongRepair&) = delete;
  SongRepair& operator=(const SongRepair&) = delete;

  void add_methods(peers::Handlers& handlers);
  /// From now on the store is watched, and the others compared with.
  void start();
  core::Task<void> stop();

  core::RepairState state() const;
  /// For request_round() and is_complete().
  Occasions& occasions() noexcept { return occasions_; }

  /// Empties this node before it leaves: from now on nothing is placed on it, and the holders of what it
  /// holds are asked to keep it; state() says how far that is. Its own copies stay. On any thread.
  void leave();
  /// It stays after all, as it also does after a restart.
  void stay();

 private:
  struct Round {
    std::map<core::SongId, std::set<core::NodeId>> lacking;  ///< who shall hold it and does not
    std::uint64_t bytes = 0;
    bool more = false;                     ///< something was copied, or more is to be
    std::set<placement::Partition> extra;  ///< of the wanted songs, where this node is an extra replica
  };
  using Wanted = std::deque<HeldCopy>;

  core::Task<void> run();
  core::Task<void> load();
  void note_removed(const core::Song& song);
  void doubt_file_of(const core::SongId& id);
  core::Task<Round> compare_with(std::vector<kademlia::Contact> others);
  core::Task<void> compare_with(kademlia::Contact other, Round& round);
  core::Task<void> note_disk_change(core::NodeId other);
  core::Task<void> announce_disk_change(const std::vector<kademlia::Contact>& others);
  core::Task<Wanted> own(std::vector<HeldCopy> missing, Round& round);
  /// Takes out of a comparison's result what this node declines, and the extra replicas that do not fit.
  core::Task<void> filter(core::NodeId other, Differences& found);
  core::Task<void> fetch_all(kademlia::Contact source, Wanted& wanted, Round& round);
  core::Task<void> fetch_one(kademlia::Contact source, HeldCopy wanted, Round& round);
  core::Task<std::uint64_t> copy(kademlia::Contact source, HeldCopy wanted, bool extra);
  core::Task<bool> hand_over(const Round& round);
  core::Task<bool> make_room(const Round& round);
  std::vector<Offer> surplus() const;
  /// The stored copies that this node keeps as a full extra replica, and that the replicas have yet to
  /// confirm.
  std::vector<Offer> uncompared() const;
  /// Takes the files in library folders out of `surplus` and `lacking`; returns those to offer now.
  core::Task<std::vector<Offer>> take_referenced(std::vector<Offer>& surplus, std::vector<Offer>& lacking);
  /// The replicas that back up this file.
  core::Task<Duty> backup_duty(const Offer& offer);
  /// True if the replicas have confirmed any.
  core::Task<bool> confirm_backups(const std::vector<Offer>& offers);
  /// Moves the copies that stay out of `surplus`; returns those that the replicas have yet to confirm.
  core::Task<std::vector<Offer>> take_retained(std::vector<Offer>& surplus);
  const Duty& duty_in(const Duties::Map& duties, const core::SongId& id) const;
  std::vector<Offer> lacking(const Round& round) const;
  void note_handed_over(const std::vector<Offer>& surplus, std::size_t retained,
                        const std::set<core::SongId>& last_elsewhere);
  void note(Round round);
  bool is_postponed(const core::SongId& id);

  const Parts parts_;
  HeldCopies held_;
  Duties duties_;
  RepairBook book_;
  Pace copying_, reading_;  ///< reading: of what was handed over to be kept
  PacedPeers paced_;
  replication::RemoteReplicas records_, replicas_;
  Fetcher fetcher_;
  Mender mender_;
  Promises promises_;
  ReferencedCopies referenced_;
  DeletedCopies deleted_;
  DeclinedCopies declined_;
  Custody custody_;
  SongHandoff handoff_source_;
  HandOver hand_over_;
  Retention retention_;
  Occasions occasions_;
  core::Background background_;

  std::map<core::SongId, core::Instant> postponed_;  ///< copying failed; not before then
  std::set<core::SongId> copying_beside_;            ///< songs with a reference that are being stored too
  core::SongId backup_from_;                         ///< where the window of offered files begins
  unsigned backup_rounds_ = 0;
  std::atomic<bool> lacks_space_ = false;  ///< a copy has failed for that, and no record has gone since
  std::atomic<bool> space_freed_ = false;  ///< then one has gone
  bool disk_readable_ = true;              ///< as the others were last told
};

}  // namespace kadenza::distributed::repair
