// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/takeover/takeover.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/shell_word.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/scanning/scan_progress.hpp"
#include "services/folders/scanning/skipped_files.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/takeover/owner_changes.hpp"
#include "services/folders/takeover/owners.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr std::string_view kReaderField = "reader/";

struct ScannedFile {
  rules::ingest::FileStamp stamp;
  bool has_entry = false, matches_entry = false;
};

/// By path. Blocking.
Result<std::map<std::string, ScannedFile>> scanned_files(ScanCache& cache) {
  using enum SeenFile::Result;
  std::map<std::string, ScannedFile> scanned;
  for (const auto result : {kSong, kListed, kOpenPlaylist, kRefused}) {
    KADENZA_TRY(const auto files, cache.files_with(result));
    for (const SeenFile& file : files) scanned[file.path].stamp = file.stamp;
  }
  return scanned;
}

/// The folder as each of its recorded readers had it, by epoch.
std::map<std::uint64_t, file_lists::ListedFolder> readers_in(const std::string& id,
                                                             const listeners::Document& index) {
  std::map<std::uint64_t, file_lists::ListedFolder> readers;
  for (const auto& [key, field] : index.fields.entries()) {
    if (!key.starts_with(kReaderField) || !field.value) continue;
    const auto epoch = file_lists::leading_number(key.substr(kReaderField.size()));
    file_lists::ListedFolder& folder = readers[epoch];
    folder.id = id;
    folder.epoch = epoch;
    std::string node;
    std::istringstream parts(*field.value);
    for (std::string* part : {&folder.node, &folder.owner, &folder.root, &node})
      std::getline(parts, *part, '\0');
    folder.node_id = core::NodeId::parse(node);
  }
  return readers;
}

Task<Result<void>> record_reader(const Context& context, const file_lists::ListedFolder& reader) {
  file_lists::Fields record;
  record.emplace(std::string(kReaderField) + std::to_string(reader.epoch),
                 reader.node + '\0' + reader.owner + '\0' + reader.root + '\0' +
                     (reader.node_id ? reader.node_id->text() : ""));
  return file_lists::write_fields(context.documents, file_lists::index_name(reader.id), std::move(record),
                                  context.deadline());
}

struct KnownReader {
  file_lists::ListedFolder folder;
  bool is_listed = false;
  bool has_quorum = true, has_majority = true;
};

/// One node of a pair may take a folder over alone, and a quorum read on the other misses that until repair
/// has run. So the nodes that count towards the majority are those whose copies were read here.
Task<Result<KnownReader>> look_up_reader(const Context& context, file_lists::ListedFolder folder) {
  const auto folders_name = file_lists::folders_name(), index_name = file_lists::index_name(folder.id);
  KADENZA_CO_TRY(auto folders, co_await context.documents.read(folders_name, context.deadline()));
  KADENZA_CO_TRY(auto index, co_await context.documents.read(index_name, context.deadline()));
  KnownReader known;
  known.has_quorum = folders.complete;
  if (context.read_majority) {
    const auto remote_folders = co_await context.read_majority(folders_name, context.deadline());
    const auto remote_index = co_await context.read_majority(index_name, context.deadline());
    folders.document.merge(remote_folders.document);
    index.document.merge(remote_index.document);
    known.has_majority = remote_folders.complete && remote_index.complete;
  }
  const auto listed = file_lists::folders_in(folders.document);
  const auto entry = std::ranges::find(listed, folder.id, &file_lists::ListedFolder::id);
  known.is_listed = entry != listed.end();
  known.folder = after_takeovers(known.is_listed ? *entry : folder, index.document);
  co_return known;
}

bool is_other_member(const Context& context, const file_lists::ListedFolder& folder) {
  return Owners(context).node_of(folder) == library::FolderNode::kOtherMember;
}

