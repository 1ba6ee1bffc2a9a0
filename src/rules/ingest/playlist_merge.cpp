// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/playlist_merge.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace kadenza::rules::ingest {
namespace {

/// A song, and how often the list had it before.
using Occurrence = std::pair<core::SongId, std::size_t>;

struct Occurrences {
  explicit Occurrences(const std::vector<core::SongId>& songs) {
    std::map<core::SongId, std::size_t> seen;
    in_order.reserve(songs.size());
    for (const core::SongId& song : songs) in_order.emplace_back(song, seen[song]++);
    all.insert(in_order.begin(), in_order.end());
  }

  std::vector<Occurrence> shared_with(const Occurrences& other) const {
    std::vector<Occurrence> shared;
    std::ranges::copy_if(in_order, std::back_inserter(shared),
                         [&other](const Occurrence& entry) { return other.all.contains(entry); });
    return shared;
  }

  std::vector<Occurrence> in_order;
  std::set<Occurrence> all;
};

}  // namespace

std::vector<core::SongId> merge_playlist(const std::vector<core::SongId>& base,
                                         const std::vector<core::SongId>& file,
                                         const std::vector<core::SongId>& playlist) {
  const Occurrences old(base);
  Occurrences leading(playlist), other(file);
  if (other.shared_with(old) != old.shared_with(other)) std::swap(leading, other);

  std::map<std::optional<Occurrence>, std::vector<core::SongId>> added_after;
  std::optional<Occurrence> predecessor;
  for (const Occurrence& entry : other.in_order) {
    if (leading.all.contains(entry)) {
      predecessor = entry;
    } else if (!old.all.contains(entry)) {
      added_after[predecessor].push_back(entry.first);
    }
  }
  auto merged = std::move(added_after[std::nullopt]);
  for (const Occurrence& entry : leading.in_order) {
    if (other.all.contains(entry) || !old.all.contains(entry)) merged.push_back(entry.first);
    std::ranges::copy(added_after[entry], std::back_inserter(merged));
  }
  return merged;
}

}  // namespace kadenza::rules::ingest
