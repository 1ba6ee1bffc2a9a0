// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/clock.hpp"
#include "core/timers.hpp"
#include "distributed/kademlia/contact.hpp"
#include "services/folders/verify/remote_backup.hpp"

namespace kadenza::distributed {

class Member;

/// Reads documents and files from the other members, never from this node's stores or caches. It keeps no
/// state. What it is given outlives it.
class OtherNodes final : public services::folders::RemoteBackup {
 public:
  OtherNodes(Member& member, const core::Clock& clock, core::Timers& timers)
      : member_(member), clock_(clock), timers_(timers) {}

  core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) override;
  core::Task<core::Result<services::documents::Document>> edit(std::string name, Change change,
                                                               core::Deadline deadline) override;
  core::Task<core::Result<void>> fetch(File file, bool in_background) override;
  /// Merges the copies of all online candidates. It is complete if those that answered are a majority with
  /// this node. A quorum read is weaker: in a pair, this node's own copy satisfies it.
  core::Task<Read> read_majority(std::string name, core::Deadline deadline);

 private:
  /// Empty if the node has no copy.
  core::Task<core::Result<std::string>> read_state(kademlia::Contact source, core::DocumentId id,
                                                   core::Deadline deadline);
  core::Task<core::Result<void>> fetch_from(kademlia::Contact source, File file, bool in_background);

  Member& member_;
  const core::Clock& clock_;
  core::Timers& timers_;
};

}  // namespace kadenza::distributed
