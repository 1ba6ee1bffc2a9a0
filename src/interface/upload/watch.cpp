// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/watch.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <linux/magic.h>
#include <sys/vfs.h>

#include "core/backoff.hpp"
#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/upload/batch.hpp"
#include "interface/upload/change_tracker.hpp"
#include "interface/upload/playlists.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/scanning/file_status.hpp"

namespace kadenza::interface {
namespace {

namespace asio = boost::asio;

/// False if unknown, which it always is on NFS and SMB.
bool is_open_for_writing(const std::string& path) {
  struct statfs mount {};
  const auto type = ::statfs(path.c_str(), &mount) == 0 ? static_cast<std::uint32_t>(mount.f_type) : 0U;
  const bool remote = type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC;
  return !remote && rules::scanning::has_writer(path).value_or(false);
}

class FolderWatch {
 public:
  FolderWatch(const CommandLine& line, Console& console, const middleware::TokenStore& tokens)
      : options_(line.upload_options),
        json_(line.client.json),
        console_(console),
        tokens_(tokens),
        tracker_(std::chrono::seconds(options_.settle_seconds)),
        sidecar_tracker_(std::chrono::seconds(options_.settle_seconds)),
        playlist_tracker_(std::chrono::seconds(options_.settle_seconds)),
        report_(std::in_place, console, json_) {}

  /// Ends only with an error, or by cancellation.
  core::Task<core::Result<void>> run(middleware::Client& client) {
    console_.err << tr("Watching for new and changed files. Press Ctrl-C to stop.") << '\n';
    const auto executor = co_await asio::this_coro::executor;
    for (;;) {
      const auto start = Steady::now();
      FolderScan scan(options_.paths, options_.exclude);
      while (!scan.done()) {
        scan.step();
        co_await asio::post(executor, asio::use_awaitable);
      }
      const auto files = select(scan);
      const auto scan_time = Steady::now() - start;
      if (!files.empty()) {
        const auto sent = co_await send(client, scan, files);
        if (!sent && is_fatal(sent.error())) co_return sent;
        update_backoff(sent);
      }
      co_await import_playlists(client, scan, !files.empty());
      if (!report_->empty() && (!files.empty() || report_->left == 0)) flush_report();

      const Steady::duration interval = std::chrono::milliseconds(500) * options_.settle_seconds;
      const auto delay = std::max(std::max<Steady::duration>(interval, backoff_), scan_time * kIdleFactor);
      asio::steady_timer pause(executor, delay);
      co_await pause.async_wait(asio::use_awaitable);
    }
  }

  ExitCode end(const core::Error& reason) {
    if (reason.code != core::Errc::kCancelled || report_->left > 0) report_->stopped = reason;
    if (report_->stopped || !report_->empty()) report_->print();
    return report_->stopped ? report_->exit_code() : ExitCode::kOk;
  }

 private:
  using Steady = std::chrono::steady_clock;
  /// Scanning a large or slow folder takes at most a tenth of the time.
  static constexpr int kIdleFactor = 9;
  static constexpr core::Backoff kRetry{std::chrono::seconds(1), std::chrono::seconds(30)};

  /// The paths of the audio files to send. They wait for the sidecars of their folder, and are sent again
  /// when one of those changes.
  std::set<std::string> select(FolderScan& scan) {
    const auto now = Steady::now();
    std::set<std::string_view> changed, unsettled;
    const auto settled = sidecar_tracker_.due(scan.sidecars, now);
    for (const UploadFile& sidecar : settled) {
      sidecar_tracker_.finish(sidecar.path, nullptr, now);
      changed.insert(rules::ingest::album_folder_of(sidecar.path));
    }
    for (const UploadFile& sidecar : scan.sidecars) {
      if (!sidecar_tracker_.is_finished(sidecar.path))
        unsettled.insert(rules::ingest::album_folder_of(sidecar.path));
    }
    const auto is_in = [](const std::set<std::string_view>& folders, const UploadFile& file) {
      return !folders.empty() && folders.contains(rules::ingest::album_folder_of(file.path));
    };
    for (const UploadFile& file : scan.files) {
      if (is_in(changed, file)) tracker_.reopen(file.path);
    }
    std::set<std::string> paths;
    for (UploadFile& file : tracker_.due(scan.files, now)) {
      if (!is_in(unsettled, file)) paths.insert(std::move(file.path));
    }
    report_->left = tracker_.pending();
    report_->exclude(tracker_.unreported(std::move(scan.excluded)));
    return paths;
  }

