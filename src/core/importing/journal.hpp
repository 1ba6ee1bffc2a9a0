// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <unordered_set>

#include "core/listeners.hpp"

namespace kadenza::core::importing {

/// What a user's imports have offered so far. An item that is listed here and that the user lacks was removed
/// on purpose. Threading, deadlines and errors are those of Listeners.
class Journal {
 public:
  using Key = std::uint64_t;  ///< a hash: docs/reference/formats/personal-data.md
  struct Records {
    std::unordered_set<Key> items;
    std::map<Key, Digest> targets;  ///< the playlist or song that one of a source went into
  };
  struct LeaseAttempt {
    Key holder = 0;
    bool granted = false;
  };
  static constexpr std::chrono::seconds kLeaseTime{30};

  virtual ~Journal() = default;

  /// kUnavailable unless all of it can be read.
  virtual Task<Result<Records>> read_journal(Principal who, Deadline deadline) = 0;
  /// After an error, some of the records may be stored.
  virtual Task<Result<void>> extend_journal(Principal who, Records records, Deadline deadline) = 0;

  /// Acquires or renews the user's import lease, unless another holder has it. Holder 0 draws a new one.
  virtual Task<Result<LeaseAttempt>> try_lease(Principal who, Key holder, Deadline deadline) = 0;
  virtual Task<Result<void>> release_lease(Principal who, Key holder, Deadline deadline) = 0;
};

}  // namespace kadenza::core::importing
