// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/ids.hpp"
#include "core/song.hpp"
#include "distributed/documents/document.hpp"
#include "services/accounts/account_keys.hpp"
#include "sim/coroutines.hpp"
#include "sim/durations.hpp"
#include "sim/engine.hpp"
#include "sim/file_ledger.hpp"
#include "sim/lease_ledger.hpp"
#include "sim/library_options.hpp"
#include "sim/member_process.hpp"
#include "sim/memory_document_store.hpp"
#include "sim/memory_row_store.hpp"
#include "sim/memory_song_store.hpp"
#include "sim/network.hpp"
#include "sim/peer_network.hpp"
#include "sim/seeded_sodium.hpp"

namespace kadenza::sim {

/// One line about a record or a row.
std::string describe_row(const core::Song& row);

/// A machine of the cluster, with what survives its processes.
struct LibraryHost {
  core::NodeId id;
  HostId address = 0;
  std::uint8_t capacity_class = 8;
  distributed::kademlia::Contact contact;
  MemoryDisk disk;
  MemoryRowStore rows{""};
  MemoryDocumentStore documents;
  distributed::CatchUpRecord caught_up;
  std::string cluster_document;                    ///< beside its key, on a disk of its own that lasts
  std::optional<distributed::zones::Marks> marks;  ///< none: it publishes no site
  std::uint64_t disks = 0;                         ///< how many it has had
  std::unique_ptr<distributed::peers::Peers> peers;
  std::vector<std::unique_ptr<MemberProcess>> processes;  ///< the last one runs, or none
  bool member = false;                                    ///< false: it did not join yet, or it left
  bool wrong_clock = false;                               ///< of the process that runs
  bool away = false;                                      ///< switched off for months

  bool has_space_for(const core::Song& row) const;
  MemberProcess* running() const {
    return !processes.empty() && processes.back()->alive() ? processes.back().get() : nullptr;
  }
};

/// A cluster in virtual time: hosts, the network between them, and all that went wrong so far. Checks at
/// every step what must never happen; what must come true at last is in library_checks. Single-threaded.
class LibraryWorld {
 public:
  LibraryWorld(std::uint64_t seed, const LibraryOptions& options);
  ~LibraryWorld();
  LibraryWorld(const LibraryWorld&) = delete;
  LibraryWorld& operator=(const LibraryWorld&) = delete;

  const LibraryOptions& options() const { return options_; }
  Engine& engine() { return engine_; }
  core::Instant now() const { return engine_.now(); }
  SimTimers& timers() { return timers_; }
  boost::asio::any_io_executor executor() { return coroutines_.context().get_executor(); }
  Network& network() { return network_; }
  PeerNetwork& peer_network() { return peer_network_; }
  KademliaSwarm& swarm() { return swarm_; }
  const KademliaSwarm& swarm() const { return swarm_; }
  /// Runs beside all else. What it refers to must live as long as the world runs.
  void spawn(std::function<core::Task<void>()> body);

  std::deque<LibraryHost>& hosts() { return hosts_; }
  const std::deque<LibraryHost>& hosts() const { return hosts_; }
  std::vector<LibraryHost*> running();
  /// Those that store replicas.
  std::size_t members() const;

  /// A member invites the host, which can start then. False when none can be asked now.
  core::Task<bool> enrol(LibraryHost& host);
  void start(LibraryHost& host);
  /// Starts the first members, a few at a time, and lets them find each other.
  void form();
  void crash(LibraryHost& host);
  /// An admin changes R and W; options() has the new ones from then on. False when no node can be asked now.
  bool change_replication(std::uint32_t replicas, std::uint32_t write_quorum);
  /// Whether the host may retain a copy of the song although it is no replica: it is one without the members
  /// that have been away beyond the grace period.
  bool may_retain(const LibraryHost& host, const core::SongId& id);
  /// Whether the host, which runs, is an extra replica of the partition that has this id, if the members in
  /// `without` are passed over.
  bool is_extra(const LibraryHost& host, const core::SongId& id,
                const std::vector<core::NodeId>& without = {});
  /// From now on the first host's clock may be wrong, as the options say.
  void neglect_clocks();
  /// Somebody looks after the clocks from now on.
  void set_clocks_right();
  /// The calendar of the host, which runs, jumps to this error. None: to that of a clock that is looked
  /// after.
  void set_clock(LibraryHost& host, std::optional<core::Duration> error);
  /// The largest difference between the errors that clocks have had so far.
  core::Duration clock_spread() const { return fastest_clock_ - slowest_clock_; }
  /// Engine::skip(), which does not count as simulated time.
  void skip(core::Duration time);
  core::Duration simulated_time() const { return now().time_since_epoch() - skipped_; }
  /// The host, which must not run, gets an empty disk. False, and nothing happens, when the old one has the
  /// last intact copy of something: then nobody could be blamed for its loss.
  bool replace_disk(LibraryHost& host);
  /// Flips a bit of one of its songs. False when there is none of which others have intact copies.
  bool rot(LibraryHost& host, Random& random);
  /// Whether some other member knows all that the host, which runs, knows of the cluster and its catalogue.
  bool is_known_elsewhere(const LibraryHost& host);
  /// The host, which handed over what it had, goes for good, and is removed from the cluster.
  void depart(LibraryHost& host);

