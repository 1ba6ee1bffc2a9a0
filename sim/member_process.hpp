// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/background.hpp"
#include "core/music_library.hpp"
#include "distributed/documents/replicated_store.hpp"
#include "distributed/member.hpp"
#include "distributed/member_upkeep.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/routing.hpp"
#include "distributed/search/cluster_search.hpp"
#include "services/accounts/account_keys.hpp"
#include "services/accounts/password_accounts.hpp"
#include "services/accounts/user_manager.hpp"
#include "services/listeners/eraser.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/coroutines.hpp"
#include "sim/engine.hpp"
#include "sim/enrolled.hpp"
#include "sim/memory_document_store.hpp"
#include "sim/memory_row_store.hpp"
#include "sim/memory_shard_index.hpp"
#include "sim/memory_song_store.hpp"
#include "sim/mortal_peers.hpp"
#include "sim/random.hpp"
#include "sim/row_library.hpp"
#include "sim/swarm_lookups.hpp"

namespace kadenza::sim {

/// One run of a member's program, on a simulated host: production's Member, accounts and personal data over
/// disks, clock and network that end with it. What its coroutines still try to do after kill() fails, as it
/// does for a process that is gone. Outlives them all.
class MemberProcess {
 public:
  struct Parts {
    distributed::kademlia::Contact self;
    MemoryDisk& disk;
    MemoryRowStore& rows;
    MemoryDocumentStore& documents;
    distributed::CatchUpRecord& caught_up;
    std::string& cluster_document;
    const std::optional<distributed::zones::Marks>& marks;  ///< none at the start: it publishes no site
    distributed::peers::Peers& peers;
    const KademliaSwarm& swarm;  ///< its node on `host` runs as long as this process
    SwarmLookups& lookups;
    HostId host = 0;
    std::vector<distributed::kademlia::Contact> seeds;
    Engine& engine;
    Coroutines& coroutines;
    SimTimers& timers;
    core::Duration grace;
    distributed::repair::SongRepair::Options repair;
    std::uint64_t number = 0;  ///< no other process of the world has it
    std::shared_ptr<const services::accounts::AccountKeys> account_keys;
    bool retains_surplus = false;
    bool partial_index = false;  ///< otherwise search is not simulated
    Random random;
  };
  explicit MemberProcess(Parts parts);
  ~MemberProcess();
  MemberProcess(const MemberProcess&) = delete;
  MemberProcess& operator=(const MemberProcess&) = delete;

  void start();
  /// From now on it does nothing to the world. Before the Coroutines go, it needs some time to end.
  void kill();
  bool alive() const { return alive_; }
  std::uint64_t number() const { return parts_.number; }
  const core::Clock& clock() const { return clock_; }
  void set_calendar_error(core::Duration error) { clock_.set_wall_error(error); }

  const distributed::peers::Handlers& handlers() const { return handlers_; }
  distributed::Member& member() { return member_; }
  distributed::search::ClusterSearch& search() { return search_; }
  const MemoryShardIndex& shard_index() const { return shard_index_; }
  /// If its disk mounts a folder. Its backup() and release_duplicates() are not simulated.
  services::library::ReferencedSongs& referenced_songs() { return *referenced_songs_; }
  Enrolled& enrolled() { return enrolled_; }
  services::accounts::PasswordAccounts& accounts() { return accounts_; }
  core::Users& users() { return users_; }
  core::Listeners& listeners() { return listeners_; }

  /// As DistributedLibrary does for the Views.
  core::Task<core::Result<core::UploadOutcome>> upload(std::vector<std::uint8_t> audio,
                                                       core::Deadline deadline, core::TagOverrides overrides);
  core::Task<core::Result<std::unique_ptr<core::AudioStream>>> open(core::SongId id, core::Digest audio,
                                                                    core::ByteRange range,
                                                                    core::Deadline deadline);

 private:
  class Rows;
  class Documents;
  class Lookups;

  core::Task<void> stop();
  core::Task<core::Result<void>> store_erased(core::DocumentId id, services::documents::Document document);
  /// As in production: the seeds, and whoever has been in the routing table.
  std::vector<distributed::kademlia::Contact> known_contacts();
  distributed::repair::SongRepair::Options repair_options();
  distributed::search::SearchParts search_parts();

  const Parts parts_;
  bool alive_ = true;
  SimClock clock_;
  MemorySongStore songs_;
  const std::unique_ptr<Rows> rows_;
  const std::unique_ptr<Documents> documents_;
  MortalPeers calls_;
  const std::unique_ptr<Lookups> lookups_;
  Random random_;
  std::map<core::NodeId, distributed::kademlia::Contact> contacts_;
  distributed::peers::Handlers handlers_;
  Enrolled enrolled_;
  distributed::Member member_;
  const std::unique_ptr<services::library::ReferencedSongs> referenced_songs_ =
      services::library::make_referenced_songs(member_.replicator()->editing(), member_.replicator());
  distributed::MemberUpkeep upkeep_;
  MemoryShardIndex shard_index_{parts_.rows, clock_};
  distributed::search::ClusterSearch search_{search_parts()};
  services::accounts::PasswordAccounts accounts_;
  services::accounts::UserManager users_;
  RowLibrary library_;
  distributed::documents::ReplicatedStore personal_data_;
  Random listeners_random_;
  services::listeners::StoredListeners listeners_;
  services::listeners::Eraser eraser_;
  core::Background erasing_;
};

}  // namespace kadenza::sim
