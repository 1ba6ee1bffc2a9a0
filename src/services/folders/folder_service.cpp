// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/folder_service.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/sha256.hpp"
#include "core/shell_word.hpp"
#include "core/song_editor.hpp"
#include "core/trash.hpp"
#include "rules/ingest/encoding.hpp"
#include "services/file_lists/options.hpp"
#include "services/folders/changes/damage.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/giving_up/previews.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/history/past.hpp"
#include "services/folders/restore/restored_files.hpp"
#include "services/folders/restore/restores.hpp"
#include "services/folders/scanning/access_advice.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/disc_images.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/scanning/hung_paths.hpp"
#include "services/folders/status/folder_events.hpp"
#include "services/folders/takeover/owners.hpp"
#include "services/folders/takeover/takeover.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using file_lists::ListedFolder;

constexpr auto kChangeTimeout = std::chrono::hours(1);
constexpr auto kReleaseRetryDelay = std::chrono::seconds(10);
constexpr auto kScanPollDelay = std::chrono::milliseconds(50);
constexpr std::size_t kFolderIdLength = 10, kFolderPathBytesMax = 2048;

std::string normal_path(const std::filesystem::path& path) {
  std::error_code unknown;
  auto text = std::filesystem::absolute(path, unknown).lexically_normal().string();
  if (text.size() > 1 && text.ends_with('/')) text.pop_back();
  return text;
}

/// A mount that hangs must not keep the node from starting.
std::string real_path(const std::string& path) {
  const auto resolve = [path] {
    std::error_code error;
    const auto real = std::filesystem::weakly_canonical(path, error);
    return error ? path : real.string();
  };
  return unless_hung(path, kMountTimeout, resolve).value_or(path);
}

std::unexpected<core::Error> unknown_folder(const std::string& selector) {
  if (selector.empty())
    return core::fail(
        Errc::kNotFound,
        core::message("folder_none", "There is no such library folder. See “kadenza folder list”."));
  return core::fail(Errc::kNotFound,
                    core::message("folder_unknown",
                                  "There is no library folder “{}”. See “kadenza folder list”.", selector));
}

/// Infers --all-files from the file list, for a folder whose options were not replicated.
bool needs_all_files(const rules::ingest::KnownFiles& known) {
  FolderSettings usual;
  usual.companions = true;
  return std::ranges::any_of(known.files(), [&usual](const auto& entry) {
    return !entry.second.deleted && !has_disc_image_name(entry.first) &&
           !is_backed_up(usual, {entry.first, entry.second.stamp}, true);
  });
}

/// What was private at a path stays so when another folder continues there.
FolderSettings with_exclusions_of(const FolderSettings& earlier, FolderSettings settings) {
  for (const std::string& pattern : earlier.exclude) {
    if (std::ranges::count(settings.exclude, pattern) == 0) settings.exclude.push_back(pattern);
  }
  settings.erased = earlier.erased;
  settings.erased_hashes.insert(settings.erased_hashes.end(), earlier.erased_hashes.begin(),
                                earlier.erased_hashes.end());
  settings.shares_exclusions = earlier.shares_exclusions;
  return settings;
}

/// A start with a renamed path in `serve.folder` leaves the folder `id` out, and begins another, which no
/// command can remove. That one gives way, unless it keeps files private by rules of its own.
bool may_have_moved_to(const FolderSettings& earlier, const std::string& id, const FolderSettings& begun) {
  return earlier.id == id && earlier.configured && begun.configured && begun.exclude.empty() &&
         begun.erased.empty() && begun.erased_hashes.empty();
}

Result<void> check_readable(const AddRequest& request) {
  const auto try_it = [inside = request.path + "/."] {
    return ::access(inside.c_str(), R_OK | X_OK) == 0 ? 0 : errno;
  };
  const int error = unless_hung(request.path, kMountTimeout, try_it).value_or(ETIMEDOUT);
  if (error == 0) return {};
  if (error == ETIMEDOUT) return core::fail(Errc::kConflict, not_responding(request.path));
  if (error == EACCES) return core::fail(Errc::kInvalidArgument, access_advice(request.path));
  if (error == ENOENT && request.visible) {
    return core::fail(
        Errc::kNotFound,
        core::message("folder_invisible",
                      "The node cannot see {}. For the packaged service, run “sudo "
                      "kadenza-add-folder PATH”. In a container, mount the folder and give its path "
                      "there.",
                      request.path));
  }
  return core::fail(Errc::kNotFound, read_failure(request.path, error));
}

}  // namespace

FolderService::FolderService(Context context)
    : context_(std::move(context)), background_(context_.strand, core::Background::OnException::kLog) {}

FolderService::~FolderService() = default;

Result<std::unique_ptr<FolderService>> FolderService::open(
    Context context, const std::vector<std::filesystem::path>& configured) {
  std::unique_ptr<FolderService> service(new FolderService(std::move(context)));
  const auto file = service->context_.directory / "folders.json";
  KADENZA_TRY(const auto saved, load_registry(file));
  KADENZA_TRY(service->restores_, Restores::open(*service));
  std::set<std::string> paths;
  for (const auto& path : configured) paths.insert(normal_path(path));
  auto& registry = service->registry_ = saved;
  std::vector<FolderSettings> active;
  for (const FolderSettings& folder : registry) {
    if (folder.removed) continue;
    (folder.configured && !paths.contains(folder.path) ? service->unconfigured_ : active).push_back(folder);
  }
  for (const std::string& path : paths) {
    auto entry = std::ranges::find(registry, path, &FolderSettings::path);
    if (entry == registry.end() || entry->removed) KADENZA_TRY_VOID(service->check_path({path}, active));
    if (entry == registry.end() && service->restores_->is_inheriting()) {
      service->waiting_paths_.push_back(path);
      continue;
    }
    if (entry == registry.end()) {
      entry = registry.emplace(registry.end());
      entry->id = service->new_id(path);
      entry->path = path;
    }
    if (entry->owner.empty()) entry->owner = service->context_.first_admin();
    entry->configured = true;
    entry->removed = false;
    active.push_back(*entry);
  }
  if (registry != saved) KADENZA_TRY_VOID(save_registry(file, registry));
  return service;
}

