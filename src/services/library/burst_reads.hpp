// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <type_traits>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/blocking.hpp"
#include "core/clock.hpp"
#include "core/task.hpp"
#include "services/library/short_calls.hpp"

namespace kadenza::services::library {

/// Saves thread switches for database lookups, of which storing one song needs about ten. While they are
/// short and follow each other closely, they stay on the calling thread (docs/design/decisions/server.md).
/// That may be a network thread, so the first one after a pause goes to the pool: the disk may have to spin
/// up. Thread-safe.
class BurstReads {
 public:
  static constexpr core::Duration kPause = std::chrono::milliseconds(100);

  /// `clock` must outlive it.
  BurstReads(const core::Clock& clock, boost::asio::any_io_executor pool)
      : clock_(clock), pool_(std::move(pool)) {}

  template <class Work>
  core::Task<std::invoke_result_t<Work>> run(Work work) {
    auto measured = [this, &work] {
      auto result = calls_.run(work);
      burst_ends_ = clock_.now() + kPause;
      return result;
    };
    if (calls_.expected() && clock_.now() < burst_ends_.load()) co_return measured();
    co_return co_await core::run_on(pool_, std::move(measured));
  }

 private:
  const core::Clock& clock_;
  const boost::asio::any_io_executor pool_;
  ShortCalls calls_;
  std::atomic<core::Instant> burst_ends_{core::Instant::min()};
};

}  // namespace kadenza::services::library
