// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/doctor/checks.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/plausible_time.hpp"
#include "distributed/cluster/settings.hpp"
#include "operations/problems/kinds.hpp"

namespace kadenza::operations {
namespace {

constexpr std::uint64_t kDiskFullBytes = 100'000'000;
/// Or a fiftieth of a large disk, which a backup fills quickly.
constexpr std::uint64_t kDiskLowBytes = 2'000'000'000;
/// Certificates are renewed when a third of their validity is left: 30 days for HTTPS, 121 for nodes.
constexpr std::chrono::days kHttpsOverdue{14};
constexpr std::chrono::days kNodeOverdue{90};

/// Collects the findings of one check.
class Check {
 public:
  Check(std::vector<Finding>& all, std::string_view name) : all_(all), name_(name), before_(all.size()) {}

  /// The result is valid until the next finding.
  Finding& error(core::Message detail, Topic topic = {}) {
    return all_.emplace_back(Finding{name_, Finding::Severity::kError, std::move(detail), std::move(topic)});
  }
  Finding& warn(core::Message detail, Topic topic = {}) {
    return all_.emplace_back(
        Finding{name_, Finding::Severity::kWarning, std::move(detail), std::move(topic)});
  }
  void unknown(ProblemKind kind, std::string key) { all_.push_back(unknown_finding({kind, std::move(key)})); }
  void ok(core::Message detail) { all_.push_back({name_, Finding::Severity::kOk, std::move(detail)}); }
  void otherwise_ok(core::Message detail) {
    const auto is_unknown = [](const Finding& one) { return one.severity == Finding::Severity::kUnknown; };
    if (std::ranges::all_of(std::span(all_).subspan(before_), is_unknown)) ok(std::move(detail));
  }

