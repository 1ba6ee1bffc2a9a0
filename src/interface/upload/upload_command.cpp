// SPDX-License-Identifier: AGPL-3.0-or-later
#include <utility>

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/upload/batch.hpp"
#include "interface/upload/playlists.hpp"
#include "interface/upload/watch.hpp"
#include "rules/ingest/encoding.hpp"

namespace kadenza::interface {

ExitCode run_upload(const CommandLine& line, Console& console, const middleware::TokenStore& tokens) {
  const UploadOptions& options = line.upload_options;
  const auto title_misused = [&] {
    return misused(console, {core::Errc::kInvalidArgument, tr("--title is the title of one file")},
                   line.client.json);
  };
  if (options.watch && !options.title.empty()) return title_misused();
  if (options.watch && options.dry_run)
    return misused(console, {core::Errc::kInvalidArgument, tr("--dry-run cannot be used with --watch.")},
                   line.client.json);
  if (!options.encoding.empty()) {
    if (const auto known = rules::ingest::check_encoding(options.encoding); !known)
      return misused(console, known.error(), line.client.json);
  }
  if (options.watch) return run_upload_watch(line, console, tokens);

  FolderScan scan(options.paths, options.exclude);
  while (!scan.done()) scan.step();
  if (!options.title.empty() && scan.files.size() > 1) return title_misused();
  UploadReport report(console, line.client.json);
  report.exclude(std::move(scan.excluded));
  if (options.dry_run) report.dry_run.emplace().playlists = scan.playlists.size();
  report.left = scan.files.size();
  report.verifying = options.verify;
  const auto ended = run_writing_client(
      line.client, tokens, console, [&](middleware::Client& client) -> core::Task<core::Result<void>> {
        const UploadBatch batch{client, tokens, options, console, report, scan.files, scan.sidecars};
        KADENZA_CO_TRY_VOID(co_await send_batch(batch));
        if (!options.dry_run) co_await sync_playlists(client, scan.playlists, report);
        co_return core::Result<void>();
      });
  if (!ended) report.stopped = ended.error();
  report.print();
  return report.exit_code();
}

}  // namespace kadenza::interface
