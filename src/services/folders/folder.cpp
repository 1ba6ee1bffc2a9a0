// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/folder.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <fcntl.h>

#include "core/await_tuple.hpp"
#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/mount_table.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/changes/review.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/lost_references.hpp"
#include "services/folders/scanning/scrub.hpp"
#include "services/folders/takeover/takeover.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using State = FolderProgress::State;

constexpr core::Duration kEventDelay = std::chrono::milliseconds(300),
                         kUnsettledDelay = std::chrono::seconds(2);
constexpr core::Duration kOfflineDelay = std::chrono::seconds(3);
constexpr core::Backoff kScanRetry{kOfflineDelay, std::chrono::minutes(5)};
constexpr core::Duration kWatchedPeriod = std::chrono::hours(1), kUnwatchedPeriod = std::chrono::minutes(5);
constexpr core::Duration kSampleDelayMin = std::chrono::seconds(10);
constexpr core::Duration kIdleCheckPeriod = std::chrono::seconds(3);
/// Another node may have released the holds, by forgetting the folder or as its former reader.
constexpr core::Duration kHoldsPeriod = std::chrono::days(1);
/// Sampling the backup takes at most one part in this many of the time.
constexpr int kSampleShare = 100;
/// A sample lists every file on every node. That is not worth it for a few albums in a large folder.
constexpr std::uint64_t kSampledBytesMin = 2'000'000'000, kAlwaysSampledFiles = 500;

}  // namespace

Result<core::Principal> folder_owner(const Context& context, const std::string& owner) {
  const auto key = owner.empty() ? context.first_admin() : owner;
  auto principal = context.accounts.principal_of(key);
  if (principal && principal->role >= core::Role::kUploader) return principal;
  return core::fail(core::Errc::kInvalidArgument,
                    invalid_owner(core::owner_name(key.empty() ? std::string_view("admin") : key)));
}

Folder::Folder(const Context& context, const FolderSettings& settings)
    : context_(context),
      state_(context, settings),
      background_(context.strand, core::Background::OnException::kLog),
      wake_(context.strand) {
  progress_.settings = settings;
}

void Folder::start() {
  background_.spawn_restarting([this] { return run(); }, context_.clock, context_.timers);
  background_.spawn_restarting([this] { return scrub(); }, context_.clock, context_.timers);
  background_.spawn_restarting([this] { return review(); }, context_.clock, context_.timers);
  background_.spawn_restarting(
      [this] { return old_tags_.run([this] { return has_caught_up(); }, [this] { return is_idle(); }); },
      context_.clock, context_.timers);
  if (state_.watcher.descriptor() >= 0) background_.spawn([this] { return follow_events(); });
}

Task<void> Folder::stop() {
  if (state_.stopping.exchange(true)) co_return;
  co_await background_.stop();
}

std::uint64_t Folder::request_scan(bool full, bool release_copies) {
  next_.scope.insert("");
  next_.full = next_.full || full;
  release_ = release_ || release_copies;
  scan_by(context_.clock.now());
  return ++progress_.requested;
}

void Folder::read_again(const std::string& path) {
  state_.reread.insert(path);
  next_.scope.emplace(rules::ingest::folder_of(path));
  scan_by(context_.clock.now() + kEventDelay);
}

Task<void> Folder::scrub() {
  constexpr std::chrono::seconds kDelay(10);
  for (std::uint64_t passes = 0; !state_.stopping;) {
    co_await context_.timers.sleep_until(context_.clock.now() + kDelay);
    if (progress_.problem || scanning_) continue;
    const auto restored = co_await files_of_restored_songs(state_);
    for (const std::string& path : restored) read_again(path);
    const auto finished = context_.scrub_passes();
    if (finished == passes) continue;
    const auto changed = co_await scrub_unreferenced_files(state_);
    if (!changed) continue;
    passes = finished;
    for (const std::string& path : *changed) read_again(path);
  }
}

/// Only the node that reads the folder may change its list, and an offline folder's scans do not check that.
Task<Result<void>> Folder::review_once() {
  if (state_.restoring) co_return core::fail(core::Errc::kUnavailable);
  KADENZA_CO_TRY_VOID(co_await context_.check_caught_up());
  KADENZA_CO_TRY(const auto folders,
                 co_await file_lists::listed_folders(context_.documents, context_.deadline()));
  const auto listed = std::ranges::find(folders, state_.settings.id, &file_lists::ListedFolder::id);
  const bool is_listed = listed != folders.end();
  if (is_listed && listed->epoch > state_.settings.epoch) co_return core::fail(core::Errc::kConflict);
  if (progress_.state == State::kOffline)
    KADENZA_CO_TRY_VOID(co_await keep_offline_folder(state_, is_listed));
  if (!is_listed) co_return core::fail(core::Errc::kConflict);
  KADENZA_CO_TRY_VOID(co_await review_overwritten(state_, progress_.problem.has_value()));
  if (progress_.problem) co_return Result<void>();
  co_return co_await review_audio(state_);
}

