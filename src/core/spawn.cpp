// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/spawn.hpp"

#include <exception>
#include <memory>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>
#include <boost/version.hpp>

namespace kadenza::core {
namespace {

/// In Boost 1.83, a coroutine that is cancelled before its first suspension throws out of io_context::run().
/// Boost 1.81 is not affected; every later version is treated like 1.83.
constexpr bool kEarlyCancellationEscapes = BOOST_VERSION >= 108200;

/// Holds a cancellation back from Asio until the coroutine has started.
struct CancellationGate {
  boost::asio::cancellation_signal signal;
  bool started = false;
  bool cancelled = false;
};

Task<void> run_gated(std::shared_ptr<CancellationGate> gate, TaskBody& body) {
  gate->started = true;
  if (gate->cancelled) throw boost::system::system_error(boost::asio::error::operation_aborted);
  std::exception_ptr thrown;
  try {
    co_await body();
  } catch (...) {
    thrown = std::current_exception();
  }
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace

void spawn(boost::asio::any_io_executor executor, TaskBody body, TaskEnded ended,
           boost::asio::cancellation_slot cancelled_by) {
  std::shared_ptr<CancellationGate> gate;
  if (kEarlyCancellationEscapes && cancelled_by.is_connected()) {
    gate = std::make_shared<CancellationGate>();
    cancelled_by.assign([gate](boost::asio::cancellation_type type) {
      gate->cancelled = true;
      if (gate->started) gate->signal.emit(type);
    });
    cancelled_by = gate->signal.slot();
    body = [gate, inner = std::move(body)]() mutable { return run_gated(gate, inner); };
  }
  auto finished = [gate, ended = std::move(ended)](std::exception_ptr thrown) mutable {
    if (ended) ended(std::move(thrown));
  };
  boost::asio::co_spawn(std::move(executor), std::move(body),
                        boost::asio::bind_cancellation_slot(cancelled_by, std::move(finished)));
}

void spawn(boost::asio::any_io_executor executor, Task<void> task, TaskEnded ended,
           boost::asio::cancellation_slot cancelled_by) {
  auto body = [task = std::move(task)]() mutable { return std::move(task); };
  spawn(std::move(executor), std::move(body), std::move(ended), cancelled_by);
}

}  // namespace kadenza::core
