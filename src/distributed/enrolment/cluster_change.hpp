// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "distributed/enrolment/first_start.hpp"

namespace kadenza::distributed::enrolment {

/// Wraps the join request of a node that already belongs to the cluster `current`. If another cluster accepts
/// it and `may_leave` agrees, the old cluster's files move to a subfolder before the reply is passed on; a
/// failed request changes nothing. Blocking; errors are those of `call` and `may_leave`, or kInternal.
JoinCall leaving_on_success(JoinCall call, std::filesystem::path folder, core::Digest current,
                            std::function<core::Result<void>()> may_leave);

}  // namespace kadenza::distributed::enrolment
