// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <list>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>

#include "core/spawn.hpp"
#include "core/task.hpp"

namespace kadenza::distributed::connectivity {

/// Coroutines on one strand that end by themselves or are cancelled; unlike core::Background it keeps nothing
/// of those that have ended. Used on that strand only. Must live until stop() has answered.
class TaskGroup {
 public:
  using Handle = std::weak_ptr<boost::asio::cancellation_signal>;  ///< expires when its coroutine ends

  explicit TaskGroup(boost::asio::any_io_executor strand) : strand_(std::move(strand)) {}

  const boost::asio::any_io_executor& strand() const noexcept { return strand_; }
  /// After stop(), `body` is dropped.
  Handle spawn(core::TaskBody body);
  static void cancel(const Handle& task);
  /// Cancels all, and resumes when they have ended.
  core::Task<void> stop();

 private:
  const boost::asio::any_io_executor strand_;
  std::list<std::shared_ptr<boost::asio::cancellation_signal>> running_;
  bool stopping_ = false;
};

/// Throws when the coroutine is cancelled.
core::Task<void> sleep_for(std::chrono::steady_clock::duration time);

}  // namespace kadenza::distributed::connectivity