  /// Runs on, and looks after every second at what must never happen.
  void run_for(core::Duration time);

  /// Disks that have the song with this audio as it was stored, or a record that was stored before it.
  std::size_t intact_copies(const core::Song& song, const LibraryHost* except = nullptr) const;
  /// Disks that have the file intact, under any record.
  std::size_t file_copies(const core::Digest& file, const LibraryHost* except = nullptr) const;
  /// How many copies the running hosts should have of the row's file, given their free space.
  std::size_t copies_possible(const core::Song& row);
  void note_folder_file(const core::Digest& file) { folder_files_.insert(file); }
  /// Whether the song's or hold's file has been in a library folder.
  bool is_from_folder(const core::Song& row) const { return folder_files_.contains(row.audio); }
  /// What the disks together have of the document.
  distributed::documents::Document document_on_disks(const core::DocumentId& id,
                                                     const LibraryHost* except = nullptr) const;
  /// The hosts that run, in the order of the partition that has this id.
  std::vector<const LibraryHost*> order_of(const core::SongId& id);

  /// How many disks went lately: so many copies fewer than promised may be there.
  std::size_t lost_lately() const;

  /// An uploader was told that the song is stored: from now on it must be somewhere. `known_members`: the
  /// storing members whose join its node had seen complete when the upload began.
  void acknowledged(const core::Song& song, std::size_t known_members);
  const std::map<std::pair<core::SongId, core::Digest>, core::Song>& acknowledged() const {
    return acknowledged_;
  }
  FileLedger& files() { return files_; }

  template <class... T>
  void violation(fmt::format_string<T...> text, T&&... values) {
    note_violation(fmt::format(text, std::forward<T>(values)...));
  }
  const std::vector<std::string>& violations() const { return violations_; }
  /// Printed if the options say so.
  template <class... T>
  void narrate(fmt::format_string<T...> text, T&&... values) const {
    if (!options_.verbose) return;
    fmt::print("{:.3f} s: {}\n", in_seconds(now().time_since_epoch()),
               fmt::format(text, std::forward<T>(values)...));
  }
  /// Part of the trace, and counted.
  void happened(const std::string& what);
  const std::map<std::string, std::uint64_t>& events() const { return events_; }

 private:
  void note_violation(std::string text);
  std::optional<core::Duration> draw_wrong_clock(const LibraryHost& host);
  void add_host(std::uint32_t index);
  std::vector<HostId> seeds_for(const LibraryHost& host);
  /// Gives each unreachable host a relay that runs and that it reaches, if there is one.
  void choose_relays();
  /// Whether no other disk has the record, or its file.
  bool is_last_copy(const LibraryHost& host, const core::SongId& id) const;
  bool has_a_last_copy(const LibraryHost& host) const;
  bool has_a_last_change(const LibraryHost& host) const;
  bool has_a_last_row(const LibraryHost& host) const;
  void wipe(LibraryHost& host);
  /// One whose clock the others believe; null: none runs.
  LibraryHost* some_issuer();
  core::Task<void> remove_member(core::NodeId id);
  void check_removal(const LibraryHost& host, const core::Song& song);
  void check_nothing_lost();
  void check_capacities();

  LibraryOptions options_;
  distributed::cluster::Settings lowest_;  ///< the smallest R and W so far
  distributed::kademlia::Config kademlia_;
  // In this order: coroutines that are still suspended when the network and the timers go refer to processes,
  // and these to the io_context.
  Engine engine_;
  Coroutines coroutines_{engine_};
  std::deque<LibraryHost> hosts_;
  SimTimers timers_{engine_};
  Network network_;
  Actions actions_{engine_};
  KademliaSwarm swarm_{engine_, network_, kademlia_};
  SwarmLookups lookups_{actions_, swarm_};
  PeerNetwork peer_network_;
  LeaseLedger leases_;
  Random random_;
  SeededSodium sodium_;
  const std::shared_ptr<const services::accounts::AccountKeys> account_keys_;
  bool clocks_are_right_ = true;
  core::Duration slowest_clock_{}, fastest_clock_{};
  core::Duration skipped_{};
  std::uint64_t processes_ = 0;

  std::map<std::pair<core::SongId, core::Digest>, core::Song> acknowledged_;
  FileLedger files_;
  std::set<core::Digest> folder_files_;
  std::vector<core::Instant> losses_;
  std::vector<std::string> violations_;
  std::map<std::string, std::uint64_t> events_;
};

}  // namespace kadenza::sim
