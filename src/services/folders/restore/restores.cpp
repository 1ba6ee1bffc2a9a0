// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/restore/restores.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/blocking.hpp"
#include "services/accounts/account_book.hpp"
#include "services/folders/restore/restored_files.hpp"
#include "services/folders/restore/shared_options.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/takeover/owners.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using file_lists::ListedFolder;

constexpr auto kRestorePollDelay = std::chrono::seconds(1);
constexpr auto kRestoreTurnTimeout = std::chrono::hours(1);
constexpr auto kInheritanceWait = std::chrono::minutes(2), kProgressSavePeriod = std::chrono::minutes(5);
constexpr auto kReconnectWait = std::chrono::minutes(1);
/// After this time from the start, repair no longer waits for nodes that may have a part of a file list.
constexpr auto kWholeListWait = std::chrono::minutes(10);

}  // namespace

Result<std::unique_ptr<Restores>> Restores::open(FolderService& service) {
  std::unique_ptr<Restores> restores(new Restores(service));
  KADENZA_TRY(restores->restores_, load_restores(service.context().directory));
  std::error_code ignored;
  restores->inheriting_ = std::filesystem::exists(service.context().directory / kSuccessorMarker, ignored);
  return restores;
}

const Restore* Restores::find(const std::string& id) const {
  const auto found = restores_.find(id);
  return found == restores_.end() ? nullptr : &found->second;
}

bool Restores::is_writing(const std::string& id) const {
  const Restore* restore = find(id);
  return restore != nullptr && restore->phase == Restore::Phase::kWriting;
}

std::shared_ptr<Folder> Restores::local(const std::string& id) const {
  const auto selected = service_.select(id);
  return selected && !id.empty() ? selected->front() : nullptr;
}

Task<void> Restores::run() {
  while (true) {
    if (inheriting_) (void)co_await inherit();
    const auto ended = std::ranges::find_if(
        restores_, [this](const auto& entry) { return has_ended(entry.first, entry.second); });
    if (ended != restores_.end()) (void)co_await drop(ended->first);
    if (!inheriting_) (void)co_await defer_repair();
    co_await context_.timers.sleep_until(context_.clock.now() + kRestorePollDelay);
  }
}

bool Restores::has_ended(const std::string& id, const Restore& restore) const {
  if (restore.needs_operator()) return false;
  const auto folder = local(id);
  if (!folder || folder->progress().problem) return restore.is_stalled(context_.clock.wall_now());
  const auto progress = folder->progress();
  return progress.state == FolderProgress::State::kIdle && folder->state().unheld.empty() &&
         (progress.counts.unsettled == 0 || restore.is_stalled(context_.clock.wall_now()));
}

Task<Result<void>> Restores::inherit() {
  KADENZA_CO_TRY_VOID(co_await context_.check_caught_up());
  KADENZA_CO_TRY(const auto others,
                 co_await service_.others(context_.clock.now() > started_ + kWholeListWait));
  for (const ListedFolder& folder : others) {
    if (membership_of(folder) != Reader::kPredecessor || find(folder.id) != nullptr) continue;
    KADENZA_CO_TRY(const auto options, co_await shared_options(context_, folder.id));
    const auto path = display_path(folder.root);
    if (!options.settings.removed)
      KADENZA_CO_TRY_VOID(co_await enter(folder.id, Restore::Phase::kInherited, path));
  }
  co_await service_.add_configured();
  co_await core::run_on(context_.blocking, [this] {
    std::error_code ignored;  // the next start would inherit them again
    std::filesystem::remove(context_.directory / kSuccessorMarker, ignored);
  });
  inheriting_ = false;
  co_return Result<void>();
}

Task<Result<void>> Restores::await_inheritance() {
  for (const auto until = context_.clock.now() + kInheritanceWait; inheriting_;) {
    if (context_.clock.now() > until) co_return incomplete_list();
    co_await context_.timers.sleep_until(context_.clock.now() + kRestorePollDelay);
  }
  co_return Result<void>();
}

Task<void> Restores::await_nodes() {
  const std::vector<library::FileSong> nothing;
  const std::string no_folder;
  const auto is_open = [](const auto& entry) { return entry.second.needs_operator(); };
  while (std::ranges::any_of(restores_, is_open) && context_.clock.now() < started_ + kReconnectWait) {
    const auto backup = co_await context_.referenced_songs.backup(nothing, no_folder, nothing);
    if (backup && backup->complete) break;
    co_await context_.timers.sleep_until(context_.clock.now() + kRestorePollDelay);
  }
}