/// Among the readers that are still members. An epoch is the time of its takeover.
Task<Result<FolderTenure>> read_tenure(const Context& context, std::string id) {
  KADENZA_CO_TRY(const auto index,
                 co_await context.documents.read(file_lists::index_name(id), context.deadline()));
  const Owners owners(context);
  FolderTenure tenure;
  bool has_other = false;
  for (const auto& [epoch, reader] : readers_in(id, index.document)) {
    if (owners.node_of(reader) == library::FolderNode::kLeft) continue;
    const bool is_own = owners.is_own(reader);
    (is_own ? tenure.taken : tenure.lost) = core::WallTime(std::chrono::milliseconds(epoch));
    has_other = has_other || !is_own;
    tenure.is_first = tenure.is_first || !has_other;
  }
  co_return tenure;
}

/// The keys of the entries that belong to other members.
std::vector<std::string> keys_of_others(const FileOwners& owners, const rules::ingest::KnownFiles& known) {
  std::vector<std::string> keys;
  for (const auto& [key, file] : known.files()) {
    if (has_hold(key) && owners.other_owner(file)) keys.push_back(key);
  }
  return keys;
}

OwnedEntry owned_entry(const FileOwners& owners, const rules::ingest::KnownFiles& known,
                       const std::string& key) {
  using enum OwnedEntry::Kind;
  const auto is_own = [&](const std::string& one) { return !owners.other_owner(*known.find(one)); };
  const std::string path(path_of_key(key));
  const auto displaced_kind = is_original(key) ? kOriginal : kSongOnly;
  return {.kind = is_displaced(key) ? displaced_kind : kPath,
          .is_own = is_own(key),
          .arrived = known.find(key)->arrival(),
          .ended = known.find(key)->until,
          .path_is_others = known.find(path) != nullptr && !is_own(path),
          .has_own_original = std::ranges::any_of(originals_of(known, path), is_own)};
}

void set_reader(SharedFileList& list, const std::string& key, std::uint64_t reader) {
  auto marked = *list->known().find(key);
  marked.reader = reader;
  list->put(key, std::move(marked));
}

/// Swaps an original with the entry of its path.
void reinstate_original(SharedFileList& list, const std::string& key) {
  const std::string path(path_of_key(key));
  const auto* current = list->known().find(path);
  if (const auto held = current != nullptr ? held_file(*current) : std::nullopt) {
    auto displaced = *current;
    displaced.deleted = true;
    list->put(original_key(path, core::Hold{held->id, list->id()}.id(held->audio)), std::move(displaced));
  }
  list->put(path, *list->known().find(key));
  list->erase(key);
}

std::unexpected<core::Error> no_majority() {
  return core::fail(
      core::Errc::kUnavailable,
      core::message(
          "folder_forget_needs_nodes",
          "Too few nodes answer to rule out that another has taken this folder over, so its backup "
          "stays. Start the offline nodes, or remove the dead ones with “kadenza cluster remove”."));
}

}  // namespace

Task<Result<file_lists::ListedFolder>> latest_reader(const Context& context, file_lists::ListedFolder own,
                                                     core::Deadline deadline) {
  const std::string name = file_lists::index_name(own.id);
  KADENZA_CO_TRY(const auto index, co_await context.documents.read(name, deadline));
  const auto own_key = std::string(kReaderField) + std::to_string(own.epoch);
  if (own.epoch > 0 && !index.document.fields.entries().contains(own_key))
    KADENZA_CO_TRY_VOID(co_await record_reader(context, own));
  co_return after_takeovers(std::move(own), index.document);
}

file_lists::ListedFolder after_takeovers(file_lists::ListedFolder folder, const listeners::Document& index) {
  const auto readers = readers_in(folder.id, index);
  if (!readers.empty() && readers.rbegin()->first > folder.epoch) folder = readers.rbegin()->second;
  return folder;
}

