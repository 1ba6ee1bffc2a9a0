// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/groups.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <numeric>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/music_library.hpp"

namespace kadenza::core {
namespace {

class GroupedAnnotations final : public Annotations {
 public:
  GroupedAnnotations(std::shared_ptr<const Annotations> own, std::shared_ptr<const Groups> groups)
      : own_(std::move(own)), groups_(std::move(groups)) {}

  Annotation of(const ItemRef& item) const override {
    const auto group = groups_->group_of(item);
    if (group.empty()) return own_->of(item);
    Annotation sum;
    for (const auto& member : group) {
      const auto one = own_->of(member.item);
      if (one.starred && (!sum.starred || one.starred < sum.starred)) sum.starred = one.starred;
      sum.rating = std::max(sum.rating, one.rating);
      sum.plays += one.plays;
      sum.last_played = std::max(sum.last_played, one.last_played);
    }
    return sum;
  }

  std::vector<AnnotatedItem> all() const override {
    std::vector<AnnotatedItem> items;
    std::set<ItemRef> done;
    for (const AnnotatedItem& one : own_->all()) {
      const auto group = groups_->group_of(one.item);
      if (group.empty()) items.push_back(one);
      if (group.empty() || !done.insert(group.front().item).second) continue;
      const auto sum = of(one.item);
      for (const auto& member : group) items.push_back({member.item, sum});
    }
    return items;
  }

  std::vector<Play> history(std::size_t offset, std::size_t limit) const override {
    return own_->history(offset, limit);
  }
  std::size_t play_count() const override { return own_->play_count(); }
  BaseCount base_count(const SongId& song) const override { return own_->base_count(song); }

 private:
  const std::shared_ptr<const Annotations> own_;
  const std::shared_ptr<const Groups> groups_;
};

}  // namespace

Groups::Groups(std::vector<Member> members) : members_(std::move(members)), by_item_(members_.size()) {
  std::iota(by_item_.begin(), by_item_.end(), 0U);
  std::ranges::sort(by_item_, {},
                    [this](std::uint32_t index) -> const ItemRef& { return members_[index].item; });
  for (const Member& member : members_)
    hidden_albums_ += member.item.kind == ItemKind::kAlbum && !member.leads ? 1 : 0;
}

std::span<const Groups::Member> Groups::group_of(const ItemRef& item) const {
  const auto found = std::ranges::lower_bound(
      by_item_, item, {}, [this](std::uint32_t index) -> const ItemRef& { return members_[index].item; });
  if (found == by_item_.end() || members_[*found].item != item) return {};
  std::size_t first = *found, end = first + 1;
  while (first > 0 && !members_[first].leads) --first;
  while (end < members_.size() && !members_[end].leads) ++end;
  return std::span(members_).subspan(first, end - first);
}

std::vector<Mark> Groups::spread(std::vector<Mark> marks) const {
  std::vector<Mark> all;
  for (const Mark& mark : marks) {
    if (mark.starred != false && !mark.rating) continue;
    for (const Member& member : group_of(mark.item)) {
      if (member.item == mark.item) continue;
      Mark& copied = all.emplace_back();
      copied.item = member.item;
      if (mark.starred == false) copied.starred = false;
      copied.rating = mark.rating;
    }
  }
  std::ranges::move(marks, std::back_inserter(all));
  return all;
}

std::shared_ptr<const Annotations> across_groups(std::shared_ptr<const Annotations> annotations,
                                                 std::shared_ptr<const Groups> groups) {
  return std::make_shared<GroupedAnnotations>(std::move(annotations), std::move(groups));
}

Task<Result<std::shared_ptr<const Groups>>> MusicLibrary::groups(Deadline /*deadline*/) {
  co_return std::make_shared<const Groups>();
}

}  // namespace kadenza::core
