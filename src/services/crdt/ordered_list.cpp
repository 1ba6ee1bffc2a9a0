// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/crdt/ordered_list.hpp"

#include <algorithm>
#include <span>
#include <tuple>

#include "services/crdt/position.hpp"

namespace kadenza::services::crdt {
namespace {

bool before(const OrderedList::Items::value_type& a, const OrderedList::Items::value_type& b) {
  return std::tie(a.second.position, a.first) < std::tie(b.second.position, b.first);
}

bool take_move(OrderedList::Item& mine, const OrderedList::Item& theirs) {
  if (std::tie(theirs.moved, theirs.position, theirs.value) <=
      std::tie(mine.moved, mine.position, mine.value)) {
    return false;
  }
  mine = theirs;
  return true;
}

/// Keeps the positions of a longest subsequence that is in order already, and clears the others.
void keep_longest_increasing(std::vector<std::string>& positions,
                             const std::vector<OrderedList::Wanted>& wanted) {
  constexpr std::size_t kNone = SIZE_MAX;
  std::vector<std::size_t> tails, previous(positions.size(), kNone);
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (positions[i].empty()) continue;
    const auto tail = std::ranges::partition_point(tails, [&](auto t) {
      return std::tie(positions[t], wanted[t].id) < std::tie(positions[i], wanted[i].id);
    });
    if (tail != tails.begin()) previous[i] = *(tail - 1);
    if (tail == tails.end()) {
      tails.push_back(i);
    } else {
      *tail = i;
    }
  }
  std::size_t kept = tails.empty() ? kNone : tails.back();
  for (std::size_t i = positions.size(); i-- > 0;) {
    if (i == kept) {
      kept = previous[i];
    } else {
      positions[i].clear();
    }
  }
}

/// Fills `gap` with increasing positions; false if they do not fit. Bisects to keep them short.
bool fill_gap(std::span<std::string> gap, std::string_view left, std::string_view right) {
  while (!gap.empty()) {
    const std::size_t at = right.empty() ? 0 : left.empty() ? gap.size() - 1 : gap.size() / 2;
    auto position = position_between(left, right);
    if (!position) return false;
    gap[at] = std::move(*position);
    if (at + 1 == gap.size()) {
      right = gap[at];
      gap = gap.first(at);
    } else {
      if (!fill_gap(gap.first(at), left, gap[at])) return false;
      left = gap[at];
      gap = gap.subspan(at + 1);
    }
  }
  return true;
}

/// Repeated moves lengthen positions, which must not take a long list over the size of a document.
bool are_too_long(const std::vector<std::string>& positions) {
  constexpr std::size_t kSlackBytes = 4096, kMeanBytesMax = 12;
  std::size_t bytes = 0;
  for (const auto& position : positions) bytes += position.size();
  return bytes > kSlackBytes + kMeanBytesMax * positions.size();
}

bool fill_gaps(std::span<std::string> positions) {
  std::string_view left;
  std::size_t begin = 0;
  for (std::size_t end = 0; end < positions.size(); ++end) {
    if (positions[end].empty()) continue;
    if (!fill_gap(positions.subspan(begin, end - begin), left, positions[end])) return false;
    left = positions[end];
    begin = end + 1;
  }
  return fill_gap(positions.subspan(begin), left, {});
}

}  // namespace

OrderedList::OrderedList(Items items, CausalContext context)
    : items_(std::move(items)), context_(std::move(context)) {
  for (const auto& [id, item] : items_) context_.add(id);
}

std::vector<OrderedList::Items::iterator> OrderedList::sorted() {
  std::vector<Items::iterator> order;
  order.reserve(items_.size());
  for (auto item = items_.begin(); item != items_.end(); ++item) order.push_back(item);
  std::ranges::sort(order, [](auto a, auto b) { return before(*a, *b); });
  return order;
}

