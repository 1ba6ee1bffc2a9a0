// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/restore_commands.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/await_on.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "operations/folders/path_json.hpp"
#include "services/folders/history/past.hpp"
#include "services/folders/restore/restores.hpp"
#include "services/folders/scanning/file_reader.hpp"

namespace kadenza::operations {
namespace {

using services::folders::FolderService;
using services::folders::Restore;
using RestoreAnswer = core::Task<core::Result<boost::json::value>>;

boost::json::value with_restores(FolderService& service, boost::json::object answer = {}) {
  answer["restores"] = restores_json(service);
  return answer;
}

RestoreAnswer list_restorable(FolderService& service, boost::json::object params) {
  KADENZA_CO_TRY_VOID(co_await service.restores().await_inheritance());
  co_await service.restores().await_nodes();
  const auto others = co_await service.others(true);
  boost::json::object answer;
  auto& all = answer["others"].emplace_array();
  for (const auto& folder : others.value_or(std::vector<services::file_lists::ListedFolder>())) {
    all.push_back({{"id", folder.id},
                   {"path", services::folders::display_path(folder.root)},
                   {"node", folder.node},
                   {"predecessor",
                    service.restores().membership_of(folder) == services::folders::Reader::kPredecessor}});
  }
  if (core::json_flag(params, "forgotten")) {
    const auto forgotten = co_await services::folders::forgotten_folders(service.context());
    for (const auto& folder : forgotten.value_or(std::vector<services::file_lists::ListedFolder>()))
      all.push_back(
          {{"id", folder.id}, {"path", services::folders::display_path(folder.root)}, {"forgotten", true}});
  }
  co_return with_restores(service, std::move(answer));
}

RestoreAnswer plan_restore(FolderService& service, boost::json::object params) {
  using services::folders::Reader;
  KADENZA_CO_TRY(const auto found, co_await service.find(core::json_text(params, "folder"), false));
  const auto reader = co_await service.restores().reader_of(found.listed);
  KADENZA_CO_TRY(const auto options, co_await service.options_of(found));
  const auto& settings = options.settings;
  boost::json::object answer{{"lost", reader != Reader::kThisNode && reader != Reader::kOnline},
                             {"offline", reader == Reader::kOffline},
                             {"removed", reader == Reader::kRemoved},
                             {"all_files", settings.all_files},
                             {"browsable", settings.browsable},
                             {"guess", settings.guess},
                             {"encoding", settings.encoding},
                             {"erased", settings.erased_hashes.size()}};
  if (options.has_exclusions)
    answer["exclude"] = boost::json::array(settings.exclude.begin(), settings.exclude.end());
  co_return answer;
}

RestoreAnswer begin_restore(FolderService& service, boost::json::object params) {
  KADENZA_CO_TRY(const auto id, distributed::control::text_param(params, "folder"));
  KADENZA_CO_TRY(const auto to, distributed::control::text_param(params, "to"));
  std::optional<services::folders::AddRequest> take_over;
  if (core::json_flag(params, "take_over")) {
    take_over = {.path = to,
                 .id = id,
                 .all_files = core::json_flag(params, "all_files"),
                 .visible = true,
                 .for_restore = true};
  }
  const services::folders::RestoreScope scope{core::json_flag(params, "partial"),
                                              core::json_flag(params, "empty")};
  KADENZA_CO_TRY_VOID(co_await service.restores().begin(id, to, std::move(take_over), scope));
  co_return with_restores(service);
}

RestoreAnswer advance_restore(FolderService& service, boost::json::object params) {
  services::folders::RestoreProgress progress{.release_copies = core::json_flag(params, "release_copies"),
                                              .bytes_left = core::json_number(params, "bytes_left"),
                                              .seconds_left = core::json_number(params, "seconds_left")};
  for (const std::string& text : core::json_texts(params, "written")) {
    if (auto path = path_from_base32(text)) progress.written.push_back(std::move(*path));
  }
  KADENZA_CO_TRY_VOID(
      co_await service.restores().advance(core::json_text(params, "folder"), std::move(progress)));
  co_return with_restores(service);
}

RestoreAnswer finish_restore(FolderService& service, boost::json::object params) {
  const bool settled = core::json_flag(params, "settled");
  KADENZA_CO_TRY_VOID(co_await service.restores().finish(core::json_text(params, "folder"), settled,
                                                         core::json_number(params, "conflicts"),
                                                         core::json_flag(params, "partial")));
  co_return with_restores(service);
}

RestoreAnswer cancel_restore(FolderService& service, boost::json::object params) {
  const auto id = core::json_text(params, "folder");
  if (service.restores().find(id) == nullptr) {
    co_return core::fail(
        core::Errc::kNotFound,
        core::message("folder_restore_none",
                      "This folder has no unfinished restore. See “kadenza folder status”."));
  }
  KADENZA_CO_TRY_VOID(co_await service.restores().cancel(id));
  co_return with_restores(service);
}

using RestoreMethod = RestoreAnswer (*)(FolderService&, boost::json::object);

RestoreAnswer call_restore_method(FolderService& service, RestoreMethod method, boost::json::object params) {
  co_return co_await core::await_on(service.context().strand,
                                    [&] { return method(service, std::move(params)); });
}

}  // namespace

void add_restore_commands(distributed::control::ControlServer& control, FolderService& service) {
  const auto add = [&](const char* name, RestoreMethod method) {
    control.add(name, [&service, method](boost::json::object params) {
      return call_restore_method(service, method, std::move(params));
    });
  };
  add("restore.list", list_restorable);
  add("restore.plan", plan_restore);
  add("restore.begin", begin_restore);
  add("restore.advance", advance_restore);
  add("restore.finish", finish_restore);
  add("restore.cancel", cancel_restore);
}

boost::json::array restores_json(FolderService& service) {
  boost::json::array all;
  for (const auto& [id, restore] : service.restores().all()) {
    if (!restore.needs_operator()) continue;
    all.emplace_back(
        core::with_message({{"id", id},
                            {"path", restore.path},
                            {"phase", Restore::kPhaseNames[static_cast<std::size_t>(restore.phase)]},
                            {"bytes_left", restore.bytes_left}},
                           describe_restore(id, restore, service.context().clock.wall_now())));
  }
  return all;
}

std::vector<Finding> inherited_findings(FolderService& service) {
  const auto now = service.context().clock.wall_now();
  std::vector<Finding> all;
  for (const auto& [id, restore] : service.restores().all()) {
    if (restore.phase != Restore::Phase::kInherited) continue;
    all.push_back({"folder",
                   Finding::Severity::kWarning,
                   core::message("folder_finding", "Library folder {}: {}", restore.path,
                                 describe_restore(id, restore, now)),
                   {ProblemKind::kRestoreStuck, id, services::folders::display_path(restore.path)},
                   "folder restore " + id});
  }
  return all;
}

void judge_restore(FolderService& service, const std::string& id, services::folders::Verdict& verdict) {
  using enum services::folders::Verdict::State;
  if (!service.restores().is_writing(id)) return;
  const Restore& restore = *service.restores().find(id);
  const auto now = service.context().clock.wall_now();
  (restore.is_stuck(now) ? verdict.causes : verdict.notices)
      .push_back({core::BackupCause::kRestoring, describe_restore(id, restore, now)});
  verdict.state = restore.is_stuck(now) || verdict.state == kStuck ? kStuck : kInProgress;
}

}  // namespace kadenza::operations
