// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "distributed/domain/provider.hpp"
#include "distributed/domain/replies.hpp"
#include "distributed/kademlia/endpoint.hpp"
#include "operations/domain/store.hpp"

namespace boost::asio::ssl {
class context;  // NOLINT(readability-identifier-naming)
}

namespace kadenza::operations {

/// Makes the HTTPS connections to the DNS provider, the certificate authority and published nodes. Call it on
/// the domain's strand. The store must outlive it.
class DomainWebClient {
 public:
  explicit DomainWebClient(DomainStore& store) : store_(store) {}

  /// Returns a client for the DNS provider that sends nothing during a Retry-After, and records a new one for
  /// all nodes.
  std::unique_ptr<domain::DnsProvider> provider(const domain::Config& config);
  /// Fetches the ACME directory and returns the result of domain::parse_directory().
  core::Task<domain::Outcome<std::string>> fetch_terms(domain::Config config);
  /// Whether a server at `endpoint` completes a TLS handshake with a certificate for the domain.
  core::Task<bool> probe(distributed::kademlia::Endpoint endpoint);
  /// A file with the configured roots; none for the system's.
  core::Task<core::Result<std::optional<std::filesystem::path>>> roots_file(domain::Config config);

 private:
  core::Task<domain::Outcome<std::string>> call_provider(domain::Config config, domain::HttpCall call);
  core::Task<core::Result<domain::HttpReply>> send(domain::Config config, domain::HttpCall call);

  DomainStore& store_;
  std::shared_ptr<boost::asio::ssl::context> probing_;
  std::string probing_roots_;  ///< what `probing_` trusts
};

}  // namespace kadenza::operations
