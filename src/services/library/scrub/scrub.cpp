// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/scrub/scrub.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/plausible_time.hpp"

namespace kadenza::services::library {
namespace {

class Scrub {
 public:
  Scrub(ScrubTarget& target, const core::Clock& clock, core::Timers& timers, ScrubOptions options,
        ScrubState state)
      : target_(target), clock_(clock), timers_(timers), options_(options), state_(std::move(state)) {}

  core::Task<void> run() {
    report();
    co_await verify_corrupt();
    (void)target_.take_corruption_seen();  // those were known
    for (auto bytes_min = kBytesAtStart;; bytes_min = 0) {
      const auto began = clock_.now();
      schedule();
      const auto read = co_await read_due(bytes_min);
      report();
      co_await save();
      if (!is_daily()) {
        co_await timers_.sleep_until(std::max(began + options_.period, clock_.now() + kPauseMin));
        continue;
      }
      // In steps, because the clock may be set or the machine suspended.
      do {
        co_await timers_.sleep_until(clock_.now() +
                                     std::min(kClockCheck, core::until_maintenance(clock_.wall_now())));
      } while (!hurry_after_corruption() && read && days_passed() == 0);
    }
  }

 private:
  static constexpr std::uint64_t kChunksPerStep = 64;
  static constexpr std::size_t kRecordsPerPage = 64;
  /// A start wakes the disk anyway, and often follows damage or a change of disks.
  static constexpr std::uint64_t kBytesAtStart = 64 << 20;
  static constexpr core::Duration kDailyTimeMax = std::chrono::hours(3);
  static constexpr core::Duration kSaveInterval = std::chrono::minutes(1);
  static constexpr core::Duration kClockCheck = std::chrono::minutes(10);
  static constexpr core::Duration kPauseMin = std::chrono::seconds(1);
  /// During playback the scrub takes one part in this many of the disk's time.
  static constexpr int kPlaybackShare = 5;

  static std::uint32_t prefix_of(const core::SongId& id) { return id.bytes[0] * 256U + id.bytes[1]; }

  static std::optional<core::SongId> last_id_before(std::uint32_t prefix) {
    if (prefix == 0) return std::nullopt;
    core::SongId id;
    id.bytes.fill(0xFF);
    id.bytes[0] = static_cast<std::uint8_t>((prefix - 1) >> 8U);
    id.bytes[1] = static_cast<std::uint8_t>(prefix - 1);
    return id;
  }

  bool is_daily() const { return options_.period >= std::chrono::days(1); }
  std::int64_t slices() const {
    return std::clamp<std::int64_t>(options_.period / std::chrono::days(1), 1, ScrubState::kPrefixes);
  }
  /// Ids are hashes, so the slices have about the same size.
  std::int64_t slice_of(std::uint32_t prefix) const { return prefix * slices() / ScrubState::kPrefixes; }

  /// A clock that was unset or has gone back counts as one day.
  std::int64_t days_passed() const {
    const auto days = core::maintenance_day(clock_.wall_now()) - core::maintenance_day(state_.scheduled);
    return days < 0 || (days > 0 && !core::is_plausible(state_.scheduled)) ? 1 : days;
  }

  void schedule() {
    state_.slices_due =
        static_cast<std::uint32_t>(std::min(slices(), state_.slices_due + (is_daily() ? days_passed() : 1)));
    state_.scheduled = clock_.wall_now();
  }

  /// One corrupt copy makes others likely, so it has all files read at once. At most once a period, because a
  /// copy that cannot be repaired is found again and again.
  bool hurry_after_corruption() {
    if (!target_.take_corruption_seen() || (hurried_ && clock_.now() - *hurried_ < options_.period))
      return false;
    core::log::info("a stored copy was corrupt, so the scrub checks all files now");
    hurried_ = clock_.now();
    repeats_ = state_.next > 0;  // starting over would starve the last files of a node that often restarts
    state_.slices_due = static_cast<std::uint32_t>(slices());
    return true;
  }

  /// Moves on to `prefix`, or with `only_due` at most to the end of the slices that are due.
  void advance(std::uint32_t prefix, bool only_due) {
    const auto end = slice_of(state_.next) + state_.slices_due;
    const auto limit =
        only_due ? (end * ScrubState::kPrefixes + slices() - 1) / slices() : ScrubState::kPrefixes;
    state_.next = static_cast<std::uint32_t>(std::clamp<std::int64_t>(limit, state_.next, prefix));
    state_.slices_due = static_cast<std::uint32_t>(std::max<std::int64_t>(0, end - slice_of(state_.next)));
  }