Task<Result<std::map<std::uint64_t, std::string>>> read_reader_names(const Context& context, std::string id) {
  KADENZA_CO_TRY(const auto index,
                 co_await context.documents.read(file_lists::index_name(id), context.deadline()));
  std::map<std::uint64_t, std::string> names;
  for (const auto& [epoch, reader] : readers_in(id, index.document)) {
    if (reader.node_id) names[reader_key(reader.node_id)] = reader.node;
  }
  co_return names;
}

Task<Result<void>> note_former_reader(const Context& context, SharedFileList& list,
                                      file_lists::ListedFolder former) {
  if (!is_other_member(context, former)) co_return Result<void>();
  const FileOwners owners(context, list);
  former.node_id = owners.member_of(former);
  for (const auto& [key, file] : list->known().files()) {
    if (file.reader != reader_key(context.self))
      set_reader(list, key, reader_key(owners.other_owner(file).value_or(*former.node_id)));
  }
  KADENZA_CO_TRY_VOID(co_await list.save());
  co_return co_await record_reader(context, former);
}

Task<Result<void>> reclaim_files(const Context& context, SharedFileList& list) {
  const FileOwners owners(context, list);
  const auto& known = list->known();
  if (keys_of_others(owners, known).empty()) co_return Result<void>();
  KADENZA_CO_TRY(const auto tenure, co_await read_tenure(context, list->id()));
  if (!tenure.is_first) co_return Result<void>();
  for (const std::string& key : keys_of_others(owners, known)) {
    if (is_reclaimed(owned_entry(owners, known, key), tenure))
      set_reader(list, key, reader_key(context.self));
  }
  co_return co_await list.save();
}

Task<Result<void>> return_files(const Context& context, SharedFileList& list) {
  const FileOwners owners(context, list);
  const auto& known = list->known();
  if (keys_of_others(owners, known).empty()) co_return Result<void>();
  KADENZA_CO_TRY(const auto tenure, co_await read_tenure(context, list->id()));
  auto keys = keys_of_others(owners, known);
  if (keys.empty()) co_return Result<void>();
  std::ranges::sort(keys, std::greater(),
                    [&known](const std::string& key) { return known.find(key)->until; });
  // The latest first: of a path's originals, that one is reinstated, and its owner is the former reader.
  const auto former = known.find(keys.front())->reader;
  for (const std::string& key : keys) {
    if (is_reinstated(owned_entry(owners, known, key), tenure)) reinstate_original(list, key);
  }
  for (const auto& entry : known.files()) {
    if (is_returned(owned_entry(owners, known, entry.first), tenure)) set_reader(list, entry.first, former);
  }
  co_return co_await list.save();
}

Task<Result<void>> hand_back(const Context& context, file_lists::ListedFolder folder, core::NodeId to) {
  KADENZA_CO_TRY(const auto index,
                 co_await context.documents.read(file_lists::index_name(folder.id), context.deadline()));
  const auto epoch = after_takeovers(folder, index.document).epoch + 1;
  for (const auto& reader : readers_in(folder.id, index.document)) {
    if (Owners(context).member_of(reader.second) == to) folder = reader.second;
  }
  folder.node = context.members()[to];
  folder.node_id = to;
  folder.epoch = epoch;
  KADENZA_CO_TRY_VOID(co_await record_reader(context, folder));
  co_return co_await file_lists::list_folder(context.documents, std::move(folder), context.deadline());
}

core::Error takeover_error(const Context& context, const FolderSettings& own,
                           const file_lists::ListedFolder& reader) {
  const std::string& node = reader.node;
  if (reader.node_id && reader.node_id == context.self) {
    return {core::Errc::kConflict,
            core::message(
                "folder_read_elsewhere_returned",
                "Another node took this folder over and then gave it up, so its backup may lack files. To "
                "back it up again, run “kadenza folder add {} --id {}”.",
                core::shell_word(own.path), own.id)};
  }
  if (!own.configured) {
    return {core::Errc::kConflict,
            core::message(
                "folder_read_elsewhere",
                "The node {} has taken this folder over, so this disk is no longer backed up. If the folder "
                "has moved there, run “kadenza folder remove {}” here. Otherwise take it back with “kadenza "
                "folder add {} --id {}”.",
                node, own.id, core::shell_word(own.path), own.id)};
  }
  return {core::Errc::kConflict,
          core::message("folder_read_elsewhere_configured",
                        "The node {} has taken this folder over. Remove it from the setting serve.folder and "
                        "restart this node, or take it back with “kadenza folder add {} --id {}”.",
                        node, core::shell_word(own.path), own.id)};
}

