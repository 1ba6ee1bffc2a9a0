// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/changes/old_tags.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "core/amendments.hpp"
#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "core/song_editor.hpp"
#include "core/trash.hpp"
#include "services/folders/giving_up/previews.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr core::Backoff kOldTagsPause{std::chrono::seconds(2), std::chrono::minutes(1)};
/// Enough for a slow disk to verify the largest file.
constexpr auto kOldTagsTimeout = std::chrono::minutes(10);
/// A replica needs the old version as the basis of its delta. One without space for a single file gets the
/// whole files instead, once nothing has expired for this long.
constexpr auto kSlowReplicaWait = std::chrono::hours(1);
/// A tagger has finished once no retag has come for this long. A running scan may take longer to find the
/// next.
constexpr auto kQuietWhileIdle = std::chrono::minutes(1), kQuietMax = std::chrono::minutes(10);
/// Reading all holds takes at most one part in this many of the time.
constexpr int kSurveyShare = 20;

/// The hold of the version that has overwritten this one with the same audio.
std::optional<core::SongId> retag_of(const core::Song& hold) {
  const auto release = core::release_of(hold);
  const bool is_retag = release && release->cause == core::Release::Cause::kOverwritten &&
                        release->proof == core::Release::Proof::kSameAudio;
  return is_retag ? release->successor : std::nullopt;
}

}  // namespace

std::filesystem::path OldTags::marker() const {
  return context_.directory / (folder_.settings.id + ".drop-old-tags");
}

Task<void> OldTags::load() {
  if (loaded_) co_return;
  std::optional<core::WallTime> cutoff;
  std::int64_t given_ms = 0;
  const bool given = co_await core::run_on(context_.blocking, [&] {
    if (std::int64_t ms = 0; std::ifstream(marker()) >> ms) cutoff.emplace(std::chrono::milliseconds(ms));
    if (std::string word; !cutoff) std::ifstream(marker()) >> word >> given_ms;
    std::error_code error;
    return std::filesystem::exists(marker(), error);
  });
  if (std::exchange(loaded_, true)) co_return;
  consent_ = given;
  given_ = core::WallTime(std::chrono::milliseconds(given_ms));
  cutoff_ = cutoff;
}

Task<void> OldTags::set_cutoff(core::WallTime cutoff, std::uint64_t request) {
  const auto turn = co_await saving_.acquire(kOldTagsTimeout);
  if (!turn || !consent_ || request != requests_) co_return;
  cutoff_ = cutoff;
  (void)co_await core::run_on(context_.blocking, [&] {
    return core::replace_file(marker(), std::to_string(cutoff.time_since_epoch().count()), 0600);
  });
}

Task<Result<void>> OldTags::set_consent(bool given) {
  ++requests_;
  KADENZA_CO_TRY(const auto turn, co_await saving_.acquire(kOldTagsTimeout));
  if (given) {
    KADENZA_CO_TRY_VOID(context_.library.editor()->trash().check_expiry());
    const std::vector<library::FileSong> none;
    KADENZA_CO_TRY(const auto backup,
                   co_await context_.referenced_songs.backup(none, folder_.settings.id, none));
    if (backup.nodes.empty()) {
      co_return core::fail(core::Errc::kConflict,
                           core::message("folder_old_tags_alone",
                                         "No other node backs up this folder. To delete old versions from "
                                         "this node, run “kadenza trash empty”."));
    }
  }
  co_await load();
  if (!given && !consent_) co_return Result<void>();
  const auto now = context_.clock.wall_now();
  auto write = [&] {
    const auto text = "open " + std::to_string(now.time_since_epoch().count());
    return given ? core::replace_file(marker(), text, 0600) : core::remove_file(marker());
  };
  KADENZA_CO_TRY_VOID(co_await core::run_on(context_.blocking, std::move(write)));
  advanced_ = context_.clock.now();
  given_ = now;
  cutoff_.reset();
  consent_ = given;
  co_return Result<void>();
}

