// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/scrub/local_scrub.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "services/library/parts.hpp"

namespace kadenza::services::library {
namespace {

constexpr const char* kScrubFile = "scrub";
/// A player may go on reading a song for this long after it has opened it.
constexpr auto kPlaybackTime = std::chrono::minutes(5);

}  // namespace

void LocalScrub::start(std::chrono::seconds period) {
  period = std::min<std::chrono::seconds>(period, std::chrono::years(100));  // must fit in nanoseconds
  library_.maintenance.spawn([this, period, state = load_scrub_state(library_.options.data / kScrubFile)] {
    return run_scrub(*this, library_.system_clock, library_.timers, {.period = period}, state);
  });
}

core::Task<core::Result<std::vector<core::Song>>> LocalScrub::records(std::optional<core::SongId> after,
                                                                      std::size_t limit) {
  const auto disk = library_.song_store.disk().state;
  if (!core::is_readable(disk)) co_return std::unexpected(blobs::disk_error(disk));
  co_return co_await library_.song_store.held(after, limit);
}

core::Task<core::Result<void>> LocalScrub::verify(core::SongId id, std::uint64_t first, std::uint64_t count) {
  KADENZA_CO_TRY(const auto record, co_await library_.song_store.record(id));
  bool is_stored = false;
  auto in_folders = co_await core::run_on(library_.audio_waiters(), [&] {
    if (first == 0 && library_.sidecars.read(id) != *record) {
      if (const auto written = library_.writer.reconcile(std::span(&id, 1)); !written)
        core::log::debug("cannot rewrite the sidecar of song {}: {}", id.text(), written.error().detail);
    }
    is_stored = !library_.folder_files.is_reference(record->song.audio);
    return library_.reference_store->verify(*record, first, count);
  });
  const auto stored_chunks = is_stored ? count : 0;  // none leaves the cover
  KADENZA_CO_TRY_VOID(co_await library_.song_store.verify(id, first, stored_chunks));
  // An offline folder must not keep the rest of a stored copy from being read.
  if (is_stored && first + count < record->chunks.size()) co_return core::Result<void>();
  co_return in_folders;
}

core::Task<void> LocalScrub::save(ScrubState state) {
  const auto saved = co_await core::run_on(
      library_.options.blocking, [&] { return save_scrub_state(library_.options.data / kScrubFile, state); });
  if (!saved) core::log::warn("cannot save the position of the scrub: {}", saved.error().detail);
}

bool LocalScrub::is_playing() const {
  return library_.options.clock->now() - kPlaybackTime < played_.load(std::memory_order_relaxed);
}

bool LocalScrub::take_corruption_seen() {
  return library_.song_store.take_corruption_seen();
}

void LocalScrub::report(const ScrubStatus& status) {
  const std::lock_guard lock(mutex_);
  status_ = status;
}

ScrubStatus LocalScrub::status() const {
  const std::lock_guard lock(mutex_);
  auto status = status_;
  status.last_corruption = library_.song_store.last_corruption();
  return status;
}

}  // namespace kadenza::services::library
