// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/merge_run.hpp"

#include <chrono>
#include <span>

#include "core/sha256.hpp"

namespace kadenza::core::importing {
namespace {

/// Listeners refuses earlier plays: they come from unset clocks.
constexpr WallTime kEarliestTime{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// Written under the deadline of one step.
constexpr std::size_t kItemsPerStep = 10'000;

}  // namespace

Journal::Key journal_key(std::string_view description) {
  const auto hash = sha256(description);
  Journal::Key key = 0;
  for (const auto byte : std::span(hash.bytes).first<sizeof key>()) key = key << 8U | byte;
  return key;
}

Task<Result<void>> MergeRun::hold_lease() {
  if (dry_run) co_return Result<void>();
  co_return co_await lease.hold();
}

Deadline MergeRun::deadline_for(std::size_t items) const {
  return deadline() + std::chrono::seconds(30) * static_cast<std::int64_t>(items / kItemsPerStep);
}

std::optional<SongId> MergeRun::song_of(std::size_t index) const {
  if (!found[index].id || history.entries()[index].kind != ItemKind::kSong) return std::nullopt;
  return SongId{found[index].id->bytes};
}

std::optional<WallTime> MergeRun::plausible(std::optional<WallTime> time) const {
  return time && *time >= kEarliestTime && *time <= now ? time : std::nullopt;
}

Result<void> MergeRun::require_complete() const {
  if (!who.receipt.stale()) return {};
  return fail(Errc::kUnavailable,
              core::message("personal_data_unavailable",
                            "Too few nodes are online to read all of your data. Try again later."));
}

bool MergeRun::offer(std::string_view description, bool user_has_it) {
  if (source == Source::kKadenza) return !user_has_it;
  const auto key = journal_key(description);
  if (!earlier.items.contains(key)) {
    unsettled.push_back(key);
  } else if (!user_has_it && !restore) {
    ++left_removed;
    return false;
  }
  return !user_has_it;
}

}  // namespace kadenza::core::importing
