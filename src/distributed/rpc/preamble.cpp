// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/preamble.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "core/await_tuple.hpp"

namespace kadenza::distributed::rpc {
namespace {

constexpr std::array<std::uint8_t, 3> kPreambleMagic{Preamble::kFirstByte, 'D', 'Z'};
using PreambleBytes = std::array<std::uint8_t, kPreambleMagic.size() + 1 + sizeof(Preamble::Value)>;

}  // namespace

core::Task<core::Result<Socket>> connect_with(Preamble preamble, kademlia::Endpoint to, TimePoint deadline) {
  auto socket = co_await connect_to(to, deadline);
  if (!socket) co_return socket;
  PreambleBytes bytes{};
  auto* next = std::ranges::copy(kPreambleMagic, bytes.data()).out;
  *next = std::to_underlying(preamble.kind);
  std::ranges::copy(preamble.value, next + 1);
  boost::system::error_code error;
  socket->set_option(boost::asio::ip::tcp::no_delay(true), error);
  boost::asio::write(*socket, boost::asio::buffer(bytes), error);  // an empty send buffer takes it at once
  if (error) co_return core::fail(core::Errc::kUnavailable, error.message());
  co_return socket;
}

core::Task<std::optional<Preamble>> read_preamble(Socket& socket) {
  PreambleBytes bytes{};
  const auto buffer = boost::asio::buffer(bytes);
  const auto [error, size] = co_await boost::asio::async_read(socket, buffer, core::kAwaitTuple);
  if (error || !std::equal(kPreambleMagic.begin(), kPreambleMagic.end(), bytes.begin()))
    co_return std::nullopt;
  Preamble preamble{.kind = static_cast<Preamble::Kind>(bytes[kPreambleMagic.size()])};
  if (preamble.kind != Preamble::Kind::kTicket && preamble.kind != Preamble::Kind::kJoin &&
      preamble.kind != Preamble::Kind::kIssuer)
    co_return std::nullopt;
  std::copy(bytes.begin() + kPreambleMagic.size() + 1, bytes.end(), preamble.value.begin());
  co_return preamble;
}

}  // namespace kadenza::distributed::rpc
