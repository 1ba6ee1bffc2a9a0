// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/task_group.hpp"

#include <exception>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include "core/log.hpp"

namespace kadenza::distributed::connectivity {
namespace {

void log_unless_cancelled(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    const auto* system = dynamic_cast<const boost::system::system_error*>(&error);
    if (system == nullptr || system->code() != boost::asio::error::operation_aborted)
      core::log::error("a connectivity task failed: {}", error.what());
  }
}

}  // namespace

TaskGroup::Handle TaskGroup::spawn(core::TaskBody body) {
  if (stopping_) return {};
  const auto signal = std::make_shared<boost::asio::cancellation_signal>();
  const auto place = running_.insert(running_.end(), signal);
  auto ended = [this, place](const std::exception_ptr& thrown) {
    if (thrown) log_unless_cancelled(thrown);
    // The signal has to outlive the frame from which this is called.
    boost::asio::post(strand_, [this, place] { running_.erase(place); });
  };
  core::spawn(strand_, std::move(body), std::move(ended), signal->slot());
  return signal;
}

void TaskGroup::cancel(const Handle& task) {
  if (const auto signal = task.lock()) signal->emit(boost::asio::cancellation_type::terminal);
}

core::Task<void> TaskGroup::stop() {
  stopping_ = true;
  while (!running_.empty()) {
    for (const auto& signal : running_) cancel(signal);
    co_await sleep_for(std::chrono::milliseconds(5));
  }
}

core::Task<void> sleep_for(std::chrono::steady_clock::duration time) {
  const auto executor = co_await boost::asio::this_coro::executor;
  boost::asio::steady_timer timer(executor, time);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

}  // namespace kadenza::distributed::connectivity
