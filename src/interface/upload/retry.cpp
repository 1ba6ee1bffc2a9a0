// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/retry.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/await_tuple.hpp"
#include "interface/i18n.hpp"
#include "interface/upload/upload_options.hpp"

namespace kadenza::interface {
namespace {

/// Long enough for a node's restart, a dropped link, or other uploads that take all slots.
constexpr std::chrono::minutes kUploadRetryPeriod{5};
constexpr std::chrono::seconds kUploadRetryDelay{1};
/// A proxy that fails sooner has not waited for anything.
constexpr std::chrono::milliseconds kProxyTimeoutMin{900};

std::unexpected<core::Error> over_time_limit(core::Duration elapsed) {
  return core::fail(core::Errc::kTooLarge,
                    core::message("proxy_time_limit",
                                  "The reverse proxy ends a request after about {} s, and this file alone "
                                  "takes longer. Raise its limit (Traefik: readTimeout; nginx: "
                                  "proxy_read_timeout), or give the node's own address with --server.",
                                  std::chrono::round<std::chrono::seconds>(elapsed).count()));
}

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

UploadThrottle::UploadThrottle(const UploadBatch& batch, Progress& progress,
                               const boost::asio::any_io_executor& executor)
    : batch_(batch),
      progress_(progress),
      limit_(batch.options.jobs),
      freed_(executor, boost::asio::steady_timer::time_point::max()) {}

UploadThrottle::Answer UploadThrottle::send(const std::function<Answer()>& attempt,
                                            Progress::Clock::time_point& began) {
  for (bool failed_alone = false;;) {
    while (active_ >= limit_) co_await freed_.async_wait(core::kAwaitTuple);
    const std::size_t limit = limit_, ended_before = started_++ - active_++;
    began = Progress::Clock::now();
    auto answer = co_await attempt();
    const core::Duration elapsed = Progress::Clock::now() - began;
    const std::size_t at_once = std::min(limit, started_ - ended_before);
    bool timed_out = false;
    if (!answer) timed_out = co_await is_timeout(answer.error(), elapsed);
    --active_;
    freed_.cancel();
    if (!timed_out) co_return answer;

    // A single failure may have been a quick restart of the node. A limit strikes after the same time again.
    const auto previous = std::exchange(last_timeout_, elapsed);
    const bool recurs = previous && std::chrono::abs(*previous - elapsed) < elapsed / 5;
    if (at_once > 1) {
      lower_limit(at_once / 2, elapsed);
    } else if (recurs || std::exchange(failed_alone, true)) {
      co_return over_time_limit(elapsed);
    }
  }
}

core::Task<bool> UploadThrottle::is_timeout(const core::Error& error, core::Duration elapsed) {
  if (elapsed < kProxyTimeoutMin || !middleware::may_be_proxy_timeout(error)) co_return false;
  std::string target = "/readyz";
  const auto ready = co_await batch_.client.fetch(std::move(target));
  co_return ready.has_value();
}

void UploadThrottle::lower_limit(std::size_t limit, core::Duration elapsed) {
  if (limit >= limit_) return;
  limit_ = limit;
  progress_.say(trf("The reverse proxy ended an upload after {} s. Trying again with {} at a time.",
                    std::chrono::round<std::chrono::seconds>(elapsed).count(), limit));
}

}  // namespace kadenza::interface
