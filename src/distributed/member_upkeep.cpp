// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/member_upkeep.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "distributed/cluster/quorum_change.hpp"
#include "distributed/zones/zones.hpp"

namespace kadenza::distributed {
namespace {

constexpr std::size_t kNamesListedMax = 10;
/// An absence is recorded again only when the record is this old: once a night.
constexpr std::chrono::hours kAbsenceRenewal{12};
constexpr std::chrono::seconds kSiteCheckInterval{5};
/// Absences and former zones expire without a change of the document.
constexpr std::chrono::minutes kSitesLifetime{1};

/// Without endpoints. A member that the directory has forgotten has the class of its announced capacity.
std::vector<kademlia::Contact> storing_members(const cluster::View& view,
                                               const placement::Directory& directory) {
  std::vector<kademlia::Contact> members;
  if (directory.self().capacity_class != 0) members.push_back(directory.self());
  for (const auto& member : view.members) {
    if (!member.stores() || member.id == directory.self().id) continue;
    const auto known = directory.contact(member.id);
    const auto announced = kademlia::capacity_class(member.record.capacity_bytes);
    members.push_back(
        {.id = member.id, .endpoint = {}, .capacity_class = known ? known->capacity_class : announced});
  }
  return members;
}

}  // namespace

std::vector<core::NodeId> intermittent_members(const cluster::View& view, core::WallTime now) {
  std::vector<core::NodeId> ids;
  for (const auto& member : view.members) {
    if (!member.absences.empty() && now - member.absences.front() < kAbsenceMemory) ids.push_back(member.id);
  }
  return ids;
}

std::map<core::NodeId, std::string> member_names(const cluster::View& view) {
  std::map<core::NodeId, std::string> names;
  for (const auto& member : view.members) {
    if (!member.pending()) names.emplace(member.id, member.record.name);
  }
  return names;
}

core::Message quorum_advice(core::Message refusal, const cluster::View& view,
                            const placement::Directory& directory) {
  const auto known = directory.members();
  std::vector<std::string> offline;
  std::size_t online = 0;
  for (const auto& member : view.members) {
    if (!member.stores()) continue;
    const auto found =
        std::ranges::find(known, member.id, [](const auto& other) { return other.contact.id; });
    if (member.id == directory.self().id || (found != known.end() && !found->silent)) {
      ++online;
    } else if (offline.size() < kNamesListedMax) {
      offline.push_back(member.record.name);
    }
  }
  if (offline.empty()) return refusal;
  const std::string names = fmt::format("{}", fmt::join(offline, ", "));
  if (const auto* own = view.find(directory.self().id);
      online == 0 && own != nullptr && own->record.no_replicas) {
    return core::message("no_storing_node_online",
                         "This node stores no songs (--no-replicas), so an upload needs another node, even "
                         "with --allow-unreplicated. Start or reconnect one of these: {}.",
                         names);
  }
  if (online == 0 || online >= view.settings.write_quorum)
    return core::message("start_offline_nodes", "{}. Offline: {}. Start the missing nodes", refusal, names);
  refusal = core::message("upload_unreplicated_hint", "{}, or now with “kadenza upload --allow-unreplicated”",
                          refusal);
  return core::message("start_nodes_or_lower_quorum",
                       "{}. Offline: {}. Start the missing nodes, or accept uploads with fewer copies: "
                       "kadenza cluster replication --write-quorum {}",
                       refusal, names, online);
}

MemberUpkeep::MemberUpkeep(Parts parts) : parts_(std::move(parts)) {
  parts_.exchange.set_neighbours(
      [directory = parts_.member.directory().shared_from_this()] { return directory->neighbours(); });
  parts_.member.documents().set_members(
      [&document = parts_.document, &directory = parts_.member.directory()] {
        return storing_members(*document.view(), directory);
      });
  apply_sites();  // before repair takes an extra replica for a surplus copy
}

core::Task<void> MemberUpkeep::round() {
  co_await advance_quorum_change();
  co_await record_absences();
  co_await publish_site();
  co_await publish_metadata_role();
  apply_sites();
}

core::Task<void> MemberUpkeep::publish_metadata_role() {
  const auto view = parts_.document.view();
  const cluster::Member* own = view->find(parts_.document.self());
  if (own == nullptr || own->pending() || own->fetches_metadata == parts_.fetches_metadata) co_return;
  auto note = cluster::put_note(own->id, cluster::MemberNote::kMetadata, parts_.fetches_metadata ? "1" : "");
  co_await write(std::move(note));
}

core::Task<void> MemberUpkeep::publish_site() {
  if (!parts_.marks || parts_.clock.now() < next_site_check_) co_return;
  const auto view = parts_.document.view();
  const cluster::Member* own = view->find(parts_.document.self());
  if (own == nullptr || own->pending()) co_return;
  next_site_check_ = parts_.clock.now() + kSiteCheckInterval;
  auto marks = co_await core::run_on(parts_.blocking, [this] { return parts_.marks(); });
  const bool full = own->stores() && !parts_.member.has_room_for_extras();
  const auto published = zones::SiteRecord::decode(own->site_record);
  const bool same_zone = published.current.zone == parts_.member.directory().site_of(own->id).zone;
  if (!own->site_record.empty() && published.marks == marks && published.full == full && same_zone) co_return;
  const auto record =
      zones::next_site_record(*view, own->id, std::move(marks), full, parts_.clock.wall_now());
  if (record == published) co_return;
  auto note = cluster::put_note(own->id, cluster::MemberNote::kSite, record.encode());
  co_await write(std::move(note));
}

void MemberUpkeep::apply_sites() {
  const auto view = parts_.document.view();
  if (view->digest == sites_from_ && parts_.clock.now() < sites_expire_) return;
  sites_from_ = view->digest;
  sites_expire_ = parts_.clock.now() + kSitesLifetime;
  parts_.member.directory().set_sites(zones::sites_of(*view, parts_.clock.wall_now()));
}

core::Task<void> MemberUpkeep::advance_quorum_change() {
  const auto view = parts_.document.view();
  parts_.member.apply(view->settings);
  const cluster::Member* own = view->find(parts_.document.self());
  if (!view->settings.changing() || own == nullptr || !own->stores()) co_return;
  const std::string& change = view->quorum_change;

  cluster::ClusterDocument::Write step;
  if (own->applied_change != change) {
    core::log::info("applying new settings: {}", view->settings.text());
    step = cluster::put_note(own->id, cluster::MemberNote::kAppliedChange, change);
  } else if (cluster::not_repaired(*view).empty()) {
    step = cluster::finish_quorum_change(change);
  } else if (own->repaired_change != change && cluster::not_applied(*view).empty()) {
    // Only from now on does nobody write by the old settings.
    if (std::exchange(repairing_for_, change) != change) repair_ = parts_.member.request_repair();
    if (parts_.member.is_complete(repair_))
      step = cluster::put_note(own->id, cluster::MemberNote::kRepairedChange, change);
  }
  if (step) co_await write(std::move(step));
}

core::Task<void> MemberUpkeep::record_absences() {
  auto& directory = parts_.member.directory();
  const auto expired = directory.take_expired();
  // A node that reaches nobody is probably the absent one.
  if (expired.empty() || directory.neighbours().empty()) co_return;
  for (const auto& id : expired) {
    const auto view = parts_.document.view();
    const cluster::Member* member = view->find(id);
    if (member == nullptr) continue;
    if (!member->absences.empty() && parts_.clock.wall_now() - member->absences.front() < kAbsenceRenewal)
      continue;
    auto note = cluster::put_absence(id, parts_.clock.wall_now());
    co_await write(std::move(note));
  }
}

core::Task<void> MemberUpkeep::write(cluster::ClusterDocument::Write change) {
  const auto written = co_await core::run_on(
      parts_.blocking,
      [document = &parts_.document, change = std::move(change)] { return document->write(change); });
  if (!written) core::log::warn("the cluster document cannot be updated: {}", written.error().detail);
  co_await parts_.exchange.spread();
}

}  // namespace kadenza::distributed
