// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/health/health_monitor.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/strand.hpp>
#include <boost/json/serialize.hpp>

#include "services/library/health_check.hpp"
#include "services/library/scrub/local_scrub.hpp"
#include "views/http_date.hpp"

namespace kadenza::operations {
namespace {

/// Between checks for /metrics: this, or a minute for each member, since each check calls them all.
constexpr std::chrono::minutes kHealthIntervalMin{15};

boost::json::object song_set_json(const core::SongSet& set) {
  boost::json::array songs;
  for (const auto& name : set.names) {
    songs.push_back(boost::json::object{
        {"id", name.id.text()}, {"title", name.title}, {"artist", name.artist}, {"album", name.album}});
  }
  return {{"count", set.count}, {"bytes", set.bytes}, {"songs", std::move(songs)}};
}

boost::json::object held_files_json(const core::HeldFileSet& set) {
  boost::json::array files;
  for (const auto& file : set.files) {
    boost::json::object shown{{"hash", file.hash.text()}};
    if (file.folder.empty()) {
      shown["song"] = file.song.text();
    } else {
      shown["folder"] = file.folder;
    }
    files.push_back(std::move(shown));
  }
  return {{"count", set.count}, {"bytes", set.bytes}, {"files", std::move(files)}};
}

boost::json::object node_health_json(const core::NodeHealth& node) {
  constexpr std::array<std::string_view, 2> kStatuses{"online", "offline"};
  boost::json::object shown{{"name", node.name},
                            {"status", kStatuses.at(static_cast<std::size_t>(node.status))}};
  if (node.id != core::NodeId()) shown["id"] = node.id.text();
  if (node.disk) {
    shown["disk"] = core::name_of(node.disk->state);
    shown["free_bytes"] = node.disk->free_bytes;
  }
  if (node.counted) {
    shown["songs"] = node.songs;
    shown["only_here"] = song_set_json(node.only_here);
    shown["files_only_here"] = node.files_only_here;
  }
  return shown;
}

boost::json::object library_health_json(const core::LibraryHealth& health) {
  boost::json::array copies;
  for (std::size_t count = 0; count < health.by_copies.size(); ++count)
    copies.push_back(boost::json::object{{"copies", count}, {"songs", health.by_copies[count]}});
  boost::json::array nodes;
  for (const auto& node : health.nodes) nodes.push_back(node_health_json(node));
  return {{"songs", health.songs},
          {"replicas", health.replicas},
          {"copies", std::move(copies)},
          {"under_replicated", health.under_replicated()},
          {"lost", song_set_json(health.lost)},
          {"unavailable", song_set_json(health.unavailable)},
          {"lost_files", held_files_json(health.lost_files)},
          {"unavailable_files", held_files_json(health.unavailable_files)},
          {"nodes", std::move(nodes)}};
}

boost::json::object scrub_json(const services::library::ScrubStatus& scrub) {
  boost::json::object shown{{"progress", scrub.progress}, {"skipped", scrub.skipped}};
  if (scrub.verified_since != core::WallTime())
    shown["verified_since"] = views::rfc3339(scrub.verified_since);
  return shown;
}

core::Task<std::vector<services::library::NodeInventory>> list_standalone(
    services::library::SongStore& songs) {
  auto own = co_await services::library::own_inventory(songs);
  own.node.name = "standalone";
  std::vector<services::library::NodeInventory> all;
  all.push_back(std::move(own));
  co_return all;
}

}  // namespace

HealthMonitor::HealthMonitor(Parts parts)
    : parts_(std::move(parts)), background_(boost::asio::make_strand(parts_.io)) {}

core::Task<core::Result<core::LibraryHealth>> HealthMonitor::check_standalone() {
  return services::library::check_health(
      parts_.library.rows(), 1, [this] { return list_standalone(parts_.library.songs()); }, parts_.blocking);
}

core::Task<core::Result<core::LibraryHealth>> HealthMonitor::check() {
  auto checking = parts_.check_cluster ? parts_.check_cluster() : check_standalone();
  auto health = co_await std::move(checking);
  if (!health) co_return health;
  auto kept = std::make_shared<const core::LibraryHealth>(*health);
  const std::lock_guard lock(mutex_);
  last_ = std::move(kept);
  began_ = parts_.clock.now();
  co_return health;
}

core::Task<core::Result<boost::json::value>> HealthMonitor::check_as_json() {
  KADENZA_CO_TRY(const auto health, co_await check());
  auto shown = library_health_json(health);
  shown["scrub"] = scrub_json(parts_.library.scrub().status());
  co_return boost::json::value(std::move(shown));
}

core::Task<core::Result<std::string>> HealthMonitor::report() {
  KADENZA_CO_TRY(const auto shown, co_await check_as_json());
  co_return boost::json::serialize(shown);
}

std::shared_ptr<const core::LibraryHealth> HealthMonitor::recent() {
  const auto now = parts_.clock.now();
  std::unique_lock lock(mutex_);
  auto last = last_;
  const std::chrono::minutes per_member(last ? last->nodes.size() : 0);
  if (began_ && now - *began_ < std::max(kHealthIntervalMin, per_member)) return last;
  began_ = now;
  lock.unlock();
  background_.spawn([this]() -> core::Task<void> { (void)co_await check(); });
  return last;
}

core::DiskStatus HealthMonitor::disk() const {
  return parts_.library.songs().disk();
}

}  // namespace kadenza::operations
