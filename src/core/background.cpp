// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/background.hpp"

#include <chrono>
#include <exception>
#include <string>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/await_on.hpp"
#include "core/log.hpp"

namespace kadenza::core {

namespace asio = boost::asio;

namespace {

constexpr auto kRestartDelay = std::chrono::seconds(1);

std::string exception_text(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    return error.what();
  }
}

Task<void> run_restarting(std::function<Task<void>()> body, const Clock& clock, Timers& timers) {
  while (true) {
    std::exception_ptr thrown;
    try {
      co_await body();
    } catch (const std::exception&) {
      thrown = std::current_exception();
    }
    const auto state = co_await asio::this_coro::cancellation_state;
    if (!thrown || state.cancelled() != asio::cancellation_type::none) co_return;
    log::error("a background loop failed and will restart: {}", exception_text(thrown));
    co_await timers.sleep_until(clock.now() + kRestartDelay);
  }
}

}  // namespace

struct Background::Running {
  asio::cancellation_signal signal;
  bool cancelled = false;
};

Background::Handle Background::spawn(TaskBody body) {
  const auto running = std::make_shared<Running>();
  asio::dispatch(strand_,
                 [this, running, task = std::move(body)]() mutable { begin(running, std::move(task)); });
  return running;
}

Background::Handle Background::spawn_restarting(std::function<Task<void>()> body, const Clock& clock,
                                                Timers& timers) {
  return spawn([loop = std::move(body), &clock, &timers] { return run_restarting(loop, clock, timers); });
}

void Background::begin(const std::shared_ptr<Running>& running, TaskBody body) {
  if (stopping_ || running->cancelled) return;
  const auto place = running_.insert(running_.end(), running);
  auto finished = [this, place, running](const std::exception_ptr& thrown) {
    running_.erase(place);
    // The signal has to outlive the frame from which this is called.
    asio::post(strand_, [running] { (void)running; });
    const bool rethrow = on_exception_ == OnException::kRethrow;
    if (stopping_) ended_.try_send(boost::system::error_code());
    if (!thrown || running->cancelled) return;
    if (rethrow) std::rethrow_exception(thrown);
    log::error("a background task failed: {}", exception_text(thrown));
  };
  core::spawn(strand_, std::move(body), std::move(finished), running->signal.slot());
}

void Background::cancel(const Handle& handle) {
  const auto running = handle.lock();
  if (!running) return;
  running->cancelled = true;
  running->signal.emit(asio::cancellation_type::terminal);
}

Task<void> Background::stop() {
  co_await await_on(strand_, [this]() -> Task<void> {
    stopping_ = true;
    const std::vector<Handle> all(running_.begin(), running_.end());
    for (const auto& handle : all) cancel(handle);
    while (!running_.empty()) co_await ended_.async_receive(asio::use_awaitable);
  });
}

}  // namespace kadenza::core