std::string FolderService::new_id(const std::string& path) const {
  const auto seed =
      fmt::format("{} {} {} {}", context_.node, path, context_.clock.now().time_since_epoch().count(),
                  context_.clock.wall_now().time_since_epoch().count());
  return core::sha256(seed).text().substr(0, kFolderIdLength);
}

bool FolderService::has_read(const std::string& id) const {
  return std::ranges::contains(registry_, id, &FolderSettings::id);
}

std::shared_ptr<Folder> FolderService::make_folder(const FolderSettings& settings) {
  auto folder = std::make_shared<Folder>(context_, settings);
  folder->state().restoring = restores_->is_writing(settings.id);
  context_.deferred_files->set_own_folder(settings.id, true);
  return folders_[settings.path] = std::move(folder);
}

void FolderService::launch(const FolderSettings& settings) {
  const auto folder = make_folder(settings);
  if (!stopped_) folder->start();
}

void FolderService::start() {
  for (const FolderSettings& settings : unconfigured_) {
    core::log::warn(
        "{} is no longer in the setting serve.folder, so this node stops reading it. Its files are not "
        "changed. If it has moved, run “kadenza folder add NEW_PATH --id {}”. To read it again, put it back "
        "there, or run: kadenza folder add {}",
        settings.path, settings.id, core::shell_word(settings.path));
  }
  for (const FolderSettings& settings : registry_) {
    if (!settings.removed && !std::ranges::contains(unconfigured_, settings)) launch(settings);
  }
  background_.spawn([this] { return release_unconfigured(); });
  background_.spawn_restarting([this] { return restores_->run(); }, context_.clock, context_.timers);
  background_.spawn([this] { return hold_listed_files(context_); });
  background_.spawn([this] { return evict_erased_files(context_); });
}

Task<void> FolderService::stop() {
  stopped_ = true;
  co_await background_.stop();
  const auto running = folders_;
  for (const auto& entry : running) co_await entry.second->stop();
}

Task<void> FolderService::release_unconfigured() {
  while (!unconfigured_.empty()) {
    Result<void> released;
    {
      const auto turn = co_await changing_.acquire(kChangeTimeout);
      if (!turn) continue;
      const auto settings = unconfigured_.back();
      if (!folders_.contains(settings.path))
        released = co_await release(std::make_shared<Folder>(context_, settings));
    }
    if (released) {
      unconfigured_.pop_back();
    } else {
      core::log::warn("cannot remove {} yet: {}", unconfigured_.back().path, released.error().detail);
      co_await context_.timers.sleep_until(context_.clock.now() + kReleaseRetryDelay);
    }
  }
}

Result<std::vector<std::shared_ptr<Folder>>> FolderService::select(const std::string& selector) const {
  std::vector<std::shared_ptr<Folder>> found;
  for (const auto& [path, folder] : folders_) {
    if (selector.empty() || selector == path || selector == folder->state().settings.id)
      found.push_back(folder);
  }
  if (found.empty() && !selector.empty()) return unknown_folder(selector);
  return found;
}

Task<Result<std::vector<ListedFolder>>> FolderService::others(bool allow_stale) {
  KADENZA_CO_TRY(auto listed,
                 co_await file_lists::listed_folders(context_.documents, context_.deadline(), allow_stale));
  std::erase_if(listed, [this](const ListedFolder& folder) { return select(folder.id).has_value(); });
  co_return listed;
}

Task<std::vector<FolderSettings>> FolderService::unconfigured_folders() {
  auto folders = registry_;
  std::erase_if(folders,
                [this](const FolderSettings& one) { return !one.configured || folders_.contains(one.path); });
  if (folders.empty() || !context_.self) co_return std::vector<FolderSettings>();
  const auto listed = co_await others(true);
  if (!listed) co_return folders;
  std::erase_if(folders, [&](const FolderSettings& one) {
    const auto entry = std::ranges::find(*listed, one.id, &ListedFolder::id);
    return entry == listed->end() || !Owners(context_).is_own(*entry);
  });
  co_return folders;
}

Task<Result<FoundFolder>> FolderService::find(std::string selector, bool reload) {
  if (!reload && foreign_ && foreign_->listed.id == selector && !select(selector)) co_return *foreign_;
  const auto own = select(selector).value_or(std::vector<std::shared_ptr<Folder>>());
  std::vector<FoundFolder> found;
  for (const auto& folder : own) {
    const FolderSettings& settings = folder->state().settings;
    found.push_back(
        {{settings.id, context_.node, settings.path, settings.owner, settings.epoch, context_.self},
         folder,
         std::shared_ptr<SharedFileList>(folder, &folder->state().list)});
  }
  if (found.empty()) {
    // A restore must work when half of the nodes are dead. It reports that its list may be incomplete.
    KADENZA_CO_TRY(const auto listed, co_await others(true));
    for (const ListedFolder& folder : listed) {
      if (selector.empty() || selector == folder.id || selector == folder.root)
        found.push_back({folder, nullptr, std::make_shared<SharedFileList>(context_, folder.id)});
    }
  }
  if (found.empty()) {
    KADENZA_CO_TRY_VOID(co_await others());  // "not found" needs proof
    co_return unknown_folder(selector);
  }
  if (found.size() > 1) {
    co_return core::fail(
        Errc::kConflict,
        core::message("folder_ambiguous", "Several folders match. Give an id from “kadenza folder list”."));
  }
  if (reload) found.front().list->invalidate();
  KADENZA_CO_TRY_VOID(co_await found.front().list->load());
  if (!found.front().local) foreign_ = found.front();
  co_return found.front();
}

