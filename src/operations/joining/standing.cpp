// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/standing.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_future.hpp>
#include <fmt/format.h>

#include "core/container.hpp"
#include "core/log.hpp"
#include "core/spawn.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/identity/join_token.hpp"
#include "distributed/rpc/join_call.hpp"
#include "distributed/rpc/reverse_join.hpp"
#include "distributed/rpc/udp_socket.hpp"
#include "enrolment.pb.h"
#include "net/machine_addresses.hpp"
#include "operations/container.hpp"
#include "operations/joining/detach.hpp"
#include "operations/joining/pending.hpp"
#include "operations/joining/reverse_join.hpp"
#include "operations/joining/saved_cluster.hpp"
#include "operations/joining/successor.hpp"
#include "operations/storage/data_folder.hpp"

namespace kadenza::operations {
namespace {

namespace asio = boost::asio;
namespace enrolment = distributed::enrolment;
using core::Result;

constexpr std::string_view kJoinPath = "/kadenza.v1.Enrolment/Join";
/// Before it admits a successor, an issuer probes the old node and rotates the keys.
constexpr std::chrono::seconds kJoinReplyTimeout{25};

std::string written(const asio::ip::address& host, std::uint16_t port) {
  return host.is_v6() ? fmt::format("[{}]:{}", host.to_string(), port)
                      : fmt::format("{}:{}", host.to_string(), port);
}

/// "HOST:PORT" of a token.
Result<std::vector<asio::ip::tcp::endpoint>> resolve(const std::string& address) {
  KADENZA_TRY(const interface::ListenAddress parsed, interface::parse_peer_address(address));
  asio::io_context resolving;
  boost::system::error_code error;
  const auto found =
      asio::ip::tcp::resolver(resolving).resolve(parsed.host, std::to_string(parsed.port), error);
  if (error)
    return core::fail(core::Errc::kUnavailable, "its address cannot be resolved: " + error.message());
  std::vector<asio::ip::tcp::endpoint> endpoints;
  for (const auto& entry : found) endpoints.push_back(entry.endpoint());
  return endpoints;
}

bool is_here(const asio::ip::tcp::endpoint& endpoint) {
  const asio::ip::address address = endpoint.address();
  const auto ours = net::machine_addresses(true);
  return address.is_loopback() || std::ranges::find(ours, address) != ours.end();
}

/// `listen`: where this node will. A member of which the others hear nothing would only stand in their way.
core::Task<Result<std::string>> join_at(const core::Clock& clock, interface::ListenAddress listen,
                                        std::string address, core::Digest authority, std::string request,
                                        core::Deadline deadline) {
  constexpr auto kRelayPrefix = distributed::identity::JoinToken::kRelayPrefix;
  const bool relayed = address.starts_with(kRelayPrefix);
  if (relayed) address.erase(0, kRelayPrefix.size());
  KADENZA_CO_TRY(const auto endpoints, resolve(address));
  if (listen.is_loopback() && !std::ranges::all_of(endpoints, is_here)) {
    co_return std::unexpected(interface::listens_to_itself(address));
  }
  Result<std::string> answer = core::fail(core::Errc::kUnavailable, "its host name resolves to no address");
  boost::system::error_code is_a_name;
  const bool ipv4_only = asio::ip::make_address(listen.host, is_a_name).is_v4() && !is_a_name;
  for (const auto& endpoint : endpoints) {
    if (ipv4_only && endpoint.address().is_v6()) {
      answer = core::fail(core::Errc::kUnavailable, "an IPv6 address needs --rpc [::]:4748");
      continue;
    }
    const auto to = distributed::rpc::from_asio({endpoint.address(), endpoint.port()});
    const auto executor = co_await asio::this_coro::executor;
    auto calling = relayed ? distributed::rpc::relayed_join_call(executor, clock, to, authority, kJoinPath,
                                                                 request, deadline, kJoinReplyTimeout)
                           : distributed::rpc::join_call(executor, clock, to, authority, kJoinPath, request,
                                                         deadline, kJoinReplyTimeout);
    answer = co_await std::move(calling);
    if (answer || answer.error().code != core::Errc::kUnavailable) break;
  }
  co_return answer;
}

/// Takes no deadline, because waiting for the issuer has a limit of its own.
core::Task<Result<std::string>> join_in_reverse(const core::Clock& clock, interface::NetworkOptions options,
                                                std::string address, core::Digest authority,
                                                std::string request) {
  address.erase(0, distributed::identity::JoinToken::kReversePrefix.size());
  auto socket = co_await wait_for_issuer(std::move(options), authority, std::move(address));
  if (!socket) co_return std::unexpected(std::move(socket).error());
  const auto executor = co_await asio::this_coro::executor;
  auto calling =
      distributed::rpc::join_by(distributed::rpc::route_over(std::move(*socket)), executor, clock, authority,
                                kJoinPath, std::move(request), clock.now() + kJoinReplyTimeout);
  co_return co_await std::move(calling);
}

void log_standing(const enrolment::Standing& standing, const interface::NetworkOptions& options,
                  const std::filesystem::path& data) {
  const std::string cluster = standing.identity.cluster.text().substr(0, 10);
  switch (standing.how) {
    case enrolment::Standing::How::kBegan:
      core::log::info(
          "this node created a new cluster, {}; to add nodes, run: kadenza cluster invite --data {}", cluster,
          data.string());
      break;
    case enrolment::Standing::How::kJoined:
      core::log::info("this node has joined the cluster {} as {}", cluster, standing.identity.name);
      break;
    case enrolment::Standing::How::kMember:
      if (!options.join) break;
      if (const auto token = distributed::identity::JoinToken::parse(*options.join)) {
        core::log::info("this node is already a member; the join token is not needed");
      } else {
        core::log::warn("this node has not joined another cluster, and stays in its own. {}",
                        token.error().detail);
      }
      break;
  }
}

}  // namespace

std::filesystem::path document_file(const std::filesystem::path& data) {
  return enrolment::IdentityFiles(data).document;
}

Result<enrolment::Standing> take_standing(const interface::NetworkOptions& options,
                                          const std::filesystem::path& data, const core::Clock& clock,
                                          const std::function<Result<LibraryContents>()>& contents) {
  KADENZA_TRY_VOID(detach_if_requested(data, clock.wall_now()));
  KADENZA_TRY(const auto saved, read_saved_document(data));
  if (!options.join) KADENZA_TRY_VOID(check_not_joining(data));
  asio::io_context io;

  bool brings_library = false;
  enrolment::JoinCall call = [&](std::string address, core::Digest authority, std::string request,
                                 core::Deadline deadline) -> core::Task<Result<std::string>> {
    using distributed::identity::JoinToken;
    auto joining = address.starts_with(JoinToken::kReversePrefix)
                       ? join_in_reverse(clock, options, address, authority, request)
                       : join_at(clock, options.listen, address, authority, request, deadline);
    auto answer = co_await std::move(joining);
    v1::JoinReply reply;
    if (brings_library && answer && reply.ParseFromString(*answer)) {
      KADENZA_CO_TRY(const auto joined, distributed::cluster::ClusterState::decode(reply.document()));
      KADENZA_CO_TRY_VOID(begin_join(data, saved, joined, clock.wall_now()));
    }
    if (answer && JoinToken::parse(*options.join)->kind == JoinToken::Kind::kSuccessor)
      KADENZA_CO_TRY_VOID(mark_as_successor(data));
    co_return answer;
  };
  enrolment::StartOptions start{
      .folder = data, .join = options.join, .name = options.name, .may_begin = options.bootstrap.empty()};
  if (saved) start.saved_cluster = saved->cluster;
  bool is_removed = false;
  start.is_removed = [&](const core::NodeId& self) {
    is_removed = saved && saved->members.was_removed(distributed::cluster::key_of(self));
    return is_removed;
  };
  start.may_leave = [&](const core::NodeId& self) { return check_may_leave(saved, self); };
  start.is_removed_issuer = [&](const core::Digest& authority) {
    return is_removed_issuer(saved, authority);
  };
  start.before_join = [&]() -> Result<void> {
    KADENZA_TRY(const auto library, contents());
    KADENZA_TRY(brings_library, preview_join(data, saved, library));
    return {};
  };
  enrolment::SaveDocument save = save_document_in(data, saved);
  std::optional<Result<enrolment::Standing>> standing;
  auto taking = [&]() -> core::Task<void> {
    standing.emplace(
        co_await enrolment::take_standing(std::move(start), std::move(call), std::move(save), clock));
  };
  auto taken = core::spawn_future(io.get_executor(), taking);
  io.run();
  taken.get();
  // The first token stays in a compose file, and the engine would restart the node for ever.
  if (!*standing && is_removed && options.join && core::is_in_container()) {
    core::log::warn("starting without KADENZA_JOIN (--join); clear it, or set a new token. {}",
                    standing->error().detail);
    auto without_token = options;
    without_token.join.reset();
    return take_standing(without_token, data, clock, contents);
  }
  if (*standing) {
    KADENZA_TRY_VOID(check_document_present(data, **standing));
    log_standing(**standing, options, data);
    repair_seeds((*standing)->identity.seeds, options.join, saved);
  }
  return std::move(*standing);
}

Result<distributed::cluster::Settings> chosen_settings(const interface::ClusterChoice& choice) {
  distributed::cluster::Settings settings;
  settings.replicas = choice.replicas.value_or(settings.replicas);
  // Who asks for one replica cannot mean to wait for two.
  settings.write_quorum = choice.write_quorum.value_or(std::min(settings.write_quorum, settings.replicas));
  settings.candidates = choice.candidates.value_or(settings.candidates);
  if (choice.partitions) {
    KADENZA_TRY(settings.partition_bits, distributed::cluster::Settings::bits_for(*choice.partitions));
  }
  KADENZA_TRY_VOID(settings.check());
  return settings;
}

Result<void> check_confirmed(const interface::ClusterChoice& choice,
                             const distributed::cluster::Settings& agreed) {
  const bool same = choice.replicas.value_or(agreed.replicas) == agreed.replicas &&
                    choice.write_quorum.value_or(agreed.write_quorum) == agreed.write_quorum &&
                    choice.candidates.value_or(agreed.candidates) == agreed.candidates &&
                    choice.partitions.value_or(agreed.partitions()) == agreed.partitions();
  if (same) return {};
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("cluster_settings_mismatch",
                                  "this node's cluster was created with {}, which cannot be changed at "
                                  "startup; omit --replicas, --write-quorum, --candidates and --partitions",
                                  agreed.text()));
}