Task<Result<std::vector<OldTags::Retagged>>> OldTags::survey(core::LossPreview* preview) {
  const auto began = context_.clock.now();
  std::vector<Retagged> trashed;
  std::map<core::SongId, core::SongId> retags;
  std::set<core::SongId> retagged_later;                     // than the cutoff
  std::map<core::SongId, std::size_t> active, intermediate;  // indexes into `files`
  std::map<core::SongId, library::FileSong> stored;
  std::vector<library::FileSong> files;
  library::HoldVisitor note = [&](const library::FileSong& file, const core::Song& row) {
    if (const auto next = retag_of(row)) {
      retags.emplace(row.id, *next);
      const auto release = core::release_of(row);
      last_retag_ = std::max<core::WallTime>(last_retag_, release->date);
      if (cutoff_ && release->date > *cutoff_) retagged_later.insert(row.id);
      if (row.missing || core::is_expired(row)) return;
      trashed.push_back({row.id, *next, row.audio, row.size, preview != nullptr ? release->path : ""});
      stored.emplace(row.id, file);
    } else if (core::is_active_hold(row)) {
      active.emplace(row.id, files.size());
      files.push_back(file);
    }
  };
  const std::string& id = folder_.settings.id;
  KADENZA_CO_TRY_VOID(co_await context_.referenced_songs.visit_holds(id, std::move(note)));
  // After two retags, the friend's spare space may be full of the first one.
  for (const auto& retag : retags) {
    if (stored.contains(retag.second) && intermediate.emplace(retag.second, files.size()).second)
      files.push_back(stored.at(retag.second));
  }
  stored.clear();
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup,
                 co_await context_.referenced_songs.backup(no_songs, id, std::move(files)));

  counted_ = {};
  awaits_replica_ = false;
  const auto copies_wanted = context_.clock.now() < advanced_ + kSlowReplicaWait ? backup.copies_wanted : 1;
  std::erase_if(trashed, [&](const Retagged& version) {
    auto latest = version.successor;
    bool is_superseded = false, is_covered = !retagged_later.contains(version.hold);
    for (std::set<core::SongId> seen; retags.contains(latest) && seen.insert(latest).second;) {
      if (intermediate.contains(latest) && backup.files[intermediate.at(latest)].readable_as)
        is_superseded = true;
      if (is_covered && !is_superseded && retagged_later.contains(latest)) {
        is_covered = false;
        awaits_replica_ = awaits_replica_ || !backup.complete;  // an offline node may have `latest`
      }
      latest = retags.at(latest);
    }
    // If that one is in the trash too, this one may be all that is left of the audio for its 30 days.
    if (!active.contains(latest)) return true;
    counted_.bytes += version.size;
    if (!is_covered) counted_.later_bytes += version.size;
    if (preview != nullptr)
      add_to_preview(*preview, core::Loss::kNone, version.path, {version.hold, version.file, version.size});
    const auto copies = backup.files[active.at(latest)].copies;
    const bool is_expendable = is_superseded || copies > 0;
    if (is_expendable) counted_.expendable_bytes += version.size;
    if (!is_covered) return true;
    const bool is_basis = !is_superseded && copies < copies_wanted;
    awaits_replica_ = awaits_replica_ || (is_expendable ? is_basis : !backup.complete);
    return is_basis || !is_expendable;
  });
  counted_until_ = began + kSurveyShare * (context_.clock.now() - began);
  co_return trashed;
}

Task<Result<std::uint64_t>> OldTags::expire(std::vector<Retagged> versions) {
  const core::Principal on_host{"", core::Role::kAdmin};
  core::Trash& trash = context_.library.editor()->trash();
  std::uint64_t expired = 0;
  for (const Retagged& version : versions) {
    // The survey may be hours old.
    KADENZA_CO_TRY(const auto rows, co_await context_.referenced_songs.rows_with(version.file));
    if (!consent_) break;
    const auto row = std::ranges::find(rows, version.hold, &core::Song::id);
    if (row == rows.end() || retag_of(*row) != version.successor) continue;
    std::vector ids{version.hold};
    const auto deadline = context_.clock.now() + kOldTagsTimeout;
    KADENZA_CO_TRY(const auto emptied, co_await trash.empty(std::move(ids), on_host, deadline));
    expired += emptied.files;
    if (!emptied.skipped.empty() && emptied.skipped.front().reason.id() == "trash_replica_offline")
      co_return core::fail(core::Errc::kUnavailable, emptied.skipped.front().reason);
  }
  co_return expired;
}

Task<void> OldTags::run(HasCaughtUp has_caught_up, IsIdle is_idle) {
  co_await load();
  // The node cannot tell when the retags that it will find now were made.
  if (consent_ && !cutoff_ && started_ > given_ + kQuietMax) co_await set_cutoff(started_, requests_);
  const auto is_cutoff_due = [&] {
    const auto quiet = context_.clock.wall_now() - std::max({started_, given_, last_retag_});
    return !cutoff_ && quiet >= (is_idle() ? kQuietWhileIdle : kQuietMax);
  };
  core::Duration pause{};
  core::Instant due{};
  bool is_retry = false;
  for (auto request = requests_; !folder_.stopping;) {
    co_await context_.timers.sleep_until(context_.clock.now() + kOldTagsPause.first);
    if (!consent_ || (request == requests_ && context_.clock.now() < due && !is_cutoff_due())) continue;
    request = requests_;
    bool is_last_pass = co_await has_caught_up();
    if (is_last_pass && !cutoff_) co_await set_cutoff(context_.clock.wall_now(), request);
    auto versions = co_await survey();
    if (is_cutoff_due()) co_await set_cutoff(context_.clock.wall_now(), request);
    // With a file that never fits, the backup never catches up.
    if (cutoff_ && counted_.bytes == counted_.later_bytes) is_last_pass = true;
    Result<std::uint64_t> expired = core::fail(core::Errc::kUnavailable);
    const std::size_t wanted = versions ? versions->size() : 0;
    if (versions) expired = co_await expire(std::move(*versions));
    pause = expired.value_or(0) > 0 ? core::Duration() : kOldTagsPause.next(pause);
    if (expired.value_or(0) > 0) advanced_ = context_.clock.now();
    due = std::max(counted_until_, context_.clock.now() + pause);
    if (!is_last_pass || awaits_replica_ || !expired || request != requests_) continue;
    // The guard also refuses a version if the replica restarts while it verifies the later one.
    is_retry = *expired < wanted && (*expired > 0 || !is_retry);
    if (is_retry) continue;
    const auto ended = co_await set_consent(false);
    if (!ended) core::log::warn("{}: {}", folder_.settings.path, ended.error().detail);
  }
}

Task<void> OldTags::describe(FolderCoverage& coverage) {
  co_await load();
  if (!coverage.fits() && std::ranges::any_of(coverage.nodes, &core::NodeHealth::counted)) {
    if (!consent_ && context_.clock.now() >= counted_until_) (void)co_await survey();
    coverage.old_tags = counted_;
  }
  coverage.old_tags.dropping = consent_;
}

Task<Result<core::LossPreview>> OldTags::preview() {
  core::LossPreview versions;
  KADENZA_CO_TRY_VOID(co_await survey(&versions));
  co_return versions;
}

}  // namespace kadenza::services::folders