/// Blocking.
Result<void> FolderService::check_path(const AddRequest& request,
                                       const std::vector<FolderSettings>& registry) const {
  const std::string& path = request.path;
  if (!path.starts_with('/') || path == "/" || path.size() > kFolderPathBytesMax ||
      !rules::ingest::is_utf8(path) || path.find('\0') != std::string::npos) {
    return core::fail(
        Errc::kInvalidArgument,
        core::message("folder_path_invalid",
                      "A library folder needs an absolute UTF-8 path of at most {} bytes, other than /.",
                      kFolderPathBytesMax));
  }
  const auto real = real_path(path);
  const auto holds_it = [&real](const std::string& directory) { return is_below(real, directory); };
  if (std::ranges::any_of(context_.private_directories, holds_it)) {
    return core::fail(
        Errc::kInvalidArgument,
        core::message("folder_in_data", "{} is in the node's data folder or audio folder. Choose another.",
                      path));
  }
  std::size_t count = 0;
  for (const FolderSettings& other : registry) {
    if (other.removed || other.path == path) continue;
    const auto theirs = real_path(other.path);
    if (is_below(real, theirs) || is_below(theirs, real)) {
      return core::fail(
          Errc::kConflict,
          core::message("folder_overlaps", "{} overlaps the library folder {}. Remove that one first.", path,
                        other.path));
    }
    if (++count >= kFoldersMax) {
      return core::fail(
          Errc::kTooLarge,
          core::message("folder_limit", "A node reads at most {} folders. Add their parent instead.",
                        kFoldersMax));
    }
  }
  return {};
}

Task<Result<SharedOptions>> FolderService::options_of(FoundFolder folder) {
  KADENZA_CO_TRY(auto options, co_await shared_options(context_, folder.listed.id));
  if (!options.found) options.settings.all_files = needs_all_files((*folder.list)->known());
  co_return options;
}

Task<Result<FolderSettings>> FolderService::settings_for(AddRequest request) {
  FolderSettings settings;
  auto entry = std::ranges::find(registry_, request.id, &FolderSettings::id);
  if (entry == registry_.end()) entry = std::ranges::find(registry_, request.path, &FolderSettings::path);
  if (entry != registry_.end()) settings = *entry;
  const auto running = folders_.find(request.path);
  const bool configured =
      request.configured || (running != folders_.end() && running->second->state().settings.configured);
  if (!request.id.empty()) {
    const bool is_same = running != folders_.end() && running->second->state().settings.id == request.id;
    const bool is_path_taken = running != folders_.end() && !request.for_restore &&
                               !may_have_moved_to(settings, request.id, running->second->state().settings);
    if (!is_same && (is_path_taken || select(request.id))) {
      co_return core::fail(Errc::kConflict,
                           core::message("folder_id_in_use",
                                         "This node already reads that folder or this path. Run "
                                         "“kadenza folder remove” on it first."));
    }
    KADENZA_CO_TRY(const auto found, co_await find(request.id, true));
    if (!found.list->is_complete()) co_return incomplete_list();
    if (settings.id != found.listed.id) {
      KADENZA_CO_TRY(auto options, co_await options_of(found));
      const Restore* restore = restores_->find(found.listed.id);
      const bool is_inherited = restore != nullptr && restore->phase == Restore::Phase::kInherited;
      if (is_inherited && !options.has_exclusions && !request.exclude && !request.for_restore) {
        co_return core::fail(
            Errc::kConflict,
            core::message(
                "folder_exclusions_unknown",
                "This is the replaced machine's folder, and what it excluded is not known. Run “kadenza "
                "folder add” with its --exclude patterns, or with --exclude '' if it had none."));
      }
      settings = with_exclusions_of(settings, std::move(options.settings));
    } else {
      // Another node may have read the folder meanwhile.
      KADENZA_CO_TRY(const auto options, co_await shared_options(context_, settings.id));
      PathSet hashes(options.settings.erased_hashes.begin(), options.settings.erased_hashes.end());
      hashes.insert(settings.erased_hashes.begin(), settings.erased_hashes.end());
      settings.erased_hashes.assign(hashes.begin(), hashes.end());
    }
    settings.id = found.listed.id;
    settings.owner = found.listed.owner;
  }
  if (!request.id.empty() || settings.removed) {
    const auto all = co_await file_lists::listed_folders(context_.documents, context_.deadline());
    const auto listed = all.value_or(std::vector<ListedFolder>());
    const auto current = std::ranges::find(listed, settings.id, &ListedFolder::id);
    std::uint64_t epoch = current != listed.end() ? current->epoch : 0;
    // A node that took it over may have forgotten it since.
    const auto index =
        co_await context_.documents.read(file_lists::index_name(settings.id), context_.deadline());
    if (index) epoch = std::max(epoch, after_takeovers({}, index->document).epoch);
    // A successor has the name of the old machine, which may be repaired and return.
    const bool is_own = has_read(settings.id) && current != listed.end() &&
                        Owners(context_).is_own(*current) && epoch == settings.epoch;
    const auto now = static_cast<std::uint64_t>(context_.clock.wall_now().time_since_epoch().count());
    if (!request.id.empty() && !is_own) settings.epoch = std::max({epoch + 1, settings.epoch + 1, now});
    // The id has gone to another node since this path was removed, so the path starts anew.
    if (epoch > settings.epoch) settings.id.clear();
  }
  if (settings.id.empty()) settings.id = new_id(request.path);
  settings.path = request.path;
  settings.removed = false;
  settings.configured = configured;
  if (!request.for_restore && !request.configured && !request.options_only)
    settings.companions = settings.disc_images = settings.shares_exclusions = true;
  const auto owner = folder_owner(context_, request.owner.empty() ? settings.owner : request.owner);
  // A restore must not depend on an account. The scan warns about a disabled one.
  if (!owner && !request.for_restore && !request.configured && !request.options_only)
    co_return std::unexpected(owner.error());
  if (owner) settings.owner = core::owner_key(*owner);
  settings.exclude = request.exclude.value_or(settings.exclude);
  std::erase(settings.exclude, "");
  if (settings.exclude.size() > kExclusionsMax) {
    co_return core::fail(
        Errc::kTooLarge,
        core::message("folder_exclusion_limit", "Give at most {} exclusions, or use a .kadenzaignore file.",
                      kExclusionsMax));
  }
  settings.all_files = request.all_files.value_or(settings.all_files);
  settings.browsable = request.browsable.value_or(settings.browsable);
  settings.label = request.label.value_or(settings.label);
  if (settings.label.size() > file_lists::kLabelBytesMax) {
    co_return core::fail(Errc::kTooLarge,
                         core::message("folder_label_limit", "The label is too long. Give at most {} bytes.",
                                       file_lists::kLabelBytesMax));
  }
  settings.guess = request.guess.value_or(settings.guess);
  settings.encoding = request.encoding.value_or(settings.encoding);
  if (!settings.encoding.empty()) KADENZA_CO_TRY_VOID(rules::ingest::check_encoding(settings.encoding));
  co_return settings;
}