std::vector<std::string> own_addresses(const interface::NetworkOptions& options, std::uint16_t port) {
  std::vector<std::string> addresses;
  if (options.advertise) {
    const bool v6 = options.advertise->host.find(':') != std::string::npos;
    addresses.push_back(fmt::format("{}{}{}:{}", v6 ? "[" : "", options.advertise->host, v6 ? "]" : "",
                                    options.advertise->port));
    if (options.listen.is_loopback() || has_only_container_addresses()) return addresses;
  }
  // Also beside an advertised address: a router without hairpin NAT does not forward it within the home.
  const auto add = [&](std::string address) {
    if (addresses.size() < distributed::identity::JoinToken::kAddressesMax &&
        std::ranges::find(addresses, address) == addresses.end())
      addresses.push_back(std::move(address));
  };
  boost::system::error_code is_a_name;
  const auto host = asio::ip::make_address(options.listen.host, is_a_name);
  if (is_a_name) {
    add(fmt::format("{}:{}", options.listen.host, port));
  } else if (!host.is_unspecified()) {
    add(written(host, port));
  } else {
    for (const auto& address : net::machine_addresses(host.is_v6())) {
      if (addresses.empty() || !address.is_loopback()) add(written(address, port));
    }
  }
  return addresses;
}

std::optional<core::Message> container_address_warning(const interface::NetworkOptions& options) {
  if (options.advertise || !has_only_container_addresses()) return std::nullopt;
  return core::message(
      "container_needs_advertise",
      "This node knows only its container's address, which other machines cannot reach. Set "
      "KADENZA_ADVERTISE to its host's address, such as studio.example:4748, publish port 4748 "
      "for TCP and UDP, and recreate the container.");
}

