// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/recovery/recovery.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

#include "core/log.hpp"
#include "core/maintenance_time.hpp"

namespace kadenza::services::library {
namespace {

constexpr std::size_t kRestoreBatch = 500;
constexpr auto kMaintenanceInterval = std::chrono::minutes(10);
/// Damage that cannot be repaired is reported by every request that meets it.
constexpr auto kCheckIntervalMin = std::chrono::minutes(1);

bool succeeded(const core::Result<void>& result, const std::stop_token& stop) {
  if (result || stop.stop_requested()) return result.has_value();
  if (result.error().code == core::Errc::kCorrupted) {
    core::log::error("library.db is corrupt ({}); restart the node to rebuild it", result.error().detail);
  } else {
    core::log::warn("cannot check the library: {}", result.error().detail);
  }
  return false;
}

}  // namespace

Recovery::Recovery(Parts parts) : parts_(std::move(parts)) {
  parts_.file.database().on_corruption([this] { note_corruption(); });
}

void Recovery::note_corruption() {
  parts_.file.set_trusted(false);
  const std::lock_guard lock(mutex_);
  if (!std::exchange(corruption_, true)) wake_.notify_one();
}

void Recovery::note_catalogue_complete() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(catalogue_complete_, true)) wake_.notify_one();
}

core::Result<std::vector<core::SongId>> Recovery::songs_to_compare(Depth depth) const {
  KADENZA_TRY(auto files, parts_.sidecars.ids());
  std::ranges::sort(files);
  KADENZA_TRY(const auto rows,
              parts_.records.list({}, 0, std::nullopt, std::numeric_limits<std::int32_t>::max()));
  std::vector<core::SongId> ids;
  if (depth == Depth::kNames) {
    std::ranges::set_symmetric_difference(files, rows, std::back_inserter(ids));
  } else {
    std::ranges::set_union(files, rows, std::back_inserter(ids));
  }
  return ids;
}

/// An old database lists copies that have since been handed off, and other nodes must not count on those.
/// Their catalogue rows stay, and no file is touched.
core::Result<void> Recovery::forget_handed_off() {
  KADENZA_TRY(const auto ids, songs_to_compare(Depth::kNames));
  if (ids.empty()) return {};
  return parts_.file.database().write([&](catalogue::Transaction& transaction) -> core::Result<void> {
    std::size_t missing = 0;
    for (const auto& id : ids) {
      KADENZA_TRY(const auto record, parts_.records.get(transaction, id));
      if (!record) continue;
      KADENZA_TRY(const bool stored, parts_.blobs.has(record->song.audio));
      if (stored || parts_.referenced.contains(record->song.audio)) continue;
      KADENZA_TRY_VOID(parts_.records.remove(transaction, id, record->song.audio));
      ++missing;
    }
    if (missing > 0) core::log::warn("library.db lists {} songs whose audio is not in blobs/", missing);
    return {};
  });
}

core::Result<void> Recovery::compare_songs(Depth depth, const std::stop_token& stop) {
  KADENZA_TRY(const auto ids, songs_to_compare(depth));
  std::vector<std::pair<core::WallTime, core::SongId>> differing;
  for (const auto& id : ids) {
    if (stop.stop_requested()) return {};
    KADENZA_TRY(const auto record, parts_.records.get(id));
    const auto sidecar = parts_.sidecars.read(id);
    if (record != sidecar) differing.emplace_back((sidecar ? sidecar : record)->song.first_stored, id);
  }
  // In the catalogue's order of age, which keeps the list of newest songs as it was.
  std::ranges::sort(differing, [](const auto& a, const auto& b) {
    return std::tie(a.first, b.second) < std::tie(b.first, a.second);
  });
  std::size_t restored = 0;
  for (auto next = differing.begin(); next != differing.end() && !stop.stop_requested();) {
    std::vector<core::SongId> batch;
    for (; next != differing.end() && batch.size() < kRestoreBatch; ++next) batch.push_back(next->second);
    KADENZA_TRY(const auto count, parts_.writer.reconcile(batch));
    restored += count;
  }
  if (restored > 0) core::log::warn("restored {} songs that were missing from library.db", restored);
  return {};
}