  core::Task<core::Result<void>> send(middleware::Client& client, const FolderScan& scan,
                                      const std::set<std::string>& paths) {
    std::set<std::string> open_files;
    UploadBatch batch{client, tokens_, options_, console_, *report_, scan.files, scan.sidecars};
    batch.is_selected = [&paths](const UploadFile& file) { return paths.contains(file.path); };
    batch.may_send = [&open_files](const UploadFile& file) {
      // In a long batch, the scan may be hours old.
      if (!is_open_for_writing(file.path)) return file_stamp(file.path) == file.stamp;
      open_files.insert(file.path);
      return false;
    };
    batch.on_outcome = [this](const UploadFile& file, const core::Error* refusal) {
      started_ = true;
      tracker_.finish(file.path, refusal, Steady::now());
    };
    auto sent = co_await send_batch(batch);
    for (const std::string& path : open_files) {
      if (open_files_.contains(path)) continue;
      console_.err << trf("waiting: {}: another program has the file open for writing", printable(path))
                   << '\n';
    }
    open_files_.swap(open_files);
    co_return sent;
  }

  /// Playlists wait for the songs, and are imported again when songs have arrived that they may name.
  core::Task<void> import_playlists(middleware::Client& client, const FolderScan& scan, bool songs_sent) {
    const auto now = Steady::now();
    for (const UploadFile& playlist : scan.playlists) {
      if (songs_sent) playlist_tracker_.reopen(playlist.path);
    }
    const auto due = playlist_tracker_.due(scan.playlists, now);
    if (report_->left > 0) co_return;
    co_await sync_playlists(client, due, *report_);
    for (const UploadFile& playlist : due) playlist_tracker_.finish(playlist.path, nullptr, now);
  }

  /// A login that fails later can be renewed while the command keeps running.
  bool is_fatal(const core::Error& error) const {
    return error.code == core::Errc::kCancelled ||
           (!started_ && exit_code(error.code) == ExitCode::kNotLoggedIn);
  }

  void update_backoff(const core::Result<void>& sent) {
    if (sent) {
      backoff_ = {};
      failure_.reset();
      return;
    }
    if (failure_ != sent.error().code) {
      console_.err << trf("Uploads are paused and will be retried: {}", describe(sent.error())) << '\n';
    }
    started_ = true;
    failure_ = sent.error().code;
    backoff_ = kRetry.next(backoff_);
  }

  void flush_report() {
    report_->print();
    const std::size_t left = report_->left;
    report_.emplace(console_, json_).left = left;
  }

  const UploadOptions& options_;
  bool json_;
  Console& console_;
  const middleware::TokenStore& tokens_;
  ChangeTracker tracker_, sidecar_tracker_, playlist_tracker_;
  std::optional<UploadReport> report_;  ///< always set; replaced after printing
  std::set<std::string> open_files_;
  std::optional<core::Errc> failure_;
  core::Duration backoff_{};
  bool started_ = false;  ///< past the first request
};

}  // namespace

ExitCode run_upload_watch(const CommandLine& line, Console& console, const middleware::TokenStore& tokens) {
  for (const std::string& path : line.upload_options.paths) {
    std::error_code error;
    if (std::filesystem::exists(std::filesystem::status(path, error))) continue;
    return failed(console,
                  {core::Errc::kNotFound,
                   core::message("path_unreadable", "Cannot read {}: {}.", path, error.message())},
                  line.client.json);
  }
  FolderWatch watch(line, console, tokens);
  const auto ended = run_writing_client(line.client, tokens, console,
                                        [&watch](middleware::Client& client) { return watch.run(client); });
  return watch.end(ended.error());
}

}  // namespace kadenza::interface
