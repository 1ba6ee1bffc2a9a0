// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/problems/safety_report.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/backup_cause.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "operations/problems/kinds.hpp"
#include "views/http_date.hpp"

namespace kadenza::operations {
namespace {

void add_disk(boost::json::object& card, const NodeFacts& facts, const core::NodeId& id) {
  const auto disk = facts.health ? facts.health->of(id).disk : std::nullopt;
  if (!disk) return;
  card["disk"] = core::name_of(disk->state);
  card["free_bytes"] = disk->free_bytes;
}

/// A zone without a name or an address is called after its first node.
void add_site(boost::json::object& card, const NodeFacts& facts, const core::NodeId& id) {
  const auto node = facts.health ? facts.health->of(id) : core::NodeHealth();
  if (node.zone == 0) return;
  const auto first = std::ranges::find(facts.health->nodes, node.zone, &core::NodeHealth::zone);
  card["zone"] = node.zone_label.empty() ? first->name : node.zone_label;
  card["often_off"] = node.often_off;
}

boost::json::array node_cards(const NodeFacts& facts, std::span<const Problem> problems,
                              const std::string& node) {
  boost::json::array cards;
  if (!facts.cluster) {
    boost::json::object card{{"name", node},
                             {"self", true},
                             {"online", true},
                             {"stores", true},
                             {"used_bytes", facts.stored_bytes}};
    add_disk(card, facts, core::NodeId());
    cards.emplace_back(std::move(card));
    return cards;
  }
  const ClusterFacts& cluster = *facts.cluster;
  for (const core::NetworkMember& member : cluster.network.members) {
    boost::json::object card{{"id", member.id.text()},
                             {"name", member.name},
                             {"self", member.self},
                             {"online", cluster.versions.contains(member.id)},
                             {"stores", !cluster.without_replicas.contains(member.id)},
                             {"capacity_bytes", member.capacity_bytes}};
    if (const auto user = cluster.operators.find(member.id); user != cluster.operators.end())
      card["operator"] = user->second;
    if (member.stored_bytes) card["used_bytes"] = *member.stored_bytes;
    add_disk(card, facts, member.id);
    add_site(card, facts, member.id);
    const auto id = fmt::format("{}/{}", kind_name(ProblemKind::kNodeOffline), member.id.text());
    if (const auto offline = std::ranges::find(problems, id, &Problem::id); offline != problems.end())
      card["offline_since"] = views::rfc3339(offline->since);
    cards.emplace(member.self ? cards.begin() : cards.end(), std::move(card));
  }
  return cards;
}

boost::json::object safety_verdict(std::string_view state, const core::Message& sentence) {
  return core::with_message({{"state", state}}, sentence);
}

/// Whether a copy is missing or not being made, rather than something to look at.
bool endangers_music(const Problem& problem) {
  using enum ProblemKind;
  const auto kind = problem.kind();
  if (kind == kCertificate || kind == kAudioChanged || kind == kFilesVanished || kind == kDiskLow ||
      kind == kAtticEvicted)
    return false;
  return kind != kOther && (problem.alert || problem.severity == Finding::Severity::kError);
}

/// A node that is off for the night stops backups and causes errors, none of which needs anybody.
bool needs_attention(const Problem& problem, bool waits_for_node) {
  using enum ProblemKind;
  if (problem.alert || problem.detail.id() == "member_release_outdated") return true;
  if (problem.kind() == kOther) return problem.severity == Finding::Severity::kError && !waits_for_node;
  return !waits_for_node || (problem.kind() != kNodeOffline && problem.kind() != kBackupStuck);
}

/// Its own node tells its operator; this one only knows the summary.
bool is_troubled_elsewhere(const boost::json::value& folder) {
  const auto needs_operator = [&folder](const std::string& name) {
    const auto cause = core::backup_cause_named(name);
    // A node that is off copies nothing, paused or not.
    if (cause == core::BackupCause::kPaused) return core::json_flag(folder, "online");
    return cause != core::BackupCause::kNodesOffline && cause != core::BackupCause::kNoOtherNode;
  };
  return !core::json_flag(folder, "local") &&
         std::ranges::any_of(core::json_texts(folder, "causes"), needs_operator);
}

/// Whether several storing nodes are silent, with no other member to confirm that they are merely off, and
/// either songs are missing or this node has met nobody since it started.
bool seems_cut_off(const NodeFacts& facts, std::size_t offline, bool lacks_songs) {
  return facts.cluster && offline > 1 && facts.cluster->versions.size() == 1 &&
         (lacks_songs || !facts.cluster->network.joined);
}

/// When nothing is wrong.
boost::json::object verdict_on_copies(const NodeFacts& facts, const boost::json::array& folders) {
  const auto health = facts.health.value_or(core::LibraryHealth());
  const auto has = [&folders](std::string_view verdict) {
    return std::ranges::any_of(folders, [&](const auto& one) {
      return core::json_flag(one, "online") && core::json_text(one, "verdict") == verdict;
    });
  };
  const std::size_t possible =
      facts.cluster ? std::min<std::size_t>(facts.cluster->storing_members, health.replicas) : 1;
  const std::uint64_t single = health.with_fewer_copies(2);
  if (health.songs == 0 && folders.empty())
    return safety_verdict("safe",
                          core::message("safety_empty", "There is no music yet, and nothing is wrong."));
  if (possible < 2 && single > 0 && facts.cluster && facts.cluster->storing_members > 1 &&
      !has("in_progress")) {
    return safety_verdict(
        "unprotected",
        core::message("safety_one_replica",
                      "Your music has only one copy, because the cluster is set to one replica."));
  }
  if (!facts.cluster || (facts.cluster->storing_members < 2 && (single > 0 || has("stuck")))) {
    return safety_verdict(
        "unprotected",
        core::message("safety_no_backup",
                      "Your music has no backup: it needs a second node, such as a friend's."));
  }
  if (single > 0 || health.in_one_zone + health.files_in_one_zone > 0 || has("in_progress"))
    return safety_verdict("copying", core::message("safety_copying", "Your music is being backed up."));
  return safety_verdict(
      "safe", core::message("safety_safe", "Your music is safe: every song is on at least two nodes."));
}

boost::json::object verdict_on(const NodeFacts& facts, std::span<const Problem> problems,
                               const boost::json::array& folders) {
  std::vector<std::string> offline;
  for (const Problem& problem : problems) {
    if (problem.kind() == ProblemKind::kNodeOffline) offline.push_back(problem.subject);
  }
  const bool lacks_songs = facts.health && facts.health->unavailable.count > 0;
  const auto is_dead_disk = [lacks_songs](const Problem& one) {
    return lacks_songs && one.kind() == ProblemKind::kFolderOffline;
  };
  if (std::ranges::any_of(problems, endangers_music) || std::ranges::any_of(problems, is_dead_disk))
    return safety_verdict("at_risk", core::message("safety_at_risk", "Some of your music is at risk."));
  if (seems_cut_off(facts, offline.size(), lacks_songs))
    return safety_verdict("attention", core::message("safety_cut_off", "This node reaches no other member."));
  if (std::ranges::any_of(problems,
                          [&](const Problem& one) { return needs_attention(one, !offline.empty()); }))
    return safety_verdict("attention", core::message("safety_attention", "Something needs your attention."));
  if (const auto* folder = std::ranges::find_if(folders, is_troubled_elsewhere); folder != folders.end()) {
    return safety_verdict("attention",
                          core::message("safety_other_folder",
                                        "The folder {} on {} needs attention: ask whoever runs that node.",
                                        core::json_text(*folder, "path"), core::json_text(*folder, "node")));
  }
  for (const auto& folder : folders) {
    const auto node = core::json_text(folder, "node"), verdict = core::json_text(folder, "verdict");
    const bool is_unfinished = lacks_songs || (!verdict.empty() && verdict != "backed_up");
    const bool is_member = facts.cluster && std::ranges::count(facts.cluster->network.members, node,
                                                               &core::NetworkMember::name) > 0;
    if (is_member && is_unfinished && !core::json_flag(folder, "online") &&
        std::ranges::count(offline, node) == 0)
      offline.push_back(node);
  }
  if (offline.empty()) return verdict_on_copies(facts, folders);
  return safety_verdict("waiting",
                        core::message("safety_waiting",
                                      "Some copies cannot be checked without {}, but there is nothing "
                                      "to do yet.",
                                      fmt::join(offline, ", ")));
}

}  // namespace

boost::json::object safety_report(const NodeFacts& facts, std::span<const Problem> problems,
                                  boost::json::array folders, const std::string& node) {
  auto nodes = node_cards(facts, problems, node);
  for (auto& folder : folders) {
    const auto reads_it = [&folder](const boost::json::value& card) {
      return core::json_flag(card, "online") &&
             core::json_text(card, "name") == core::json_text(folder, "node");
    };
    const bool online = core::json_flag(folder, "local") || std::ranges::any_of(nodes, reads_it);
    folder.as_object()["online"] = online;
    if (!facts.health) continue;
    const auto& counts = facts.health->in_one_zone_by_folder;
    if (const auto files = counts.find(core::json_text(folder, "id")); files != counts.end())
      folder.as_object()["files_in_one_zone"] = files->second;
  }
  boost::json::object report;
  report["verdict"] = verdict_on(facts, problems, folders);
  if (facts.health) report["songs_in_one_zone"] = facts.health->in_one_zone;
  report["nodes"] = std::move(nodes);
  report["folders"] = std::move(folders);
  return report;
}

}  // namespace kadenza::operations