  /// Reads the slices that are due, and at least `bytes_min`, but not past the end of the pass.
  core::Task<core::Result<void>> read_due(std::uint64_t bytes_min) {
    const auto deadline = is_daily() ? clock_.now() + kDailyTimeMax : core::Instant::max();
    if (state_.next == 0) state_.pass_began = clock_.wall_now();
    std::uint64_t bytes = 0;
    std::set<core::Digest> files;  // of the current prefix
    for (auto after = last_id_before(state_.next);;) {
      KADENZA_CO_TRY(const auto page, co_await target_.records(after, kRecordsPerPage));
      for (const core::Song& record : page) {
        if (prefix_of(record.id) != state_.next) {
          const bool only_due = bytes >= bytes_min;
          advance(prefix_of(record.id), only_due);
          if ((only_due && state_.slices_due == 0) || clock_.now() >= deadline)
            co_return core::Result<void>();
          files.clear();
          report();
          if (clock_.now() >= saved_ + kSaveInterval) co_await save();
        }
        bytes += std::max<std::uint64_t>(record.size, core::kChunkBytes);
        if (files.insert(record.audio).second) {
          co_await verify_file(record);
        } else {
          // The record's cover and sidecar are left to check, which come with the first chunk.
          (void)co_await verify_chunks(record.id, std::min<std::uint64_t>(record.size, core::kChunkBytes));
        }
      }
      if (page.size() < kRecordsPerPage) break;
      after = page.back().id;
    }
    end_pass();
    co_return core::Result<void>();
  }

  void end_pass() {
    state_.last_skipped = std::exchange(state_.skipped, 0);
    if (state_.last_skipped == 0 && core::is_plausible(state_.pass_began))
      state_.verified_since = std::min(state_.pass_began, clock_.wall_now());
    state_.next = 0;
    state_.slices_due = std::exchange(repeats_, false) ? static_cast<std::uint32_t>(slices()) : 0;
    ++status_.passes;
  }

  core::Task<void> verify_file(const core::Song& record) {
    const auto verified = co_await verify_chunks(record.id, record.size);
    if (verified) {
      status_.bytes += record.size;
      state_.corrupt.erase(record.id);
      co_return;
    }
    core::log::debug("scrubbing song {}: {}", record.id.text(), verified.error().detail);
    if (verified.error().code == core::Errc::kCorrupted) {
      if (state_.corrupt.size() < ScrubState::kCorruptMax) state_.corrupt.insert(record.id);
    } else if (verified.error().code != core::Errc::kNotFound) {
      ++state_.skipped;
    }
  }

  /// The store forgets at a restart which of its copies are corrupt, and would count them until the next
  /// pass.
  core::Task<void> verify_corrupt() {
    const auto ids = state_.corrupt;
    for (const auto& id : ids) {
      const auto page = co_await target_.records(last_id_before(prefix_of(id)), kRecordsPerPage);
      if (!page) co_return;
      state_.corrupt.erase(id);
      const auto record = std::ranges::find(*page, id, &core::Song::id);
      if (record != page->end()) co_await verify_file(*record);
    }
  }

  core::Task<core::Result<void>> verify_chunks(core::SongId id, std::uint64_t size) {
    std::uint64_t done = 0;
    do {
      const auto step = std::min(size - done, kChunksPerStep * core::kChunkBytes);
      const auto began = clock_.now();
      KADENZA_CO_TRY_VOID(co_await target_.verify(id, done / core::kChunkBytes,
                                                  (step + core::kChunkBytes - 1) / core::kChunkBytes));
      const core::Duration at_limit(
          static_cast<std::int64_t>(step * std::nano::den / options_.bytes_per_second));
      const auto took = std::max(clock_.now() - began, at_limit);
      const auto resume = began + took * (target_.is_playing() ? kPlaybackShare : 1);
      co_await timers_.sleep_until(resume);
      done += step;
    } while (done < size);
    co_return core::Result<void>();
  }

  core::Task<void> save() {
    saved_ = clock_.now();
    return target_.save(state_);
  }

  void report() {
    status_.progress =
        state_.next == 0 && status_.passes > 0 ? 1 : static_cast<double>(state_.next) / ScrubState::kPrefixes;
    status_.verified_since = state_.verified_since;
    status_.skipped = state_.last_skipped;
    target_.report(status_);
  }

  ScrubTarget& target_;
  const core::Clock& clock_;
  core::Timers& timers_;
  const ScrubOptions options_;
  ScrubState state_;
  ScrubStatus status_;
  core::Instant saved_ = clock_.now();
  std::optional<core::Instant> hurried_;
  bool repeats_ = false;  ///< the whole next pass is due too
};

}  // namespace

core::Task<void> run_scrub(ScrubTarget& target, const core::Clock& clock, core::Timers& timers,
                           ScrubOptions options, ScrubState state) {
  Scrub scrub(target, clock, timers, options, std::move(state));
  co_await scrub.run();
}

}  // namespace kadenza::services::library