Task<Result<void>> FolderService::save(std::vector<FolderSettings> registry) {
  KADENZA_CO_TRY_VOID(co_await core::run_on(
      context_.blocking, [&] { return save_registry(context_.directory / "folders.json", registry); }));
  registry_ = std::move(registry);
  co_return Result<void>();
}

Task<Result<void>> FolderService::store(FolderSettings settings) {
  auto registry = registry_;
  std::erase_if(registry, [&](const FolderSettings& old) {
    return old.id == settings.id || old.path == settings.path;
  });
  registry.push_back(std::move(settings));
  co_return co_await save(std::move(registry));
}

Task<Result<std::shared_ptr<Folder>>> FolderService::add(AddRequest request) {
  if (!request.configured) KADENZA_CO_TRY_VOID(co_await restores_->await_inheritance());
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  if (request.path.starts_with('/')) request.path = normal_path(request.path);
  if (request.options_only) KADENZA_CO_TRY_VOID(select(request.path));
  // Consent can be withdrawn while the disk is gone.
  const bool only_hides = request.browsable == false && folders_.contains(request.path);
  auto check = [this, &request, only_hides, registry = registry_]() -> Result<void> {
    KADENZA_TRY_VOID(check_path(request, registry));
    return request.configured || only_hides ? Result<void>() : check_readable(request);
  };
  KADENZA_CO_TRY_VOID(co_await core::run_on(context_.disk, std::move(check)));
  const bool is_new_path = !std::ranges::contains(registry_, request.path, &FolderSettings::path);
  if (request.id.empty() && is_new_path) request.id = co_await restores_->recognise(request.path);
  KADENZA_CO_TRY(const auto settings, co_await settings_for(request));
  const bool takes_over = !request.id.empty() && !select(settings.id);
  if (takes_over) {
    KADENZA_CO_TRY(const auto former, co_await find(settings.id, false));
    if (request.can_ask && !Owners(context_).allows(library::FolderAction::kTakeOver, former.listed)) {
      co_return core::fail(Errc::kConflict,
                           core::message("folder_takeover_question",
                                         "This is the folder {} of the node {}, a member of this cluster. If "
                                         "you take it over, that node "
                                         "stops backing it up, and its owner is told.",
                                         display_path(former.listed.root), former.listed.node));
    }
    KADENZA_CO_TRY_VOID(co_await note_former_reader(context_, *former.list, former.listed));
    if (folders_.contains(settings.path)) KADENZA_CO_TRY_VOID(co_await give_way(settings.path));
    KADENZA_CO_TRY_VOID(co_await restores_->note_takeover(settings, request.for_restore));
  }

  if (!request.id.empty()) {
    KADENZA_CO_TRY(const auto taken, co_await find(settings.id, false));
    foreign_.reset();
    KADENZA_CO_TRY_VOID(co_await reclaim_files(context_, *taken.list));
  }
  // A scan would not do it while the folder is offline.
  if (request.browsable)
    KADENZA_CO_TRY_VOID(co_await set_browsable(context_, settings.id, *request.browsable));

  bool full = false;
  if (const auto running = folders_.find(settings.path); running != folders_.end()) {
    const auto folder = running->second;
    const FolderSettings& old = folder->state().settings;
    if (old == settings) {
      folder->request_scan(false, request.release_copies);
      co_return folder;
    }
    full = old.guess != settings.guess || old.encoding != settings.encoding || old.owner != settings.owner ||
           old.epoch != settings.epoch;
  }
  KADENZA_CO_TRY(const auto folder, co_await reconfigure(settings));
  if (takes_over && !request.for_restore) (void)co_await restores_->finish(settings.id, true);
  folder->request_scan(full, request.release_copies);
  if (!stopped_) folder->start();
  co_return folder;
}

