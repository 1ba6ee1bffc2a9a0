// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/reverse_join.hpp"

#include <chrono>
#include <system_error>
#include <utility>

#include <boost/asio/this_coro.hpp>

#include "core/log.hpp"
#include "core/sha256.hpp"
#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/port_mapper.hpp"
#include "distributed/rpc/reverse_join.hpp"
#include "interface/join_view.hpp"
#include "operations/cluster_access.hpp"
#include "operations/joining/pending.hpp"

namespace kadenza::operations {

core::Task<core::Result<distributed::rpc::Socket>> wait_for_issuer(interface::NetworkOptions options,
                                                                   core::Digest authority,
                                                                   std::string address) {
  using distributed::connectivity::PortMapper;
  using distributed::connectivity::Protocols;
  constexpr std::chrono::seconds kIssuerTimeout{45};
  const std::uint16_t port = options.listen.port;
  const auto executor = co_await boost::asio::this_coro::executor;
  boost::asio::ip::tcp::resolver resolver(executor);
  boost::system::error_code error;
  const auto found = resolver.resolve(options.listen.host, std::to_string(port),
                                      boost::asio::ip::tcp::resolver::passive, error);
  if (error) co_return core::fail(core::Errc::kUnavailable, error.message());
  const auto local = found.begin()->endpoint();

  interface::print_waiting_for_issuer(address, port);
  PortMapper mapper(
      [port] { return distributed::connectivity::home_gateways(port, port, Protocols::kTcpAndUdp); },
      "the port must be forwarded by hand");
  if (options.port_mapping && !options.listen.is_loopback()) mapper.renew();
  auto socket = co_await distributed::rpc::accept_issuer(local, authority,
                                                         std::chrono::steady_clock::now() + kIssuerTimeout);
  if (socket) co_return socket;  // the node takes the mapping over
  const std::string mapped = mapper.state().address;
  if (!mapped.empty()) socket.error().detail = socket.error().detail + ", whose public address is " + mapped;
  mapper.remove();
  co_return socket;
}

core::Task<void> reconnect_issuer(interface::NetworkOptions options, std::filesystem::path data,
                                  ClusterAccess& cluster) {
  std::error_code unknown;
  if (!exists(data / PendingJoin::kFile, unknown) && !exists(data / kReunionMarker, unknown)) co_return;
  const auto view = cluster.document().view();
  const std::string* address =
      view->state.settings.find(distributed::connectivity::join_address_key(cluster.document().self()));
  const auto seeds = cluster.known_contacts();
  const auto* issuer = seeds.empty() ? nullptr : view->find(seeds.front().id);
  if (address == nullptr || issuer == nullptr) co_return;
  const core::Digest authority = core::sha256(issuer->authority);
  auto socket = co_await wait_for_issuer(std::move(options), authority, *address);
  if (socket) {
    cluster.connectivity().use_connection(issuer->id, std::move(*socket));
  } else {
    core::log::warn("{}", socket.error().detail);
  }
}

}  // namespace kadenza::operations
