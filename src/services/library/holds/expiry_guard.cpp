// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/expiry_guard.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "core/planted_bugs.hpp"
#include "services/library/holds/alternates.hpp"
#include "services/library/holds/ownership.hpp"

namespace kadenza::services::library {

using core::Release;
using core::Result;
using core::Song;
using core::Task;

namespace {

struct Overwrite {
  Release release;
  Song successor;
};

std::unexpected<core::Error> unproved_overwrite() {
  return core::fail(core::Errc::kConflict,
                    core::message("trash_kept_unproved",
                                  "The file that replaced it may have different audio. The folder's node "
                                  "has yet to check that."));
}

std::unexpected<core::Error> last_backup() {
  return core::fail(core::Errc::kConflict,
                    core::message("trash_kept_last_backup",
                                  "It may be the last backup of its file: no other node has confirmed a "
                                  "newer version. See “kadenza folder status”."));
}

/// Whether a command has given up the successor, and with it the versions before. A plain prune has not: it
/// only drops files that have no copy. Nor has a release from before the overwrite, when that file had not
/// returned yet. Another node's --forget counts only after the successor's time in the
/// trash.
bool ends_by_command(const Overwrite& last, core::WallTime now) {
  const auto end = core::release_of(last.successor);
  if (!end || end->successor || end->date < last.release.date) return false;
  if (end->cause == Release::Cause::kForgotten)
    return !is_forgotten_by_other(*end) || core::is_expired(last.successor) ||
           now - end->date >= core::kRetention;
  return end->proof != Release::Proof::kNone || (end->cause == Release::Cause::kPruned &&
                                                 core::is_expired(last.successor) && !last.successor.missing);
}

}  // namespace

Task<Result<void>> check_expendable(const Editing& editing, Song row, core::Deadline deadline) {
  if (core::planted(core::PlantedBug::kNoExpiryGuard)) co_return Result<void>();
  const auto first = core::release_of(row);
  if (!first || (first->cause != Release::Cause::kOverwritten && !first->successor)) co_return Result<void>();
  // An empty file has no hold.
  if (!first->successor && first->proof != Release::Proof::kNone) co_return Result<void>();

  std::vector<Overwrite> chain;
  for (auto release = first; release && release->successor;
       release = core::release_of(chain.back().successor)) {
    const auto id = *release->successor;
    // An earlier version has returned, and is not held again yet. Each would vouch for the other.
    const auto is_it = [id](const Overwrite& step) { return step.successor.id == id; };
    if (id == row.id || std::ranges::any_of(chain, is_it)) co_return last_backup();
    KADENZA_CO_TRY(auto next, co_await find_row(editing, id));
    if (!next) break;
    chain.push_back({*release, std::move(*next)});
  }
  if (!chain.empty() && ends_by_command(chain.back(), editing.clock.wall_now())) co_return Result<void>();
  if (first->proof == Release::Proof::kNone) co_return unproved_overwrite();
  if (core::planted(core::PlantedBug::kSuccessorUnverified)) co_return Result<void>();

  for (Overwrite& step : chain) {
    if (step.release.proof == Release::Proof::kNone) co_return unproved_overwrite();
    if (core::is_expired(step.successor)) continue;
    KADENZA_CO_TRY_VOID(co_await restore_hold_record(editing, step.successor));
    // A row loses its source with the folder's file, but that node's store still is no backup.
    if (!step.successor.source) step.successor.source = step.release.folder_node;
    const bool backed_up = co_await editing.replication.is_backed_up(step.successor, deadline);
    if (backed_up) co_return Result<void>();
  }
  co_return last_backup();
}

}  // namespace kadenza::services::library
