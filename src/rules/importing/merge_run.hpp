// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "rules/importing/lease.hpp"
#include "rules/importing/merge.hpp"

namespace kadenza::rules::importing {

/// Hashes a description such as "star ID". The keys are stored, so a description's format must not change.
Journal::Key journal_key(std::string_view description);

/// What the steps of one merge() share. A step offer()s each item, writes those that are wanted, and
/// settle()s the result, so the journal lists only what was stored. One strand; the references outlive it.
struct MergeRun {
  const History& history;
  Matcher& matcher;
  core::Listeners& listeners;
  Lease& lease;
  const Source source;
  const core::Principal who;
  const core::WallTime now;
  const bool dry_run, restore, on_behalf;
  std::vector<Found> found;  ///< for each entry

  std::shared_ptr<const core::Annotations> mine = {};  ///< before the import
  Journal::Records earlier = {}, noted = {};
  std::vector<Journal::Key> unsettled = {};
  std::size_t left_removed = 0;
  Report report = {};

  /// Whether the run must treat the account as empty, so that its report reveals none of the user's data.
  bool is_blind() const { return on_behalf && dry_run; }
  /// Renews the lease. Call it before each step that is not idempotent; it may expire during the others.
  core::Task<core::Result<void>> hold_lease();
  core::Deadline deadline() const { return matcher.deadline(); }
  /// For one call that writes so many items.
  core::Deadline deadline_for(std::size_t items) const;
  /// kUnavailable if a read so far was stale.
  core::Result<void> require_complete() const;

  std::optional<core::SongId> song_of(std::size_t index) const;
  std::optional<core::WallTime> plausible(std::optional<core::WallTime> time) const;

  /// Whether to add an item of the source. The next settle() decides whether the journal gets it.
  bool offer(std::string_view description, bool user_has_it);
  /// Records the result of a write. On success `counter` grows by `count`. An error that concerns only this
  /// item goes into the report, and the import continues; any other is returned.
  template <class T>
  core::Result<void> settle(const core::Result<T>& written, core::Message name, std::size_t& counter,
                            std::size_t count = 1) {
    const auto offered = std::exchange(unsettled, {});
    if (written) {
      noted.items.insert(offered.begin(), offered.end());
      counter += count;
      return {};
    }
    const core::Error& error = written.error();
    if (error.code != core::Errc::kInvalidArgument && error.code != core::Errc::kTooLarge &&
        error.code != core::Errc::kConflict)
      return std::unexpected(error);
    report.skipped.push_back({std::move(name), error.detail});
    return {};
  }
};

}  // namespace kadenza::rules::importing
