// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <type_traits>

#include <boost/asio/steady_timer.hpp>

#include "interface/progress.hpp"
#include "interface/upload/batch.hpp"

namespace kadenza::interface {

/// Whether the remaining files would get this error too: no node, no login, no space.
bool stops_batch(core::Errc code);

/// Retries the requests of a batch while its node restarts or is busy, and reloads the local token after a
/// restart. All requests share one retry period, after which the error is returned. The batch and the
/// progress display must outlive it. One thread.
class UploadRetry {
 public:
  UploadRetry(const UploadBatch& batch, Progress& progress) : batch_(batch), progress_(progress) {}

  /// `attempt` returns a Task of a Result and must outlive the call.
  template <class Attempt>
  std::invoke_result_t<const Attempt&> run(const Attempt& attempt) {
    for (;;) {
      const unsigned token_version = token_version_;
      auto result = co_await attempt();
      const core::Error* const error = result ? nullptr : &result.error();
      const bool again = co_await wait_to_retry(error, token_version);
      if (!again) co_return result;
    }
  }

  std::optional<core::Error> stopped;  ///< why the batch ends; nothing is repeated afterwards

 private:
  core::Task<bool> wait_to_retry(const core::Error* error, unsigned sent_token_version);
  bool should_retry(const core::Error& error, unsigned sent_token_version);
  void reload_tokens();

  const UploadBatch& batch_;
  Progress& progress_;
  std::optional<Progress::Clock::time_point> served_;  ///< when a node last answered, or retries began
  bool waiting_ = false;
  unsigned token_version_ = 0;
};

/// Limits how many songs of a batch are sent at once. They share the link, so each may take longer than a
/// reverse proxy allows for a request. Each time that happens, the limit is halved for the rest of the batch.
/// The batch and the progress display must outlive it. One thread.
class UploadThrottle {
 public:
  using Answer = core::Task<core::Result<middleware::UploadAnswer>>;

  UploadThrottle(const UploadBatch& batch, Progress& progress, const boost::asio::any_io_executor& executor);

  /// Repeats `attempt` while the proxy times it out. kTooLarge if it does so with nothing else being sent;
  /// other errors are those of `attempt`, which sets `began` whenever it starts to send. Both must outlive
  /// the call.
  Answer send(const std::function<Answer()>& attempt, Progress::Clock::time_point& began);

 private:
  core::Task<bool> is_timeout(const core::Error& error, core::Duration elapsed);
  void lower_limit(std::size_t limit, core::Duration elapsed);

  const UploadBatch& batch_;
  Progress& progress_;
  std::size_t limit_, active_ = 0, started_ = 0;
  std::optional<core::Duration> last_timeout_;
  boost::asio::steady_timer freed_;  ///< never expires; cancelled when an attempt ends
};

}  // namespace kadenza::interface
