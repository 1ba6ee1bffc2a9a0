// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/preview.hpp"

#include <algorithm>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "interface/join_view.hpp"
#include "operations/joining/pending.hpp"
#include "operations/storage/data_folder.hpp"
#include "services/documents/document_store.hpp"
#include "services/folders/registry.hpp"
#include "services/library/local_library.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::operations {
namespace {

core::Task<core::Result<bool>> has_holds_or_removals(services::library::RowStore& store) {
  constexpr std::size_t kRowsPerRead = 100;
  const auto counts = [](const core::Song& row) { return row.removed || core::Hold::of(row).has_value(); };
  for (std::uint32_t shard = 0; shard < services::catalogue::kShards; ++shard) {
    for (core::SongId after;;) {
      KADENZA_CO_TRY(const auto versions, co_await store.versions(shard, after, kRowsPerRead));
      if (versions.empty()) break;
      after = versions.back().id;
      std::vector<core::SongId> ids(versions.size());
      std::ranges::transform(versions, ids.begin(), &services::catalogue::RowVersion::id);
      KADENZA_CO_TRY(const auto rows, co_await store.rows(std::move(ids)));
      if (std::ranges::any_of(rows, counts)) co_return true;
    }
  }
  co_return false;
}

}  // namespace

core::Task<core::Result<LibraryContents>> contents_of(services::library::LocalLibrary& library,
                                                      std::filesystem::path data) {
  KADENZA_CO_TRY(const auto totals, co_await library.totals(core::Deadline::max()));
  KADENZA_CO_TRY(const auto shards, co_await library.rows().digests());
  const std::optional<core::DocumentId> from_start;
  KADENZA_CO_TRY(const auto documents, co_await library.documents().page(from_start, 1));
  const bool has_rows = std::ranges::any_of(shards, [](const auto& shard) { return shard.count > 0; });
  KADENZA_CO_TRY(const bool needs_holds, co_await has_holds_or_removals(library.rows()));
  co_return LibraryContents{totals.songs, totals.bytes,
                            has_rows || !documents.empty() || has_audio_files(data), needs_holds};
}

core::Result<bool> preview_join(const std::filesystem::path& data, const SavedDocument& before,
                                const LibraryContents& contents) {
  std::error_code unknown;
  if (exists(data / PendingJoin::kFile, unknown)) return true;  // the interrupted attempt has shown it
  if (!began_apart(data, before, {})) return false;
  KADENZA_TRY(const auto join, PendingJoin::plan(data, before, {}, {}));
  KADENZA_TRY(const auto folders, services::folders::load_registry(data / "folders" / "folders.json"));
  interface::JoiningLibrary library {
    contents.songs, contents.bytes
  };
  for (const auto& [key, entry] : join.accounts.users.entries())
    library.users.emplace_back(core::account_name_of(key));
  for (const auto& folder : folders) {
    if (!folder.removed) library.folders.push_back(folder.path);
  }
  const bool has_accounts = library.users.size() > 1 || !join.accounts.users.removals().empty() ||
                            !join.accounts.app_passwords.entries().empty();
  if (!contents.is_used && folders.empty() && !has_accounts) return false;
  if (!interface::confirm_join(library))
    return core::fail(core::Errc::kCancelled,
                      core::message("join_declined", "The join was cancelled. Nothing has changed."));
  return true;
}

}  // namespace kadenza::operations
