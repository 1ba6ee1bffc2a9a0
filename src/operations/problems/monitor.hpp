// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "distributed/control/control_server.hpp"
#include "operations/doctor/doctor.hpp"
#include "operations/problems/notifier.hpp"
#include "operations/problems/problem_list.hpp"
#include "operations/storage/json_file.hpp"
#include "views/problem_source.hpp"

namespace kadenza::operations {

/// Runs the doctor's checks unattended, and owns the one list of problems that the doctor, the log, the
/// metrics, the admin page and the notifications show (docs/design/decisions/problems.md). Thread-safe. It
/// must live until stop() has completed; what the parts refer to outlives it.
///
/// A check wakes the disks of every node. So once a period it only compares Doctor::signs(), and it checks:
///
///   - one period after the start, and daily with the other maintenance;
///   - when the signs have changed, or a problem's delay has passed;
///   - after an alert, at doubling intervals, since the operator may be fixing it;
///   - every 60 periods while a backup is copying.
class ProblemMonitor final : public views::ProblemSource {
 public:
  struct Parts {
    Doctor& doctor;
    LibraryFolders& folders;
    std::filesystem::path data;
    std::vector<std::string> urls;
    OperatorVoice voice;
    core::Duration period;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
  };
  /// Reads problems.json. Blocking.
  explicit ProblemMonitor(const Parts& parts);

  /// Registers `doctor`, `safety` and `notify.test`. Call it before the control server starts.
  void add_commands(distributed::control::ControlServer& control);
  void start();
  core::Task<void> stop() { return background_.stop(); }

  core::Task<std::string> findings() override;
  core::Task<std::string> safety() override;
  std::string alerts() const override;
  std::vector<views::ProblemGauge> gauges() const override;

 private:
  struct Checked {
    NodeFacts facts;
    std::vector<Problem> problems;  ///< without those that are neither current nor alerts
    boost::json::array findings;
  };

  core::Task<boost::json::value> findings_json();
  // On the strand:
  core::Task<void> watch();
  core::Task<void> notify();
  core::Task<Checked> check();
  void note_check(const NodeFacts& facts, const ProblemList& before);
  bool is_check_due(const std::string& signs) const;
  bool is_clock_steady();
  core::Task<void> save();

  boost::json::object shown(const Problem& problem) const;

  const Parts parts_;
  core::Background background_;
  // On the strand:
  JsonFile file_;
  const boost::json::value saved_;
  ProblemList list_;
  Notifier notifier_;
  std::string signs_;                    ///< when the last unattended check began
  std::optional<core::Instant> began_;   ///< likewise
  std::optional<core::Instant> listed_;  ///< when the check began that `list_` is from
  core::Duration gap_{}, follow_up_{};   ///< the least time between checks, and the last doubling interval
  core::Instant next_check_{};
  std::int64_t checked_day_ = 0;
  int running_ = 0;
  bool is_alone_ = false;
  std::map<std::string, std::int64_t> logged_;  ///< the day on which each alert was last logged
  std::chrono::milliseconds clock_offset_;      ///< of the calendar from the monotonic clock
  core::Instant steady_from_{};

  mutable std::mutex mutex_;  // guards the one below
  std::vector<Problem> alerts_;
};

}  // namespace kadenza::operations