Task<Result<void>> Restores::defer_repair() {
  KADENZA_CO_TRY(const auto turn, co_await deferring_.acquire(kRestoreTurnTimeout));
  std::set<std::string> ids;
  for (const auto& entry : restores_) ids.insert(entry.first);
  if (ids == deferred_) co_return Result<void>();
  std::vector<std::uint64_t> keys;
  const file_lists::FileVisitor note = [&keys](const std::string& path,
                                               const rules::ingest::KnownFile& file) {
    if (const auto held = held_file(file); held && !is_displaced(path))
      keys.push_back(DeferredFiles::key_of(held->audio));
  };
  for (const std::string& id : ids) {
    const auto files = co_await file_lists::visit_files(context_.documents, id, note, context_.deadline());
    if (!deferred_ && !files.value_or(false) && context_.clock.now() < started_ + kWholeListWait)
      co_return incomplete_list();
    // Until this node has the folder's holds, repair would take the earlier versions for a friend's.
    (void)co_await file_lists::visit_versions(context_.documents, id, note, context_.deadline());
  }
  context_.deferred_files->defer_only(std::move(keys), ids);
  deferred_ = std::move(ids);
  co_return Result<void>();
}

Task<Result<void>> Restores::store(std::string id, std::optional<Restore> restore) {
  KADENZA_CO_TRY(const auto turn, co_await saving_.acquire(kRestoreTurnTimeout));
  auto restores = restores_;
  restores.erase(id);
  if (restore) restores.emplace(id, std::move(*restore));
  KADENZA_CO_TRY_VOID(
      co_await core::run_on(context_.blocking, [&] { return save_restores(context_.directory, restores); }));
  restores_ = std::move(restores);
  if (const auto folder = local(id); folder && folder->state().restoring != is_writing(id)) {
    folder->state().restoring = is_writing(id);
    folder->request_scan(false, false);
  }
  co_return Result<void>();
}

Task<Result<void>> Restores::enter(std::string id, Restore::Phase phase, std::string path) {
  return store(std::move(id), Restore{phase, std::move(path), context_.clock.wall_now()});
}

Task<Result<void>> Restores::drop(std::string id) {
  if (find(id) == nullptr) co_return Result<void>();
  const std::optional<Restore> none;
  co_return co_await store(std::move(id), none);
}

Reader Restores::membership_of(const ListedFolder& folder) const {
  if (local(folder.id)) return Reader::kThisNode;
  const auto node = Owners(context_).node_of(folder);
  if (node == library::FolderNode::kThisNode)
    return service_.has_read(folder.id) ? Reader::kThisNode : Reader::kPredecessor;
  return node == library::FolderNode::kOtherMember ? Reader::kOnline : Reader::kRemoved;
}

Task<Reader> Restores::reader_of(ListedFolder folder) {
  if (const auto known = membership_of(folder); known != Reader::kOnline) co_return known;
  const std::vector<library::FileSong> nothing;
  const auto backup = co_await context_.referenced_songs.backup(nothing, folder.id, nothing);
  const auto is_its_offline_node = [member =
                                        Owners(context_).member_of(folder)](const core::NodeHealth& node) {
    return node.id == member && !node.counted;
  };
  const bool offline = backup && std::ranges::any_of(backup->nodes, is_its_offline_node);
  co_return offline ? Reader::kOffline : Reader::kOnline;
}

Task<std::string> Restores::recognise(std::string path) {
  const auto all = co_await file_lists::listed_folders(context_.documents,
                                                       context_.clock.now() + 2 * kRestorePollDelay, true);
  if (!all) co_return std::string();
  for (const ListedFolder& folder : *all) {
    const Restore* restore = find(folder.id);
    if (restore == nullptr || restore->path != path) continue;
    const auto reader = co_await reader_of(folder);
    const bool is_absent = reader == Reader::kRemoved || reader == Reader::kOffline;
    if (reader == Reader::kPredecessor ||
        (is_absent && (folder.root == path || folder.owner == context_.first_admin())))
      co_return folder.id;
  }
  for (const ListedFolder& folder : *all) {
    const auto reader = membership_of(folder);
    // A friend who has copies of her albums must not take a removed node's folder by adding them.
    // Nor must one whose machine has the same name. Several people may share the first account.
    const bool is_operators = folder.owner == context_.first_admin(), is_known = find(folder.id) != nullptr;
    const bool is_personal = core::account_name_of(folder.owner) != accounts::kFirstUser;
    const bool may_be_own =
        reader == Reader::kPredecessor
            ? is_known || is_operators
            : reader == Reader::kRemoved && is_operators && (is_known || is_personal || folder.root == path);
    if (!may_be_own) continue;
    SharedFileList list(context_, folder.id);
    (void)co_await list.load();
    const bool is_there = co_await has_listed_files(context_, list, path);
    if (is_there) co_return folder.id;
  }
  co_return std::string();
}

Task<Result<void>> Restores::note_takeover(FolderSettings settings, bool unfinished) {
  const Restore* restore = find(settings.id);
  unfinished = unfinished || (restore != nullptr && restore->phase != Restore::Phase::kWritten);
  const auto phase = unfinished ? Restore::Phase::kWriting : Restore::Phase::kWritten;
  KADENZA_CO_TRY_VOID(co_await enter(settings.id, phase, settings.path));
  if (!inheriting_) (void)co_await defer_repair();
  co_return Result<void>();
}