core::Result<void> Recovery::compare_documents(const std::stop_token& stop) {
  KADENZA_TRY(const auto restored, parts_.documents.reconcile(stop));
  if (restored > 0) core::log::warn("restored {} documents from their snapshots", restored);
  return {};
}

core::Result<void> Recovery::compare_files(const std::stop_token& stop) {
  KADENZA_TRY_VOID(compare_songs(Depth::kNames, stop));
  KADENZA_TRY(pending_, parts_.references.orphans(stop));
  // An orphan may belong to a sidecar that replaced the record in an old database.
  if (!pending_.empty()) return compare_songs(Depth::kContents, stop);
  return {};
}

core::Result<void> Recovery::restore() {
  if (parts_.file.trusted()) return {};
  // Serving without this would let an old document overwrite its newer snapshot.
  KADENZA_TRY_VOID(compare_documents({}));
  const bool amendments = succeeded(parts_.reconcile_amendments({}), {});
  // On a full disk the node still plays what it knows, and the thread tries again.
  restored_ = amendments && succeeded(forget_handed_off(), {}) && succeeded(compare_files({}), {});
  parts_.file.set_trusted(restored_);
  return {};
}

core::Result<void> Recovery::check_everything(const std::stop_token& stop) {
  // While nothing suggests damage, the sidecars' contents are left to the scrub.
  const bool trusted = parts_.file.trusted();
  KADENZA_TRY(const auto unrepaired, parts_.file.check(stop));
  if (!trusted || unrepaired > 0) KADENZA_TRY_VOID(compare_songs(Depth::kContents, stop));
  KADENZA_TRY_VOID(compare_files(stop));
  KADENZA_TRY_VOID(compare_documents(stop));
  if (unrepaired > 0) {
    core::log::error(
        "{} corrupt rows of library.db will be fetched from another node; if there is none, restart this one",
        unrepaired);
  }
  parts_.file.set_trusted(unrepaired == 0 && !stop.stop_requested());
  return {};
}

void Recovery::report_quarantine() const {
  const auto folder = parts_.data / "blobs" / "quarantine";
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error))
    ++count;
  if (count > 0)
    core::log::warn("{} files in {} belong to no song; upload or delete them", count, folder.string());
}

void Recovery::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void Recovery::run(const std::stop_token& stop) {
  report_quarantine();
  // A power cut may have left sidecars empty.
  if (!succeeded(restored_ ? compare_songs(Depth::kContents, stop) : compare_files(stop), stop))
    parts_.file.set_trusted(false);
  auto earliest_check = Steady::now();
  auto next_check = earliest_check + kMaintenanceInterval;
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const bool complete = catalogue_complete_;
    const bool check_now = Steady::now() >= (corruption_ ? earliest_check : next_check);
    lock.unlock();
    if (check_now) {
      const bool healthy = succeeded(check_everything(stop), stop) && parts_.file.trusted();
      earliest_check = Steady::now() + kCheckIntervalMin;
      next_check = Steady::now() + (healthy ? core::until_maintenance(core::SystemClock().wall_now())
                                            : core::Duration(kMaintenanceInterval));
      const std::lock_guard flags(mutex_);
      corruption_ = false;
    }
    if (parts_.file.trusted()) pending_ = parts_.orphans.settle(pending_, complete, stop);
    lock.lock();
    const bool corrupt = corruption_;
    wake_.wait_until(lock, stop, corrupt ? earliest_check : Steady::now() + kMaintenanceInterval,
                     [&] { return corruption_ != corrupt || catalogue_complete_ != complete; });
  }
}

}  // namespace kadenza::services::library
