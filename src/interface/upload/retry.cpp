// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/retry.hpp"

#include <chrono>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "interface/i18n.hpp"
#include "interface/upload/upload_options.hpp"

namespace kadenza::interface {
namespace {

/// Long enough for a node's restart, a dropped link, or other uploads that take all slots.
constexpr std::chrono::minutes kUploadRetryPeriod{5};
constexpr std::chrono::seconds kUploadRetryDelay{1};

bool is_transient(core::Errc code) {
  return code == core::Errc::kUnavailable || code == core::Errc::kDeadlineExceeded ||
         code == core::Errc::kTooManyRequests;
}

}  // namespace

bool stops_batch(core::Errc code) {
  return is_transient(code) || code == core::Errc::kUnauthenticated || code == core::Errc::kForbidden ||
         code == core::Errc::kNoSpace || code == core::Errc::kCancelled;
}

core::Task<bool> UploadRetry::wait_to_retry(const core::Error* error, unsigned sent_token_version) {
  if (error != nullptr && should_retry(*error, sent_token_version)) {
    boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor, kUploadRetryDelay);
    co_await pause.async_wait(boost::asio::use_awaitable);
    co_return true;
  }
  if (error == nullptr || !is_transient(error->code)) {
    served_ = Progress::Clock::now();
    waiting_ = false;
  }
  co_return false;
}

/// A server that was never reached is reported at once.
bool UploadRetry::should_retry(const core::Error& error, unsigned sent_token_version) {
  if (error.code == core::Errc::kUnauthenticated) {
    reload_tokens();
    return (served_ || batch_.options.watch) && token_version_ != sent_token_version;
  }
  if (!is_transient(error.code)) return false;
  const bool busy = error.code == core::Errc::kTooManyRequests;
  if (batch_.options.watch && !busy) return false;  // retried after the next scan: the file may change
  const auto now = Progress::Clock::now();
  if (busy && !served_) served_ = now;
  if (served_ && !waiting_) served_ = now;  // one file may take longer than the whole retry period
  if (!served_ || now - *served_ >= kUploadRetryPeriod || stopped) return false;
  if (!std::exchange(waiting_, true)) {
    std::string reason = describe(error);
    // On a line of its own if it is no sentence: it may end with a command to copy.
    reason += reason.ends_with('.') ? ' ' : '\n';
    progress_.say(reason + trf("Trying again for {} minutes.", kUploadRetryPeriod.count()));
  }
  return true;
}

/// A node writes a new local token at each start.
void UploadRetry::reload_tokens() {
  middleware::NodeBook& book = batch_.client.nodes().book();
  for (std::size_t i = 0; i < book.nodes().size(); ++i) {
    auto token = batch_.tokens.load(book[i].endpoint);
    if (!token || *token == book[i].token) continue;
    book.set_token(i, std::move(*token));
    ++token_version_;
  }
}

}  // namespace kadenza::interface
