// SPDX-License-Identifier: AGPL-3.0-or-later
#include "net/happy_eyeballs.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/error.hpp>

#include "core/await_tuple.hpp"

namespace kadenza::net {
namespace {

constexpr std::chrono::milliseconds kConnectionAttemptDelay{250};

void interleave_families(std::vector<boost::asio::ip::tcp::endpoint>& targets) {
  for (auto at = targets.begin(); at != targets.end(); ++at) {
    const auto other =
        std::find_if(at, targets.end(), [at](const auto& one) { return one.protocol() != at->protocol(); });
    if (other != targets.end()) std::rotate(at + 1, other, other + 1);
  }
}

/// Shared with the handlers of the losers, which run after the race has ended.
struct ConnectionRace {
  explicit ConnectionRace(const boost::asio::any_io_executor& executor) : wake(executor) {}

  boost::asio::steady_timer wake;
  std::optional<std::size_t> winner;
  std::size_t failures = 0;
  boost::system::error_code error = boost::asio::error::host_not_found;
};

}  // namespace

core::Task<boost::system::error_code> connect_to_first(boost::asio::ip::tcp::socket& socket,
                                                       std::vector<boost::asio::ip::tcp::endpoint> targets,
                                                       std::chrono::milliseconds limit, const Leash* leash) {
  interleave_families(targets);
  const auto deadline = std::chrono::steady_clock::now() + limit;
  const auto race = std::make_shared<ConnectionRace>(socket.get_executor());
  std::deque<boost::asio::ip::tcp::socket> attempts;
  while (!race->winner) {
    const auto now = std::chrono::steady_clock::now();
    if (race->failures == targets.size()) co_return race->error;
    if (now >= deadline) co_return make_error_code(boost::beast::error::timeout);
    if (const std::size_t next = attempts.size(); next < targets.size()) {
      const auto done = [race, next](const boost::system::error_code& error) {
        if (error) {
          race->error = error;
          ++race->failures;
        } else if (!race->winner) {
          race->winner = next;
        }
        race->wake.cancel();
      };
      attempts.emplace_back(socket.get_executor()).async_connect(targets[next], done);
    }
    race->wake.expires_at(std::min(deadline, now + kConnectionAttemptDelay));
    co_await race->wake.async_wait(core::kAwaitTuple);
    if (leash != nullptr && leash->is_cut()) co_return make_error_code(boost::asio::error::operation_aborted);
  }
  socket = std::move(attempts[*race->winner]);
  co_return boost::system::error_code();
}

}  // namespace kadenza::net
