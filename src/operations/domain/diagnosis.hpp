// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <vector>

#include "operations/doctor/checks.hpp"
#include "operations/domain/publisher.hpp"

/// Turns the state of the domain's certificate and DNS records into findings for `kadenza doctor`.
namespace kadenza::operations {

struct DomainFacts {
  const domain::State& state;
  const Publisher::Status& dns;
  core::WallTime now;
  std::optional<core::Message> lego_problem = {};  ///< why the ACME client cannot run
};

/// The findings of the check "domain"; none for a cluster without one. Pure.
std::vector<Finding> diagnose_domain(const DomainFacts& facts);

}  // namespace kadenza::operations
