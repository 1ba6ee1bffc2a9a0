// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/queue_editor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/message.hpp"
#include "core/random.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::listening {
namespace {

using Entries = QueueEditor::Entries;

/// The size if there is no such entry.
std::size_t index_of(const Entries& entries, core::EntryId id) {
  return static_cast<std::size_t>(std::ranges::find(entries, id, &core::SessionEntry::id) - entries.begin());
}

Entries::iterator iterator_at(Entries& entries, std::size_t index) {
  return entries.begin() + static_cast<std::ptrdiff_t>(std::min(index, entries.size()));
}

std::size_t excess_of(std::size_t count) {
  return count - std::min(count, core::kSessionEntriesMax);
}

/// Round robin over the Up next entries from `begin` on: the user's next song follows their last one, after
/// at most one song of everybody else. It needs no state besides the order, and never reorders what is there.
std::size_t next_turn(const Entries& entries, std::size_t begin, std::string_view user) {
  const auto is_up_next = [&](std::size_t i) { return i < entries.size() && entries[i].up_next; };
  auto index = begin;
  for (auto i = begin; is_up_next(i); ++i) {
    if (entries[i].added_by == user) index = i + 1;
  }
  std::set<std::string_view> served;
  while (is_up_next(index) && served.insert(entries[index].added_by).second) ++index;
  return index;
}

std::unexpected<core::Error> entry_gone() {
  return core::fail(core::Errc::kConflict,
                    core::message("listening_entry_gone",
                                  "The queue has changed and no longer has that song. Choose again."));
}

}  // namespace

std::unexpected<core::Error> queue_full() {
  return core::fail(
      core::Errc::kTooLarge,
      core::message("listening_queue_full",
                    "A session's queue holds at most {} songs. Add fewer, or remove some first.",
                    core::kSessionEntriesMax));
}

QueueEditor::QueueEditor(const SessionState& state, core::WallTime now, Document& document,
                         const NextStamp& next)
    : state_(state),
      now_(now),
      document_(document),
      next_(next),
      list_(state.anchor.list()),
      current_(advance(resolve(state.anchor, state.entries, now), state.entries, now)) {}

std::span<const core::SessionEntry> QueueEditor::upcoming() const {
  return std::span(state_.entries).subspan(std::min(current_.index + 1, state_.entries.size()));
}

void QueueEditor::write_as_read() {
  write_entries(state_.entries);
  write_timeline(state_.anchor);
}

void QueueEditor::load(const Command& command, Entries entries, bool keep_up_next) {
  // Ids follow the command's indices, which count the songs that the library lacks.
  const core::EntryId first = command.id + command.index;
  core::Timeline timeline{0, {}, time_of(command), command.paused, command.repeat.value_or(current_.repeat)};
  for (auto& entry : entries) {
    if (entry.id < first) ++timeline.index;
    if (entry.id == first) timeline.position = std::min(command.position, entry.duration);
    entry.up_next = entry.id > first && entry.id <= first + command.up_next;
  }
  auto place = timeline.index + 1;
  for (const auto& entry : upcoming()) {
    if (keep_up_next && entry.up_next) entries.insert(iterator_at(entries, place++), entry);
  }
  const auto dropped = std::min(excess_of(entries.size()), timeline.index);
  entries.erase(entries.begin(), iterator_at(entries, dropped));
  entries.resize(entries.size() - excess_of(entries.size()));
  timeline.index -= dropped;
  timeline.paused = timeline.paused || entries.empty();

  list_ = command.id;
  write_entries(entries);
  const auto anchor = anchor_of(timeline, entries);
  document_.fields.put("list", anchor.SerializeAsString(), next_());
  write_timeline(anchor);
}

void QueueEditor::set(Entries entries) {
  const auto distance = [&](std::size_t index) {
    return std::max(index, current_.index) - std::min(index, current_.index);
  };
  std::optional<std::size_t> nearest;
  for (std::size_t i = 0; current_id() != 0 && i < entries.size(); ++i) {
    if (entries[i].song == state_.entries[current_.index].song &&
        (!nearest || distance(i) < distance(*nearest)))
      nearest = i;
  }
  if (nearest) {
    entries[*nearest] = state_.entries[current_.index];
  } else {
    current_.paused = true;
  }
  rearrange(entries, 0);
}

