// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/experimental/channel.hpp>

#include "core/clock.hpp"
#include "core/spawn.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"

namespace kadenza::core {

/// Coroutines that run until they end, are cancelled or are stopped together. They run on the strand that it
/// is given; its functions may be called on any thread unless noted. Must live until stop() has answered.
class Background {
  struct Running;

 public:
  using Handle = std::weak_ptr<Running>;  ///< expires when its coroutine has ended

  /// What happens to an exception that ends a coroutine which was not cancelled.
  enum class OnException : std::uint8_t {
    kRethrow,  ///< to whoever runs the strand, which ends the process
    kLog,      ///< for work on behalf of one connection
  };

  explicit Background(boost::asio::any_io_executor strand, OnException on_exception = OnException::kRethrow)
      : strand_(std::move(strand)), on_exception_(on_exception), ended_(strand_, 1) {}

  const boost::asio::any_io_executor& strand() const noexcept { return strand_; }

  /// After stop(), `body` is dropped.
  Handle spawn(TaskBody body);
  /// The same, but when `body` throws, that is logged and it starts again a second later.
  Handle spawn_restarting(std::function<Task<void>()> body, const Clock& clock, Timers& timers);
  /// On the strand.
  static void cancel(const Handle& handle);
  /// Cancels all, and resumes when they have ended. Once.
  Task<void> stop();

 private:
  void begin(const std::shared_ptr<Running>& running, TaskBody body);

  const boost::asio::any_io_executor strand_;
  const OnException on_exception_;
  // On the strand:
  std::list<std::shared_ptr<Running>> running_;
  bool stopping_ = false;
  boost::asio::experimental::channel<void(boost::system::error_code)> ended_;
};

}  // namespace kadenza::core
