// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/preview.hpp"

#include <algorithm>
#include <optional>
#include <system_error>

#include "interface/join_view.hpp"
#include "operations/joining/pending.hpp"
#include "operations/storage/data_folder.hpp"
#include "services/documents/document_store.hpp"
#include "services/folders/registry.hpp"
#include "services/library/local_library.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::operations {

core::Task<core::Result<LibraryContents>> contents_of(services::library::LocalLibrary& library,
                                                      std::filesystem::path data) {
  KADENZA_CO_TRY(const auto totals, co_await library.totals(core::Deadline::max()));
  KADENZA_CO_TRY(const auto shards, co_await library.rows().digests());
  const std::optional<core::DocumentId> from_start;
  KADENZA_CO_TRY(const auto documents, co_await library.documents().page(from_start, 1));
  const bool has_rows = std::ranges::any_of(shards, [](const auto& shard) { return shard.count > 0; });
  co_return LibraryContents{totals.songs, totals.bytes,
                            has_rows || !documents.empty() || has_audio_files(data)};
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
