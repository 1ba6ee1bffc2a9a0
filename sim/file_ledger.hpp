// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/clock.hpp"
#include "core/ids.hpp"

namespace kadenza::sim {

/// The files that a cluster must keep: each that was acknowledged or backed up, until 30 days after its
/// release. It is filled from what the users did, never from the nodes' rows. A `holder` is any name of a
/// song or folder. Pure; one owner.
class FileLedger {
 public:
  using IsKept = std::function<bool(const core::Digest& file, bool released)>;

  /// A release that has overtaken it stays in effect.
  void acknowledge(const std::string& holder, const core::Digest& file);
  /// The same, but it also ends a release.
  void renew(const std::string& holder, const core::Digest& file);
  /// Call it also for a request that failed, since that may have taken effect.
  void release(const std::string& holder, const core::Digest& file, core::Instant now);

  /// Names a file that must be kept and is not.
  std::optional<std::string> find_lost(core::Instant now, const IsKept& is_kept) const;

 private:
  struct Entry {
    bool acknowledged = false;
    std::optional<core::Instant> released = {};
  };

  std::map<std::pair<core::Digest, std::string>, Entry> entries_;
};

}  // namespace kadenza::sim
