// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "core/error.hpp"
#include "interface/console.hpp"
#include "interface/upload/dry_run.hpp"
#include "interface/upload/folder_scan.hpp"
#include "middleware/client.hpp"

namespace kadenza::interface {

/// Counts the outcomes of an upload and prints them, as text or as one line of JSON. One thread; the console
/// outlives it. A long JSON document is written in parts, so nothing else may use `console.out` until
/// print().
class UploadReport {
 public:
  UploadReport(Console& console, bool json) : console_(console), json_(json) {}

  void add(const std::string& path, const core::Result<middleware::UploadAnswer>& answer);
  /// `answer` is the node's response to the import of the playlist.
  void add_playlist(const std::string& path, const boost::json::object& answer);
  void warn(const std::string& path, const core::Message& warning);
  void exclude(Exclusions excluded);

  bool is_json() const { return json_; }
  /// Whether no file or folder has been added or excluded.
  bool empty() const;
  ExitCode exit_code() const;
  /// Call it at most once.
  void print() const;

  std::size_t left = 0;     ///< files without an outcome
  std::uint64_t bytes = 0;  ///< sent
  std::chrono::duration<double> time{0};
  bool verifying = false;              ///< the files may be meant to bring back lost songs
  std::optional<core::Error> stopped;  ///< why the upload ended early
  std::optional<DryRun> dry_run;       ///< if set, its albums are printed instead of the counts

 private:
  enum Outcome : std::uint8_t { kAdded, kAlreadyThere, kOtherAudio, kRefused, kUpdated, kRemoved };

  void add_json(const std::string& path, Outcome outcome,
                const core::Result<middleware::UploadAnswer>& answer);
  void add_text(const std::string& path, Outcome outcome, const middleware::UploadAnswer& answer);
  void print_text() const;
  void print_advice() const;
  void print_counts() const;
  void print_exclusions() const;
  void print_json() const;

  Console& console_;
  bool json_;
  std::array<std::size_t, 6> counts_{};  ///< by Outcome
  std::size_t total_ = 0, unsearchable_ = 0, differing_ = 0, upgradable_ = 0;
  bool tags_missing_ = false;
  Exclusions excluded_;
  std::vector<std::string> messages_;
  boost::json::array warnings_, playlists_;
  std::string json_buffer_ = R"({"files":[)";
};

}  // namespace kadenza::interface
