// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/task.hpp"

namespace kadenza::core {

namespace detail {
Task<void> run_on(boost::asio::any_io_executor executor, std::function<void()> work);
}

/// Runs `work`, which may block, on `executor` and resumes the caller on its own executor with the result.
/// Not interruptible: a caller that is cancelled meanwhile still waits for `work` to end.
template <class Work>
Task<std::invoke_result_t<Work>> run_on(boost::asio::any_io_executor executor, Work work) {
  if constexpr (std::is_void_v<std::invoke_result_t<Work>>) {
    co_await detail::run_on(std::move(executor), std::ref(work));
  } else {
    std::optional<std::invoke_result_t<Work>> result;
    co_await detail::run_on(std::move(executor), [&result, &work] { result.emplace(work()); });
    co_return std::move(*result);
  }
}

}  // namespace kadenza::core