Task<Result<void>> Restores::begin_in_place(std::shared_ptr<Folder> folder, RestoreScope scope) {
  const FolderSettings& settings = folder->state().settings;
  std::optional restore = Restore{Restore::Phase::kWriting, settings.path, context_.clock.wall_now()};
  if (is_writing(settings.id)) {
    restore->origin = find(settings.id)->origin;
    restore->conflicts = find(settings.id)->conflicts;
  } else if (!scope.is_disk_empty && !folder->progress().problem) {
    if (scope.is_partial) co_return Result<void>();
    restore->origin = Restore::Origin::kLiveFolder;
  }
  co_return co_await store(settings.id, std::move(restore));
}

Task<std::string> Restores::offline_nodes() {
  const std::vector<library::FileSong> nothing;
  const std::string no_folder;
  const auto backup = co_await context_.referenced_songs.backup(nothing, no_folder, nothing);
  std::string names;
  if (!backup) co_return names;
  for (const core::NodeHealth& node : backup->nodes) {
    if (node.status == core::NodeHealth::Status::kOffline)
      names.append(names.empty() ? "" : ", ").append(node.name);
  }
  co_return names;
}

Task<Result<void>> Restores::begin(std::string id, std::string to, std::optional<AddRequest> take_over,
                                   RestoreScope scope) {
  KADENZA_CO_TRY(const auto found, co_await service_.find(id, false));
  const auto reader = co_await reader_of(found.listed);
  const bool in_place = to == found.listed.root;
  const bool is_lost = reader == Reader::kPredecessor || reader == Reader::kRemoved ||
                       (reader == Reader::kOffline && in_place);
  if (found.local && in_place) {
    KADENZA_CO_TRY_VOID(co_await begin_in_place(found.local, scope));
  } else if (is_lost && take_over) {
    KADENZA_CO_TRY_VOID(co_await service_.add(std::move(*take_over)));
    if (reader != Reader::kOffline && is_writing(id)) {
      std::optional<Restore> restore = *find(id);
      restore->origin = Restore::Origin::kLostMachine;
      KADENZA_CO_TRY_VOID(co_await store(id, std::move(restore)));
    }
  } else if (is_lost && (find(id) == nullptr || !find(id)->needs_operator())) {
    KADENZA_CO_TRY_VOID(co_await enter(id, Restore::Phase::kCopying, to));
  }
  (void)co_await defer_repair();
  co_return Result<void>();
}

Task<Result<void>> Restores::advance(std::string id, RestoreProgress progress) {
  if (find(id) == nullptr) co_return Result<void>();
  Restore& restore = restores_.at(id);
  const bool is_first = restore.bytes_left == 0;
  restore.advanced = context_.clock.wall_now();
  restore.bytes_left = progress.bytes_left;
  restore.seconds_left = progress.seconds_left;
  if (is_first || context_.clock.now() > progress_saved_ + kProgressSavePeriod) {
    progress_saved_ = context_.clock.now();
    const std::optional<Restore> advanced = restore;
    KADENZA_CO_TRY_VOID(co_await store(id, advanced));
  }
  const auto folder = local(id);
  if (!folder || !is_writing(id) || folder->state().taken_over) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await folder->state().list.load());
  co_return co_await adopt_restored_files(folder->state(), std::move(progress.written),
                                          progress.release_copies);
}

Task<Result<void>> Restores::finish(std::string id, bool settled, std::uint64_t conflicts, bool is_partial) {
  if (find(id) == nullptr) co_return Result<void>();
  std::optional<Restore> restore = *find(id);
  if (restore->phase == Restore::Phase::kCopying && settled)
    co_return co_await enter(id, Restore::Phase::kWritten, restore->path);
  const auto folder = local(id);
  if (!folder || !is_writing(id)) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await folder->state().list.load());
  const auto absent = co_await unwritten_files(folder->state());
  // A part says nothing about the conflicts in the rest.
  restore->conflicts = std::max(conflicts, is_partial ? restore->conflicts : 0);
  if (restore->origin == Restore::Origin::kLiveFolder) restore->conflicts = 0;
  restore->unwritten = absent.size() + restore->conflicts;
  if (restore->origin == Restore::Origin::kLostMachine) restore->offline = co_await offline_nodes();
  if (restore->unwritten == 0 && restore->offline.empty() && folder->state().list.is_complete())
    co_return co_await enter(id, Restore::Phase::kWritten, restore->path);
  co_return co_await store(std::move(id), std::move(restore));
}

Task<Result<void>> Restores::cancel(std::string id) {
  const auto folder = local(id);
  if (!folder) co_return co_await drop(std::move(id));
  KADENZA_CO_TRY_VOID(co_await folder->state().list.load());
  // The cache of a new node has never had them, so a scan would not miss them.
  const auto absent = co_await unwritten_files(folder->state());
  for (const std::string& path : absent) folder->read_again(path);
  if (folder->progress().problem) co_return co_await drop(std::move(id));
  co_return co_await enter(std::move(id), Restore::Phase::kWritten, folder->state().settings.path);
}

}  // namespace kadenza::services::folders