Task<void> FolderService::add_configured() {
  const auto paths = std::exchange(waiting_paths_, {});
  for (const std::string& path : paths) {
    const AddRequest request{.path = path, .configured = true};
    const auto added = co_await add(request);
    if (!added) core::log::warn("{}: {}", path, added.error().detail);
  }
}

/// Removes the folder at `path`, whose files another folder will list. It is forgotten only if its backup has
/// nothing but those files.
Task<Result<void>> FolderService::give_way(std::string path) {
  KADENZA_CO_TRY(const auto found, co_await find(path, true));
  const auto absent = co_await unwritten_files(found.local->state());
  const auto released = co_await release(found.local);
  if (!released) {
    launch(found.local->state().settings);
    co_return released;
  }
  folders_.erase(path);
  const auto is_only_in_backup = [](const auto& entry) {
    return entry.second.deleted || entry.second.suspect;
  };
  if (!absent.empty() || found.local->state().taken_over ||
      std::ranges::any_of((*found.list)->known().files(), is_only_in_backup))
    co_return Result<void>();
  const auto reader = co_await taken_over_by(found.local->state(), Confirmation::kMajority);
  if (!reader || reader->has_value()) co_return Result<void>();
  co_return co_await forget_folder(found);
}

/// Stores the settings, and replaces the folder at their path with one that has yet to be started.
Task<Result<std::shared_ptr<Folder>>> FolderService::reconfigure(FolderSettings settings) {
  KADENZA_CO_TRY_VOID(co_await store(settings));
  if (const auto running = folders_.find(settings.path); running != folders_.end()) {
    const auto folder = running->second;
    FolderState& old = folder->state();
    co_await folder->stop();
    (void)co_await context_.referenced_songs.flush();
    (void)co_await old.list.save();
    auto reconsider = [&old] {
      if (!old.cache.retry_other_files()) old.cache.clear();
    };
    if (old.settings.companions != settings.companions || old.settings.disc_images != settings.disc_images ||
        old.settings.all_files != settings.all_files)
      co_await core::run_on(context_.blocking, std::move(reconsider));
  }
  co_return make_folder(settings);
}

/// Drops the folder's references. The cache is cleared first, so after an interruption the next scan
/// references the files again.
Task<Result<void>> FolderService::release(std::shared_ptr<Folder> folder) {
  FolderState& state = folder->state();
  // Or it would cover the retags that are found when the folder is added again.
  const auto withdrawn = co_await folder->old_tags().set_consent(false);
  co_await folder->stop();
  KADENZA_CO_TRY_VOID(withdrawn);
  // The shared options are those of the folder's reader, and an offline folder's scans notice no takeover.
  const auto reader = co_await taken_over_by(state, Confirmation::kMajority);
  const bool is_taken_over = state.taken_over || (reader && reader->has_value());
  if (state.settings.browsable && !is_taken_over)
    KADENZA_CO_TRY_VOID(co_await set_browsable(context_, state.settings.id, false));
  co_await core::run_on(context_.blocking, [&state] { state.cache.clear(); });
  KADENZA_CO_TRY_VOID(co_await state.list.load());
  if (!state.list.is_complete()) co_return incomplete_list();
  KADENZA_CO_TRY_VOID(co_await state.list.save());
  const auto& known = state.list->known().files();
  const std::vector<std::pair<std::string, rules::ingest::KnownFile>> files(known.begin(), known.end());
  listeners::IndexedJob forget = [&](std::size_t index) {
    return forget_references(state, files[index].first, files[index].second);
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(files.size(), std::move(forget)));
  // After a takeover the list describes the other node's disk, and may lack files of this one.
  const std::filesystem::path root = state.settings.path;
  KADENZA_CO_TRY(const auto unlisted, co_await context_.referenced_songs.references_in(root));
  listeners::IndexedJob forget_unlisted = [&](std::size_t index) {
    return context_.referenced_songs.forget(unlisted[index].file, unlisted[index].digest,
                                            context_.deadline());
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(unlisted.size(), std::move(forget_unlisted)));
  KADENZA_CO_TRY_VOID(co_await context_.referenced_songs.flush());
  context_.referenced_songs.set_offline(state.settings.path, false);
  auto settings = state.settings;
  settings.removed = true;
  context_.deferred_files->set_own_folder(settings.id, false);
  settings.browsable = false;
  if (state.listed && reader && !is_taken_over) (void)co_await share_options(context_, settings);
  KADENZA_CO_TRY_VOID(co_await restores_->drop(settings.id));
  co_return co_await store(std::move(settings));
}

Task<Result<FoundFolder>> FolderService::find_past(std::string selector, bool reload) {
  if (!reload && forgotten_ && forgotten_->listed.id == selector) co_return *forgotten_;
  auto found = co_await find(selector, reload);
  if (found && (found->local || found->listed.id == selector || Owners(context_).is_own(found->listed)))
    co_return found;
  auto forgotten = co_await forgotten_folders(context_);
  if (!forgotten && !found && found.error().code == Errc::kNotFound)
    co_return std::unexpected(forgotten.error());
  if (!forgotten) co_return found;
  const auto is_own = [this](const ListedFolder& folder) { return folder.node == context_.node; };
  std::ranges::stable_partition(*forgotten, is_own);
  for (const ListedFolder& folder : *forgotten) {
    // Friends often use the same path.
    if (!is_own(folder) && (found || found.error().code == Errc::kConflict)) break;
    if (!selector.empty() && selector != folder.id && selector != folder.root) continue;
    const FoundFolder past{folder, nullptr, std::make_shared<SharedFileList>(context_, folder.id)};
    KADENZA_CO_TRY_VOID(co_await past.list->load());
    co_return forgotten_.emplace(past);
  }
  co_return found;
}

