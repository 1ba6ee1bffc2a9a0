// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/listeners/common.hpp"
#include "core/listeners/stars_and_plays.hpp"
#include "core/song.hpp"

namespace kadenza::core {

/// The songs, albums and artists that are shown as one: copies of a track, versions of an album and spellings
/// of an artist (docs/reference/grouping.md). The first member of a group, its lead, stands for it. An
/// immutable snapshot, so any thread may read it.
class Groups {
 public:
  struct Member {
    ItemRef item;
    bool leads = false;
    std::uint16_t disc = 0, track = 0;  ///< of a song, on its grouped album
  };

  Groups() = default;
  /// Each lead is followed by the rest of its group.
  explicit Groups(std::vector<Member> members);

  /// Empty for an item that is in no group.
  std::span<const Member> group_of(const ItemRef& item) const;

  template <class Id>
  Id lead(const Id& id) const {
    const auto group = group_of(ItemRef::of(id));
    return group.empty() ? id : Id{group.front().item.id.bytes};
  }

  /// How many albums a grouped list leaves out.
  std::uint64_t hidden_albums() const { return hidden_albums_; }

  /// Adds what makes the marks hold for whole groups: the other members lose a star that is removed, and
  /// get a rating.
  std::vector<Mark> spread(std::vector<Mark> marks) const;

 private:
  std::vector<Member> members_;
  std::vector<std::uint32_t> by_item_;  ///< indexes of `members_`
  std::uint64_t hidden_albums_ = 0;
};

/// Gives every member of a group the earliest star, the highest rating and all the plays of that group.
std::shared_ptr<const Annotations> across_groups(std::shared_ptr<const Annotations> annotations,
                                                 std::shared_ptr<const Groups> groups);

}  // namespace kadenza::core
