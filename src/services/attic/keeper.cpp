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
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/plausible_time.hpp"
#include "core/replace_file.hpp"
#include "services/attic/description.hpp"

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

// In the attic's directory. Both have seconds of running time.
constexpr const char* kRunningTimeFile = "running-seconds";
constexpr const char* kShortageFile = "short-since";

std::filesystem::path attic_file(const StoreState& store, const char* name) {
  return store.path() / journal::kAtticDirectory / name;
}

std::optional<core::Duration> read_seconds(const std::filesystem::path& path) {
  std::uint32_t seconds = 0;
  std::ifstream file(path);
  file >> seconds;
  return file ? std::optional<core::Duration>(std::chrono::seconds(seconds)) : std::nullopt;
}

Result<void> write_seconds(const std::filesystem::path& path, core::Duration time) {
  return core::replace_file(path, fmt::format("{}\n", time / std::chrono::seconds(1)), 0600);
}

/// What a start finds on the disk.
struct SavedState {
  std::vector<journal::About> journals;
  core::Duration running_time{};
  Shortage shortage;
};

Result<SavedState> read_saved_state(StoreState& store) {
  SavedState saved;
  KADENZA_TRY(saved.journals, journal::list(store.path()));
  if (!saved.journals.empty()) (void)JournalFile::write_readme(store.path());  // the disk may be read-only
  saved.running_time = read_seconds(attic_file(store, kRunningTimeFile)).value_or(core::Duration());
  // Never before an arrival, in case that file is lost.
  const auto dated = store.attic().files([](const Attic::File& file) { return file.day <= UINT16_MAX; });
  for (const auto& entry : dated)
    saved.running_time = std::max<core::Duration>(saved.running_time, std::chrono::days(entry.second.day));
  // Only a stop writes it, and it counts for one start: after a crash it could be out of date.
  const auto file = attic_file(store, kShortageFile);
  saved.shortage.since = read_seconds(file);
  if (saved.shortage.since) (void)core::remove_file(file);
  return saved;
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
  (void)co_await core::await_on(parts_.strand,
                                [this] { return save_at_stop(); });  // otherwise files stay a little longer
}

Task<Result<void>> Keeper::save_at_stop() {
  const auto turn = co_await turn_.acquire(std::chrono::seconds(1));
  if (turn && !store_.expired()) (void)co_await note_evictions();  // for a rescue from this disk
  co_return co_await save_running_time(shortage_);
}

std::uint32_t Keeper::today() const {
  return static_cast<std::uint32_t>(running_time_ / std::chrono::days(1));
}

bool Keeper::has_files() const {
  const auto store = store_.lock();
  return store && store->attic().bytes() > 0;
}

std::vector<journal::About> Keeper::journals() const {
  std::vector<journal::About> all;
  const std::string cause = fmt::to_string(failure().value_or(core::Message()));
  for (const auto& entry : followers_) {
    if (!entry.second.about().purged) all.emplace_back(entry.second.about()).failure = cause;
  }
  return all;
}

std::optional<core::Message> Keeper::failure() const {
  if (!core::is_writable(parts_.blobs.status().state)) return std::nullopt;  // the disk's own problem tells
  const auto store = store_.lock();
  auto cause = store ? store->write_failure() : std::nullopt;
  if (!cause) cause = rounds_.lasting_failure();
  if (!cause || !store) return cause;
  // The store's path means something only to this process.
  const std::string prefix = store->path().string() + '/';
  std::string text = fmt::to_string(*cause);
  const auto at = text.find(prefix);
  return at == std::string::npos ? *cause : core::Message(std::move(text.erase(at, prefix.size())));
}

Task<void> Keeper::run_rounds() {
  for (;;) {
    const auto began = parts_.clock.now();
    const auto day = core::maintenance_day(parts_.clock.wall_now());
    const auto plan = rounds_.begin(began, day, parts_.blobs.used_bytes());
    const bool was_failing = rounds_.lasting_failure().has_value();
    const auto refreshed = co_await refresh(plan.asks);
    rounds_.note_refresh(refreshed);
    if (refreshed && plan.tidies) {
      const auto tidied = co_await tidy();
      rounds_.note_tidying(parts_.clock.now(), day, tidied);
    }
    if (const auto cause = rounds_.lasting_failure(); cause && !was_failing)
      core::log::warn("cannot update the journals of other nodes' folders: {}", *cause);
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
    if (!has_files()) shortage_ = {};
    if (!has_files() || !core::is_writable(parts_.blobs.status().state)) continue;
    const auto after =
        co_await parts_.on_disk([loaded = store_, now = running_time_, days = parts_.lifetime_days,
                                 shortage = shortage_](StoreState& store) mutable -> Result<Shortage> {
          if (loaded.lock().get() != &store) return Shortage();
          trim(store, now, days, shortage);
          return shortage;
        });  // a failed disk is reported elsewhere
    shortage_ = after.value_or(Shortage());
  }
}

