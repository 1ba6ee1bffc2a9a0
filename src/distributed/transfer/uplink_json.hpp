// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/json/object.hpp>

#include "core/error.hpp"
#include "distributed/transfer/uplink.hpp"

/// An uplink policy as the control socket and the data folder have it. Pure.
namespace kadenza::distributed::transfer {

/// A member that is absent stays as it is, and null removes it. Fails with kInvalidArgument.
core::Result<UplinkPolicy> changed_policy(UplinkPolicy policy, const boost::json::object& changes);

boost::json::object policy_json(const UplinkPolicy& policy);
boost::json::value rate_json(Rate rate);

}  // namespace kadenza::distributed::transfer