/// The position between others[index - 1] and others[index]; when nothing fits there, all are placed anew.
std::string OrderedList::make_room(std::vector<Items::iterator> others, std::size_t index, Stamp stamp) {
  index = std::min(index, others.size());
  const std::string_view left = index == 0 ? std::string_view() : others[index - 1]->second.position;
  const std::string_view right = index == others.size() ? std::string_view() : others[index]->second.position;
  if (auto position = position_between(left, right)) return std::move(*position);
  for (std::size_t i = 0; i < others.size(); ++i) {
    others[i]->second.position = position_at(i < index ? i : i + 1);
    others[i]->second.moved = stamp;
  }
  return position_at(index);
}

void OrderedList::insert(std::size_t index, std::string value, Stamp stamp) {
  std::string position = make_room(sorted(), index, stamp);
  context_.add(stamp);
  items_.insert_or_assign(stamp, Item{std::move(value), std::move(position), stamp});
}

bool OrderedList::move(Stamp id, std::size_t index, Stamp stamp) {
  const auto item = items_.find(id);
  if (item == items_.end()) return false;
  auto others = sorted();
  std::erase(others, item);
  item->second.position = make_room(std::move(others), index, stamp);
  item->second.moved = stamp;
  return true;
}

bool OrderedList::remove(Stamp id) {
  return items_.erase(id) > 0;
}

void OrderedList::arrange(const std::vector<Wanted>& wanted, const std::function<Stamp()>& next) {
  std::vector<std::string> positions;
  positions.reserve(wanted.size());
  for (const auto& one : wanted) positions.push_back(one.id ? items_.at(*one.id).position : std::string());
  keep_longest_increasing(positions, wanted);
  if (!fill_gaps(positions) || are_too_long(positions)) {
    for (std::size_t i = 0; i < positions.size(); ++i) positions[i] = position_at(i);
  }
  const Stamp moved = next();
  Items arranged;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (const auto& id = wanted[i].id) {
      auto& item = arranged.insert(items_.extract(*id)).position->second;
      if (item.position == positions[i]) continue;
      item.position = std::move(positions[i]);
      item.moved = moved;
    } else {
      const Stamp inserted = next();
      context_.add(inserted);
      arranged.emplace(inserted, Item{wanted[i].value, std::move(positions[i]), inserted});
    }
  }
  items_ = std::move(arranged);
}

std::vector<OrderedList::Place> OrderedList::in_order() const {
  std::vector<const Items::value_type*> order;
  order.reserve(items_.size());
  for (const auto& item : items_) order.push_back(&item);
  std::ranges::sort(order, [](const auto* a, const auto* b) { return before(*a, *b); });
  std::vector<Place> places;
  places.reserve(order.size());
  for (const auto* item : order) places.push_back({item->first, &item->second.value});
  return places;
}

bool OrderedList::merge(const OrderedList& other) {
  bool changed = std::erase_if(items_, [&](const auto& item) {
                   return !other.items_.contains(item.first) && other.context_.covers(item.first);
                 }) > 0;
  for (const auto& [id, theirs] : other.items_) {
    const auto mine = items_.find(id);
    if (mine != items_.end()) {
      changed |= take_move(mine->second, theirs);
    } else if (!context_.covers(id)) {
      items_.emplace(id, theirs);
      changed = true;
    }
  }
  return context_.merge(other.context_) || changed;
}

Stamp OrderedList::newest() const {
  Stamp newest;
  for (const auto& [writer, time] : context_.times()) newest = std::max(newest, Stamp{time, writer});
  for (const auto& [id, item] : items_) newest = std::max(newest, item.moved);
  return newest;
}

void OrderedList::forget_writers_beyond(std::size_t count) {
  if (context_.times().size() <= count) return;
  std::set<Writer> needed;
  for (const auto& [id, item] : items_) needed.insert(id.writer);
  context_.keep_latest(count, needed);
}

}  // namespace kadenza::services::crdt
