// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/message.hpp"
#include "core/network.hpp"
#include "distributed/domain/links.hpp"
#include "distributed/domain/provider.hpp"
#include "distributed/domain/publishing.hpp"
#include "operations/domain/exposure.hpp"
#include "operations/domain/store.hpp"

namespace kadenza::operations {

/// Keeps the DNS records up to date by the rules of distributed/domain/publishing.hpp. Each round probes the
/// published addresses and makes the changes needed; provider errors appear in status(). Call it on the
/// domain's strand.
class Publisher {
 public:
  /// What the last round found.
  struct Status : domain::Access {
    std::vector<std::string> published = {};
    std::vector<std::string> urls = {};  ///< of this node, the public one first
    std::vector<domain::LinkBase> links = {};
    std::optional<core::Message> error = {};  ///< of a request to the provider that is still needed
    std::string unconfirmed_ipv6 = {};        ///< this node's address, unless a member has reached it
    bool second_nat = false;
    bool complete = false;  ///< a round has ended
  };

  /// The publisher's traffic and side effects.
  struct Outside {
    using Endpoint = distributed::kademlia::Endpoint;

    // As in DomainWebClient:
    std::function<std::unique_ptr<domain::DnsProvider>(const domain::Config&)> provider;
    std::function<core::Task<bool>(Endpoint)> probe;
    /// Looks up "NAME:PORT". Empty if there is no address, or none within the timeout.
    std::function<core::Task<std::vector<Endpoint>>(std::string, core::Duration)> resolve;
    // As in Connectivity, which finds members through the domain:
    std::function<void(std::vector<std::string>)> set_domain_addresses;
    std::function<void(std::string)> set_domain_name;
  };

  /// The references must outlive it.
  Publisher(DomainStore& store, Outside outside, ExposureSource& exposer, core::Network& network)
      : store_(store), outside_(std::move(outside)), exposer_(exposer), network_(network) {}

  /// Runs a round if one is due. Call it every second, one call at a time.
  core::Task<void> tick();
  /// Makes the next round due.
  void hurry() { round_at_ = {}; }
  const Status& status() const { return memory_.status; }

  /// Deletes the addresses under the name of a domain that the cluster no longer has.
  core::Task<domain::Outcome<>> withdraw(domain::Config config);

 private:
  /// Spaces out repetitions of a request that changed nothing.
  struct Retry {
    std::string request;
    core::Instant at{};
    core::Duration back_off{};
    std::optional<core::Message> error;
    bool allows(std::string next, core::Instant now);
  };
  /// The name's A or AAAA records.
  struct Family {
    domain::RecordType type;
    std::map<std::string, int> failures = {};  ///< consecutive failed probes, by address
    std::vector<std::string> written = {};     ///< trusted instead of DNS caches until `written_until`
    core::Instant written_until{};
    Retry retry = {};
    bool answers(const std::string& address) const {
      return failures.contains(address) && failures.at(address) == 0;
    }
  };
  /// Valid for one configuration.
  struct Memory {
    std::string config;
    Status status;
    Family ipv4{domain::RecordType::kA};
    Family ipv6{domain::RecordType::kAaaa};
    bool hairpin = false;
    core::Instant hairpin_test_at{};
    std::optional<std::vector<std::string>> named;  ///< the addresses for which this node has names
    std::uint64_t named_removals = 0;
    bool displaced = false;  ///< since its last test, this node has put a detected address in place of others
    Retry names;
  };

  core::Task<void> round(domain::Config config);
  /// These two record what they find in `node` and `status`.
  core::Task<void> publish_ipv4(domain::Config config, v1::DomainNode& node, Status& status);
  core::Task<void> publish_ipv6(domain::Config config, v1::DomainNode& node, Status& status);
  core::Task<bool> has_hairpin(std::string address, std::uint32_t port);
  core::Task<std::vector<std::string>> resolve(domain::Config config, const Family& family);
  core::Task<void> probe(Family& family, domain::AddressFacts& facts, std::string skipped,
                         std::uint32_t port);
  /// The plan that the provider has carried out, if any.
  core::Task<std::optional<domain::AddressPlan>> update_addresses(domain::Config config, Family& family,
                                                                  domain::AddressFacts& facts);
  core::Task<void> update_names(domain::Config config, std::vector<std::string> addresses);
  core::Task<bool> note_change(domain::Outcome<> outcome, Retry& retry, bool eviction);
  std::vector<domain::LinkBase> links_of(const domain::Config& config, const Status& status) const;
  std::vector<std::string> urls_of(const domain::Config& config, const v1::DomainNode& node) const;
  bool is_current(const domain::Config& config) const;
  static void report(Retry& retry, const domain::Failure& failure);

  DomainStore& store_;
  const Outside outside_;
  ExposureSource& exposer_;
  core::Network& network_;
  Memory memory_;
  core::Instant round_at_{};
};

}  // namespace kadenza::operations