Task<Result<FoundFolder>> FolderService::find_to_forget(std::string selector) {
  auto found = co_await find(selector, true);
  if (found || found.error().code != Errc::kNotFound || selector.empty()) co_return found;
  const auto members = context_.members();
  std::optional<ListedFolder> held;
  library::HoldVisitor note = [&](const library::FileSong&, const core::Song& row) {
    if (!core::is_active_hold(row)) return;
    if (!held) held = ListedFolder{.id = selector, .node = "?", .root = selector, .owner = row.owner};
    if (!row.source || !members.contains(*row.source)) return;
    held->node_id = row.source;
    held->node = members.at(*row.source);
  };
  KADENZA_CO_TRY_VOID(co_await context_.referenced_songs.visit_holds(selector, std::move(note)));
  if (!held) co_return found;
  const FoundFolder unlisted{*held, nullptr, std::make_shared<SharedFileList>(context_, selector)};
  KADENZA_CO_TRY_VOID(co_await unlisted.list->load());
  co_return unlisted;
}

Task<Result<ListedFolder>> FolderService::remove(std::string selector, bool forget) {
  if (forget) KADENZA_CO_TRY_VOID(co_await restores_->await_inheritance());
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  if (selector.empty()) co_return unknown_folder(selector);
  if (forget) KADENZA_CO_TRY_VOID(context_.check_writable());
  auto finding = forget ? find_to_forget(selector) : find(selector, true);
  KADENZA_CO_TRY(auto found, co_await std::move(finding));
  if (!found.local && !forget && !Owners(context_).allows(library::FolderAction::kForget, found.listed)) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("folder_remove_elsewhere", "This node does not read {}. Run this on its node, {}.",
                      selector, found.listed.node));
  }
  const auto entry = std::ranges::find(registry_, found.listed.id, &FolderSettings::id);
  if (!found.local && !forget && entry != registry_.end() && entry->configured && entry->removed) {
    FolderSettings confirmed = *entry;  // see unconfigured_folders()
    confirmed.configured = false;
    KADENZA_CO_TRY_VOID(co_await store(std::move(confirmed)));
    co_return found.listed;
  }
  if (!found.local && !forget) {
    co_return core::fail(
        Errc::kNotFound,
        core::message(
            "folder_not_local",
            "This node does not read {}. If no other node does (see “kadenza folder list”), you can give up "
            "its backup and delete its file list with --forget.",
            selector));
  }
  if (const Restore* restore = restores_->find(found.listed.id);
      restore != nullptr && restore->needs_operator()) {
    co_return core::fail(
        Errc::kConflict,
        core::message("folder_forget_unrestored",
                      "{} is not restored yet, so its backup may be its only copy. Run “kadenza folder "
                      "restore {}”. To give it up, first run that with --cancel.",
                      restore->path, found.listed.id));
  }
  if (!found.local) {
    if (!found.list->is_complete()) co_return incomplete_list();
    KADENZA_CO_TRY(const auto latest, co_await confirmed_reader(context_, found.listed));
    found.listed = latest;
  }
  // Friends often use the same path, such as /music in containers.
  const bool is_foreign = !found.local && !Owners(context_).is_own(found.listed);
  if (is_foreign && selector != found.listed.id) {
    co_return core::fail(
        Errc::kConflict,
        core::message("folder_forget_elsewhere",
                      "{} belongs to the node {}. It is the folder {}, and not one of this node.", selector,
                      found.listed.node, found.listed.id));
  }
  if (found.local && forget) {
    KADENZA_CO_TRY(const auto reader, co_await taken_over_by(found.local->state(), Confirmation::kMajority));
    if (reader) {
      co_return core::fail(
          Errc::kConflict,
          core::message(
              "folder_taken_over",
              "The node {} now reads this folder and needs its file list. Remove it here without --forget.",
              reader->node));
    }
  }
  if (found.local) {
    const auto settings = found.local->state().settings;
    if (settings.configured) {
      co_return core::fail(
          Errc::kConflict,
          core::message("folder_configured",
                        "{} comes from the setting serve.folder. Remove it there and restart the node. "
                        "Then run this command again.",
                        settings.path));
    }
    const auto released = co_await release(found.local);
    if (!released) {
      launch(settings);
      co_return std::unexpected(released.error());
    }
    folders_.erase(settings.path);
  }
  if (forget) KADENZA_CO_TRY_VOID(co_await forget_folder(found));
  co_return found.listed;
}

