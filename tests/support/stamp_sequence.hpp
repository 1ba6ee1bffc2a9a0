// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/clock.hpp"
#include "services/crdt/stamp.hpp"

namespace kadenza::testing {

/// The increasing stamps of one writer.
class StampSequence {
 public:
  explicit StampSequence(services::crdt::Writer writer) : last_{0, writer} {}

  services::crdt::Stamp tick(core::WallTime now) {
    return last_ = services::crdt::next_stamp(now, last_.writer, last_, last_);
  }

 private:
  services::crdt::Stamp last_;
};

}  // namespace kadenza::testing