 private:
  std::vector<Finding>& all_;
  std::string_view name_;
  std::size_t before_;
};

std::optional<core::Message> audio_disk_failure(core::DiskState state, const std::string& folder) {
  switch (state) {
    case core::DiskState::kWorking:
    case core::DiskState::kFull:
      break;
    case core::DiskState::kReadOnly:
      return core::message("audio_disk_read_only",
                           "{} is read-only, so this node cannot store songs. Check the disk and "
                           "the folder's permissions, and mount it read-write. No restart is needed.",
                           folder);
    case core::DiskState::kMissing:
      return core::message("audio_disk_missing",
                           "The disk of {} is missing or failing. Plug it in and mount it again; no "
                           "restart is needed. If it is dead, stop the node, delete the link “blobs” in "
                           "the data folder, mount a new disk and start the node.",
                           folder);
    case core::DiskState::kNotResponding:
      return core::message("audio_disk_not_responding",
                           "The disk of {} does not respond. Check the NAS or the cable. The node "
                           "uses it again when it answers.",
                           folder);
  }
  return std::nullopt;
}

void check_audio_disk(const NodeFacts& facts, Check& check) {
  const std::string folder = facts.audio_folder.string();
  if (auto failure = audio_disk_failure(facts.audio_disk, folder)) {
    check.error(std::move(*failure), {ProblemKind::kDiskFailed, "audio", folder});
    check.unknown(ProblemKind::kDiskFull, "audio");
    check.unknown(ProblemKind::kDiskLow, "audio");
  } else if (facts.is_full_only_for_readers) {
    Finding& full = check.warn(
        core::message(
            "audio_disk_full_attic_read",
            "The disk of {} is full while a restore or rescue reads the attic, from which nothing may "
            "be evicted meanwhile. This node stores songs again within ten minutes of its end.",
            folder),
        {ProblemKind::kDiskFull, "audio", folder});
    full.remedy = core::message("remedy_attic_read",
                                "Let the restore finish. If it writes to this disk, choose another one.");
  } else if (facts.audio_disk == core::DiskState::kFull) {
    check.warn(core::message("audio_disk_full",
                             "The disk of {} is full, so this node stores no more songs. Free some "
                             "space, move the audio to a larger disk with --audio, or add a node.",
                             folder),
               {ProblemKind::kDiskFull, "audio", folder});
  }
}

void check_member_disks(const NodeFacts& facts, Check& check) {
  if (!facts.cluster) return;
  for (const auto& member : facts.cluster->network.members) {
    const auto node = facts.health ? facts.health->of(member.id) : core::NodeHealth();
    const std::string key = member.id.text();
    if (member.self || !node.stores) continue;
    if (!node.disk) {
      check.unknown(ProblemKind::kDiskFull, key);
      check.unknown(ProblemKind::kDiskFailed, key);
    } else if (node.disk->state == core::DiskState::kFull) {
      check.warn(core::message("member_disk_full",
                               "The disk of {} is full. Free some space there, or add a node. If a restore "
                               "is reading its attic, let that finish first.",
                               node.name),
                 {ProblemKind::kDiskFull, key, node.name});
    } else if (!core::is_writable(node.disk->state)) {
      check.warn(core::message("member_disk_down",
                               "The audio disk of {} is down ({}). Run “kadenza doctor” on its host.",
                               node.name, core::name_of(node.disk->state)),
                 {ProblemKind::kDiskFailed, key, node.name});
    }
  }
}

void check_disks(const NodeFacts& facts, Check check) {
  check_audio_disk(facts, check);
  check_member_disks(facts, check);
  if (facts.read_only_data) {
    check.error(core::message("data_disk_read_only",
                              "The data folder {} is read-only. Check its disk, and mount it read-write.",
                              facts.read_only_data->string()),
                {ProblemKind::kDiskFailed, "data", facts.read_only_data->string()});
  }
  for (const DiskFacts& disk : facts.disks) {
    const bool critical = disk.available < std::min(kDiskFullBytes, disk.size / 20);
    if (!critical && disk.available >= std::min(std::max(kDiskLowBytes, disk.size / 50), disk.size / 10))
      continue;
    auto detail =
        core::message("disk_space_low", "The disk of {} has only {} MB free. Free some space, or add a node.",
                      disk.folder.string(), disk.available / 1'000'000);
    Topic topic{ProblemKind::kDiskLow, disk.folder == facts.audio_folder ? "audio" : "data",
                disk.folder.string()};
    critical ? check.error(std::move(detail), std::move(topic))
             : check.warn(std::move(detail), std::move(topic));
  }
  if (facts.capacity && facts.stored_bytes > *facts.capacity - *facts.capacity / 10) {
    check.warn(
        core::message("node_capacity_low",
                      "This node has used more than 90 % of its capacity. Raise --capacity, or add a node."),
        {ProblemKind::kDiskLow, "capacity", facts.node});
  }
  check.otherwise_ok(core::message("disk_space_ok", "There is enough free disk space."));
}

void check_host(const NodeFacts& facts, std::vector<Finding>& all) {
  check_disks(facts, {all, "disk"});
  Check file_system(all, "file_system");
  if (facts.file_system_problem) file_system.warn(*facts.file_system_problem);
  file_system.otherwise_ok(
      core::message("file_system_ok", "The file system is suitable for the database and keys."));
  Check sandbox(all, "sandbox");
  if (facts.sandbox_problem)
    sandbox.error(
        core::message("sandbox_check_failed", "Uploads cannot be read: {}.", *facts.sandbox_problem));
  sandbox.otherwise_ok(core::message("sandbox_ok", "The media sandbox works."));
}

void add_warnings(const NodeFacts& facts, std::string_view code, Check& check) {
  if (!facts.cluster) return;
  for (const auto& warning : facts.cluster->warnings) {
    if (warning.code == code) check.warn(warning.detail, {.key = warning.node.text()});
  }
}

void check_clock(const NodeFacts& facts, Check check) {
  if (!core::is_plausible(facts.now))
    check.error(core::message("clock_not_set", "This machine's clock is not set. Enable NTP."));
  add_warnings(facts, "clock_skew", check);
  check.otherwise_ok(core::message("clock_ok", "No clock problem was found."));
}

void check_certificates(const NodeFacts& facts, Check check) {
  const auto days_until = [&](core::WallTime end) {
    return std::chrono::floor<std::chrono::days>(end - facts.now);
  };
  if (facts.https_end) {
    const auto left = days_until(*facts.https_end);
    if (left.count() < 0) {
      check.error(core::message("https_certificate_expired",
                                "The HTTPS certificate has expired. Renew the --tls-cert file or, with "
                                "--https, start an issuer."),
                  {ProblemKind::kCertificate, "https"});
    } else if (left < kHttpsOverdue) {
      check.warn(core::message("https_certificate_expiring",
                               "The HTTPS certificate expires in {} days. Renew the --tls-cert file or, with "
                               "--https, start an issuer.",
                               left.count()),
                 {ProblemKind::kCertificate, "https"});
    } else {
      check.ok(core::message("https_certificate_valid", "The HTTPS certificate is valid for {} more days.",
                             left.count()));
    }
  }
  if (!facts.cluster || !facts.cluster->certificate_end) return;
  const auto left = days_until(*facts.cluster->certificate_end);
  if (left < kNodeOverdue) {
    check.warn(core::message("node_certificate_expiring",
                             "This node's certificate was not renewed, and expires in {} days. Start a node "
                             "that stores songs.",
                             std::max(left, {}).count()),
               {ProblemKind::kCertificate, "node"});
  } else {
    check.ok(core::message("node_certificate_valid", "This node's certificate is valid for {} more days.",
                           left.count()));
  }
}

void check_issuers(const ClusterFacts& cluster, Check check) {
  std::vector<std::string> online;
  std::vector<std::string> offline;
  for (const auto& member : cluster.network.members) {
    if (!std::ranges::contains(cluster.issuers, member.id)) continue;
    (cluster.versions.contains(member.id) ? online : offline).push_back(member.name);
  }
  if (online.empty()) {
    check.error(
        core::message("no_issuer_online",
                      "No issuer is online, so no node can join. Start {}, or restart this node without "
                      "--no-replicas to make it an issuer.",
                      fmt::join(offline, ", ")));
  } else if (cluster.issuers.size() == 1 && cluster.storing_members > 1) {
    check.warn(
        core::message("single_issuer_online",
                      "{} is the only issuer. Start the other nodes, which then become issuers, or run "
                      "“kadenza cluster issuer add NODE” there.",
                      online.front()));
  } else {
    check.ok(core::message("issuers_online", "Issuers online: {}.", fmt::join(online, ", ")));
  }
}

/// Why the member is refused, if it is too old.
const core::Message* outdated_reason(const ClusterFacts& cluster, const core::NodeId& id) {
  const auto found = std::ranges::find_if(cluster.warnings, [&](const auto& warning) {
    return warning.node == id && warning.code == "old_release";
  });
  return found != cluster.warnings.end() ? &found->detail : nullptr;
}

void check_versions(const NodeFacts& facts, Check check) {
  const auto& versions = facts.cluster->versions;
  const std::string& own = versions.at(facts.cluster->network.self);
  for (const auto& member : facts.cluster->network.members) {
    const auto theirs = versions.find(member.id);
    if (theirs == versions.end() || theirs->second == own) continue;
    check.warn(core::message("node_version_mismatch",
                             "{} runs version {} and this node runs {}. Upgrade the older one.", member.name,
                             theirs->second, own),
               {.key = member.id.text()});
  }
  check.otherwise_ok(core::message("node_versions_match", "All online nodes run version {}.", own));
}

/// Any operator can send what all listeners look at to the public services, so everybody sees who does.
void check_metadata(const ClusterFacts& cluster, Check check) {
  if (cluster.fetching_metadata.empty()) return;
  check.otherwise_ok(core::message("metadata_nodes",
                                   "Lyrics and artists are fetched from public services by: {}.",
                                   cluster.fetching_metadata));
}

void check_membership(const NodeFacts& facts, Check check) {
  add_warnings(facts, "duplicate_node", check);
  add_warnings(facts, "pending_join", check);
  check.otherwise_ok(core::message("membership_ok", "Every member has finished joining and runs only once."));
}

/// Their songs are unavailable until their first backup has ended.
bool only_laptops_are_offline(const core::LibraryHealth& health) {
  const auto is_down = [](const core::NodeHealth& node) { return !node.counted; };
  return std::ranges::any_of(health.nodes, is_down) &&
         std::ranges::none_of(health.nodes,
                              [&](const core::NodeHealth& node) { return node.stores && is_down(node); });
}

void mark_as_lost(Finding& finding, std::uint64_t count, bool may_be_deleted) {
  finding.amount = count;
  finding.command = "health";
  // A busy scan takes seconds to replace a file's version. A file that was deleted while a node was offline
  // is marked as missing up to a minute after that node's return.
  finding.delay = std::chrono::seconds(may_be_deleted ? 120 : 10);
}

/// While a folder changes faster than its news and files reach this node, the versions that this node knows
/// have no copy. Only the folder's node can tell that from a loss, and it tells its own operator.
void leave_to_folders_node(Finding& finding, std::uint64_t count) {
  finding.topic.kind = ProblemKind::kOther;
  finding.detail =
      core::message("foreign_files_without_copy",
                    "Files of other nodes' library folders of which this node finds no copy: {}. It "
                    "may not have caught up with their changes yet. If this lasts, ask their "
                    "owners to run “kadenza doctor”.",
                    count);
  finding.delay = std::chrono::days(1);
}

AffectedAlbums albums_of_songs(const core::SongSet& songs) {
  AffectedAlbums albums;
  albums.partial = songs.count > songs.names.size();
  for (const auto& song : songs.names) albums.add(song.album.empty() ? song.title : song.album);
  return albums;
}

void check_missing_songs(const NodeFacts& facts, Check& check) {
  // What is lost counts as unavailable while a node or disk is down.
  if (!facts.health || facts.health->unavailable.count > 0) check.unknown(ProblemKind::kFilesLost, "songs");
  if (!facts.health || facts.health->unavailable_files.count > 0)
    check.unknown(ProblemKind::kFilesLost, "files");
  if (!facts.health) {
    check.error(core::message("health_check_failed", "The copies of the songs cannot be counted: {}.",
                              facts.health.error().detail));
    return;
  }
  if (facts.health->lost.count > 0) {
    Finding& lost = check.error(
        core::message("songs_lost",
                      "Lost songs, of which no node has a copy: {}. “kadenza health” lists them. "
                      "If their library folder was removed, or left the setting serve.folder, run “kadenza "
                      "folder add PATH”. If you still have their disk, mount it and restart its node. "
                      "If they were retagged in a library folder, “kadenza folder restore PATH --other-rips” "
                      "with their album's directory may find an earlier version. "
                      "Otherwise upload them again with “kadenza upload --verify FILE”, "
                      "or remove them with “kadenza song remove”, or with "
                      "“kadenza folder prune” if you deleted their files.",
                      facts.health->lost.count),
        {ProblemKind::kFilesLost, "songs"});
    mark_as_lost(lost, facts.health->lost.count,
                 facts.folders.deleted_without_copy > 0 || facts.lost_songs_left_folders);
    // That is ordinary, as on a lone node. Their folder tells if there are many.
    if (facts.lost_songs_were_deleted) {
      lost.topic.kind = ProblemKind::kOther;
      lost.is_told = false;
    } else if (facts.lost_songs_are_foreign) {
      leave_to_folders_node(lost, facts.health->lost.count);
    }
    lost.albums = albums_of_songs(facts.health->lost);
    for (const auto& song : facts.health->lost.names) lost.files.insert(std::hash<core::SongId>()(song.id));
  }
  if (facts.health->unavailable.count > 0) {
    Finding& unavailable = check.error(
        core::message("songs_unavailable",
                      "Songs that cannot be played now: {}. “kadenza health” lists them. Start the "
                      "offline nodes and reconnect the missing disks.",
                      facts.health->unavailable.count));
    if (only_laptops_are_offline(*facts.health)) unavailable.severity = Finding::Severity::kWarning;
  }
}

void check_held_files(const NodeFacts& facts, Check& check) {
  const core::LibraryHealth& health = *facts.health;
  if (health.lost_files.count > 0) {
    Finding& lost = check.error(
        core::message(
            "held_files_lost",
            "Alternates and files of library folders of which no node has a copy: {}. "
            "“kadenza health” lists "
            "them. If you still have their disk, mount it and restart its node. Otherwise "
            "run “kadenza folder "
            "restore --other-rips”, “kadenza folder add PATH --id ID” and “kadenza folder prune”, "
            "or for an alternate "
            "“kadenza song alternate ID HASH --remove”. If “kadenza folder list” lacks their "
            "folder, its node died before listing it; “kadenza folder remove ID --forget” gives it up.",
            health.lost_files.count),
        {ProblemKind::kFilesLost, "files"});
    mark_as_lost(lost, health.lost_files.count, true);
    if (facts.lost_files_are_foreign) leave_to_folders_node(lost, health.lost_files.count);
    for (const auto& file : health.lost_files.files) lost.files.insert(std::hash<core::Digest>()(file.hash));
  }
  if (health.unavailable_files.count > 0) {
    check.warn(core::message("held_files_unavailable",
                             "Alternates and files of library folders that cannot be read now: {}. “kadenza "
                             "health” lists them. Start the offline nodes and reconnect the missing disks.",
                             health.unavailable_files.count));
  }
}

core::Message enough_copies(bool counted, std::size_t copies, std::size_t replicas) {
  if (!counted)
    return core::message("replication_ok",
                         "The songs that this node is responsible for have enough replicas.");
  if (copies == replicas) return core::message("all_songs_replicated", "Every song has enough copies.");
  return core::message("small_cluster_replicated",
                       "Every song has as many copies as there are nodes that store songs: {}. More nodes "
                       "would raise that to {}.",
                       copies, replicas);
}

void check_replication(const NodeFacts& facts, Check check) {
  check_missing_songs(facts, check);
  if (facts.health) check_held_files(facts, check);
  if (!facts.cluster) return;
  const ClusterFacts& cluster = *facts.cluster;
  for (const auto& refusal : cluster.refusals) check.error(refusal);
  const bool counted = facts.health.has_value();
  const core::NetworkSnapshot& network = cluster.network;
  const std::size_t replicas = network.settings.replicas;
  const std::size_t possible = std::min(replicas, cluster.storing_members);
  // One or two nodes are an ordinary cluster, unless its operator has asked for more than the default.
  if (possible < replicas && (possible == 0 || replicas > distributed::cluster::Settings().replicas)) {
    check.warn(core::message("fewer_nodes_than_replicas",
                             "Each song should have {} replicas, but the number of nodes that store songs is "
                             "{}. Add nodes, or lower the replicas with “kadenza cluster replication”.",
                             network.settings.replicas, cluster.storing_members));
  } else if (counted && facts.health->with_fewer_copies(possible) > 0) {
    check.warn(
        core::message("songs_too_few_copies",
                      "Songs with fewer than {} copies: {}. Repair restores them. If the number does not "
                      "fall, start the offline nodes, reconnect the missing disks or add capacity.",
                      possible, facts.health->with_fewer_copies(possible)));
  } else if (!counted && possible == replicas && network.repair.under_replicated > 0) {
    check.warn(core::message("songs_under_replicated",
                             "Under-replicated songs that this node is responsible for: {}. Repair restores "
                             "them. If the number does not fall, start the offline nodes or add capacity.",
                             network.repair.under_replicated));
  }
  if (network.repair.rotten > network.repair.healed) {
    Finding& corrupt = check.error(
        core::message("corrupt_songs_unrepaired",
                      "Corrupt songs on this node that are not repaired yet: {}. Check its disk. If "
                      "no other node has them, upload them again with “kadenza upload --verify FILE”, "
                      "or remove them and delete them from the trash.",
                      network.repair.rotten - network.repair.healed),
        {ProblemKind::kFilesDamaged, "stored", facts.audio_folder.string()});
    corrupt.remedy = kind_remedy(ProblemKind::kCopiesCorrupt);
    corrupt.delay = std::chrono::hours(1);  // repair mostly needs seconds
  }
  // On a lone node a corrupt copy is a lost song, which is told as such.
  if (cluster.storing_members > 1 && facts.last_corruption != core::WallTime() &&
      facts.now - facts.last_corruption < std::chrono::days(3)) {
    check.warn(core::message("corrupt_copies_found",
                             "This node has found corrupt copies on its disk in the last three days. It "
                             "checks the others, and repairs "
                             "them from other nodes. Check the disk's health and its cable. This warning "
                             "ends three days after the last one was found, however soon they are repaired."),
               {ProblemKind::kCopiesCorrupt, "stored", facts.audio_folder.string()});
  }
  check.otherwise_ok(enough_copies(counted, possible, replicas));
}

std::string name_of(const core::NetworkSnapshot& network, const core::NodeId& id) {
  const auto member = std::ranges::find(network.members, id, &core::NetworkMember::id);
  return member == network.members.end() ? id.text() : member->name;
}

/// What the library lacks while storing nodes are offline.
std::optional<core::Message> copies_at_risk(const NodeFacts& facts) {
  if (!facts.health) return std::nullopt;
  const auto single = facts.health->with_fewer_copies(2), none = facts.health->unavailable.count;
  if (single + none == 0) return std::nullopt;
  return core::message("risk_copies_left",
                       "Songs that now have one copy: {}. Songs that cannot be played: {}.", single, none);
}

void check_paths(const NodeFacts& facts, Check check) {
  const ClusterFacts& cluster = *facts.cluster;
  const auto responds = [&](const core::NetworkMember& member) {
    return !member.self && cluster.versions.contains(member.id);
  };
  const auto should_respond = [&](const core::NetworkMember& member) {
    return !member.self && !cluster.without_replicas.contains(member.id);
  };
  // It may be the others' only relay.
  const auto is_outdated = [&](const core::NetworkMember& member) {
    return outdated_reason(cluster, member.id) != nullptr;
  };
  if (std::ranges::any_of(cluster.network.members, should_respond) &&
      std::ranges::none_of(cluster.network.members, is_outdated) &&
      std::ranges::none_of(cluster.network.members, responds)) {
    check.warn(core::message(
        "no_member_responds",
        "No other member responds. Unless they are all off, check this node's own connection. If their "
        "addresses have changed, restart this node with “--bootstrap HOST:PORT” (or set serve.bootstrap), "
        "giving the current RPC address of any other member; that deletes nothing. If instead the "
        "members that it knows, or the one that invited it, have been removed or replaced, the others may "
        "refuse it: stop it, delete “membership” in its data folder, and start it with a new token "
        "(--join)."));
  }
  for (const auto& member : cluster.network.members) {
    if (member.self) continue;
    const bool stores = should_respond(member) && !cluster.pending.contains(member.id);
    const Topic offline{stores ? ProblemKind::kNodeOffline : ProblemKind::kOther, member.id.text(),
                        member.name};
    if (const auto* reason = outdated_reason(cluster, member.id)) {
      Finding& refused = check.warn(*reason, offline);
      refused.risk = copies_at_risk(facts);
      refused.remedy = *reason;
    } else if (const auto stalled = cluster.stalled.find(member.id); stalled != cluster.stalled.end()) {
      check
          .warn(
              core::message("member_connection_stalled",
                            "{} accepts connections but does not answer ({}). Run “kadenza doctor” there. If "
                            "it runs normally, the path may drop large packets: lower the MTU on one of the "
                            "two machines, for example to 1000.",
                            member.name, stalled->second),
              offline)
          .risk = copies_at_risk(facts);
    } else if (!responds(member) && !should_respond(member)) {
      check.ok(core::message("member_asleep", "{} is asleep or off. It stores no replicas.", member.name));
    } else if (!responds(member)) {
      check
          .warn(core::message(
                    "member_not_responding",
                    "{} does not respond. Start it and check its connection. If it runs but finds no other "
                    "member, restart it with “--bootstrap HOST:PORT”, giving this node's RPC address. "
                    "Only if it will never "
                    "come back, replace it with “kadenza cluster invite --replace NODE”, or remove it "
                    "with “kadenza cluster remove”.",
                    member.name),
                offline)
          .risk = copies_at_risk(facts);
    } else if (member.path.relay) {
      check.ok(core::message("member_connection_relayed", "{} is reached through the relay {}.", member.name,
                             name_of(cluster.network, *member.path.relay)));
    } else {
      check.ok(core::message("member_connection_direct", "{} is reached directly.", member.name));
    }
  }
}

void check_reachability(const core::NetworkSnapshot& network, Check check) {
  const auto& own = network.connectivity;
  if (own.reachability == core::Reachability::kReachable)
    return check.ok(core::message("node_reachable", "Other nodes can connect to this node."));
  if (own.reachability == core::Reachability::kUnknown) {
    return check.ok(core::message("reachability_untested",
                                  "No other node has tested yet whether it can connect to this node."));
  }
  if (own.port_mapping.state == core::PortMapping::State::kFailed) {
    check.warn(core::message("port_mapping_failed",
                             "The router did not forward the RPC port ({}). For direct connections, enable "
                             "UPnP or NAT-PMP on it, or forward the port by hand.",
                             own.port_mapping.error));
  }
  if (own.relays.empty()) {
    check.error(core::message("nat_no_reachable_member",
                              "This node is behind NAT and no member is reachable. On one node, forward the "
                              "RPC port (TCP and UDP) on its router, or use --port-mapping."));
  } else if (own.relays.size() == 1 && network.members.size() > 2) {
    check.warn(core::message("nat_single_relay",
                             "This node is behind NAT and depends on one relay, {}. Make a second node "
                             "reachable by forwarding its RPC port.",
                             name_of(network, own.relays.front())));
  } else {
    check.ok(
        core::message("nat_connected", "This node is behind NAT and is connected to reachable members."));
  }
}

}  // namespace

std::vector<Finding> diagnose(const NodeFacts& facts) {
  std::vector<Finding> all;
  if (facts.cluster && !facts.cluster->warnings.empty() &&
      facts.cluster->warnings.front().code == "removed") {
    Check(all, "membership").error(facts.cluster->warnings.front().detail, {ProblemKind::kNodeRemoved});
  } else if (facts.cluster) {
    check_reachability(facts.cluster->network, {all, "reachability"});
    check_paths(facts, {all, "path"});
    check_membership(facts, {all, "membership"});
    check_versions(facts, {all, "version"});
    check_issuers(*facts.cluster, {all, "issuer"});
    check_metadata(*facts.cluster, {all, "metadata"});
  }
  check_replication(facts, {all, "replication"});
  all.insert(all.end(), facts.folders.findings.begin(), facts.folders.findings.end());
  check_certificates(facts, {all, "certificate"});
  all.insert(all.end(), facts.domain.begin(), facts.domain.end());
  check_clock(facts, {all, "clock"});
  check_host(facts, all);
  std::ranges::stable_sort(all, {}, &Finding::severity);
  return all;
}

}  // namespace kadenza::operations