core::Result<void> QueueEditor::add(Entries added, Command::Place place, bool open) {
  Entries entries = state_.entries;
  const auto dropped = excess_of(entries.size() + added.size());
  if (dropped > (current_.repeat == core::Repeat::kAll ? 0 : current_.index)) return queue_full();
  if (open && entries.empty()) current_.paused = false;

  for (auto& entry : added) entry.up_next = place != Command::Place::kEnd;
  if (open && place == Command::Place::kUpNext) {
    // A wish that is playing counts as its user's turn.
    auto begin = current_.index + (current_id() != 0 && !entries[current_.index].up_next ? 1 : 0);
    for (const auto& entry : added) {
      begin = next_turn(entries, begin, entry.added_by);
      entries.insert(iterator_at(entries, begin), entry);
    }
  } else {
    auto index = entries.size();
    if (place != Command::Place::kEnd)
      index = place == Command::Place::kNext ? current_.index + 1 : end_of_up_next();
    entries.insert(iterator_at(entries, index), added.begin(), added.end());
  }
  entries.erase(entries.begin(), iterator_at(entries, dropped));
  rearrange(entries, current_.index - dropped);
  return {};
}

void QueueEditor::remove(const std::vector<core::EntryId>& ids) {
  const std::set<core::EntryId> removed(ids.begin(), ids.end());
  Entries entries;
  std::size_t successor = 0;
  for (std::size_t i = 0; i < state_.entries.size(); ++i) {
    if (removed.contains(state_.entries[i].id)) continue;
    entries.push_back(state_.entries[i]);
    if (i < current_.index) ++successor;
  }
  if (successor == entries.size() && current_id() != 0 && current_.repeat == core::Repeat::kAll)
    successor = 0;
  rearrange(entries, successor);
}

void QueueEditor::remove_added_by(std::string_view user) {
  std::vector<core::EntryId> ids;
  for (const auto& entry : current_.repeat == core::Repeat::kAll ? std::span(state_.entries) : upcoming()) {
    if (entry.added_by == user && entry.id != current_id()) ids.push_back(entry.id);
  }
  if (!ids.empty()) remove(ids);
}

core::Result<void> QueueEditor::move(core::EntryId id, core::EntryId before) {
  if (!state_.items.contains(id) || (before != 0 && !state_.items.contains(before))) return entry_gone();
  if (id == before) return {};
  Entries entries = state_.entries;
  const auto from = index_of(entries, id);
  entries.erase(iterator_at(entries, from));
  entries.insert(iterator_at(entries, index_of(entries, before)), state_.entries[from]);
  rearrange(entries, current_.index);
  return {};
}

void QueueEditor::shuffle(std::uint64_t seed) {
  Entries entries = state_.entries;
  core::SeededRandom random(seed);
  for (auto i = end_of_up_next(); i < entries.size(); ++i)
    std::swap(entries[i], entries[i + random.below(entries.size() - i)]);
  rearrange(entries, current_.index);
}

void QueueEditor::arrange(const Command& command) {
  std::map<core::EntryId, std::size_t> ranks;
  for (const auto id : command.entries) ranks.try_emplace(id, ranks.size());
  const std::set<core::EntryId> up_next(command.up_next_entries.begin(), command.up_next_entries.end());
  Entries entries = state_.entries;
  std::size_t rank = 0;
  for (auto& entry : entries) {
    const auto [found, is_unnamed] = ranks.try_emplace(entry.id, rank);
    if (!is_unnamed) entry.up_next = up_next.contains(entry.id);
    rank = found->second;
  }
  std::ranges::stable_sort(entries, {}, [&](const auto& entry) { return ranks.at(entry.id); });
  rearrange(entries, current_.index);
}

void QueueEditor::set_paused(const Command& command, bool paused) {
  const bool restarts = !paused && current_id() == 0;
  if (paused == current_.paused && paused != state_.anchor.playing() && !restarts) return;
  auto timeline = advance(resolve(state_.anchor, state_.entries, now_), state_.entries, time_of(command));
  if (restarts) {
    timeline.index = 0;
    timeline.position = {};
  }
  timeline.paused = paused;
  write_timeline(anchor_of(timeline, state_.entries));
}

