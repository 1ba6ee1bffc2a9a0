// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/error.hpp"
#include "views/environment.hpp"
#include "views/problem.hpp"

namespace kadenza::views {

/// Whether a write may trust "not found". A node without a quorum may not have heard of the target, and it
/// can regain the quorum between the lookup and the response, so it needs one both before and after. Create
/// this before the lookup.
class AbsenceProof {
 public:
  explicit AbsenceProof(const Environment& environment, bool writes = true)
      : environment_(environment), writes_(writes), began_cut_off_(writes && environment.is_cut_off()) {}

  /// After something was not found: unproven_absence() if that proves nothing.
  core::Result<void> check() const {
    if (began_cut_off_ || (writes_ && environment_.is_cut_off())) return std::unexpected(unproven_absence());
    return {};
  }

 private:
  const Environment& environment_;
  bool writes_;
  bool began_cut_off_;
};

}  // namespace kadenza::views
