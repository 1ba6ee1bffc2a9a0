// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/domain/exposure.hpp"
#include "app/domain/store.hpp"
#include "app/domain/web_client.hpp"
#include "core/message.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/domain/publishing.hpp"

namespace kadenza::app {

/// Keeps the DNS records true by the rules of distributed/domain/publishing.hpp. On the domain's strand.
class Publisher {
 public:
  /// What the last round found.
  struct Status {
    std::vector<std::string> published = {};
    bool outside = false;                     ///< the name leads to a node that answers
    std::vector<std::string> urls = {};       ///< of this node, the public one first
    std::optional<core::Message> error = {};  ///< of the last request to the provider
    bool untested = false;                    ///< the name may lead to this node, but nobody can tell
    bool complete = false;                    ///< a round has ended
  };

  Publisher(DomainStore& store, DomainWebClient& web, PortExposer& exposer)
      : store_(store), web_(web), exposer_(exposer), resolver_(store.blocking) {}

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
    bool allows(std::string next, core::Instant now);
  };
  /// Valid for one configuration.
  struct Memory {
    std::string config;
    Status status;
    std::map<std::string, int> failures;  ///< consecutive failed probes, by address
    std::vector<std::string> written;     ///< trusted instead of DNS caches until `written_until`
    core::Instant written_until{};
    std::optional<std::vector<std::string>> named;  ///< the addresses for which this node has names
    std::uint64_t named_removals = 0;
    bool displaced = false;  ///< since its last test, this node has put a detected address in place of others
    Retry addresses, names;
  };

  core::Task<void> round(domain::Config config);
  core::Task<std::vector<std::string>> resolve(domain::Config config);
  core::Task<void> probe(domain::AddressFacts& facts, std::string skipped, std::uint32_t port);
  /// The plan that the provider has carried out, if any.
  core::Task<std::optional<domain::AddressPlan>> update_addresses(domain::Config config,
                                                                  domain::AddressFacts& facts);
  core::Task<void> update_names(domain::Config config, std::vector<std::string> addresses);
  core::Task<bool> change(domain::Config config, domain::HttpCall call, bool eviction);
  std::vector<std::string> urls_of(const domain::Config& config, const v1::DomainNode& node) const;
  bool is_current(const domain::Config& config) const;
  void report(const domain::Failure& failure);

  DomainStore& store_;
  DomainWebClient& web_;
  PortExposer& exposer_;
  distributed::connectivity::Resolver resolver_;
  Memory memory_;
  core::Instant round_at_{};
};

}  // namespace kadenza::app
