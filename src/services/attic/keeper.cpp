// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/attic/keeper.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/backoff.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/plausible_time.hpp"
#include "core/replace_file.hpp"

namespace kadenza::services::attic {
namespace {

namespace journal = rules::journal;
using blobs::Attic;
using blobs::StoreState;
using core::Result;
using core::Task;

constexpr core::Duration kRoundPauseMin = std::chrono::seconds(1), kRoundPauseMax = std::chrono::seconds(15);
constexpr int kPausePerWork = 30;
constexpr core::Duration kTrimPeriod = std::chrono::seconds(3), kTurnTimeout = std::chrono::minutes(1);
/// Long enough to catch up after an absence.
constexpr auto kFirstTidying = std::chrono::minutes(2);
/// For the lists of which this node has no copy, after the last change of its store.
constexpr core::Backoff kAskingPauses{std::chrono::seconds(2), std::chrono::hours(12)};

std::filesystem::path running_time_file(const StoreState& store) {
  return store.path() / journal::kAtticDirectory / "running-seconds";
}

/// Never before an arrival, in case the file is lost.
Result<core::Duration> read_running_time(StoreState& store) {
  std::uint32_t seconds = 0;
  if (std::ifstream file(running_time_file(store)); !(file >> seconds)) seconds = 0;
  core::Duration time = std::chrono::seconds(seconds);
  store.attic().files([&time](const Attic::File& file) {
    if (file.day <= UINT16_MAX) time = std::max<core::Duration>(time, std::chrono::days(file.day));
    return false;
  });
  return time;
}

Result<Attic::Files> new_arrivals(StoreState& store) {
  return store.attic().files([](const Attic::File& file) { return file.day == Attic::kNew; });
}

journal::Version released_version(const core::Song& hold, const core::Release& release) {
  journal::Version version{release.path,        hold.audio, hold.size,
                           release.modified_ns, 0,          std::min(hold.first_stored, release.date),
                           release.date};
  if (version.path.empty()) version.path = "Kadenza recovered/" + hold.audio.text();
  if (release.proof != core::Release::Proof::kNoAudio) version.audio = std::hash<core::Digest>()(hold.audio);
  return version;
}

}  // namespace

void Keeper::start() {
  background_.spawn_restarting([this] { return run_rounds(); }, parts_.clock, parts_.timers);
  background_.spawn_restarting([this] { return run_trimming(); }, parts_.clock, parts_.timers);
}

Task<void> Keeper::stop() {
  co_await background_.stop();
  auto save = [this] { return save_running_time(); };
  (void)co_await core::await_on(parts_.strand, std::move(save));  // otherwise files stay a little longer
}

std::uint32_t Keeper::today() const {
  return static_cast<std::uint32_t>(running_time_ / std::chrono::days(1));
}

std::vector<journal::About> Keeper::journals() const {
  std::vector<journal::About> all;
  for (const auto& entry : followers_) {
    if (!entry.second.about().purged) all.push_back(entry.second.about());
  }
  return all;
}

Task<void> Keeper::run_rounds() {
  const auto started = parts_.clock.now();
  core::Instant next_asking{};
  core::Duration asking_pause{};
  std::uint64_t stored = 0;
  std::int64_t tidied_on = 0;
  for (bool had_failed = false;;) {
    const auto began = parts_.clock.now();
    const bool has_changed = std::exchange(stored, parts_.blobs.used_bytes()) != parts_.blobs.used_bytes();
    const bool ask = has_changed || began >= next_asking;
    if (ask) {
      asking_pause = kAskingPauses.next(has_changed ? core::Duration() : asking_pause);
      next_asking = began + asking_pause;
    }
    auto done = co_await refresh(ask);
    const auto day = core::maintenance_day(parts_.clock.wall_now());
    if (done && began - started >= kFirstTidying && std::exchange(tidied_on, day) != day)
      done = co_await tidy();
    if (!std::exchange(had_failed, !done) && !done && done.error().code != core::Errc::kUnavailable)
      core::log::warn("cannot update the journals of other nodes' folders: {}", done.error().detail);
    const auto now = parts_.clock.now();
    co_await parts_.timers.sleep_until(
        now + std::clamp(kPausePerWork * (now - began), kRoundPauseMin, kRoundPauseMax));
  }
}

/// Apart from the rounds, which may wait for other nodes.
Task<void> Keeper::run_trimming() {
  for (;;) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kTrimPeriod);
    running_time_ += kTrimPeriod;
    if (const auto store = store_.lock();
        !store || store->attic().bytes() == 0 || !core::is_writable(parts_.blobs.status().state))
      continue;
    auto work = [loaded = store_, day = today(), days = parts_.lifetime_days](StoreState& store) {
      if (loaded.lock().get() == &store) trim(store, day, days);
      return Result<void>();
    };
    (void)co_await parts_.on_disk(std::move(work));  // a failed disk is reported elsewhere
  }
}

