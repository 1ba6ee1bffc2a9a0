// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "core/background.hpp"
#include "services/folders/changes/old_tags.hpp"
#include "services/folders/folder_state.hpp"
#include "services/folders/scanning/scan.hpp"
#include "services/folders/status/folder_status.hpp"

namespace kadenza::services::folders {

/// What a folder is doing. Cheap to get.
struct FolderProgress {
  enum class State : std::uint8_t { kIdle, kScanning, kOffline, kWaiting };

  FolderSettings settings;
  State state = State::kScanning;
  std::optional<core::Message> problem;  ///< of kOffline and kWaiting
  std::vector<core::Message> warnings;
  bool watching = false;
  std::uint64_t unreadable = 0;                ///< directories and links whose files the scans cannot see
  std::uint64_t requested = 0, completed = 0;  ///< scans that somebody asked for
  std::uint64_t changing_scans = 0;            ///< scans that found a new, moved or changed file
  /// Counts the scans that found damage, other audio or a deletion, and the starts and ends of large backups.
  std::uint64_t notable_events = 0;
  std::optional<core::WallTime> last_scan;
  ScanCounts counts;
  ScanCounts completed_counts;  ///< of the last scan that somebody asked for
};

/// Schedules the scans of one library folder and owns its FolderState. It scans at start, on request, after
/// inotify events and periodically, and retries while the folder is offline or the library cannot accept its
/// files. Between scans it creates the holds of listed files. Failures appear in progress(). Runs on the
/// context's strand. Do not destroy it before stop() has completed.
class Folder {
 public:
  Folder(const Context& context, const FolderSettings& settings);

  void start();
  core::Task<void> stop();

  /// Returns a ticket. FolderProgress::completed reaches it once a scan that began after this call has ended.
  std::uint64_t request_scan(bool full, bool release_copies);
  /// Has a scan read this file soon, even if its stamp is unchanged.
  void read_again(const std::string& path);
  FolderProgress progress() const;
  core::Task<core::Result<FolderCoverage>> coverage(bool with_files);
  FolderState& state() { return state_; }
  OldTags& old_tags() { return old_tags_; }

 private:
  core::Task<void> run();
  core::Task<void> scan_once();
  core::Task<core::Result<ScanOutcome>> scan_as_owner(ScanRequest request);
  core::Task<void> hold_files();
  core::Task<core::Result<void>> release_copies();
  core::Task<void> scrub();
  core::Task<void> review();
  core::Task<core::Result<void>> review_once();
  core::Task<void> follow_events();
  core::Task<void> sample_backup();
  core::Task<bool> has_caught_up();
  bool is_idle() const;
  void take_events();
  void scan_by(core::Instant when);
  core::Duration scan_period() const;
  std::vector<library::FileSong> present_songs();

  const Context& context_;
  FolderState state_;
  core::Background background_;
  boost::asio::steady_timer wake_;
  FolderProgress progress_;
  ScanRequest next_;
  bool release_ = false, scanning_ = false, sampling_ = false, references_checked_ = false;
  core::Instant due_{}, periodic_{};             ///< of `next_`, and of the next scan of everything
  core::Instant holds_checked_{}, holds_due_{};  ///< the last and the next check that every file has its hold
  core::Duration backoff_{};
  CoverageCounter counter_{state_};
  OldTags old_tags_{state_};
};

/// The folder's account; kInvalidArgument if it may not add songs.
core::Result<core::Principal> folder_owner(const Context& context, const std::string& owner);

}  // namespace kadenza::services::folders
