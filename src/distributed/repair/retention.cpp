// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/retention.hpp"

namespace kadenza::distributed::repair {

bool Retention::begin_round(bool may_retain) {
  std::erase_if(confirmed_, [now = clock_.now()](const auto& entry) { return entry.second.until <= now; });
  intermittent_.clear();
  if (may_retain && options_.intermittent) intermittent_ = options_.intermittent();
  if (!intermittent_.empty() && options_.has_spare_space && !options_.has_spare_space())
    intermittent_.clear();
  return !intermittent_.empty();
}

bool Retention::retains(const placement::Order& order, const core::NodeId& self) const {
  auto others = intermittent_;
  std::erase(others, self);
  return duty_of(order, settings_, others).keeps(self);
}

void Retention::note_confirmed(const RowVersion& song, const Duty& duty) {
  confirmed_.erase(song.id);
  if (!duty.keepers.empty()) confirmed_[song.id] = {duty.keepers, clock_.now() + recheck_, song.version};
}

bool Retention::is_confirmed(const RowVersion& song, const Duty& duty) const {
  const auto found = confirmed_.find(song.id);
  return found != confirmed_.end() && found->second.by == duty.keepers &&
         found->second.version == song.version;
}

}  // namespace kadenza::distributed::repair
