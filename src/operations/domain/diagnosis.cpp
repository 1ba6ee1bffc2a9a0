// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/diagnosis.hpp"

#include <chrono>
#include <string>
#include <utility>

#include "distributed/domain/config.hpp"
#include "distributed/domain/renewal.hpp"

namespace kadenza::operations {
namespace {

constexpr auto kRenewalOverdue = std::chrono::days(2);

Finding domain_finding(Finding::Severity severity, core::Message detail) {
  return {"domain", severity, std::move(detail)};
}

Finding domain_warning(core::Message detail) {
  return domain_finding(Finding::Severity::kWarning, std::move(detail));
}

/// A failed order is retried within hours, and renewal begins weeks before the end.
void mark_as_certificate_problem(Finding& finding, const char* key) {
  finding.topic = {ProblemKind::kCertificate, key};
  finding.delay = std::chrono::days(1);
}

void check_domain_certificate(const DomainFacts& facts, std::vector<Finding>& all) {
  const domain::State& state = facts.state;
  const std::string& name = state.config->name();
  const core::WallTime end = state.certificate_end();
  if (end <= facts.now) {
    all.push_back(
        domain_finding(Finding::Severity::kError,
                       core::message("domain_certificate_expired",
                                     "There is no valid certificate for {}. A node orders one as soon "
                                     "as the rate limits allow. To try now, set the domain again.",
                                     name)));
    mark_as_certificate_problem(all.back(), "domain");
  } else {
    all.push_back(
        domain_finding(Finding::Severity::kOk,
                       core::message("domain_certificate_valid", "The certificate for {} is valid until {}.",
                                     name, domain::time_text(end))));
  }
  const domain::Order* failure = domain::last_failure(state);
  if (failure != nullptr && facts.now >= domain::renewal_turn(state, 0)) {
    all.push_back(domain_warning(
        core::message("domain_renewal_failed",
                      "The renewal at {} failed and will be retried; the old certificate stays in use. {}",
                      domain::time_text(domain::from_ms(failure->at_ms())),
                      core::unpack_message(failure->error()).value_or(core::Message()))));
    mark_as_certificate_problem(all.back(), "domain_renewal");
  } else if (facts.now >= domain::renewal_turn(state, 0) + kRenewalOverdue && end > facts.now) {
    all.push_back(
        domain_warning(core::message("domain_renewal_overdue",
                                     "The certificate for {} expires at {}, and no node has renewed it. "
                                     "To try now, set the domain again.",
                                     name, domain::time_text(end))));
    mark_as_certificate_problem(all.back(), "domain_renewal");
  }
  if (facts.lego_problem) all.push_back(domain_warning(*facts.lego_problem));
}

void check_domain_access(const DomainFacts& facts, std::vector<Finding>& all) {
  const domain::Config& config = *facts.state.config;
  const std::string url = domain::https_url(config.name(), config.port());
  if (facts.dns.outside) {
    if (facts.state.certificate_end() > facts.now) {
      all.push_back(domain_finding(
          Finding::Severity::kOk,
          facts.dns.ipv6_only ? core::message("domain_reachable_ipv6",
                                              "{} works from outside, but only in networks with IPv6.", url)
                              : core::message("domain_reachable", "{} works from outside.", url)));
    }
  } else if (facts.dns.second_nat) {
    all.push_back(domain_warning(
        core::message("domain_second_nat",
                      "The router has no public IPv4 address (carrier-grade NAT, or a second router), so "
                      "forwarding a port on it is not enough. Use IPv6, ask your provider for a public "
                      "address, add a node in another network, or use a VPN such as Tailscale.")));
  } else if (facts.dns.untested) {
    all.push_back(domain_warning(core::message(
        "domain_untested",
        "No member in another network can test {}. Enable UPnP or NAT-PMP on the router (with "
        "--port-mapping), or forward TCP port {}, and try it on a phone with mobile data. Behind "
        "carrier-grade NAT, only IPv6, a node in another network or a VPN such as Tailscale can work.",
        url, config.port())));
  } else if (facts.dns.complete) {
    all.push_back(domain_warning(core::message(
        "domain_unreachable",
        "No node is known to be reachable at {}, so there is no access from outside. On one member's router, "
        "enable UPnP or NAT-PMP (with --port-mapping), or forward TCP port {}. Behind carrier-grade NAT, "
        "only IPv6, a node in another network or a VPN such as Tailscale can work.",
        url, config.port())));
  }
  if (!facts.dns.outside && !facts.dns.unconfirmed_ipv6.empty()) {
    all.push_back(domain_warning(core::message(
        "domain_ipv6_firewall", "For access over IPv6, allow TCP port {} to {} in the router's firewall.",
        config.port(), facts.dns.unconfirmed_ipv6)));
  }
  if (facts.dns.error) {
    all.push_back(domain_warning(core::message(
        "domain_update_failed", "This node cannot update the DNS records. {}", *facts.dns.error)));
  }
}

}  // namespace

std::vector<Finding> diagnose_domain(const DomainFacts& facts) {
  std::vector<Finding> all;
  if (facts.state.locked) {
    all.push_back(domain_warning(core::message("domain_locked",
                                               "This node lacks the key of the domain's secrets. It gets it "
                                               "from another node; if this warning stays, "
                                               "set the domain again.")));
  }
  if (!domain::certificates_to_revoke(facts.state, facts.now).empty()) {
    all.push_back(domain_warning(core::message(
        "domain_revocation_pending",
        "A certificate that a removed node holds is not revoked yet. This is retried every hour.")));
  }
  if (!facts.state.config) return all;
  check_domain_certificate(facts, all);
  check_domain_access(facts, all);
  if (facts.state.config->removals() < facts.state.removals) {
    all.push_back(domain_warning(core::message("domain_token_exposed",
                                               "A removed node still knows the DNS token. Replace the token "
                                               "at the provider, then give the new one to "
                                               "“kadenza cluster domain set”.")));
  }
  return all;
}

}  // namespace kadenza::operations
