// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/takeover.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/shell_word.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/scan_progress.hpp"
#include "services/folders/skipped_files.hpp"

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

/// Applies the takeovers that the index of the folder's list records.
file_lists::ListedFolder after_takeovers(file_lists::ListedFolder folder, const listeners::Document& index) {
  for (const auto& [key, field] : index.fields.entries()) {
    if (!key.starts_with(kReaderField) || !field.value) continue;
    const auto epoch = file_lists::leading_number(key.substr(kReaderField.size()));
    if (epoch <= folder.epoch) continue;
    folder.epoch = epoch;
    std::istringstream parts(*field.value);
    for (std::string* part : {&folder.node, &folder.owner, &folder.root}) std::getline(parts, *part, '\0');
  }
  return folder;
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

/// A name that no member has may be this node's former one.
bool is_other_member(const Context& context, const std::string& node) {
  const auto has_name = [&node](const auto& member) { return member.second == node; };
  return node != context.node && std::ranges::any_of(context.members(), has_name);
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
  if (own.epoch > 0 && !index.document.fields.entries().contains(own_key)) {
    file_lists::Fields record;
    record.emplace(own_key, own.node + '\0' + own.owner + '\0' + own.root);
    KADENZA_CO_TRY_VOID(
        co_await file_lists::write_fields(context.documents, name, std::move(record), context.deadline()));
  }
  co_return after_takeovers(std::move(own), index.document);
}

core::Error takeover_error(const FolderSettings& own, const std::string& node) {
  if (!own.configured) {
    return {
        core::Errc::kConflict,
        core::message("folder_read_elsewhere",
                      "The node {} has taken this folder over. Run “kadenza folder remove {}” here. To take "
                      "it back, copy that node's changes to this disk and add it again with --id.",
                      node, own.id)};
  }
  return {core::Errc::kConflict,
          core::message("folder_read_elsewhere_configured",
                        "The node {} has taken this folder over. Remove it from the setting serve.folder and "
                        "restart this node, or take it back with “kadenza folder add {} --id {}”.",
                        node, core::shell_word(own.path), own.id)};
}

Task<Result<std::optional<std::string>>> taken_over_by(const FolderState& folder, Confirmation needed) {
  const Context& context = folder.context;
  file_lists::ListedFolder own;
  own.id = folder.settings.id;
  KADENZA_CO_TRY(const auto known, co_await look_up_reader(context, std::move(own)));
  const std::string& node = known.folder.node;
  const bool is_other = is_other_member(context, node);
  if (known.is_listed && (is_other || known.folder.epoch > folder.settings.epoch)) co_return node;
  if (needed == Confirmation::kMajority && !known.has_majority) co_return no_majority();
  if (!known.has_quorum) co_return listeners::unproven();
  co_return std::nullopt;
}

Task<Result<file_lists::ListedFolder>> confirmed_reader(const Context& context,
                                                        file_lists::ListedFolder listed) {
  KADENZA_CO_TRY(const auto known, co_await look_up_reader(context, std::move(listed)));
  if (!known.has_majority && !is_other_member(context, known.folder.node)) co_return no_majority();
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
  auto read = [&folder] { return scanned_files(folder.cache); };
  KADENZA_CO_TRY(auto scanned, co_await core::run_on(context.blocking, std::move(read)));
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
