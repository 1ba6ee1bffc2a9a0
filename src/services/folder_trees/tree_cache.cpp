// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folder_trees/tree_cache.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <boost/endian/conversion.hpp>
#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/json_getters.hpp"
#include "core/sha256.hpp"
#include "core/song_editor.hpp"
#include "core/text.hpp"
#include "rules/ingest/encoding.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/file_lists/options.hpp"
#include "services/folder_trees/tree_builder.hpp"

namespace kadenza::services::folder_trees {
namespace {

using core::Result;
using core::Task;

/// A result that is older than the first is refreshed in the background. After the second, callers wait.
constexpr auto kRefreshAfter = std::chrono::seconds(10), kStaleAfter = std::chrono::seconds(25);
/// How long they wait if there is an earlier result.
constexpr auto kStaleWait = std::chrono::seconds(8);
/// In case the owner's node stopped between writing a shard and touching the index.
constexpr auto kRereadAfter = std::chrono::minutes(5);
constexpr auto kReadTimeout = std::chrono::minutes(10);

std::string folder_name(const file_lists::ListedFolder& listed, std::string label) {
  std::ranges::replace_if(
      label, [](unsigned char byte) { return byte < ' '; }, ' ');
  label = std::string(core::trimmed(label));
  if (const auto owner = core::owner_name(listed.owner); label.empty())
    label = owner == listed.node ? listed.node : fmt::format("{} ({})", owner, listed.node);
  core::truncate_utf8(label, file_lists::kLabelBytesMax);
  return rules::ingest::decode_legacy(label, std::string(rules::ingest::kUtf8Encoding));
}

}  // namespace

std::uint32_t folder_number(const std::string& id) {
  constexpr std::uint32_t kNumbers = 2'000'000'000;
  return core::kFolderNumberMin + boost::endian::load_big_u32(core::sha256(id).bytes.data()) % kNumbers;
}

struct TreeCache::Folder {
  std::string id;
  core::BrowsableFolder shown;
  Refresh refresh;
  std::shared_ptr<const Layout> layout;
  crdt::LwwMap index;  ///< as it was before `layout` was read
  core::Instant read{};
  bool is_complete = false;
  std::shared_ptr<const core::FolderTree> tree;
  std::optional<std::uint64_t> catalogue_version;  ///< of `tree`; none if it must be built again
};

TreeCache::TreeCache(Parts parts)
    : parts_(std::move(parts)),
      background_(parts_.strand, core::Background::OnException::kLog),
      refreshed_(parts_.strand, parts_.timers) {}

/// The work outlasts the request that began it, so that a retry finds the result.
Task<Result<void>> TreeCache::keep_fresh(Refresh& refresh, Work work, core::Deadline deadline) {
  const auto now = parts_.clock.now();
  const auto is_within = [&](core::Duration age) { return refresh.ended && now - *refresh.ended < age; };
  if (!is_within(kRefreshAfter) && !std::exchange(refresh.running, true)) {
    background_.spawn([this, &refresh, work = std::move(work)]() -> Task<void> {
      const auto done = co_await work();
      refresh.running = false;
      refresh.error = done ? std::nullopt : std::optional(done.error());
      if (done) refresh.ended = parts_.clock.now();
      refreshed_.raise();
    });
  }
  if (is_within(kStaleAfter)) co_return Result<void>();
  if (refresh.ended) deadline = std::min<core::Deadline>(deadline, now + kStaleWait);
  while (refresh.running && parts_.clock.now() < deadline)
    co_await refreshed_.wait(refreshed_.count(), deadline);
  if (refresh.ended) co_return Result<void>();
  if (!refresh.running && refresh.error) co_return std::unexpected(*refresh.error);
  co_return core::fail(
      core::Errc::kUnavailable,
      core::message("directories_loading", "This node is still reading the folders. Try again in a moment."));
}

Task<Result<void>> TreeCache::keep_folders_fresh(core::Deadline deadline) {
  Work work = [this] { return read_folders(); };
  return keep_fresh(folders_refresh_, std::move(work), deadline);
}

Task<Result<void>> TreeCache::read_folders() {
  const auto deadline = parts_.clock.now() + kReadTimeout;
  KADENZA_CO_TRY(const auto all, co_await file_lists::listed_folders(parts_.documents, deadline, true));
  if (all.empty() && !folders_.empty()) {
    // A node without replicas reads an empty list while it is cut off.
    const auto proven = co_await file_lists::listed_folders(parts_.documents, deadline, false);
    if (!proven || !proven->empty()) co_return Result<void>();
  }
  std::map<std::uint32_t, std::shared_ptr<Folder>> browsable;
  std::multiset<std::string> names;
  for (const auto& listed : all) {
    if (!parts_.is_member(listed.node)) continue;
    KADENZA_CO_TRY(const auto index,
                   co_await parts_.documents.read(file_lists::index_name(listed.id), deadline));
    const auto options = file_lists::options_in(index.document);
    if (!core::json_flag(options, "browsable") || core::json_flag(options, "removed")) continue;
    core::BrowsableFolder shown{folder_number(listed.id),
                                folder_name(listed, core::json_text(options, "label"))};
    if (const auto copies = names.count(*names.insert(shown.name)); copies > 1)
      shown.name += fmt::format(" {}", copies);
    auto& folder = browsable[shown.number];
    if (const auto old = folders_.find(shown.number); old != folders_.end() && old->second->shown == shown) {
      folder = old->second;
    } else {
      folder = std::make_shared<Folder>();
      folder->id = listed.id;
      folder->shown = std::move(shown);
    }
    if (browsable.size() == core::kBrowsableFoldersMax) break;
  }
  folders_ = std::move(browsable);
  co_return Result<void>();
}

Task<Result<void>> TreeCache::read_tree(std::shared_ptr<Folder> folder) {
  const auto now = parts_.clock.now();
  const auto deadline = now + kReadTimeout;
  KADENZA_CO_TRY(auto index, co_await parts_.documents.read(file_lists::index_name(folder->id), deadline));
  const bool may_be_completed = !folder->is_complete && index.complete;
  if (!folder->layout || may_be_completed || folder->index != index.document.fields ||
      now - folder->read > kRereadAfter) {
    LayoutBuilder files;
    file_lists::FileVisitor add = std::bind_front(&LayoutBuilder::add, &files);
    KADENZA_CO_TRY(folder->is_complete,
                   co_await file_lists::visit_files(parts_.documents, folder->id, std::move(add), deadline));
    const auto encoding = core::json_text(file_lists::options_in(index.document), "encoding");
    folder->layout = co_await core::run_on(
        parts_.blocking, [&] { return std::make_shared<const Layout>(std::move(files).finish(encoding)); });
    folder->index = std::move(index.document.fields);
    folder->read = now;
    folder->catalogue_version.reset();
  }

  KADENZA_CO_TRY(const auto totals, co_await parts_.library.totals(deadline));
  if (folder->catalogue_version == totals.version) co_return Result<void>();
  TreeBuilder builder(folder->layout);
  bool lacks_songs = false;
  for (auto wanted = builder.wanted(); !wanted.empty(); wanted = builder.wanted()) {
    core::LookupRequest request;
    request.songs = std::move(wanted);
    request.best_effort = lacks_songs;
    auto looked_up = co_await parts_.library.lookup(request, deadline);
    if (!looked_up && looked_up.error().code == core::Errc::kUnavailable) {  // the catalogue is catching up
      request.best_effort = lacks_songs = true;
      looked_up = co_await parts_.library.lookup(request, deadline);
    }
    KADENZA_CO_TRY(const auto found, std::move(looked_up));
    co_await core::run_on(parts_.blocking, [&] { builder.add(found.songs); });
  }
  auto tree = co_await core::run_on(
      parts_.blocking, [&] { return std::make_shared<core::FolderTree>(std::move(builder).finish()); });
  tree->folder = folder->shown;
  tree->built = parts_.clock.wall_now();
  tree->partial = !folder->is_complete || lacks_songs;
  folder->tree = std::move(tree);
  if (!lacks_songs) folder->catalogue_version = totals.version;
  co_return Result<void>();
}

Task<Result<std::vector<core::BrowsableFolder>>> TreeCache::folders(core::Deadline deadline) {
  return core::await_on(
      parts_.strand, [this, deadline]() -> Task<Result<std::vector<core::BrowsableFolder>>> {
        KADENZA_CO_TRY_VOID(co_await keep_folders_fresh(deadline));
        std::vector<core::BrowsableFolder> shown;
        shown.reserve(folders_.size());
        for (const auto& entry : folders_) shown.push_back(entry.second->shown);
        std::ranges::stable_sort(shown, {}, [](const auto& one) { return core::lower_ascii(one.name); });
        co_return shown;
      });
}

Task<Result<std::shared_ptr<const core::FolderTree>>> TreeCache::tree(std::uint32_t number,
                                                                      core::Deadline deadline) {
  return core::await_on(
      parts_.strand, [this, number, deadline]() -> Task<Result<std::shared_ptr<const core::FolderTree>>> {
        KADENZA_CO_TRY_VOID(co_await keep_folders_fresh(deadline));
        const auto found = folders_.find(number);
        if (found == folders_.end()) {
          // Only a complete list proves that the folder is gone.
          KADENZA_CO_TRY_VOID(co_await file_lists::listed_folders(parts_.documents, deadline, false));
          co_return core::no_such_directory();
        }
        const auto folder = found->second;
        Work work = [this, folder] { return read_tree(folder); };
        KADENZA_CO_TRY_VOID(co_await keep_fresh(folder->refresh, std::move(work), deadline));
        co_return folder->tree;
      });
}

}  // namespace kadenza::services::folder_trees
