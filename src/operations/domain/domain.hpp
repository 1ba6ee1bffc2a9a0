// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/network.hpp"
#include "core/task.hpp"
#include "interface/serve_options.hpp"
#include "operations/cluster_access.hpp"
#include "operations/doctor/checks.hpp"
#include "services/accounts/password_accounts.hpp"
#include "views/domain_source.hpp"
#include "views/http_server.hpp"

namespace kadenza::operations {

/// This node's part in the cluster's domain (docs/guides/https.md): the commands, the certificate, the HTTPS
/// port and the DNS records. Without a domain it sends nothing. Thread-safe. Owned by Node, which stops it
/// after the HTTP server and before the cluster.
class Domain final : public views::DomainSource {
 public:
  struct Parts {
    ClusterAccess& cluster;
    core::Network& network;
    services::accounts::PasswordAccounts& accounts;
    const interface::ServeOptions& options;  ///< read by the constructor only
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
    const core::Clock& clock;
  };

  /// Registers its RPC and its commands, so construct it before the cluster and the control socket start.
  explicit Domain(const Parts& parts);
  Domain(const Domain&) = delete;
  Domain& operator=(const Domain&) = delete;
  ~Domain() override;

  /// `urls_changed` is called when node_urls() has changed.
  void start(const std::vector<views::BoundAddress>& bound, core::Users& users,
             std::function<void()> urls_changed);
  /// Ends a running order and removes the port mapping.
  core::Task<void> stop();

  /// This node's names under the domain, for the failover list.
  std::vector<std::string> node_urls() const;
  /// The base URL for links made outside an HTTP request: link_url(), or else a LAN address. May be empty.
  std::string best_url() const;
  core::Task<std::vector<Finding>> findings();

  std::string link_url() const override;
  std::optional<core::WallTime> certificate_end() const override;
  views::NamedCertificate& certificate() override;
  views::CodeRelay& codes() override;
  core::Task<core::Result<boost::json::value>> show() override;
  core::Task<core::Result<boost::json::value>> set(boost::json::object params) override;
  core::Task<core::Result<boost::json::value>> remove() override;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace kadenza::operations