void QueueEditor::seek(const Command& command) {
  if (current_id() == 0 || command.entry != current_id()) return;
  current_.position = std::min(command.position, state_.entries[current_.index].duration);
  current_.time = time_of(command);
  write_timeline(anchor_of(current_, state_.entries));
}

core::Result<void> QueueEditor::skip(const Command& command) {
  if (command.from != 0 && command.from != current_id()) return {};
  core::Timeline timeline{
      index_of(state_.entries, command.entry), {}, time_of(command), command.paused, current_.repeat};
  if (command.entry != 0) {
    if (timeline.index == state_.entries.size()) return entry_gone();
    timeline.position = std::min(command.position, state_.entries[timeline.index].duration);
  }
  write_timeline(anchor_of(timeline, state_.entries));
  return {};
}

void QueueEditor::set_repeat(core::Repeat repeat) {
  current_.repeat = repeat;
  write_timeline(anchor_of(current_, state_.entries));
}

core::EntryId QueueEditor::current_id() const {
  return current_.index < state_.entries.size() ? state_.entries[current_.index].id : 0;
}

core::WallTime QueueEditor::time_of(const Command& command) const {
  constexpr std::chrono::seconds kCommandAgeMax{5};
  return std::clamp(command.at.value_or(now_), now_ - kCommandAgeMax, now_);
}

std::size_t QueueEditor::end_of_up_next() const {
  auto index = current_.index + 1;
  while (index < state_.entries.size() && state_.entries[index].up_next) ++index;
  return index;
}

void QueueEditor::rearrange(const Entries& entries, std::size_t successor) {
  core::Timeline wanted = current_;
  wanted.index = index_of(entries, current_id());
  if (wanted.index == entries.size()) {
    wanted.index = successor;
    wanted.position = {};
  }
  wanted.paused = wanted.paused || entries.empty();
  write_entries(entries);
  if (advance(resolve(state_.anchor, entries, now_), entries, now_) == wanted) return;
  auto anchor = anchor_of(wanted, entries);
  // If two people add to a queue that has run out, playback starts with whichever song the merge puts first.
  if (current_id() == 0) anchor.clear_entry();
  write_timeline(anchor);
}

void QueueEditor::write_entries(const Entries& entries) {
  auto items = state_.items;
  // An item's value is immutable, so an entry that enters or leaves Up next is stored again.
  std::set<std::pair<core::EntryId, bool>> kept;
  for (const auto& entry : entries) kept.emplace(entry.id, entry.up_next);
  for (const auto& entry : state_.entries) {
    if (!kept.contains({entry.id, entry.up_next})) items.erase(entry.id);
  }
  std::vector<crdt::OrderedList::Wanted> wanted;
  for (const auto& entry : entries) {
    // Duplicates stay, because two nodes could each remove the one that the other keeps.
    for (auto [item, end] = items.equal_range(entry.id); item != end; ++item)
      wanted.push_back({item->second, {}});
    if (items.erase(entry.id) > 0) continue;
    stored::Entry value;
    value.set_list(list_);
    value.set_id(entry.id);
    value.set_song(listeners::raw(entry.song));
    value.set_duration_ms(static_cast<std::uint32_t>(entry.duration.count()));
    value.set_added_by(entry.added_by);
    value.set_up_next(entry.up_next);
    wanted.push_back({{}, value.SerializeAsString()});
  }
  document_.items.arrange(wanted, next_);
}

stored::Timeline QueueEditor::anchor_of(const core::Timeline& timeline, const Entries& entries) const {
  stored::Timeline anchor;
  anchor.set_list(list_);
  if (timeline.index < entries.size()) anchor.set_entry(entries[timeline.index].id);
  anchor.set_index(static_cast<std::uint32_t>(timeline.index));
  anchor.set_position_ms(static_cast<std::uint32_t>(timeline.position.count()));
  anchor.set_time(listeners::milliseconds_of(timeline.time));
  anchor.set_playing(!timeline.paused);
  anchor.set_repeat(static_cast<std::uint32_t>(timeline.repeat));
  return anchor;
}

void QueueEditor::write_timeline(const stored::Timeline& anchor) {
  document_.fields.put(timeline_field(list_), anchor.SerializeAsString(), next_());
}

}  // namespace kadenza::services::listening
