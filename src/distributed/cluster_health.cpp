// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster_health.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/disk_id.hpp"
#include "distributed/peers/reach.hpp"
#include "distributed/repair/lanes.hpp"
#include "distributed/zones/zones.hpp"

namespace kadenza::distributed {
namespace {

constexpr auto kOnlineTimeout = std::chrono::seconds(4);
/// The first page waits for a listing of all files, maybe on a sleeping disk.
constexpr auto kInventoryPageTimeout = std::chrono::seconds(60);
/// 128 KiB, which take 2 s at 0.5 Mbit/s.
constexpr std::ptrdiff_t kFingerprintsPerPage = 16'384;
constexpr std::size_t kFingerprintsPerNodeMax = 20'000'000;

}  // namespace

void ClusterHealth::serve(peers::Handlers& handlers) {
  handlers.add<v1::InventoryRequest>(
      [this](peers::Caller, v1::InventoryRequest request) { return serve_inventory(std::move(request)); });
}

core::Task<core::Result<v1::InventoryReply>> ClusterHealth::serve_inventory(v1::InventoryRequest request) {
  std::shared_ptr<const NodeInventory> own;
  if (request.from() != 0) {
    const std::lock_guard lock(mutex_);
    own = paging_;
  }
  if (!own) {
    auto listed = co_await services::library::own_inventory(parts_.songs);
    // Only a disk that has just answered, so that a hung mount blocks no shared thread.
    if (listed.node.counted)
      listed.disk_id =
          co_await core::run_on(parts_.blocking, [this] { return core::disk_id(parts_.audio_folder); });
    own = std::make_shared<const NodeInventory>(std::move(listed));
  }
  const auto first = std::ranges::lower_bound(own->copies, request.from());
  const auto last = first + std::min(kFingerprintsPerPage, own->copies.end() - first);
  v1::InventoryReply reply;
  reply.mutable_fingerprints()->Add(first, last);
  for (auto copy = first; copy != last; ++copy) {
    if (std::ranges::binary_search(own->by_reference, *copy)) reply.add_in_place(*copy);
    if (std::ranges::binary_search(own->offline, *copy)) reply.add_offline(*copy);
  }
  reply.set_more(last != own->copies.end());
  reply.set_listed(own->node.counted);
  reply.set_disk_id(own->disk_id);
  reply.set_disk_state(static_cast<std::uint32_t>(own->node.disk->state));
  reply.set_free_bytes(own->node.disk->free_bytes);
  const std::lock_guard lock(mutex_);
  paging_ = reply.more() ? own : nullptr;
  co_return reply;
}

core::Task<core::Result<ClusterHealth::NodeInventory>> ClusterHealth::fetch_inventory(
    kademlia::Contact contact) {
  NodeInventory found;
  found.node.status = core::NodeHealth::Status::kOnline;
  for (bool more = true; more;) {
    v1::InventoryRequest request;
    if (!found.copies.empty()) request.set_from(found.copies.back() + 1);
    const core::Deadline deadline = parts_.clock.now() + kInventoryPageTimeout;
    KADENZA_CO_TRY(const auto page, co_await peers::call(parts_.peers, contact, request, deadline));
    more = page.more();
    if (page.disk_state() >= core::kDiskStateNames.size() || (more && page.fingerprints().empty()) ||
        found.copies.size() > kFingerprintsPerNodeMax) {
      co_return core::fail(core::Errc::kUnavailable, "the other node sent an invalid inventory");
    }
    found.node.disk = core::DiskStatus{static_cast<core::DiskState>(page.disk_state()), page.free_bytes()};
    found.node.counted = page.listed();
    found.disk_id = page.disk_id();
    found.copies.insert(found.copies.end(), page.fingerprints().begin(), page.fingerprints().end());
    found.by_reference.insert(found.by_reference.end(), page.in_place().begin(), page.in_place().end());
    found.offline.insert(found.offline.end(), page.offline().begin(), page.offline().end());
  }
  if (!found.node.counted) found.copies.clear();
  co_return found;
}

core::Task<ClusterHealth::NodeInventory> ClusterHealth::list_member(const cluster::Member& member) {
  if (member.id == parts_.document.self()) co_return co_await services::library::own_inventory(parts_.songs);
  const core::Deadline deadline = parts_.clock.now() + kOnlineTimeout;
  const auto contact = co_await peers::reach(parts_.peers, parts_.find_contact, member.id, deadline);
  if (!contact) co_return NodeInventory();
  auto listed = co_await fetch_inventory(*contact);
  if (listed) co_return std::move(*listed);
  co_return NodeInventory();
}

core::Task<std::vector<ClusterHealth::NodeInventory>> ClusterHealth::list_members(bool with_own_copies) {
  const auto view = parts_.document.view();
  std::vector<NodeInventory> all(view->members.size());
  const auto sites = zones::sites_of(*view, parts_.clock.wall_now());
  const auto places = zones::zones_of(*view);
  std::size_t next = 0;
  const std::function<core::Task<bool>()> list_next = [&]() -> core::Task<bool> {
    if (next == all.size()) co_return false;
    const cluster::Member& member = view->members[next];
    NodeInventory& listed = all[next++];
    if (with_own_copies || member.id != parts_.document.self()) listed = co_await list_member(member);
    listed.node.id = member.id;
    listed.node.name = member.record.name;
    listed.node.stores = member.stores();
    if (const auto site = sites.find(member.id); site != sites.end()) {
      listed.node.zone = site->second.zone;
      listed.node.zone_label = places.at(member.id).label;
      listed.node.lately_off = site->second.absence != placement::Absence::kNever;
      listed.node.often_off = site->second.absence == placement::Absence::kOften;
      listed.node.takes_extras = !site->second.full;
    }
    if (member.record.no_replicas && listed.node.disk) listed.node.disk->free_bytes = 0;
    co_return true;
  };
  co_await repair::in_lanes(list_next);
  if (with_own_copies && parts_.document.is_removed(parts_.document.self())) {  // it still serves its songs
    all.push_back(co_await services::library::own_inventory(parts_.songs));
    all.back().node.id = parts_.document.self();
    all.back().node.name = all.back().node.id.text().substr(0, 8);
  }
  std::ranges::sort(all, {}, [](const NodeInventory& one) -> const std::string& { return one.node.name; });
  co_return all;
}

core::Task<std::vector<ClusterHealth::NodeInventory>> ClusterHealth::inventories() {
  co_return co_await core::await_on(boost::asio::make_strand(parts_.executor),
                                    [this] { return list_members(false); });
}

core::Task<core::Result<core::LibraryHealth>> ClusterHealth::check() {
  auto on_strand = [this] {
    return services::library::check_health(
        parts_.rows, parts_.document.view()->settings.replicas, [this] { return list_members(true); },
        parts_.blocking);
  };
  const auto strand = boost::asio::make_strand(parts_.executor);
  const bool had_rows = parts_.catch_up.has_rows();
  auto health = co_await core::await_on(strand, on_strand);
  if (had_rows || !health || health->lost.count + health->lost_files.count == 0) co_return health;
  KADENZA_CO_TRY_VOID(co_await parts_.catch_up.await_rows(core::Deadline::max()));
  co_return co_await core::await_on(strand, on_strand);
}

}  // namespace kadenza::distributed
