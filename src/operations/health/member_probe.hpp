// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/message.hpp"
#include "core/task.hpp"

/// Tests which other members respond to RPCs now. The probe never fails: a member that does not respond or is
/// too old is left out of `answered`.
namespace kadenza::operations {

class ClusterAccess;

/// What calling every other member has shown.
struct MemberProbe {
  struct Answer {
    std::string version;
    std::uint64_t undelivered_documents = 0;
  };
  std::map<core::NodeId, Answer> answered;
  /// Members that accept a TCP connection but do not answer, or answer only small requests, with the symptom.
  std::map<core::NodeId, core::Message> stalled;
};

/// Calls several members at once, with a timeout of four seconds for each call. On a strand.
core::Task<MemberProbe> probe_members(ClusterAccess& cluster, const core::Clock& clock);

}  // namespace kadenza::operations
