// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/library_folders.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/await_on.hpp"
#include "core/base32.hpp"
#include "core/blocking.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "core/message_json.hpp"
#include "core/shell_word.hpp"
#include "core/song_editor.hpp"
#include "operations/folders/folder_changes.hpp"
#include "operations/folders/path_json.hpp"
#include "operations/folders/restore_commands.hpp"
#include "services/file_lists/options.hpp"
#include "services/folders/giving_up/previews.hpp"
#include "services/folders/restore/restores.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/takeover/owners.hpp"
#include "views/trash.hpp"

namespace kadenza::operations {
namespace {

namespace folders = services::folders;

constexpr std::size_t kListedFilesPerPage = 5000;
constexpr auto kProgressWait = std::chrono::milliseconds(500), kProgressPoll = std::chrono::milliseconds(10);

std::string folder_param(const boost::json::object& params) {
  return core::json_text(params, "folder");
}

core::Result<std::string> path_param(const boost::json::object& params, std::string_view name) {
  if (auto path = path_from_base32(core::json_text(params, name))) return std::move(*path);
  return core::fail(core::Errc::kInvalidArgument, "invalid " + std::string(name));
}

core::Task<bool> is_removed_folder(const folders::Context& context, std::string id) {
  const auto index = co_await context.documents.read(services::file_lists::index_name(id),
                                                     context.clock.now() + std::chrono::seconds(2));
  co_return index&& core::json_flag(services::file_lists::options_in(index->document), "removed");
}

boost::json::array messages_json(const std::vector<core::Message>& messages) {
  boost::json::array list;
  for (const core::Message& message : messages) list.emplace_back(core::with_message({}, message));
  return list;
}

boost::json::value under_key(std::string_view key, boost::json::array list) {
  boost::json::object answer;
  answer[key] = std::move(list);
  return answer;
}

boost::json::value folders_answer(folders::FolderService& service, boost::json::array all) {
  return {{"folders", std::move(all)}, {"restores", restores_json(service)}};
}

boost::json::object covered_file_json(const folders::FolderCoverage::File& file) {
  boost::json::object json{
      {"path", folders::display_path(file.path)},
      {"size", file.size},
      {"coverage", folders::kCoverageNames[static_cast<std::size_t>(file.state.coverage)]}};
  if (file.song) json["song"] = file.song->text();
  if (file.suspect) json["suspect"] = true;
  if (file.changed) json["changed"] = true;
  if (file.corrupt) json["corrupt"] = true;
  if (file.replaced) json["replaced"] = true;
  if (!file.state.reason.empty()) json["reason"] = core::with_message({}, file.state.reason);
  return json;
}

boost::json::object named_files_json(const folders::FolderCoverage::Named& named) {
  boost::json::array files;
  for (const auto& file : named.files) files.emplace_back(covered_file_json(file));
  return {{"count", named.count}, {"files", std::move(files)}};
}

boost::json::array causes_json(const std::vector<folders::Verdict::Cause>& causes) {
  boost::json::array list;
  for (const auto& cause : causes)
    list.emplace_back(core::with_message({{"kind", name_of(cause.kind)}}, cause.detail));
  return list;
}

void add_coverage(boost::json::object& folder, const folders::FolderCoverage& coverage,
                  const folders::Verdict& verdict) {
  boost::json::object counts;
  for (std::size_t i = 0; i < coverage.counts.size(); ++i) {
    counts[folders::kCoverageNames[i]] =
        boost::json::object{{"files", coverage.counts[i].files}, {"bytes", coverage.counts[i].bytes}};
  }
  const auto rate = verdict.copying ? coverage.bytes_per_second : 0;
  boost::json::object backup{{"possible", coverage.backup_possible},
                             {"bytes_needed", coverage.bytes_needed},
                             {"bytes_left", coverage.bytes_left},
                             {"bytes_per_second", rate},
                             {"seconds_left", nullptr}};
  if (rate > 0) backup["seconds_left"] = (coverage.bytes_left + rate - 1) / rate;
  folder["coverage"] = std::move(counts);
  folder["backup"] = std::move(backup);
  // While the folder is offline, a stored copy is no duplicate.
  const bool has_problem = folder.contains("problem");
  folder["duplicate_bytes"] = has_problem ? 0 : coverage.duplicate_bytes;
  folder["verdict"] = folders::Verdict::kStateNames[static_cast<std::size_t>(verdict.state)];
  folder["causes"] = causes_json(verdict.causes);
  folder["notices"] = causes_json(verdict.notices);
  folder["suspect"] = named_files_json(coverage.suspect);
  folder["changed"] = named_files_json(coverage.changed);
  folder["changed"].as_object()["bytes"] = coverage.original_bytes;
  folder["corrupt"] = named_files_json(coverage.corrupt);
  folder["replaced"] = coverage.replaced;
  folder["ignored"] = named_files_json(coverage.ignored);
}

boost::json::object restore_test_json(const std::string& id,
                                      const core::Result<folders::RestoreTestResult>& tested) {
  if (!tested) return {{"result", "not_tested"}, {"reason", core::with_message({}, tested.error().detail)}};
  boost::json::object json{{"result", tested->pending > 0 ? "incomplete" : "passed"},
                           {"listed", tested->listed},
                           {"restored", tested->restored},
                           {"restored_bytes", tested->restored_bytes},
                           {"pending", tested->pending}};
  if (tested->failure) {
    json["result"] = "failed";
    json["reason"] = core::with_message({}, failed_restore_test(id, *tested->failure));
  }
  return json;
}

core::Task<core::Result<folders::FoundFolder>> find_for_restore(folders::FolderService& service,
                                                                const boost::json::object& params,
                                                                bool reload) {
  return params.contains("at") ? service.find_past(folder_param(params), reload)
                               : service.find(folder_param(params), reload);
}

boost::json::object backup_file_json(const folders::BackupFile& entry) {
  boost::json::object file{{"path_base32", path_in_base32(entry.path)},
                           {"size", entry.stored.size},
                           {"modified_ns", entry.modified_ns},
                           {"deleted", entry.deleted},
                           {"song", entry.stored.id.text()},
                           {"hash", entry.stored.audio.text()}};
  if (entry.has_spare_copy) file["spare_copy"] = true;
  if (entry.unlisted) file["unlisted"] = true;
  if (entry.inode != 0) file["inode"] = entry.inode;
  if (!entry.replaced_by.empty()) file["replaced_by_base32"] = path_in_base32(entry.replaced_by);
  if (entry.outdated) file["outdated"] = core::with_message({}, *entry.outdated);
  if (entry.unavailable) file["unavailable"] = core::with_message({}, *entry.unavailable);
  if (const auto& earlier = entry.earlier_tags) {
    file["song"] = earlier->id.text();
    file["other_rip"] = boost::json::object{{"hash", earlier->audio.text()},
                                            {"size", earlier->size},
                                            {"extension", entry.path.substr(entry.path.rfind('.') + 1)}};
  } else if (const auto& rip = entry.other_rip) {
    file["other_rip"] = boost::json::object{{"hash", rip->audio.text()},
                                            {"size", rip->size},
                                            {"extension", core::file_extension(rip->properties.format)}};
  }
  return file;
}

services::folder_trees::TreeCache::Parts tree_parts(const folders::Context& context) {
  const auto is_member = [&context](const std::string& node) {
    const auto has_name = [&node](const auto& member) { return member.second == node; };
    return node == context.node || std::ranges::any_of(context.members(), has_name);
  };
  return {context.documents, context.library,  context.clock, context.timers,
          context.strand,    context.blocking, is_member};
}

}  // namespace

LibraryFolders::LibraryFolders(std::unique_ptr<folders::FolderService> service,
                               BackupMonitor::Options options, HostCommand host)
    : service_(std::move(service)),
      host_(std::move(host)),
      monitor_(*service_, options),
      trees_(tree_parts(service_->context())) {}

void LibraryFolders::add_commands(distributed::control::ControlServer& control) {
  control_ = &control;
  const std::array<std::pair<const char*, Method>, 15> methods{{{"add", &LibraryFolders::add},
                                                                {"list", &LibraryFolders::list},
                                                                {"progress", &LibraryFolders::progress},
                                                                {"status", &LibraryFolders::status},
                                                                {"files", &LibraryFolders::files},
                                                                {"scan", &LibraryFolders::scan},
                                                                {"remove", &LibraryFolders::remove},
                                                                {"prune", &LibraryFolders::prune},
                                                                {"accept", &LibraryFolders::accept},
                                                                {"erase", &LibraryFolders::erase},
                                                                {"preview", &LibraryFolders::preview},
                                                                {"find", &LibraryFolders::find},
                                                                {"backup", &LibraryFolders::backup},
                                                                {"verify", &LibraryFolders::verify},
                                                                {"read", &LibraryFolders::read}}};
  for (const auto& entry : methods) {
    control.add(std::string("folder.") + entry.first,
                [this, method = entry.second](boost::json::object params) {
                  return call(method, std::move(params));
                });
  }
  add_restore_commands(control, *service_);
  control.add("folder.drop_old_tags", [this](boost::json::object params) {
    return call(&LibraryFolders::drop_old_tags, std::move(params));
  });
  control.add("trash.list",
              [this](boost::json::object params) { return call(&LibraryFolders::trash, std::move(params)); });
}

LibraryFolders::Answer LibraryFolders::call(Method method, boost::json::object params) {
  co_return co_await core::await_on(service_->context().strand,
                                    [this, method, &params] { return (this->*method)(std::move(params)); });
}

core::Task<void> LibraryFolders::start() {
  co_await core::await_on(service_->context().strand, [this]() -> core::Task<void> {
    service_->start();
    monitor_.start();
    co_return;
  });
}

core::Task<void> LibraryFolders::stop() {
  co_await monitor_.stop();
  co_await trees_.stop();
  co_await core::await_on(service_->context().strand, [this] { return service_->stop(); });
}

core::Task<core::Result<std::string>> LibraryFolders::report() {
  boost::json::object all;
  KADENZA_CO_TRY(const auto answer, co_await call(&LibraryFolders::status, std::move(all)));
  co_return boost::json::serialize(answer);
}

core::Task<void> LibraryFolders::start_scan() {
  boost::json::object all;
  (void)co_await call(&LibraryFolders::scan, std::move(all));
}

core::Task<LibraryFolders::SongFiles> LibraryFolders::song_files() {
  co_return co_await core::await_on(service_->context().strand, [this]() -> core::Task<SongFiles> {
    std::vector<std::shared_ptr<folders::SharedFileList>> lists;
    const auto own = service_->select("");
    for (const auto& folder : *own) lists.emplace_back(folder, &folder->state().list);
    if (const auto others = co_await service_->others()) {
      for (const auto& other : *others)
        lists.push_back(std::make_shared<folders::SharedFileList>(service_->context(), other.id));
    }
    SongFiles files;
    for (auto& list : lists) {
      (void)co_await list->load();
      for (const auto& [path, file] : (*list)->known().files()) {
        if (file.songs.size() == 1 && !folders::is_displaced(path))
          files.emplace_back(path, file.songs[0].song);
      }
      list.reset();
    }
    co_return files;
  });
}

core::Task<bool> LibraryFolders::is_scanning() {
  co_return co_await core::await_on(service_->context().strand, [this]() -> core::Task<bool> {
    const auto all = service_->select("");
    co_return std::ranges::any_of(*all, [](const auto& folder) {
      return folder->progress().state == folders::FolderProgress::State::kScanning;
    });
  });
}

core::Task<std::vector<views::FolderGauges>> LibraryFolders::gauges() {
  co_return co_await core::await_on(
      service_->context().strand,
      [this]() -> core::Task<std::vector<views::FolderGauges>> { co_return monitor_.gauges(); });
}

core::Task<std::shared_ptr<const core::Collections>> LibraryFolders::collections() {
  return core::await_on(service_->context().strand, [this] { return collections_.current(); });
}

core::Task<FolderFacts> LibraryFolders::check() {
  return core::await_on(service_->context().strand, [this] { return monitor_.check(); });
}

core::Task<std::string> LibraryFolders::signs() {
  co_return co_await core::await_on(service_->context().strand,
                                    [this]() -> core::Task<std::string> { co_return monitor_.signs(); });
}

core::Task<boost::json::array> LibraryFolders::cards() {
  co_return co_await core::await_on(service_->context().strand, [this]() -> core::Task<boost::json::array> {
    auto others = co_await service_->others(true);
    auto summaries = co_await monitor_.summaries();
    boost::json::array all;
    const auto add = [&](const services::file_lists::ListedFolder& folder, bool is_local) {
      auto card = listed_json(folder);
      card["local"] = is_local;
      card["restore_command"] =
          (is_local ? host_ : HostCommand()).with("folder restore " + core::shell_word(folder.id));
      for (const auto& field : summaries[folder.id]) card[field.key()] = field.value();
      all.emplace_back(std::move(card));
    };
    const auto own = service_->select("");
    for (const auto& folder : *own) {
      const auto& settings = folder->state().settings;
      add({settings.id, service_->context().node, settings.path, settings.owner}, true);
    }
    if (!others) co_return all;
    for (const auto& folder : *others) {
      add(folder, false);
      if (!summaries[folder.id].empty()) continue;
      const bool removed = co_await is_removed_folder(service_->context(), folder.id);
      if (removed) all.back().as_object()["removed"] = true;
    }
    co_return all;
  });
}

core::Result<std::shared_ptr<folders::Folder>> LibraryFolders::own_folder(const std::string& id) const {
  const auto selected = service_->select(id);
  if (selected && !id.empty() && selected->front()->state().settings.id == id) return selected->front();
  return core::fail(
      core::Errc::kNotFound,
      core::message("folder_of_another_node",
                    "This node reads no folder with this id. Open the page on the folder's node."));
}

bool LibraryFolders::is_owner(const core::Principal& user, const folders::Folder& folder) const {
  const auto owner = folders::folder_owner(service_->context(), folder.progress().settings.owner);
  return owner && owner->key() == user.key();
}

bool LibraryFolders::may_manage(const core::Principal& user, const folders::Folder& folder) const {
  const auto owner = folders::folder_owner(service_->context(), folder.progress().settings.owner);
  // Only admins reach the safety page, so they act for any other owner.
  if (!owner || owner->role != core::Role::kAdmin) return user.role == core::Role::kAdmin;
  return owner->key() == user.key();
}

core::Task<core::Result<std::string>> LibraryFolders::changes(std::string id, core::Principal by) {
  co_return co_await core::await_on(
      service_->context().strand, [&]() -> core::Task<core::Result<std::string>> {
        KADENZA_CO_TRY(const auto folder, own_folder(id));
        KADENZA_CO_TRY(const auto coverage, co_await folder->coverage(true));
        auto json = folder_changes_json(folder->state().settings.path, coverage, host_,
                                        folders::change_versions(folder->state().list->known()));
        json["can_accept"] = is_owner(by, *folder);
        co_return boost::json::serialize(json);
      });
}

core::Task<core::Result<std::uint64_t>> LibraryFolders::accept_changed(std::string id,
                                                                       std::vector<std::string> paths,
                                                                       std::vector<std::string> versions,
                                                                       core::Principal by) {
  co_return co_await core::await_on(
      service_->context().strand, [&]() -> core::Task<core::Result<std::uint64_t>> {
        KADENZA_CO_TRY(const auto folder, own_folder(id));
        if (!is_owner(by, *folder)) {
          co_return core::fail(
              core::Errc::kForbidden,
              core::message("folder_accept_forbidden",
                            "Only the folder's owner, {}, can accept changes here. On its host, "
                            "“kadenza folder accept PATH” does the same.",
                            login_of(folder->state().settings.owner)));
        }
        folders::AcceptRequest request;
        request.scope.insert(paths.begin(), paths.end());
        request.damaged = folders::AcceptRequest::Damaged::kNo;
        request.versions.emplace(versions.begin(), versions.end());
        KADENZA_CO_TRY(const auto plan, co_await service_->accept(id, std::move(request)));
        co_return plan.paths.size();
      });
}

core::Task<core::Result<std::string>> LibraryFolders::controls(std::string id, views::FolderActions actions,
                                                               core::Principal by) {
  co_return co_await core::await_on(
      service_->context().strand, [&]() -> core::Task<core::Result<std::string>> {
        KADENZA_CO_TRY(const auto before, own_folder(id));
        if (!actions.empty() && !may_manage(by, *before)) {
          co_return core::fail(
              core::Errc::kForbidden,
              core::message("folder_owner_only", "Only the folder's owner, {}, can do this here.",
                            login_of(before->state().settings.owner)));
        }
        KADENZA_CO_TRY_VOID(co_await act(id, actions));
        KADENZA_CO_TRY(const auto after, own_folder(id));  // new settings make a new Folder
        if (actions.verify) monitor_.restore_tests().request(after);
        co_return boost::json::serialize(controls_json(*after, by));
      });
}

core::Task<core::Result<void>> LibraryFolders::act(std::string id, views::FolderActions actions) {
  if (actions.paused.has_value()) {
    if (!monitor_.is_paused().has_value())
      co_return core::fail(core::Errc::kConflict, folders::no_other_node());
    boost::json::object params;
    params["paused"] = *actions.paused;
    auto pausing = control_->call("uplink", std::move(params));
    KADENZA_CO_TRY_VOID(co_await std::move(pausing));
  }
  if (actions.browsable.has_value()) {
    KADENZA_CO_TRY(const auto folder, own_folder(id));
    folders::AddRequest request;
    request.path = folder->state().settings.path;
    request.browsable = actions.browsable;
    request.options_only = true;
    KADENZA_CO_TRY_VOID(co_await service_->add(std::move(request)));
  }
  co_return core::Result<void>();
}

boost::json::object LibraryFolders::controls_json(const folders::Folder& folder, const core::Principal& by) {
  const auto settings = folder.progress().settings;
  const auto test = monitor_.restore_tests().requested(settings.id);
  boost::json::object json{
      {"can_change", may_manage(by, folder)}, {"browsable", settings.browsable}, {"testing", test.running}};
  if (const auto paused = monitor_.is_paused()) json["paused"] = *paused;
  if (test.result) json["test"] = restore_test_json(settings.id, *test.result);
  return json;
}

std::string LibraryFolders::login_of(const std::string& owner) const {
  const auto principal = service_->context().accounts.principal_of(owner);
  return principal ? principal->login() : std::string(core::owner_name(owner));
}

boost::json::object LibraryFolders::folder_json(const folders::Folder& folder, std::uint64_t awaited) const {
  constexpr std::array kStates{"idle", "scanning", "offline", "waiting"};
  const auto now = folder.progress();
  const folders::ScanCounts& counts =
      awaited > 0 && now.completed >= awaited ? now.completed_counts : now.counts;
  boost::json::object json{{"id", now.settings.id},
                           {"path", now.settings.path},
                           {"owner", login_of(now.settings.owner)},
                           {"source", now.settings.configured ? "config" : "command"},
                           {"state", kStates[static_cast<std::size_t>(now.state)]},
                           {"watching", now.watching},
                           {"all_files", now.settings.all_files},
                           {"browsable", now.settings.browsable},
                           {"label", now.settings.label},
                           {"companions", now.settings.companions},
                           {"requested", now.requested},
                           {"completed", now.completed}};
  json["exclude"] = boost::json::array(now.settings.exclude.begin(), now.settings.exclude.end());
  json["warnings"] = messages_json(now.warnings);
  json["scan"] = boost::json::object{{"files", counts.files},
                                     {"files_done", counts.files_done},
                                     {"bytes", counts.bytes},
                                     {"bytes_done", counts.bytes_done},
                                     {"added", counts.added},
                                     {"existing", counts.existing},
                                     {"updated", counts.updated},
                                     {"moved", counts.moved},
                                     {"deleted", counts.deleted},
                                     {"refused", counts.refused},
                                     {"suspect", counts.suspect},
                                     {"changed", counts.changed},
                                     {"unsettled", counts.unsettled},
                                     {"released_bytes", counts.released_bytes},
                                     {"copies_kept", counts.copies_kept}};
  if (now.problem) json["problem"] = core::with_message({}, *now.problem);
  if (now.last_scan) json["last_scan_ms"] = now.last_scan->time_since_epoch().count();
  return json;
}

boost::json::object LibraryFolders::listed_json(const services::file_lists::ListedFolder& folder) const {
  return {{"id", folder.id},
          {"path", folders::display_path(folder.root)},
          {"owner", login_of(folder.owner)},
          {"node", folder.node}};
}

LibraryFolders::Answer LibraryFolders::add(boost::json::object params) {
  folders::AddRequest request;
  KADENZA_CO_TRY(request.path, distributed::control::text_param(params, "path"));
  request.owner = core::json_text(params, "owner");
  request.id = core::json_text(params, "id");
  if (core::json_member(params, "encoding").is_string())
    request.encoding = core::json_text(params, "encoding");
  if (params.contains("all_files")) request.all_files = core::json_flag(params, "all_files");
  if (params.contains("browsable")) request.browsable = core::json_flag(params, "browsable");
  if (params.contains("label")) request.label = core::json_text(params, "label");
  if (params.contains("guess")) request.guess = core::json_flag(params, "guess");
  if (core::json_member(params, "exclude").is_array()) request.exclude = core::json_texts(params, "exclude");
  request.release_copies = core::json_flag(params, "release_copies");
  request.can_ask = core::json_flag(params, "can_ask");
  request.visible = core::json_flag(params, "visible");
  const bool is_new = request.id.empty() && !service_->select(request.path);
  KADENZA_CO_TRY(const auto folder, co_await service_->add(std::move(request)));
  auto answer = folder_json(*folder);
  if (is_new && service_->restores().find(folder->state().settings.id) != nullptr)
    answer["recognised"] = true;
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::list(boost::json::object params) {
  auto listed = co_await service_->others();
  KADENZA_CO_TRY(auto answer, co_await progress(std::move(params)));
  if (!listed) {
    answer.as_object()["warnings"] = messages_json({listed.error().detail});
    listed = co_await service_->others(true);
  }
  boost::json::array others;
  if (listed) {
    for (const auto& folder : *listed) others.emplace_back(listed_json(folder));
  }
  answer.as_object()["others"] = std::move(others);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::progress(boost::json::object params) {
  const folders::Context& context = service_->context();
  KADENZA_CO_TRY(const auto selected, service_->select(folder_param(params)));
  const auto awaited = core::json_number(params, "scan");
  const auto until = context.clock.now() + kProgressWait;
  boost::json::array all;
  for (const auto& folder : selected) {
    const auto is_pending = [&] {
      const auto now = folder->progress();
      return now.completed < std::min(awaited, now.requested);
    };
    while (is_pending() && context.clock.now() < until)
      co_await context.timers.sleep_until(context.clock.now() + kProgressPoll);
    all.emplace_back(folder_json(*folder, awaited));
  }
  co_return folders_answer(*service_, std::move(all));
}

LibraryFolders::Answer LibraryFolders::status(boost::json::object params) {
  KADENZA_CO_TRY_VOID(co_await service_->restores().await_inheritance());
  KADENZA_CO_TRY(const auto selected, service_->select(folder_param(params)));
  boost::json::array all;
  for (const auto& folder : selected) {
    auto json =
        folder_json(*folder);  // first, so that "idle" never comes with the counts of an unfinished scan
    const auto examined = co_await monitor_.examine(folder);
    const auto& coverage = examined.coverage;
    folders::FolderCoverage unknown;
    unknown.backup_possible = true;
    add_coverage(json, coverage.value_or(unknown), examined.verdict);
    json["restore_test"] = monitor_.restore_tests().record(examined.progress.settings.id).test_json();
    if (!coverage) json["warnings"].as_array().emplace_back(core::with_message({}, coverage.error().detail));
    all.emplace_back(std::move(json));
  }
  auto answer = folders_answer(*service_, std::move(all));
  if (!folder_param(params).empty()) co_return answer;
  const auto unread = co_await service_->unconfigured_folders();
  boost::json::array warnings;
  for (const auto& folder : unread)
    warnings.emplace_back(core::with_message({{"id", folder.id}}, unconfigured_message(folder)));
  if (!warnings.empty()) answer.as_object()["unconfigured"] = std::move(warnings);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::files(boost::json::object params) {
  KADENZA_CO_TRY(const auto found, co_await service_->find(folder_param(params), false));
  KADENZA_CO_TRY(const auto selected, service_->select(found.listed.id));
  const auto cursor = core::json_text(params, "cursor");
  std::size_t first = 0;
  std::from_chars(cursor.data(), cursor.data() + cursor.size(), first);
  if (first == 0 || listed_id_ != found.listed.id) {
    KADENZA_CO_TRY(auto coverage, co_await selected.front()->coverage(true));
    listed_files_ = std::move(coverage.files);
    listed_id_ = found.listed.id;
  }
  boost::json::array page;
  for (; first < listed_files_.size() && page.size() < kListedFilesPerPage; ++first) {
    page.emplace_back(covered_file_json(listed_files_[first]));
  }
  auto answer = under_key("files", std::move(page));
  if (first < listed_files_.size()) {
    answer.as_object()["next"] = std::to_string(first);
  } else {
    listed_id_.clear();
    listed_files_ = decltype(listed_files_)();
  }
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::scan(boost::json::object params) {
  KADENZA_CO_TRY(const auto selected, service_->select(folder_param(params)));
  boost::json::array all;
  for (const auto& folder : selected) {
    if (core::json_flag(params,
                        "suspect")) {  // a repaired file may have the size and times of the damaged one
      KADENZA_CO_TRY_VOID(co_await folder->state().list.load());
      for (const auto& entry : folder->state().list->known().files()) {
        if (entry.second.suspect && !entry.second.deleted) folder->read_again(entry.first);
      }
    }
    folder->request_scan(core::json_flag(params, "full"), core::json_flag(params, "release_copies"));
    all.emplace_back(folder_json(*folder));
  }
  co_return under_key("folders", std::move(all));
}

LibraryFolders::Answer LibraryFolders::remove(boost::json::object params) {
  const bool forget = core::json_flag(params, "forget");
  KADENZA_CO_TRY(const auto removed, co_await service_->remove(folder_param(params), forget));
  monitor_.forget(removed.id);
  auto answer = listed_json(removed);
  // This leads to --songs, which needs a file list.
  const bool was_listed = removed.root != removed.id;
  answer["node_left"] =
      was_listed && service_->restores().membership_of(removed) == folders::Reader::kRemoved;
  if (forget) {
    const auto left = co_await service_->find(removed.id, true);
    if (left) answer["returned_to"] = left->listed.node;
  }
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::prune(boost::json::object params) {
  const bool all = core::json_flag(params, "all"), dry_run = core::json_flag(params, "dry_run");
  KADENZA_CO_TRY(const auto within, path_param(params, "path_base32"));
  auto pruning = core::json_flag(params, "songs") ? service_->remove_songs(folder_param(params), dry_run)
                                                  : service_->prune(folder_param(params), all, dry_run,
                                                                    within, core::json_text(params, "shown"));
  KADENZA_CO_TRY(const auto pruned, co_await std::move(pruning));
  boost::json::array songs;
  for (const core::Song& song : pruned.songs) {
    songs.emplace_back(boost::json::object{
        {"id", song.id.text()}, {"title", song.tags.title}, {"artist", song.tags.artist}});
  }
  boost::json::object answer{{"removed", pruned.removed},
                             {"kept", pruned.kept},
                             {"released", pruned.released},
                             {"dry_run", dry_run}};
  boost::json::array in_use;
  for (const auto& used : pruned.in_use) {
    in_use.emplace_back(boost::json::object{{"id", used.song.id.text()},
                                            {"title", used.song.tags.title},
                                            {"artist", used.song.tags.artist},
                                            {"stars", used.stars},
                                            {"playlist_entries", used.playlist_entries}});
  }
  answer["in_use"] = std::move(in_use);
  answer["preview"] = pruned.preview.json();
  answer["songs"] = std::move(songs);
  answer["warnings"] = messages_json(pruned.warnings);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::accept(boost::json::object params) {
  using enum folders::AcceptRequest::Damaged;
  KADENZA_CO_TRY(const auto path, path_param(params, "path_base32"));
  folders::AcceptRequest request;
  request.scope.insert(path);
  request.changed = core::json_flag(params, "changed", true);
  if (params.contains("damaged")) request.damaged = core::json_flag(params, "damaged") ? kYes : kNo;
  request.dry_run = core::json_flag(params, "dry_run");
  request.shown = core::json_text(params, "shown");
  KADENZA_CO_TRY(const auto plan, co_await service_->accept(folder_param(params), request));
  boost::json::object answer{
      {"accepted", plan.paths.size()}, {"damaged_left", plan.damaged_left}, {"dry_run", request.dry_run}};
  answer["preview"] = plan.preview.json();
  answer["warnings"] = messages_json(plan.warnings);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::preview(boost::json::object params) {
  const auto command = core::json_text(params, "command");
  params["dry_run"] = true;
  if (command == "prune") co_return co_await prune(std::move(params));
  if (command == "accept") co_return co_await accept(std::move(params));
  const auto selector = folder_param(params);
  auto finding = command == "forget" ? service_->find_to_forget(selector) : service_->find(selector, false);
  KADENZA_CO_TRY(const auto found, co_await std::move(finding));
  if (command != "forget") KADENZA_CO_TRY_VOID(service_->select(found.listed.id));
  auto planning = command == "forget"          ? service_->preview_forgetting(found.listed.id)
                  : command == "drop_old_tags" ? found.local->old_tags().preview()
                                               : folders::preview_spare_copies(found.local->state());
  KADENZA_CO_TRY(const auto planned, co_await std::move(planning));
  auto answer = listed_json(found.listed);
  answer["dry_run"] = true;
  answer["preview"] = planned.json();
  answer["other_member"] =
      !folders::Owners(service_->context()).allows(services::library::FolderAction::kForget, found.listed);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::drop_old_tags(boost::json::object params) {
  KADENZA_CO_TRY(const auto found, co_await service_->find(folder_param(params), false));
  KADENZA_CO_TRY(const auto selected, service_->select(found.listed.id));
  const bool given = !core::json_flag(params, "cancel");
  KADENZA_CO_TRY_VOID(co_await selected.front()->old_tags().set_consent(given));
  if (given) selected.front()->request_scan(false, false);  // or an unseen retag would pass for caught up
  auto answer = listed_json(found.listed);
  answer["dropping_old_tags"] = given;
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::erase(boost::json::object params) {
  const bool dry_run = core::json_flag(params, "dry_run");
  KADENZA_CO_TRY(const auto path, path_param(params, "path_base32"));
  KADENZA_CO_TRY(const auto erased, co_await service_->erase(folder_param(params), path, dry_run,
                                                             core::json_text(params, "shown")));
  boost::json::object answer{
      {"erased", erased.files}, {"bytes", erased.bytes}, {"complete", erased.complete}, {"dry_run", dry_run}};
  answer["preview"] = erased.preview.json();
  answer["still_held"] = messages_json(erased.still_held);
  answer["warnings"] = messages_json(erased.warnings);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::find(boost::json::object params) {
  KADENZA_CO_TRY(const auto found, co_await find_for_restore(*service_, params, true));
  std::uint64_t bytes = 0;
  for (const auto& [path, file] : (*found.list)->known().files())
    bytes += folders::is_displaced(path) ? 0 : file.stamp.size;
  auto answer = listed_json(found.listed);
  answer["bytes"] = bytes;
  answer["local"] = found.local != nullptr;
  answer["complete"] = found.list->is_complete();
  folders::FolderSettings settings;
  settings.id = found.listed.id;
  if (found.local) settings = found.local->state().settings;
  const auto events = co_await folders::read_events(service_->context(), std::move(settings));
  if (found.local && events.taken_over) answer["taken_over"] = core::with_message({}, *events.taken_over);
  if (events.lost_notifications)
    answer["no_notifications"] = core::with_message({}, *events.lost_notifications);
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::backup(boost::json::object params) {
  const folders::Context& context = service_->context();
  KADENZA_CO_TRY(const auto found, co_await find_for_restore(*service_, params, false));
  KADENZA_CO_TRY(const auto after, path_param(params, "cursor"));
  KADENZA_CO_TRY(const auto within, path_param(params, "path_base32"));
  core::JsonInput input;
  const folders::BackupQuery query{input.time(core::JsonInput::member(params, "at"), "at"),
                                   core::json_flag(params, "suspect"), core::json_flag(params, "originals"),
                                   core::json_flag(params, "dry_run"), within};
  KADENZA_CO_TRY_VOID(core::Result<void>(input.result()));
  if (after.empty() || !restoring_ || restoring_->id != found.listed.id || restoring_->query != query) {
    KADENZA_CO_TRY(auto fresh, co_await folders::list_backup(context, *found.list, query));
    restoring_ = {found.listed.id, query, std::move(fresh)};
  }
  const auto& listing = restoring_->listing;
  boost::json::object answer{{"complete", listing.complete},
                             {"all_online", listing.all_online},
                             {"bytes", listing.bytes},
                             {"left_out", listing.left_out},
                             {"originals", listing.originals}};
  if (listing.reach) answer["restorable_since_ms"] = listing.reach->time_since_epoch().count();
  boost::json::array page;
  auto next = std::ranges::upper_bound(listing.files, after, {}, &folders::BackupFile::path);
  for (; next != listing.files.end() && page.size() < folders::kBackupPageFiles; ++next)
    page.emplace_back(backup_file_json(*next));
  answer["files"] = std::move(page);
  if (next != listing.files.end()) {
    answer["next"] = path_in_base32((next - 1)->path);
  } else {
    restoring_.reset();
  }
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::read(boost::json::object params) {
  const auto song = core::SongId::parse(core::json_text(params, "song"));
  const auto hash = core::Digest::parse(core::json_text(params, "hash"));
  if (!song || !hash) co_return core::fail(core::Errc::kInvalidArgument, "“song” and “hash” must be ids");
  const core::ByteRange range{core::json_number(params, "offset"), core::json_number(params, "length")};
  KADENZA_CO_TRY(const auto bytes, co_await folders::read_backup(service_->context(), *song, *hash, range));
  boost::json::object answer;
  if (core::json_flag(params, "raw")) {
    answer["payload"] = std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    co_return answer;
  }
  const auto text =
      co_await core::run_on(service_->context().blocking, [&bytes] { return core::base32_encode(bytes); });
  answer["bytes"] = text;
  co_return answer;
}

LibraryFolders::Answer LibraryFolders::verify(boost::json::object params) {
  KADENZA_CO_TRY(const auto selected, service_->select(folder_param(params)));
  boost::json::array all;
  for (const auto& folder : selected) {
    const auto tested = co_await monitor_.restore_tests().test(folder, false);
    const auto& settings = folder->state().settings;
    auto json = restore_test_json(settings.id, tested);
    json["id"] = settings.id;
    json["path"] = settings.path;
    const auto examined = co_await monitor_.examine(folder);
    auto& warnings = json["warnings"].emplace_array();
    for (const auto& notice : examined.verdict.notices) {
      if (notice.kind == core::BackupCause::kSameDisk || notice.kind == core::BackupCause::kIgnored)
        warnings.emplace_back(core::with_message({}, notice.detail));
    }
    all.emplace_back(std::move(json));
  }
  co_return folders_answer(*service_, std::move(all));
}

LibraryFolders::Answer LibraryFolders::trash(boost::json::object params) {
  const folders::Context& context = service_->context();
  const core::Principal on_host{"", core::Role::kAdmin};
  const core::PageRequest page{core::kPageLimitMax, core::json_text(params, "cursor")};
  KADENZA_CO_TRY(const auto text, co_await views::trash_page_json(context.library.editor()->trash(), on_host,
                                                                  page, context.deadline()));
  co_return boost::json::parse(text);
}

}  // namespace kadenza::operations
