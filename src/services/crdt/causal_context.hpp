// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "services/crdt/stamp.hpp"

namespace kadenza::services::crdt {

/// Which additions a replica has seen: of each writer, all up to a time. With it an addition that is missing
/// there is known to have been removed, and needs no tombstone (Bieniusa et al. 2012). It holds because
/// replicas merge whole states, which bring all that a writer did before. Pure; one owner.
class CausalContext {
 public:
  using Times = std::map<Writer, std::uint64_t>;

  CausalContext() = default;
  explicit CausalContext(Times times) : times_(std::move(times)) {}

  bool covers(Stamp dot) const {
    const auto found = times_.find(dot.writer);
    return found != times_.end() && dot.time <= found->second;
  }
  /// True when it was not covered.
  bool add(Stamp dot) {
    auto& time = times_[dot.writer];
    if (dot.time <= time) return false;
    time = dot.time;
    return true;
  }
  bool merge(const CausalContext& other) {
    bool changed = false;
    for (const auto& [writer, time] : other.times_) changed |= add({time, writer});
    return changed;
  }
  /// Keeps the writers in `needed`, and of the others the `count` that wrote last.
  void keep_latest(std::size_t count, const std::set<Writer>& needed) {
    std::vector<Stamp> others;
    for (const auto& [writer, time] : times_) {
      if (!needed.contains(writer)) others.push_back({time, writer});
    }
    std::ranges::sort(others, std::greater());
    for (std::size_t i = count; i < others.size(); ++i) times_.erase(others[i].writer);
  }

  const Times& times() const noexcept { return times_; }
  friend bool operator==(const CausalContext&, const CausalContext&) = default;

 private:
  Times times_;
};

}  // namespace kadenza::services::crdt