Task<Result<void>> FolderService::forget_folder(FoundFolder found) {
  const FileOwners owners(context_, *found.list);
  const bool is_foreign = !owners.is_own(found.listed);
  const bool is_own = !is_foreign && has_read(found.listed.id);
  if (!owners.allows(library::FolderAction::kForget, found.listed))
    KADENZA_CO_TRY_VOID(co_await note_forgotten(context_, found.listed.id));
  if (!is_foreign) KADENZA_CO_TRY_VOID(co_await return_files(context_, *found.list));
  KADENZA_CO_TRY(auto former, co_await release_folder(context_, *found.list, found.listed, is_own));
  if (!owners.allows(library::FolderAction::kForget, found.listed))
    former.reset();  // its node lists it again
  auto unlisting = former
                       ? hand_back(context_, found.listed, *former)
                       : file_lists::unlist_folder(context_.documents, found.listed.id, context_.deadline());
  KADENZA_CO_TRY_VOID(co_await std::move(unlisting));
  foreign_.reset();
  auto registry = registry_;
  // Another node may still read the folder. It lists it again when it starts, and needs its files then.
  if (std::erase_if(registry, [&](const FolderSettings& old) { return old.id == found.listed.id; }) > 0) {
    SharedFileList& list = *found.list;
    std::vector<std::string> keys;
    for (const auto& [key, file] : list->known().files()) {
      if (!is_foreign && (!former || !owners.other_owner(file))) keys.push_back(key);
    }
    for (const std::string& key : keys) list->erase(key);
    KADENZA_CO_TRY_VOID(co_await list.save());
    const file_lists::VersionFilter all = [](const std::string&, const rules::ingest::KnownFile&) {
      return true;
    };
    if (!is_foreign && !former)
      KADENZA_CO_TRY_VOID(
          co_await file_lists::drop_versions(context_.documents, found.listed.id, all, context_.deadline()));
    KADENZA_CO_TRY_VOID(co_await save(std::move(registry)));
  }
  co_return co_await restores_->drop(found.listed.id);
}

Task<Result<core::LossPreview>> FolderService::preview_forgetting(std::string selector) {
  KADENZA_CO_TRY(const auto found, co_await find_to_forget(selector));
  const FileOwners owners(context_, *found.list);
  GivenUp given_up;
  given_up.on_disk = found.local && !found.local->progress().problem;
  for (const auto& [key, file] : (*found.list)->known().files()) {
    const auto owner = owners.other_owner(file);
    if (!owner || owner == owners.member_of(found.listed)) given_up.keys.insert(key);
  }
  co_return co_await preview_of(context_, *found.list, std::move(given_up));
}

Task<Result<Pruned>> FolderService::remove_songs(std::string selector, bool dry_run) {
  KADENZA_CO_TRY_VOID(co_await restores_->await_inheritance());
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  if (selector.empty() || selector.contains('/')) {
    co_return core::fail(
        Errc::kInvalidArgument,
        core::message("folder_songs_need_id", "--songs needs the folder's id. See “kadenza folder list”."));
  }
  KADENZA_CO_TRY_VOID(context_.check_writable());
  KADENZA_CO_TRY_VOID(co_await context_.check_caught_up());
  KADENZA_CO_TRY_VOID(
      co_await check_unused(context_, selector, !select(selector) && restores_->find(selector) == nullptr));
  SharedFileList list(context_, selector);
  KADENZA_CO_TRY_VOID(co_await list.load());
  if (!list.is_complete()) co_return incomplete_list();
  // A folder that was pruned whole is still listed.
  if (list->known().files().empty()) KADENZA_CO_TRY_VOID(co_await find(selector, true));
  PruneRequest request{
      .folder = selector, .whole_folder = true, .with_copies = true, .dry_run = dry_run, .songs_only = true};
  KADENZA_CO_TRY(request.owner, folder_owner(context_, ""));
  std::set<std::string> itself{selector};
  KADENZA_CO_TRY(request.in_other_folders, co_await songs_of_folders(context_, std::move(itself), true));
  co_return co_await prune_list(context_, list, std::move(request));
}

Task<Result<PruneRequest>> FolderService::prune_request(std::string id, std::string owner, bool with_copies) {
  KADENZA_CO_TRY_VOID(context_.check_writable());
  KADENZA_CO_TRY_VOID(co_await context_.check_caught_up());
  PruneRequest request;
  request.folder = id;
  request.with_copies = with_copies;
  KADENZA_CO_TRY(request.owner, folder_owner(context_, owner));
  std::set<std::string> ignored{id};
  for (const FolderSettings& folder : registry_) {
    if (folder.removed) ignored.insert(folder.id);
  }
  // A song that still has a copy stays until the last folder that holds it gives it up.
  KADENZA_CO_TRY(request.in_other_folders,
                 co_await songs_of_folders(context_, std::move(ignored), with_copies));
  co_return request;
}

/// kConflict, with the folder's problem, if the scan could not run.
Task<Result<void>> FolderService::scan_now(std::shared_ptr<Folder> folder) {
  const auto ticket = folder->request_scan(false, false);
  while (folder->progress().completed < ticket && !stopped_)
    co_await context_.timers.sleep_until(context_.clock.now() + kScanPollDelay);
  if (stopped_) co_return core::fail(Errc::kCancelled);
  if (const auto problem = folder->progress().problem) co_return core::fail(Errc::kConflict, *problem);
  co_return Result<void>();
}

Task<Result<std::shared_ptr<Folder>>> FolderService::find_local(std::string selector) {
  KADENZA_CO_TRY_VOID(select(selector));
  KADENZA_CO_TRY(const auto found, co_await find(selector, true));
  if (!found.local) co_return unknown_folder(selector);
  KADENZA_CO_TRY_VOID(co_await found.local->state().list.load());
  co_return found.local;
}

