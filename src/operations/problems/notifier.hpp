// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "operations/problems/notification.hpp"

namespace kadenza::operations {

/// Keeps each URL of `serve.notify` informed of the alerts. Every URL has its own record of what it was sent
/// and its own retries, so one that fails causes no duplicates at another. On one strand; `clock` outlives
/// it.
class Notifier {
 public:
  /// `saved` is what saved() returned. A failed send is retried after `retry_delay`, which doubles.
  Notifier(const std::vector<std::string>& urls, OperatorVoice voice, const core::Clock& clock,
           core::Duration retry_delay, const boost::json::value& saved);
  boost::json::value saved() const;

  /// Sends what is due. One call at a time.
  core::Task<void> deliver(std::vector<Problem> problems, bool is_alone);
  /// Sends a test message to every URL, and returns the answer of `notify.test`. kNotFound if there is none.
  core::Task<core::Result<boost::json::value>> test();
  /// Whether messages are set up and get through.
  std::vector<Finding> findings() const;

 private:
  struct Destination {
    std::string url;
    std::string name;  ///< its place and scheme, which give nothing away
    SentProblems sent;
    bool failing = false;
    core::Duration backoff{};
    core::Instant retry_at{};
  };

  const OperatorVoice voice_;
  const core::Clock& clock_;
  const core::Duration retry_delay_;
  std::vector<Destination> destinations_;
};

}  // namespace kadenza::operations