Task<Result<void>> Keeper::load() {
  KADENZA_CO_TRY(const auto store, parts_.blobs.open_state());
  has_news_ |= store->attic().take_news();
  if (store == store_.lock()) co_return Result<void>();
  auto list = [](StoreState& opened) { return journal::list(opened.path()); };
  KADENZA_CO_TRY(const auto found, co_await parts_.on_disk(list));
  KADENZA_CO_TRY(running_time_, co_await parts_.on_disk(&read_running_time));
  followers_.clear();
  for (const journal::About& about : found) followers_.try_emplace(about.id, parts_, about);
  store_ = store;
  co_return Result<void>();
}

Task<Result<void>> Keeper::refresh(bool ask) {
  KADENZA_CO_TRY(const auto turn, co_await turn_.acquire(kTurnTimeout));
  KADENZA_CO_TRY_VOID(co_await load());
  if (!core::is_writable(parts_.blobs.status().state)) co_return Result<void>();
  if (!has_news_) co_return co_await follow_folders(ask);
  KADENZA_CO_TRY(auto arrivals, co_await parts_.on_disk(&new_arrivals));
  KADENZA_CO_TRY_VOID(co_await follow_folders(true));
  KADENZA_CO_TRY_VOID(co_await settle_arrivals(std::move(arrivals)));
  KADENZA_CO_TRY_VOID(co_await note_evictions());
  has_news_ = false;
  co_return Result<void>();
}

/// A journal goes on when this node takes its folder over.
Task<Result<void>> Keeper::open_journal(file_lists::ListedFolder folder) {
  if (!followers_.contains(folder.id) && (!journal::is_valid_id(folder.id) || !parts_.backs_up(folder)))
    co_return Result<void>();
  Follower& follower = followers_.try_emplace(folder.id, parts_, journal::About{folder.id}).first->second;
  auto about = follower.about();
  if (about.root.empty() || parts_.backs_up(folder))
    std::tie(about.node, about.root) = std::tie(folder.node, folder.root);
  const auto now = parts_.clock.wall_now();
  if (core::is_plausible(now) && (std::exchange(about.purged, false) || !core::is_plausible(about.began)))
    about.began = now;
  co_return co_await follower.describe(std::move(about));
}

Task<Result<void>> Keeper::follow_folders(bool ask) {
  const auto changed = co_await parts_.read_changed(file_lists::folders_name(), listed_version_, ask);
  if (changed) listed_ = file_lists::folders_in(*changed);
  for (const auto& folder : listed_) KADENZA_CO_TRY_VOID(co_await open_journal(folder));
  Result<void> result;
  for (auto& entry : followers_) {
    // Until the list of folders has been read, none counts as forgotten.
    entry.second.is_listed =
        listed_version_ == 0 || std::ranges::count(listed_, entry.first, &file_lists::ListedFolder::id) > 0;
    auto followed = co_await entry.second.follow(ask);
    if (!followed) result = std::move(followed);
  }
  co_return result;
}

Task<Result<void>> Keeper::settle_arrivals(Attic::Files arrivals) {
  for (int pass = 0; pass < 2 && !arrivals.empty(); ++pass) {
    if (pass > 0) KADENZA_CO_TRY_VOID(co_await add_released(arrivals));
    auto work = [files = std::exchange(arrivals, {}), day = today()](StoreState& store) mutable {
      return settle(store, std::move(files), day);
    };
    KADENZA_CO_TRY(arrivals, co_await parts_.on_disk(std::move(work)));
  }
  auto remove = [files = std::move(arrivals)](StoreState& store) {
    return remove_files(store, files, "in_no_journal");
  };
  co_return co_await parts_.on_disk(std::move(remove));
}

