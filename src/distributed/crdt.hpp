// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/crdt/stamp.hpp"

/// Lets this layer write `crdt::` for the CRDTs, which are in `services` because standalone nodes use them
/// too.
namespace kadenza::distributed {

namespace crdt = services::crdt;

}  // namespace kadenza::distributed
