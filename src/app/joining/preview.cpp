// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/joining/preview.hpp"

#include <algorithm>
#include <optional>
#include <ostream>
#include <string>
#include <system_error>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

#include "app/data_folder.hpp"
#include "app/joining/pending.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/secret_input.hpp"
#include "services/documents/document_store.hpp"
#include "services/folders/registry.hpp"
#include "services/library/local_library.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::app {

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
  using interface::printable, interface::tr, interface::trf;
  std::error_code unknown;
  if (exists(data / PendingJoin::kFile, unknown)) return true;  // the interrupted attempt has shown it
  if (!began_apart(data, before, {})) return false;
  KADENZA_TRY(const auto join, PendingJoin::plan(data, before, {}, {}));
  KADENZA_TRY(const auto folders, services::folders::load_registry(data / "folders" / "folders.json"));
  std::vector<std::string> users;
  for (const auto& [key, entry] : join.accounts.users.entries())
    users.push_back(printable(core::account_name_of(key)));
  const bool has_accounts = users.size() > 1 || !join.accounts.users.removals().empty() ||
                            !join.accounts.app_passwords.entries().empty();
  if (!contents.is_used && folders.empty() && !has_accounts) return false;

  auto console = interface::standard_console();
  console.err << tr("This node brings its library into the cluster:") << "\n  "
              << trf("Songs: {} ({})", contents.songs,
                     interface::format_bytes(static_cast<double>(contents.bytes)))
              << "\n  "
              << trf("Users, with their roles and personal data: {}",
                     fmt::format("{}", fmt::join(users, ", ")))
              << '\n';
  for (const auto& folder : folders) {
    if (!folder.removed) console.err << "  " << trf("Library folder: {}", printable(folder.path)) << '\n';
  }
  console.err << tr("All of it is copied to the other members, who can read it. This cannot be undone.")
              << '\n';
  // A background job that reads its terminal is stopped.
  const bool can_ask = console.err_is_terminal && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
  if (can_ask && !interface::confirms(console, tr("Join the cluster? [y/N] ")))
    return core::fail(core::Errc::kCancelled,
                      core::message("join_declined", "The join was cancelled. Nothing has changed."));
  return true;
}

}  // namespace kadenza::app
