// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "app/doctor/checks.hpp"
#include "app/domain/publisher.hpp"

namespace kadenza::app {

struct DomainFacts {
  const domain::State& state;
  const Publisher::Status& dns;
  core::WallTime now;
};

/// The findings of the check "domain"; none for a cluster without one.
std::vector<Finding> diagnose_domain(const DomainFacts& facts);

}  // namespace kadenza::app
