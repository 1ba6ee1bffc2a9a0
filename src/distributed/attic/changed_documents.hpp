// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/listeners/store.hpp"

namespace kadenza::distributed {

class Member;

/// Implements attic::Parts::read_changed. It sends nothing for a document of which this node is a replica,
/// since anti-entropy updates its copy. None also after an error. Thread-safe.
core::Task<std::optional<services::listeners::Document>> read_changed_document(
    Member& member, const core::Clock& clock, std::string name, std::uint64_t& version, bool ask);

}  // namespace kadenza::distributed