Task<void> Folder::review() {
  for (core::Duration retry{}; !state_.stopping;) {
    while (scanning_ || (!progress_.last_scan && !progress_.problem))
      co_await context_.timers.sleep_until(context_.clock.now() + kEventDelay);
    const bool was_offline = progress_.problem.has_value();
    const auto reviewed = co_await review_once();
    retry = reviewed ? core::Duration() : kScanRetry.next(retry);
    const auto due = context_.clock.now() + (reviewed ? kHoldsPeriod : retry);
    if (!was_offline) co_await context_.timers.sleep_until(due);
    // The part that reads files follows as soon as the folder is back.
    while (progress_.problem && context_.clock.now() < due)
      co_await context_.timers.sleep_until(context_.clock.now() + kOfflineDelay);
  }
}

void Folder::scan_by(core::Instant when) {
  due_ = std::min(due_, when);
  wake_.cancel();
}

FolderProgress Folder::progress() const {
  FolderProgress now = progress_;
  if (now.completed < now.requested || (scanning_ && !now.problem)) now.state = State::kScanning;
  now.counts = state_.counts;
  now.watching = !state_.unwatched && state_.watcher.is_complete();
  if (auto warning = state_.watcher.warning()) now.warnings.push_back(std::move(*warning));
  return now;
}

core::Duration Folder::scan_period() const {
  if (context_.scan_every) return *context_.scan_every;
  if (state_.unwatched || !state_.watcher.is_complete()) return kUnwatchedPeriod;
  // No event says that a postponed file is due.
  return state_.postponed.empty() ? core::until_maintenance(context_.clock.wall_now()) : kWatchedPeriod;
}

void Folder::take_events() {
  const auto changes = state_.watcher.take();
  if (changes.everything) next_.scope.insert("");
  next_.scope.insert(changes.directories.begin(), changes.directories.end());
  if (changes.everything || !changes.directories.empty()) scan_by(context_.clock.now() + kEventDelay);
}

Task<void> Folder::follow_events() {
  boost::asio::posix::stream_descriptor events(context_.strand,
                                               ::fcntl(state_.watcher.descriptor(), F_DUPFD_CLOEXEC, 0));
  while (!state_.stopping) {
    take_events();
    const auto [error] =
        co_await events.async_wait(boost::asio::posix::descriptor_base::wait_read, core::kAwaitTuple);
    if (error) co_return;
  }
}

Task<void> Folder::run() {
  auto mounts = core::mount_table(state_.settings.path);
  while (!state_.stopping) {
    const auto now = context_.clock.now();
    const auto holds = progress_.problem ? core::Instant::max() : state_.unheld.empty() ? holds_due_ : now;
    if (now >= std::min(due_, periodic_)) {
      co_await scan_once();
    } else if (now >= holds) {
      co_await hold_files();
    } else {
      wake_.expires_after(std::min({due_, periodic_, holds, now + kIdleCheckPeriod}) - now);
      co_await wake_.async_wait(core::kAwaitTuple);
      for (const std::string& path : context_.referenced_songs.take_failed_files(state_.settings.path)) {
        state_.failed.insert(path);
        read_again(path);
      }
      // inotify reports an unmount, but no mount.
      const auto earlier = std::exchange(mounts, core::mount_table(state_.settings.path));
      if (!std::ranges::includes(earlier, mounts)) periodic_ = now;
    }
  }
}

Task<void> Folder::hold_files() {
  const auto now = context_.clock.now();
  bool complete = true;
  if (state_.restoring) holds_due_ = now + kOfflineDelay;  // most files may be absent
  if (now >= holds_due_) {
    holds_checked_ = now;
    holds_due_ = now + kHoldsPeriod;
    const auto queued = co_await queue_all_holds(state_);
    complete = queued.value_or(false);
    if (complete && state_.settings.epoch > 0) {
      const auto paths = co_await files_to_list_again(state_);
      complete = paths.has_value();
      for (const std::string& path : paths.value_or(std::vector<std::string>())) read_again(path);
    }
  }
  const auto taken = co_await take_holds(state_);
  if (!taken && !state_.stopping)
    core::log::info("{}: a file has no hold yet: {}", state_.settings.path, taken.error().detail);
  if (!taken || !complete) holds_due_ = std::min(holds_due_, now + kWatchedPeriod);
}

Task<Result<ScanOutcome>> Folder::scan_as_owner(ScanRequest request) {
  // The host's operator has added the folder, so its backup does not depend on an account.
  const std::string& key = state_.settings.owner;
  const auto account = folder_owner(context_, key);
  const auto owner = account.value_or(core::Principal{
      std::string(core::account_name_of(key)), core::Role::kUploader, std::string(core::account_id_of(key))});
  if (!references_checked_ && request.scope.contains("")) {
    const auto checked = co_await queue_unreferenced_files(state_);
    references_checked_ = checked.value_or(false);
  }
  const bool release = std::exchange(release_, false);
  KADENZA_CO_TRY(auto outcome, co_await scan_folder(state_, owner, std::move(request), background_));
  if (!account && !key.empty()) {
    outcome.warnings.push_back(
        core::message("folder_owner_disabled",
                      "The folder is still scanned and backed up, but its owner “{}” is not an enabled "
                      "uploader or admin. Choose another with “kadenza folder add PATH --owner NAME”.",
                      owner.user));
  }
  if (release && !outcome.offline) KADENZA_CO_TRY_VOID(co_await release_copies());
  co_return outcome;
}

