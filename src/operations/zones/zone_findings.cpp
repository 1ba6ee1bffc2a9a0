// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/zones/zone_findings.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace kadenza::operations {
namespace {

constexpr std::size_t kZoneNamesMax = 10;

/// The storing nodes. The list of names is cut at kZoneNamesMax.
struct Places {
  std::size_t nodes = 0;
  std::set<std::uint32_t> zones;
  std::vector<std::string> uncounted;
};

Places places_of(const core::LibraryHealth& health) {
  Places places;
  for (const core::NodeHealth& node : health.nodes) {
    if (!node.stores) continue;
    ++places.nodes;
    places.zones.insert(node.zone);
    if (!node.counted && places.uncounted.size() < kZoneNamesMax) places.uncounted.push_back(node.name);
  }
  return places;
}

std::string node_list(const std::vector<std::string>& names) {
  return fmt::format("{}", fmt::join(names, ", "));
}

std::vector<Finding> one_zone_findings(const core::LibraryHealth& health, const Places& places) {
  const Topic topic{ProblemKind::kOneZone, "songs"};
  const auto remark = [](core::Message detail) {
    return std::vector<Finding>{{"zones", Finding::Severity::kOk, std::move(detail)}};
  };
  if (health.in_one_zone_without_room > 0) {
    auto detail =
        core::message("songs_in_one_zone",
                      "Songs that are in one place only, because the nodes elsewhere lack room: {}. "
                      "Raise --capacity or free disk space on a node in another place, or add a node "
                      "there. A node starts no such copy once 80 % of its capacity is used.",
                      health.in_one_zone);
    if (!places.uncounted.empty()) {
      detail = core::message("songs_in_one_zone_unchecked",
                             "{} Some of these songs may be on nodes that cannot be checked now: {}.", detail,
                             node_list(places.uncounted));
    }
    return {{"zones", Finding::Severity::kWarning, std::move(detail), topic}};
  }
  if (health.files_in_one_zone_without_room > 0) {
    auto detail = core::message(
        "files_in_one_zone",
        "Other files, such as booklets and alternates, with known copies in one place only: {}. Raise "
        "--capacity or free disk space on a node in another place, or add a node there.",
        health.files_in_one_zone);
    return {{"zones", Finding::Severity::kWarning, std::move(detail), topic}};
  }
  if (health.in_one_zone > 0 && !places.uncounted.empty()) {
    auto findings = remark(core::message(
        "songs_maybe_in_one_zone",
        "Songs that are in one place only, unless they are on a node that cannot be checked now ({}): {}.",
        node_list(places.uncounted), health.in_one_zone));
    findings.push_back(unknown_finding(topic));
    return findings;
  }
  if (health.in_one_zone > 0) {
    return remark(core::message("songs_copying_to_zone", "Songs that are being copied to a second place: {}.",
                                health.in_one_zone));
  }
  if (health.files_in_one_zone > 0) {
    auto findings = remark(
        core::message("files_copying_to_zone",
                      "Other files, such as booklets, that have no known copy in a second place yet: {}.",
                      health.files_in_one_zone));
    if (!places.uncounted.empty()) findings.push_back(unknown_finding(topic));
    return findings;
  }
  if (places.zones.contains(0)) return {};  // a member that has published no zone may be anywhere
  if (places.zones.size() == 1) {
    return remark(
        core::message("cluster_in_one_zone",
                      "All nodes seem to be in one place, so a fire or theft could take every copy. "
                      "Add a node elsewhere or, if they are apart, give each place its own --zone."));
  }
  if (!places.uncounted.empty()) return {unknown_finding(topic)};
  return remark(core::message("songs_in_two_zones", "No song is in one place only."));
}

/// The problem is that of a disk which is too small, and names the steadiest nodes.
std::optional<Finding> absence_finding(const core::LibraryHealth& health) {
  Topic topic{ProblemKind::kDiskLow, "always_on"};
  if (health.only_on_absent_nodes == 0) {
    const auto hides_copies = [](const auto& node) {
      return node.stores && !node.counted && !node.often_off;
    };
    if (health.unavailable.count == 0 && std::ranges::none_of(health.nodes, hides_copies))
      return std::nullopt;
    return unknown_finding(std::move(topic));
  }
  std::vector<std::string> steady, sometimes_off;
  for (const core::NodeHealth& node : health.nodes) {
    auto& names = node.lately_off ? sometimes_off : steady;
    if (node.stores && node.zone != 0 && !node.often_off && names.size() < kZoneNamesMax)
      names.push_back(node.name);
  }
  topic.subject = node_list(steady.empty() ? sometimes_off : steady);
  auto detail =
      core::message("songs_only_on_absent_nodes",
                    "Songs that are only on nodes that have been off lately, and will not play while "
                    "those are off: {}. The nodes that stay on lack room: {}.",
                    health.only_on_absent_nodes, topic.subject);
  return Finding{
      .check = "zones",
      .severity = Finding::Severity::kWarning,
      .detail = std::move(detail),
      .topic = std::move(topic),
      .delay = std::chrono::days(1),
      .risk = core::message("risk_absent_nodes", "Some songs do not play while their nodes are off.")};
}

}  // namespace

std::vector<Finding> zone_findings(const core::LibraryHealth& health) {
  const auto places = places_of(health);
  if (places.nodes < 2 || health.replicas < 2) return {};
  auto findings = one_zone_findings(health, places);
  if (auto finding = absence_finding(health)) findings.push_back(std::move(*finding));
  return findings;
}

}  // namespace kadenza::operations
