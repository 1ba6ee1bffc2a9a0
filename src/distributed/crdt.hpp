// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/crdt/stamp.hpp"

namespace kadenza::distributed {

namespace crdt = services::crdt;

}  // namespace kadenza::distributed