Task<void> Folder::scan_once() {
  take_events();
  const auto ticket = progress_.requested;
  if (context_.clock.now() >= periodic_ || progress_.problem) next_.scope.insert("");
  const auto request = std::exchange(next_, {});
  const auto bytes_before = state_.new_bytes;
  const bool everything = request.scope.contains("");
  due_ = core::Instant::max();
  if (everything) periodic_ = context_.clock.now() + kScanRetry.longest;  // if the scan throws
  scanning_ = true;
  state_.counts = {};
  const auto outcome = co_await scan_as_owner(request);
  scanning_ = false;
  if (state_.stopping) co_return;

  const auto now = context_.clock.now();
  const auto problem = outcome ? outcome->offline : outcome.error().detail;
  if (problem && problem != progress_.problem) core::log::warn("{}: {}", state_.settings.path, *problem);
  progress_.problem = problem;
  progress_.state = !outcome ? State::kWaiting : problem ? State::kOffline : State::kIdle;
  if (std::exchange(progress_.completed, ticket) != ticket) progress_.completed_counts = state_.counts;
  periodic_ = std::min(everything ? core::Instant::max() : periodic_, now + scan_period());
  if (!outcome || outcome->failed) {
    backoff_ = kScanRetry.next(backoff_);
    periodic_ = std::min(periodic_, now + backoff_);
  } else if (everything) {
    backoff_ = {};
  }
  if (problem) {
    next_.full = next_.full || request.full;
    if (outcome) context_.referenced_songs.set_offline(state_.settings.path, true);
    if (outcome) periodic_ = now + kOfflineDelay;
    co_return;
  }
  progress_.last_scan = context_.clock.wall_now();
  if (everything || !outcome->warnings.empty()) progress_.warnings = outcome->warnings;
  progress_.unreadable = std::max<std::uint64_t>(outcome->unreadable, everything ? 0 : progress_.unreadable);
  next_.scope.insert(outcome->unsettled.begin(), outcome->unsettled.end());
  if (!outcome->unsettled.empty()) scan_by(now + kUnsettledDelay);
  const auto added = state_.new_bytes - bytes_before;
  const bool is_minor = added < kSampledBytesMin &&
                        state_.list->known().files().size() > kAlwaysSampledFiles + 10 * state_.counts.files;
  const ScanCounts& counts = state_.counts;
  if (added > 0 || counts.files + counts.moved > 0) ++progress_.changing_scans;
  if (counts.suspect + counts.changed + counts.deleted > 0) ++progress_.notable_events;
  if (added > 0 && !is_minor && !std::exchange(sampling_, true))
    background_.spawn([this] { return sample_backup(); });
}

std::vector<library::FileSong> Folder::present_songs() {
  std::vector<library::FileSong> songs;
  for (const auto& [path, file] : state_.list->known().files()) {
    if (file.deleted) continue;
    for (const core::FileIdentity& song : file.songs) songs.push_back({song.song, song.file});
  }
  return songs;
}

Task<Result<void>> Folder::release_copies() {
  KADENZA_CO_TRY_VOID(co_await state_.list.load());
  KADENZA_CO_TRY(const auto released, co_await context_.referenced_songs.release_duplicates(
                                          present_songs(), state_.settings.owner, false));
  state_.counts.copies_kept = released.kept;
  state_.counts.released_bytes = released.bytes;
  co_return Result<void>();
}

/// Samples the progress of a running backup, so that a status request has a time estimate at once.
Task<void> Folder::sample_backup() {
  ++progress_.notable_events;
  for (bool running = true; running;) {
    const auto began = context_.clock.now();
    const auto now = co_await coverage(false);
    running = now && now->backup_possible && (now->bytes_left > 0 || !now->list_backed_up);
    const auto delay = std::max(kSampleDelayMin, kSampleShare * (context_.clock.now() - began));
    if (running) co_await context_.timers.sleep_until(context_.clock.now() + delay);
  }
  sampling_ = false;
  ++progress_.notable_events;
}

bool Folder::is_idle() const {
  return progress().state == State::kIdle && next_.scope.empty();
}

Task<bool> Folder::has_caught_up() {
  if (!is_idle()) co_return false;
  const auto bytes_before = state_.new_bytes;
  const auto now = co_await coverage(false);
  co_return now && (now->files_left == 0 || !now->backup_possible) && is_idle() &&
      state_.new_bytes == bytes_before;
}

Task<Result<FolderCoverage>> Folder::coverage(bool with_files) {
  auto counted = co_await counter_.count(with_files, scanning_);
  if (counted) co_await old_tags_.describe(*counted);
  if (counted && counted->lacks_holds && state_.unheld.empty()) {
    holds_due_ = std::min(holds_due_, holds_checked_ + kSampleDelayMin);
    wake_.cancel();
  }
  co_return counted;
}

}  // namespace kadenza::services::folders