/// Reads the disk again if it has been replaced or mounted anew.
Task<Result<void>> Keeper::load() {
  KADENZA_CO_TRY(const auto store, parts_.blobs.open_state());
  has_news_ |= store->attic().take_news();
  if (store == store_.lock()) co_return Result<void>();
  KADENZA_CO_TRY(const auto saved, co_await parts_.on_disk(&read_saved_state));
  running_time_ = saved.running_time;
  shortage_ = saved.shortage;
  followers_.clear();
  for (const journal::About& about : saved.journals) followers_.try_emplace(about.id, parts_, about);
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

Task<Result<void>> Keeper::open_journal(file_lists::ListedFolder folder) {
  const bool is_backed_up_here = parts_.backs_up(folder);
  if (is_backed_up_here && journal::is_valid_id(folder.id))
    followers_.try_emplace(folder.id, parts_, journal::About{folder.id});
  const auto found = followers_.find(folder.id);
  if (found == followers_.end()) co_return Result<void>();
  auto about = described(found->second.about(), folder, is_backed_up_here, parts_.clock.wall_now());
  co_return co_await found->second.describe(std::move(about));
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

/// Keeps those that a journal names, also by a line that only their hold supplies, and deletes the others.
Task<Result<void>> Keeper::settle_arrivals(Attic::Files arrivals) {
  const auto keep_named = [this](Attic::Files files) {
    return parts_.on_disk([files = std::move(files), day = today()](StoreState& store) mutable {
      return files.empty() ? Result<Attic::Files>() : settle(store, std::move(files), day);
    });
  };
  KADENZA_CO_TRY(auto unnamed, co_await keep_named(std::move(arrivals)));
  KADENZA_CO_TRY_VOID(co_await add_released(unnamed));
  KADENZA_CO_TRY(auto unknown, co_await keep_named(std::move(unnamed)));
  co_return co_await parts_.on_disk([files = std::move(unknown)](StoreState& store) {
    return remove_files(store, files, "in_no_journal");
  });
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

/// On a full disk this may fail, so the attic remembers the files until every journal has recorded them.
Task<Result<void>> Keeper::note_evictions() {
  auto list = [](StoreState& store) -> Result<Attic::Files> { return store.attic().evicted(); };
  const auto evictions = std::make_shared<Evictions>();
  KADENZA_CO_TRY(evictions->files, co_await parts_.on_disk(list));
  if (evictions->files.empty()) co_return Result<void>();
  evictions->early_from = parts_.lifetime_days > 0 ? std::int64_t{today()} - parts_.lifetime_days : INT64_MAX;
  evictions->now = parts_.clock.wall_now();
  for (auto& entry : followers_) {
    Follower& follower = entry.second;
    auto work = [about = follower.about(), listed = follower.is_listed, evictions](StoreState& store) {
      return with_losses(store, about, listed, *evictions);
    };
    KADENZA_CO_TRY(auto about, co_await parts_.on_disk(std::move(work)));
    KADENZA_CO_TRY_VOID(co_await follower.describe(std::move(about)));
  }
  co_return co_await parts_.on_disk([evictions](StoreState& store) -> Result<void> {
    store.attic().forget_evicted(evictions->files);
    return {};
  });
}

Task<Result<void>> Keeper::tidy() {
  KADENZA_CO_TRY(const auto turn, co_await turn_.acquire(kTurnTimeout));
  if (!core::is_plausible(parts_.clock.wall_now())) co_return Result<void>();
  for (auto& entry : followers_) KADENZA_CO_TRY_VOID(co_await entry.second.revise(true));
  const Shortage only_at_a_stop;
  co_return co_await save_running_time(only_at_a_stop);
}

Task<Result<void>> Keeper::save_running_time(Shortage shortage) {
  if (!has_files()) co_return Result<void>();
  co_return co_await parts_.on_disk([time = running_time_, shortage](StoreState& store) -> Result<void> {
    if (shortage.since) KADENZA_TRY_VOID(write_seconds(attic_file(store, kShortageFile), *shortage.since));
    return write_seconds(attic_file(store, kRunningTimeFile), time);
  });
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
