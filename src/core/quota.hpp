// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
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

  explicit Quota(std::size_t places);

  /// Null when there is none for this owner.
  Place take(const std::string& owner);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::core
