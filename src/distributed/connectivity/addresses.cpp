// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/addresses.hpp"

#include <chrono>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/private_address.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::distributed::connectivity {
namespace {

std::vector<kademlia::Endpoint> look_up_name(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return {};
  boost::asio::io_context resolving;
  boost::system::error_code error;
  using Dns = boost::asio::ip::udp::resolver;
  const auto found = Dns(resolving).resolve(address.substr(0, colon), address.substr(colon + 1),
                                            Dns::numeric_service, error);
  std::vector<kademlia::Endpoint> endpoints;
  for (const auto& entry : found) endpoints.push_back(rpc::from_asio(entry.endpoint()));
  return endpoints;
}

template <class T>
bool is_ready(const std::shared_future<T>& future) {
  return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace

bool is_public(const kademlia::Endpoint& endpoint) noexcept {
  if (!endpoint.usable()) return false;
  if (!endpoint.is_v4()) return (endpoint.address[0] & 0xe0U) == 0x20;
  const auto& bytes = endpoint.address;
  const boost::asio::ip::address_v4::bytes_type v4{bytes[12], bytes[13], bytes[14], bytes[15]};
  return !core::is_private_address(boost::asio::ip::address_v4(v4));
}

Resolver::Query Resolver::query(const std::string& address) {
  const std::lock_guard lock(mutex_);
  std::erase_if(queries_, [](const auto& entry) { return is_ready(entry.second); });
  auto [place, added] = queries_.try_emplace(address);
  if (added) {
    const auto answer = std::make_shared<std::promise<std::vector<kademlia::Endpoint>>>();
    place->second = answer->get_future().share();
    boost::asio::post(blocking_, [answer, address] { answer->set_value(look_up_name(address)); });
  }
  return place->second;
}

core::Task<std::vector<kademlia::Endpoint>> Resolver::resolve(std::string address, rpc::TimePoint deadline) {
  std::vector<kademlia::Endpoint> endpoints;
  if (const auto literal = kademlia::Endpoint::parse(address)) {
    endpoints.push_back(*literal);
    co_return endpoints;
  }
  const Query answer = query(address);
  const auto executor = co_await boost::asio::this_coro::executor;
  while (!is_ready(answer) && std::chrono::steady_clock::now() < deadline) {
    boost::asio::steady_timer poll(executor, std::chrono::milliseconds(10));
    co_await poll.async_wait(boost::asio::use_awaitable);
  }
  if (is_ready(answer)) endpoints = answer.get();
  co_return endpoints;
}

}  // namespace kadenza::distributed::connectivity