Result<std::string> recover(const interface::RecoverRequest& request) {
  KADENZA_TRY_VOID(prepare_data_folder(request.data));
  if (distributed::control::is_served(request.data)) {
    return core::fail(
        core::Errc::kConflict,
        core::message("recovery_folder_in_use", "A node is running with the folder {}. Stop it first.",
                      request.data.string()));
  }
  const enrolment::IdentityFiles files(request.data);
  const core::SystemClock clock;
  const std::string name = request.name.empty() ? enrolment::machine_name() : request.name;
  const auto before = read_saved_document(request.data).value_or(std::nullopt);
  const auto save = [&](std::string_view document) -> Result<void> {
    KADENZA_TRY(const auto recovered, distributed::cluster::ClusterState::decode(document));
    if (began_apart(request.data, before, recovered.cluster)) {
      KADENZA_TRY(auto join, PendingJoin::plan(request.data, before, recovered, clock.wall_now()));
      join.needs_member = false;
      KADENZA_TRY_VOID(join.save(request.data));
    }
    return save_document_in(request.data, before)(document);
  };
  KADENZA_TRY(const auto identity, enrolment::recover_cluster(files, request.exported, request.passphrase,
                                                              name, save, clock.wall_now()));
  KADENZA_TRY(const core::NodeId id, identity.certificate.node());
  return id.text();
}

}  // namespace kadenza::operations
