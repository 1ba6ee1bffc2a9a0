// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/takeover.hpp"

#include <algorithm>
#include <map>
#include <sstream>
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

}  // namespace

Task<Result<file_lists::ListedFolder>> latest_reader(const Context& context, file_lists::ListedFolder own,
                                                     core::Deadline deadline) {
  const std::string prefix = "reader/", name = file_lists::index_name(own.id);
  KADENZA_CO_TRY(const auto index, co_await context.documents.read(name, deadline));
  const auto& fields = index.document.fields.entries();
  const auto own_key = prefix + std::to_string(own.epoch);
  if (own.epoch > 0 && !fields.contains(own_key)) {
    file_lists::Fields record;
    record.emplace(own_key, own.node + '\0' + own.owner + '\0' + own.root);
    KADENZA_CO_TRY_VOID(
        co_await file_lists::write_fields(context.documents, name, std::move(record), context.deadline()));
  }
  auto latest = own;
  for (const auto& [key, field] : fields) {
    const auto epoch = key.starts_with(prefix) ? file_lists::leading_number(key.substr(prefix.size())) : 0;
    if (epoch <= latest.epoch || !field.value) continue;
    latest.epoch = epoch;
    std::istringstream parts(*field.value);
    for (std::string* part : {&latest.node, &latest.owner, &latest.root}) std::getline(parts, *part, '\0');
  }
  co_return latest;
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

Task<Result<std::optional<std::string>>> taken_over_by(const FolderState& folder) {
  const Context& context = folder.context;
  KADENZA_CO_TRY(const auto listed,
                 co_await file_lists::listed_folders(context.documents, context.deadline()));
  const auto entry = std::ranges::find(listed, folder.settings.id, &file_lists::ListedFolder::id);
  if (entry == listed.end()) co_return std::nullopt;
  KADENZA_CO_TRY(const auto latest, co_await latest_reader(context, *entry, context.deadline()));
  // A name that no member has may be this node's former one.
  const auto is_reader = [&latest](const auto& member) { return member.second == latest.node; };
  const bool is_other = latest.node != context.node && std::ranges::any_of(context.members(), is_reader);
  if (!is_other && latest.epoch <= folder.settings.epoch) co_return std::nullopt;
  co_return latest.node;
}

Task<Result<void>> check_majority_online(const Context& context) {
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup, co_await context.referenced_songs.backup(no_songs));
  const auto offline = std::ranges::count(backup.nodes, false, &core::NodeHealth::counted);
  if (2 * offline <= std::ssize(backup.nodes)) co_return Result<void>();
  co_return core::fail(
      core::Errc::kUnavailable,
      core::message(
          "folder_forget_needs_nodes",
          "Too few nodes answer to rule out that another has taken this folder over, so its backup "
          "stays. Start the offline nodes, or remove the dead ones with “kadenza cluster remove”."));
}

Task<Result<file_lists::ListedFolder>> confirmed_reader(const Context& context,
                                                        file_lists::ListedFolder listed) {
  // First, or a node that returns between the two would pass both.
  const auto majority = co_await check_majority_online(context);
  KADENZA_CO_TRY(auto latest, co_await latest_reader(context, std::move(listed), context.deadline()));
  if (!majority && latest.node == context.node) co_return std::unexpected(majority.error());
  co_return latest;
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
