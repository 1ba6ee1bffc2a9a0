// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/error.hpp"
#include "views/environment.hpp"
#include "views/problem.hpp"

namespace kadenza::views {

/// Decides whether a write may trust a "not found" result. A node without a quorum may not know the target,
/// and can regain the quorum between the lookup and the response, so it needs a quorum both before and after.
/// Create this object before the lookup. The environment must outlive it.
class AbsenceProof {
 public:
  explicit AbsenceProof(const Environment& environment, bool writes = true)
      : environment_(environment), writes_(writes), began_cut_off_(writes && environment.is_cut_off()) {}

  /// Call this after a lookup found nothing. Fails with unproven_absence() if that result is unreliable.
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