Task<Result<std::optional<file_lists::ListedFolder>>> taken_over_by(const FolderState& folder,
                                                                    Confirmation needed) {
  const Context& context = folder.context;
  file_lists::ListedFolder own;
  own.id = folder.settings.id;
  KADENZA_CO_TRY(const auto known, co_await look_up_reader(context, std::move(own)));
  const bool is_other = is_other_member(context, known.folder);
  if (known.is_listed && (is_other || known.folder.epoch > folder.settings.epoch)) co_return known.folder;
  if (needed == Confirmation::kMajority && !known.has_majority) co_return no_majority();
  if (!known.has_quorum) co_return listeners::unproven();
  co_return std::nullopt;
}

Task<Result<file_lists::ListedFolder>> confirmed_reader(const Context& context,
                                                        file_lists::ListedFolder listed) {
  KADENZA_CO_TRY(const auto known, co_await look_up_reader(context, std::move(listed)));
  if (!known.has_majority && !is_other_member(context, known.folder)) co_return no_majority();
  co_return known.folder;
}

Task<bool> may_list_again(FolderState& folder, std::string path) {
  const Context& context = folder.context;
  const auto opened = co_await context.referenced_songs.open(folder.file(path), folder.settings.owner,
                                                             context.clock.now() + kFileTimeout);
  if (!opened) co_return false;
  const auto hash = (*opened)->audio();
  const std::string document(kErasedDocument);
  const auto erased = co_await context.documents.read(document, context.deadline());
  if (!erased || !erased->complete || erased->document.fields.entries().contains(hash.text()))
    co_return false;
  // That document has a size limit, but an erasure also expires the hold.
  const auto is_kept = [&folder](const core::Song& row) {
    const auto hold = core::Hold::of(row);
    return hold && hold->folder == folder.settings.id && !core::is_expired(row);
  };
  const auto rows = co_await context.referenced_songs.rows_with(hash);
  co_return rows.has_value() && std::ranges::any_of(*rows, is_kept);
}

Task<Result<std::vector<std::string>>> files_to_list_again(FolderState& folder) {
  const Context& context = folder.context;
  KADENZA_CO_TRY(auto scanned,
                 co_await core::run_on(context.blocking, [&folder] { return scanned_files(folder.cache); }));
  file_lists::FileVisitor compare = [&scanned](const std::string& path,
                                               const rules::ingest::KnownFile& entry) {
    const auto found = scanned.find(path);
    if (found == scanned.end()) return;
    ScannedFile& file = found->second;
    const auto& listed = entry.suspect && entry.suspect->has_good_copy ? entry.suspect->stamp : entry.stamp;
    file.has_entry = true;
    file.matches_entry =
        !entry.deleted && listed.size == file.stamp.size && listed.modified_ns == file.stamp.modified_ns;
  };
  KADENZA_CO_TRY(const bool complete,
                 co_await file_lists::visit_files(context.documents, folder.settings.id, std::move(compare),
                                                  context.deadline()));
  if (!complete) co_return incomplete_list();
  std::vector<std::string> paths;
  for (const auto& file : scanned) {
    bool wanted = !file.second.matches_entry;
    if (!file.second.has_entry) wanted = co_await may_list_again(folder, file.first);
    if (wanted) paths.push_back(file.first);
  }
  if (!paths.empty()) folder.list.invalidate();
  co_return paths;
}

}  // namespace kadenza::services::folders
