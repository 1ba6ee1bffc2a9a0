// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/log.hpp"
#include "core/message.hpp"

namespace kadenza::distributed::peers {

/// Records data from other nodes that this node rejects permanently. Anti-entropy offers it again in every
/// round, so a refusal is logged once, and `kadenza doctor` shows it while it recurs. Thread-safe; the clock
/// must outlive it.
class RefusalLog {
 public:
  static constexpr std::chrono::minutes kLifetime{15};  ///< many rounds
  static constexpr std::size_t kSubjectsMax = 10;       ///< further ones wait until one of these ends

  explicit RefusalLog(const core::Clock& clock) : clock_(clock) {}

  /// `subject` identifies the data; `detail` has the cause and the remedy.
  void note(const std::string& subject, core::Message detail) {
    const std::lock_guard lock(mutex_);
    std::erase_if(refusals_, [this](const auto& entry) { return entry.second.until <= clock_.now(); });
    if (!refusals_.contains(subject)) {
      if (refusals_.size() == kSubjectsMax) return;
      core::log::warn("{}", detail);
    }
    refusals_[subject] = {std::move(detail), clock_.now() + kLifetime};
  }

  std::vector<core::Message> current() const {
    const std::lock_guard lock(mutex_);
    std::vector<core::Message> details;
    for (const auto& [subject, refusal] : refusals_) {
      if (refusal.until > clock_.now()) details.push_back(refusal.detail);
    }
    return details;
  }

 private:
  struct Refusal {
    core::Message detail;
    core::Instant until;
  };

  const core::Clock& clock_;
  mutable std::mutex mutex_;  // guards the one below
  std::map<std::string, Refusal> refusals_;
};

}  // namespace kadenza::distributed::peers
