// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/clock.hpp"

namespace kadenza::sim {

/// The writes that clients made to named values, and what a read may therefore return. A value starts empty,
/// and may be that of any write, acknowledged or not, unless an acknowledged write supersedes that one.
///
/// A write supersedes one that had ended when it began, if it saw that one, went through the same process, or
/// began later than the clocks differ. A final write supersedes all others. Pure; one owner.
class WriteHistory {
 public:
  using Id = std::size_t;
  struct Write {
    std::string key;
    std::string value;
    bool is_final = false;                ///< a deletion or revocation
    std::optional<std::string> saw = {};  ///< the value in the state that it changed, if that is known
  };

  /// `process`: equal for writes through one run of one node.
  Id begin(Write write, std::uint64_t process, core::Instant now);
  /// `clock_spread`: the largest difference between any two readings of the clocks' errors so far.
  void end(Id id, bool acknowledged, core::Instant now, core::Duration clock_spread);

  /// The write counts only for an outcome in this scope, or in another that it is limited to. A removal's
  /// scope is the file that it names.
  void limit(Id id, std::string scope) { entries_.at(id).scopes.push_back(std::move(scope)); }

  /// Every replica has all the writes that have ended, so no later read may miss one.
  void settle();
  /// No fault occurs from now on, so later writes see all that is settled.
  void expect_no_faults() { calm_ = true; }

  /// Why a read during faults, which may be stale, must not return this. None: it may.
  std::optional<std::string> rejects_read(const std::string& key, const std::string& value) const;
  /// Why the nodes must not converge on this.
  std::optional<std::string> rejects_outcome(const std::string& key, const std::string& value,
                                             const std::string& scope = {}) const;

 private:
  struct Entry {
    std::string value;
    bool is_final = false;
    std::optional<Id> saw;
    bool saw_settled = false;
    std::uint64_t process = 0;
    core::Instant began;
    core::Instant ended = core::Instant::max();
    core::Duration clock_spread{};
    bool acknowledged = false;
    bool settled = false;
    std::vector<std::string> scopes = {};
  };

  bool supersedes(const Entry& write, Id other) const;
  std::optional<std::string> rejects(const std::string& key, const std::string& value, bool only_settled,
                                     const std::string& scope) const;

  std::vector<Entry> entries_;
  std::map<std::string, std::vector<Id>> by_key_;
  bool calm_ = false;
};

}  // namespace kadenza::sim
