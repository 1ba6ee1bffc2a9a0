// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/restore_tests.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/backoff.hpp"
#include "core/json_getters.hpp"
#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/message_json.hpp"
#include "core/plausible_time.hpp"
#include "operations/folders/path_json.hpp"
#include "views/http_date.hpp"

namespace kadenza::operations {
namespace {

constexpr auto kFirstTestDelay = std::chrono::days(1), kTestPeriod = std::chrono::days(7);
constexpr int kPeriodsBeforeRetest = 60;
/// No divisor of a day, so that a friend who is off at night is met by day.
constexpr auto kRetestDelayMax = std::chrono::hours(13);

core::WallTime maintenance_after(core::WallTime time) {
  return time + std::chrono::ceil<std::chrono::milliseconds>(core::until_maintenance(time));
}

core::WallTime time_member(const boost::json::value& entry, std::string_view name) {
  return core::WallTime(std::chrono::milliseconds(core::json_number(entry, name)));
}

BackupRecord backup_record_from(const boost::json::value& entry) {
  BackupRecord record;
  if (core::json_member(entry, "complete_through_ms").is_number())
    record.complete_through = time_member(entry, "complete_through_ms");
  record.complete_with = core::json_texts(entry, "complete_with");
  record.nodes = core::json_texts(entry, "nodes");
  record.next_test = time_member(entry, "next_test_ms");
  record.passed = time_member(entry, "passed_ms");
  record.failed = time_member(entry, "failed_ms");
  record.waiting_since = time_member(entry, "waiting_since_ms");
  record.copied_bytes = core::json_number(entry, "copied_bytes");
  for (const auto& day : core::json_items(entry, "days_counted"))
    record.days_counted.push_back(time_member(day, "at_ms"));
  if (core::json_member(entry, "unchecked_from_base32").is_string())
    record.unchecked_from = path_from_base32(core::json_text(entry, "unchecked_from_base32")).value_or("");
  record.failure = core::message_in(core::json_member(entry, "failure"));
  for (const std::string& text : core::json_texts(entry, "failed_paths_base32"))
    record.failed_paths.push_back(path_from_base32(text).value_or(""));
  return record;
}

boost::json::object backup_record_json(const BackupRecord& record) {
  boost::json::object entry{{"next_test_ms", record.next_test.time_since_epoch().count()},
                            {"passed_ms", record.passed.time_since_epoch().count()},
                            {"failed_ms", record.failed.time_since_epoch().count()}};
  if (record.complete_through)
    entry["complete_through_ms"] = record.complete_through->time_since_epoch().count();
  entry["complete_with"] = boost::json::array(record.complete_with.begin(), record.complete_with.end());
  entry["nodes"] = boost::json::array(record.nodes.begin(), record.nodes.end());
  if (!record.failure.empty()) entry["failure"] = core::with_message({}, record.failure);
  entry["waiting_since_ms"] = record.waiting_since.time_since_epoch().count();
  entry["copied_bytes"] = record.copied_bytes;
  auto& days = entry["days_counted"].emplace_array();
  for (const core::WallTime day : record.days_counted)
    days.emplace_back(boost::json::object{{"at_ms", day.time_since_epoch().count()}});
  if (record.unchecked_from) entry["unchecked_from_base32"] = path_in_base32(*record.unchecked_from);
  auto& paths = entry["failed_paths_base32"].emplace_array();
  for (const std::string& path : record.failed_paths) paths.emplace_back(path_in_base32(path));
  return entry;
}

void clear_failure(BackupRecord& record) {
  record.failed = {};
  record.failure = {};
  record.failed_paths.clear();
  record.unchecked_from.reset();
}

/// Uses the date rather than the running time, since the node may be off whenever it could copy.
void note_waiting(BackupRecord& record, const services::folders::FolderCoverage& coverage,
                  core::WallTime now) {
  // Copies on an offline node are not counted, so its return would look like progress.
  const auto counted = std::ranges::count(coverage.nodes, true, &core::NodeHealth::counted);
  if (coverage.nodes.empty()) record.waiting_since = {};
  if (counted == 0 || !core::is_plausible(now)) return;
  const auto copied = coverage.copied_bytes;
  if (coverage.files_left + coverage.retried == 0) {
    record.waiting_since = {};
  } else if (copied > record.copied_bytes || record.waiting_since > now) {
    record.waiting_since = now;
  } else if (record.waiting_since == core::WallTime()) {
    // A few new albums start no count, so they may have waited since they were listed.
    const bool has_new_files =
        !record.complete_with.empty() && coverage.last_change > record.complete_through;
    record.waiting_since = has_new_files ? std::min(now, coverage.last_change) : now;
  }
  if (counted == std::ssize(coverage.nodes) || copied > record.copied_bytes) record.copied_bytes = copied;
}

void note_day_counted(BackupRecord& record, core::WallTime now) {
  constexpr std::size_t kDaysKept = 3;
  auto& days = record.days_counted;
  if (!core::is_plausible(now) ||
      (!days.empty() && std::chrono::abs(now - days.back()) < std::chrono::hours(20)))
    return;
  days.push_back(now);
  if (days.size() > kDaysKept) days.erase(days.begin());
}

}  // namespace

boost::json::object BackupRecord::test_json() const {
  boost::json::object json;
  if (passed != core::WallTime()) json["passed"] = views::rfc3339(passed);
  if (failed != core::WallTime()) json["failed"] = views::rfc3339(failed);
  return json;
}

core::Message failed_restore_test(const std::string& id, const core::Message& failure) {
  return core::message("folder_restore_test_failed",
                       "{} Keep this folder as it is. Check the disks of the other nodes, and restart those "
                       "nodes so that they copy what is missing. "
                       "Then repeat the restore test with “kadenza folder verify {}”.",
                       failure, id);
}

RestoreTests::RestoreTests(services::folders::FolderService& service, services::folders::RemoteBackup* remote,
                           core::Duration period, core::Background& background)
    : service_(service),
      remote_(remote),
      period_(period),
      background_(background),
      file_(service.context().directory / "tests.json", service.context().blocking) {
  const auto saved = file_.load();
  for (const auto& entry : core::json_object(core::json_member(saved, "folders"))) {
    std::string id(entry.key());
    if (service.has_read(id)) records_.emplace(std::move(id), backup_record_from(entry.value()));
  }
}

void RestoreTests::save() {
  auto write = [this] {
    boost::json::object saved{{"version", 1}};
    auto& folders = saved["folders"].emplace_object();
    for (const auto& entry : records_) folders[entry.first] = backup_record_json(entry.second);
    return file_.save(std::move(saved));
  };
  background_.spawn(std::move(write));
}

BackupRecord& RestoreTests::record_of(const std::string& id) {
  const auto [record, is_new] = records_.try_emplace(id);
  if (is_new) {
    record->second.next_test = maintenance_after(service_.context().clock.wall_now() + kFirstTestDelay);
    save();
  }
  return record->second;
}

void RestoreTests::forget(const std::string& id) {
  retries_.erase(id);
  requested_.erase(id);
  if (records_.erase(id) > 0) save();
}

void RestoreTests::note(const std::string& id, const services::folders::FolderCoverage& coverage,
                        bool is_idle) {
  BackupRecord& record = record_of(id);
  std::vector<std::string> nodes, members;
  for (const core::NodeHealth& node : coverage.nodes) {
    members.push_back(node.id.text());
    if (node.counted ? node.songs > 0 : std::ranges::count(record.nodes, node.name) > 0)
      nodes.push_back(node.name);
  }
  record.nodes = std::move(nodes);
  const auto has_left = [&members](const std::string& node) {
    return std::ranges::count(members, node) == 0;
  };
  if (!coverage.backup_possible || std::ranges::any_of(record.complete_with, has_left)) {
    if (!record.complete_with.empty()) {
      record.passed = {};
      record.next_test = maintenance_after(service_.context().clock.wall_now() + kFirstTestDelay);
    }
    record.complete_with.clear();
    clear_failure(record);  // it was about another backup
  }
  note_waiting(record, coverage, service_.context().clock.wall_now());
  note_day_counted(record, service_.context().clock.wall_now());
  if (coverage.backup_possible && is_idle && coverage.files_left == 0 && coverage.list_backed_up) {
    record.complete_through = std::min(coverage.last_change, service_.context().clock.wall_now());
    record.complete_with = std::move(members);
  }
  save();
}

bool RestoreTests::is_due(const services::folders::Folder& folder) {
  const core::Clock& clock = service_.context().clock;
  const auto progress = folder.progress();
  const auto now = clock.wall_now();
  if (!core::is_plausible(now) || clock.now() < retries_[progress.settings.id].at) return false;
  const BackupRecord& record = record_of(progress.settings.id);
  // A date that is too far ahead came from a wrong clock.
  const bool is_time = now >= record.next_test || record.next_test > now + 2 * kTestPeriod;
  return (is_time || !record.failure.empty()) &&
         progress.state != services::folders::FolderProgress::State::kScanning;
}

core::Task<void> RestoreTests::run() {
  const auto& context = service_.context();
  while (remote_ != nullptr) {
    co_await context.timers.sleep_until(context.clock.now() + period_);
    const auto folders = service_.select("");
    for (const auto& folder : *folders) {
      if (!is_due(*folder)) continue;
      const auto result = co_await test(folder, true);
      if (!result)
        core::log::debug("{}: no restore test: {}", folder->state().settings.path, result.error().detail);
    }
  }
}

void RestoreTests::request(std::shared_ptr<services::folders::Folder> folder) {
  auto& last = requested_[folder->state().settings.id];
  if (last && last->running) return;
  last = std::make_shared<Requested>();
  last->running = true;
  auto work = [this, folder = std::move(folder), state = last]() -> core::Task<void> {
    const std::unique_ptr<bool, void (*)(bool*)> ending(&state->running,
                                                        [](bool* running) { *running = false; });
    state->result = co_await test(folder, false);
  };
  background_.spawn(std::move(work));
}

RestoreTests::Requested RestoreTests::requested(const std::string& id) const {
  const auto found = requested_.find(id);
  return found == requested_.end() ? Requested() : *found->second;
}

core::Task<core::Result<services::folders::RestoreTestResult>> RestoreTests::test(
    std::shared_ptr<services::folders::Folder> folder, bool in_background) {
  if (remote_ == nullptr) co_return core::fail(core::Errc::kConflict, services::folders::no_other_node());
  const core::Clock& clock = service_.context().clock;
  const std::string id = folder->state().settings.id;
  services::folders::RestoreTestRequest request{
      record_of(id).complete_through, record_of(id).failed_paths, in_background,
      static_cast<std::uint64_t>(clock.now().time_since_epoch().count())};
  request.unchecked_from = record_of(id).unchecked_from;
  if (record_of(id).complete_with.empty()) request.complete_through.reset();
  auto result = co_await services::folders::test_restore(folder->state(), *remote_, std::move(request));
  if (!service_.select(id)) co_return result;  // it was removed meanwhile

  BackupRecord& record = record_of(id);
  const auto now = clock.wall_now();
  if (result && result->failure) {
    record.failed = now;
    record.failure = *result->failure;
    record.unchecked_from = result->unchecked_from;
    if (!result->failed_paths.empty()) record.failed_paths = result->failed_paths;
  } else if (result) {
    clear_failure(record);
  }
  if (result && !result->failure && (result->restored > 0 || result->pending == 0)) {
    record.passed = now;
    record.next_test = maintenance_after(now + kTestPeriod - std::chrono::days(1));
    retries_.erase(id);
    core::log::info("{}: the restore test has passed", folder->state().settings.path);
  } else {
    Retry& retry = retries_[id];
    retry.delay = core::Backoff{kPeriodsBeforeRetest * period_, kRetestDelayMax}.next(
        in_background ? retry.delay : core::Duration());
    retry.at = clock.now() + retry.delay;
  }
  save();
  co_return result;
}

}  // namespace kadenza::operations