/// A file may have come and gone while its list was out of reach, or its line may be damaged. Its hold has
/// the path too.
Task<Result<void>> Keeper::add_released(Attic::Files files) {
  std::map<std::string, std::vector<journal::Version>> lines;
  for (const auto& file : files) {
    const auto query = catalogue::RowQuery::of(catalogue::RowQuery::By::kAudio, file.first);
    KADENZA_CO_TRY(const auto rows, co_await parts_.rows.find(query));
    for (const core::Song& row : rows) {
      const auto id = core::Hold::of(row).value_or(core::Hold()).folder;
      const auto release = core::release_of(row);
      if (id.empty() || !release) continue;
      const file_lists::ListedFolder folder{id, release->host, "", "", 0, release->folder_node};
      const bool is_unknown =
          !followers_.contains(id) && std::ranges::count(listed_, id, &file_lists::ListedFolder::id) == 0;
      if (is_unknown) KADENZA_CO_TRY_VOID(co_await open_journal(folder));
      if (followers_.contains(id)) lines[id].push_back(released_version(row, *release));
    }
  }
  for (auto& entry : lines)
    KADENZA_CO_TRY_VOID(co_await followers_.at(entry.first).add_guessed(std::move(entry.second)));
  co_return Result<void>();
}

Task<Result<void>> Keeper::note_evictions() {
  const auto evictions = std::make_shared<Evictions>();
  auto take = [](StoreState& store) -> Result<Attic::Files> { return store.attic().take_evicted(); };
  KADENZA_CO_TRY(evictions->files, co_await parts_.on_disk(take));
  if (evictions->files.empty()) co_return Result<void>();
  const auto days = std::min(kShortestDays, parts_.lifetime_days);
  evictions->early_from = days > 0 ? std::int64_t{today()} - days : INT64_MAX;
  evictions->now = parts_.clock.wall_now();
  for (auto& entry : followers_) {
    Follower& follower = entry.second;
    auto work = [about = follower.about(), listed = follower.is_listed, evictions](StoreState& store) {
      return with_losses(store, about, listed, *evictions);
    };
    KADENZA_CO_TRY(auto about, co_await parts_.on_disk(std::move(work)));
    KADENZA_CO_TRY_VOID(co_await follower.describe(std::move(about)));
  }
  co_return Result<void>();
}

Task<Result<void>> Keeper::tidy() {
  KADENZA_CO_TRY(const auto turn, co_await turn_.acquire(kTurnTimeout));
  if (!core::is_plausible(parts_.clock.wall_now())) co_return Result<void>();
  for (auto& entry : followers_) KADENZA_CO_TRY_VOID(co_await entry.second.revise(true));
  co_return co_await save_running_time();
}

Task<Result<void>> Keeper::save_running_time() {
  if (const auto store = store_.lock(); !store || store->attic().bytes() == 0) co_return Result<void>();
  auto save = [text = fmt::format("{}\n", running_time_ / std::chrono::seconds(1))](StoreState& store) {
    return core::replace_file(running_time_file(store), text, 0600);
  };
  co_return co_await parts_.on_disk(std::move(save));
}

Task<Result<Keeper::Usage>> Keeper::usage(std::string folder, Purge purge) {
  KADENZA_CO_TRY(const auto turn, co_await turn_.acquire(kTurnTimeout));
  const auto found = followers_.find(folder);
  if (found == followers_.end()) {
    co_return core::fail(
        core::Errc::kNotFound,
        core::message("attic_folder_unknown",
                      "This node keeps no journal of the folder {}. “kadenza attic” lists the ids.", folder));
  }
  Follower& follower = found->second;
  auto work = [folder, purge](StoreState& store) -> Result<Usage> {
    KADENZA_TRY(const auto files, named_only_by(store, folder, [](const journal::Version&) { return true; }));
    Usage sum{files.size()};
    for (const auto& file : files) sum.bytes += file.second.size;
    if (purge != Purge::kNothing) KADENZA_TRY_VOID(remove_files(store, files, "purged"));
    return sum;
  };
  KADENZA_CO_TRY(const auto used, co_await parts_.on_disk(std::move(work)));
  if (purge == Purge::kNothing) co_return used;
  auto about = follower.about();
  if (used.files > 0) about.lost = parts_.clock.wall_now();
  if (!follower.is_listed && purge == Purge::kAll) about = {.id = folder, .purged = true};
  KADENZA_CO_TRY_VOID(co_await follower.describe(std::move(about)));
  KADENZA_CO_TRY_VOID(co_await follower.revise(false));
  co_return used;
}

}  // namespace kadenza::services::attic
