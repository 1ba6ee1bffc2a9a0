// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <type_traits>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/spawn.hpp"
#include "core/task.hpp"

namespace kadenza::core {

namespace detail {
Task<void> await_on(boost::asio::any_io_executor executor, TaskBody body);
}

/// Runs the coroutine that `body` makes on `executor`, mostly a strand that owns what it touches, and resumes
/// the caller on its own executor with the result. A caller that is cancelled cancels the coroutine, and
/// waits for its end.
template <class Body>
std::invoke_result_t<Body&> await_on(boost::asio::any_io_executor executor, Body body) {
  using Result = typename std::invoke_result_t<Body&>::value_type;
  if constexpr (std::is_void_v<Result>) {
    co_await detail::await_on(std::move(executor), std::move(body));
  } else {
    std::optional<Result> result;
    co_await detail::await_on(std::move(executor), [&result, body = std::move(body)]() mutable -> Task<void> {
      result.emplace(co_await body());
    });
    co_return std::move(*result);
  }
}

}  // namespace kadenza::core
