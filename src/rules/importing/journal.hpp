// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <unordered_set>

#include "core/listeners.hpp"

namespace kadenza::rules::importing {

/// A persistent record of the items that a user's imports have already brought in. If the user lacks a listed
/// item, they removed it, and the next import leaves it out. Threading, deadlines and errors are as for
/// core::Listeners.
class Journal {
 public:
  using Key = std::uint64_t;  ///< a hash: docs/reference/formats/personal-data.md
  struct Records {
    std::unordered_set<Key> items;
    std::map<Key, core::Digest> targets;  ///< the playlist or song that one of a source went into
  };
  struct LeaseAttempt {
    Key holder = 0;
    bool granted = false;
  };
  static constexpr std::chrono::seconds kLeaseTime{30};

  virtual ~Journal() = default;

  /// kUnavailable unless all of it can be read.
  virtual core::Task<core::Result<Records>> read_journal(core::Principal who, core::Deadline deadline) = 0;
  /// After an error, some of the records may be stored.
  virtual core::Task<core::Result<void>> extend_journal(core::Principal who, Records records,
                                                        core::Deadline deadline) = 0;

  /// Acquires or renews the user's import lease, unless another holder has it. Holder 0 draws a new one.
  virtual core::Task<core::Result<LeaseAttempt>> try_lease(core::Principal who, Key holder,
                                                           core::Deadline deadline) = 0;
  virtual core::Task<core::Result<void>> release_lease(core::Principal who, Key holder,
                                                       core::Deadline deadline) = 0;
};

}  // namespace kadenza::rules::importing
