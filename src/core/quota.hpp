// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace kadenza::core {

/// Places for work under way, of which nobody can take all: an owner gets another one while holding fewer
/// than four times as many as are free (the dynamic threshold by which switches share their buffers). Of 80
/// places the first owner can take 64, the next 13, the third 3. Thread-safe.
class Quota {
 public:
  /// Given back when its last copy goes; may outlive the quota.
  using Place = std::shared_ptr<const void>;

  /// No owner gets more than `per_owner_max`, however many are free.
  explicit Quota(std::size_t places, std::size_t per_owner_max = SIZE_MAX);

  /// Null when there is none for this owner.
  Place take(const std::string& owner);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::core
