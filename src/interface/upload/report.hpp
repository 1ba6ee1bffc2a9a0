// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "interface/console.hpp"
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
  void exclude(Exclusions excluded);

  /// Whether no file or folder has been added or excluded.
  bool empty() const;
  ExitCode exit_code() const;
  /// Once.
  void print() const;

  std::size_t left = 0;     ///< files without an outcome
  std::uint64_t bytes = 0;  ///< sent
  std::chrono::duration<double> time{0};
  std::optional<core::Error> stopped;  ///< why the upload ended early

 private:
  enum Outcome : std::uint8_t { kAdded, kAlreadyThere, kOtherAudio, kRefused };

  void add_json(const std::string& path, Outcome outcome,
                const core::Result<middleware::UploadAnswer>& answer);
  void print_text() const;
  void print_exclusions() const;
  void print_json() const;

  Console& console_;
  bool json_;
  std::array<std::size_t, 4> counts_{};  ///< by Outcome
  std::size_t total_ = 0, unsearchable_ = 0;
  bool tags_missing_ = false;
  Exclusions excluded_;
  std::vector<std::string> messages_;
  std::string json_buffer_ = R"({"files":[)";
};

}  // namespace kadenza::interface
