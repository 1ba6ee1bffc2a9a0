// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge_run.hpp"

#include <chrono>
#include <span>

#include "core/sha256.hpp"

namespace kadenza::rules::importing {
namespace {

/// Listeners refuses earlier plays: they come from unset clocks.
constexpr core::WallTime kEarliestTime{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// Written under the deadline of one step.
constexpr std::size_t kItemsPerStep = 10'000;

}  // namespace

Journal::Key journal_key(std::string_view description) {
  const auto hash = core::sha256(description);
  Journal::Key key = 0;
  for (const auto byte : std::span(hash.bytes).first<sizeof key>()) key = key << 8U | byte;
  return key;
}

core::Task<core::Result<void>> MergeRun::hold_lease() {
  if (dry_run) co_return core::Result<void>();
  co_return co_await lease.hold();
}

core::Deadline MergeRun::deadline_for(std::size_t items) const {
  return deadline() + std::chrono::seconds(30) * static_cast<std::int64_t>(items / kItemsPerStep);
}

std::optional<core::SongId> MergeRun::song_of(std::size_t index) const {
  if (!found[index].id || history.entries()[index].kind != core::ItemKind::kSong) return std::nullopt;
  return core::SongId{found[index].id->bytes};
}

std::optional<core::WallTime> MergeRun::plausible(std::optional<core::WallTime> time) const {
  return time && *time >= kEarliestTime && *time <= now ? time : std::nullopt;
}

core::Result<void> MergeRun::require_complete() const {
  if (!who.receipt.stale()) return {};
  return core::fail(core::Errc::kUnavailable,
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

}  // namespace kadenza::rules::importing
