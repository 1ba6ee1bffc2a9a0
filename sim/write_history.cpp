// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/write_history.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "sim/durations.hpp"

namespace kadenza::sim {
namespace {

/// Stamps count milliseconds, and each of a quick series of writes may add one.
constexpr core::Duration kStampResolution = std::chrono::milliseconds(100);

}  // namespace

WriteHistory::Id WriteHistory::begin(Write write, std::uint64_t process, core::Instant now) {
  auto& earlier = by_key_[write.key];
  const auto has_seen_value = [&](Id id) { return entries_[id].value == write.saw; };
  std::optional<Id> saw;
  // A value that occurs twice, as the empty one may, does not say which write was seen.
  if (write.saw != "" && std::ranges::count_if(earlier, has_seen_value) == 1)
    saw = *std::ranges::find_if(earlier, has_seen_value);
  earlier.push_back(entries_.size());
  entries_.push_back({.value = std::move(write.value),
                      .is_final = write.is_final,
                      .saw = saw,
                      .saw_settled = calm_,
                      .process = process,
                      .began = now});
  return earlier.back();
}

void WriteHistory::end(Id id, bool acknowledged, core::Instant now, core::Duration clock_spread) {
  auto& entry = entries_.at(id);
  entry.acknowledged = acknowledged;
  entry.ended = now;
  entry.clock_spread = clock_spread;
}

void WriteHistory::settle() {
  for (auto& entry : entries_) entry.settled = entry.ended != core::Instant::max();
}

bool WriteHistory::supersedes(const Entry& write, Id other) const {
  const auto& old = entries_[other];
  if (&write == &old || old.is_final) return false;
  if (write.is_final || write.saw == other) return true;
  if (old.ended > write.began) return false;
  return old.process == write.process || (write.saw_settled && old.settled) ||
         write.began - old.ended > write.clock_spread + kStampResolution;
}

std::optional<std::string> WriteHistory::rejects(const std::string& key, const std::string& value,
                                                 bool only_settled, const std::string& scope) const {
  const auto found = by_key_.find(key);
  auto writes = found == by_key_.end() ? std::vector<Id>() : found->second;
  std::erase_if(writes, [&](Id id) {
    return !entries_[id].scopes.empty() && std::ranges::count(entries_[id].scopes, scope) == 0;
  });
  const auto counts = [&](Id id) {
    return entries_[id].acknowledged && (entries_[id].settled || !only_settled);
  };

  // The empty value of the beginning yields to any write.
  const Entry* winner = nullptr;
  for (const Id id : writes) {
    if (value.empty() && counts(id)) winner = &entries_[id];
  }
  if (value.empty() && winner == nullptr) return std::nullopt;
  for (const Id id : writes) {
    if (entries_[id].value != value) continue;
    const auto later = std::ranges::find_if(
        writes, [&](Id other) { return counts(other) && supersedes(entries_[other], id); });
    if (later == writes.end()) return std::nullopt;
    winner = &entries_[*later];
  }
  if (winner == nullptr) return fmt::format("{} is \"{}\", which nobody wrote", key, value);
  const double at = in_seconds(winner->began.time_since_epoch());
  if (winner->is_final) return fmt::format("{} is back after its deletion at {:.1f} s", key, at);
  return fmt::format("{} is \"{}\", although \"{}\" was acknowledged at {:.1f} s", key, value, winner->value,
                     at);
}

std::optional<std::string> WriteHistory::rejects_read(const std::string& key,
                                                      const std::string& value) const {
  return rejects(key, value, true, {});
}

std::optional<std::string> WriteHistory::rejects_outcome(const std::string& key, const std::string& value,
                                                         const std::string& scope) const {
  return rejects(key, value, false, scope);
}

}  // namespace kadenza::sim