Task<Result<AcceptPlan>> FolderService::accept(std::string selector, AcceptRequest request) {
  KADENZA_CO_TRY_VOID(context_.check_writable());
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  KADENZA_CO_TRY(auto folder, co_await find_local(selector));
  auto settings = folder->state().settings;
  AcceptPlan plan;
  for (const std::string& path : request.scope) {
    if (!request.versions &&
        std::erase(settings.erased, path) + std::erase(settings.erased_hashes, erased_path_hash(path)) > 0)
      plan.paths.insert(path);
  }
  if (!plan.paths.empty()) {
    if (request.dry_run) co_return plan;
    KADENZA_CO_TRY(folder, co_await reconfigure(settings));
    if (!stopped_) folder->start();
    KADENZA_CO_TRY_VOID(co_await scan_now(folder));
    co_return plan;
  }
  FolderState& state = folder->state();
  auto seen = change_versions(state.list->known());
  KADENZA_CO_TRY_VOID(co_await scan_now(folder));
  if (request.dry_run || !request.shown.empty()) seen = change_versions(state.list->known());
  plan = plan_accept(state, request, seen);
  KADENZA_CO_TRY_VOID(check_as_shown(plan.preview, request.shown));
  PathSet postponed;
  for (const std::string& path : state.postponed) {
    if (!request.versions && is_within(path, request.scope)) postponed.insert(path);
  }
  plan.paths.insert(postponed.begin(), postponed.end());
  if (request.dry_run) co_return plan;

  state.hurried.insert(postponed.begin(), postponed.end());
  for (const std::string& path : plan.damaged) accept_damage(state, path);
  if (!plan.damaged.empty() || !postponed.empty()) KADENZA_CO_TRY_VOID(co_await scan_now(folder));
  OriginalFilter is_planned = [&plan](const std::string& path, const core::Digest& hash) {
    return plan.originals.contains({path, hash});
  };
  KADENZA_CO_TRY_VOID(co_await accept_originals(state, std::move(is_planned)));
  KADENZA_CO_TRY_VOID(co_await state.list.save());
  co_return plan;
}

Task<Result<Erased>> FolderService::erase(std::string selector, std::string path, bool dry_run,
                                          std::string shown) {
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  if (path.empty()) {
    co_return core::fail(Errc::kInvalidArgument,
                         core::message("folder_erase_everything",
                                       "Name a file or directory in the folder. To give up all of it, run "
                                       "“kadenza folder remove --forget”."));
  }
  KADENZA_CO_TRY_VOID(context_.library.editor()->trash().check_expiry());
  KADENZA_CO_TRY(auto folder, co_await find_local(selector));
  if (!folder->state().list.is_complete()) co_return incomplete_list();
  KADENZA_CO_TRY(const auto reader, co_await taken_over_by(folder->state(), Confirmation::kReadQuorum));
  auto settings = folder->state().settings;
  if (reader) co_return std::unexpected(takeover_error(context_, settings, *reader));
  KADENZA_CO_TRY(auto request, co_await prune_request(settings.id, settings.owner, true));
  request.within = path;
  request.dry_run = true;
  auto erased = co_await erase_files(folder->state(), request);
  if (dry_run || !erased) co_return erased;
  KADENZA_CO_TRY_VOID(check_as_shown(erased->preview, shown));
  auto preview = std::move(erased->preview);

  if (std::ranges::count(settings.erased, path) == 0) settings.erased.push_back(path);
  KADENZA_CO_TRY(folder, co_await reconfigure(settings));
  request.dry_run = false;
  erased = incomplete_list();
  (void)co_await folder->state().list.load();
  if (folder->state().list.is_complete()) erased = co_await erase_files(folder->state(), request);
  if (!stopped_) folder->start();
  if (erased) erased->preview = std::move(preview);
  co_return erased;
}

Task<Result<Pruned>> FolderService::prune(std::string selector, bool with_copies, bool dry_run,
                                          std::string within, std::string shown) {
  KADENZA_CO_TRY(const auto turn, co_await changing_.acquire(kChangeTimeout));
  KADENZA_CO_TRY(auto found, co_await find(selector, true));
  if (!found.local && with_copies) {
    KADENZA_CO_TRY(const auto latest, co_await confirmed_reader(context_, found.listed));
    found.listed = latest;
  }
  const auto own = std::ranges::find(registry_, found.listed.id, &FolderSettings::id);
  const bool moved_away = !found.local && !Owners(context_).is_own(found.listed);
  if (restores_->membership_of(found.listed) == Reader::kRemoved) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("folder_prune_node_left",
                      "{} belongs to the node {}, which has left. If nobody will restore it from here, "
                      "“kadenza folder remove {} --forget --songs” moves its backup and songs to the trash.",
                      display_path(found.listed.root), found.listed.node, found.listed.id));
  }
  if (own == registry_.end() || moved_away || (!found.local && selector.empty())) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("folder_prune_elsewhere",
                      "Name a folder that this node reads or has read. {} belongs to the node {}.",
                      display_path(found.listed.root), found.listed.node));
  }
  if (restores_->is_writing(found.listed.id)) {
    co_return core::fail(Errc::kConflict, describe_restore(found.listed.id, *restores_->find(found.listed.id),
                                                           context_.clock.wall_now()));
  }
  if (found.local) {
    const auto scanned = co_await scan_now(found.local);
    if (!scanned) {
      co_return core::fail(
          Errc::kConflict,
          core::message("folder_prune_offline",
                        "{} Nothing was removed. If the folder is gone for good, run “kadenza folder "
                        "remove” first.",
                        scanned.error().detail));
    }
    std::multimap<std::string, library::FileSong> deleted;
    for (const auto& [path, file] : (*found.list)->known().files()) {
      if (const auto held = held_file(file); held && file.deleted) deleted.emplace(path_of_key(path), *held);
    }
    KADENZA_CO_TRY_VOID(co_await mark_lost_files(found.local->state(), std::move(deleted)));
  }
  KADENZA_CO_TRY(auto request, co_await prune_request(found.listed.id, found.listed.owner, with_copies));
  request.whole_folder = !found.local;
  request.within = std::move(within);
  request.shown = std::move(shown);
  request.dry_run = dry_run;
  co_return co_await prune_list(context_, *found.list, std::move(request));
}

}  // namespace kadenza::services::folders
