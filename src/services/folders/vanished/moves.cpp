// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/vanished/moves.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "rules/ingest/text.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/coverage.hpp"
#include "services/folders/folder_state.hpp"

namespace kadenza::services::folders {
namespace {

using rules::ingest::KnownFile;
using rules::ingest::KnownFiles;

/// Same stamp, which only the renaming of a directory leaves; same date; length of the paths' common end.
using Likeness = std::tuple<bool, bool, std::ptrdiff_t>;

struct MoveTarget {
  std::string path;
  Likeness likeness;
  bool may_be_copy = false;
};

std::optional<MoveTarget> best_target(const KnownFiles& known, const std::string& path, core::WallTime now,
                                      const PathSet& taken) {
  const KnownFile& source = *known.find(path);
  std::optional<MoveTarget> best;
  bool has_older_twin = false;
  for (std::string& twin : twins_of(known, path)) {
    const KnownFile& other = *known.find(twin);
    // Under a name such as “.bak”, an overwrite would release it.
    if (other.deleted || (is_recording(path, source) && !is_recording(twin, other))) continue;
    const bool same_date = other.stamp.modified_ns == source.stamp.modified_ns;
    // It was renamed over an earlier version of itself, as a tagger's temporary file is.
    const bool took_its_name =
        source.until == now && other.since == now && same_date && other.stamp.size == source.stamp.size;
    has_older_twin = has_older_twin || (other.arrival() < source.until && !took_its_name);
    if (taken.contains(twin) || (!took_its_name && !arrived_in_place_of(other, source))) continue;
    const auto common_end =
        std::mismatch(path.rbegin(), path.rend(), twin.rbegin(), twin.rend()).first - path.rbegin();
    const Likeness likeness{other.stamp == source.stamp, same_date, common_end};
    if (!best || likeness > best->likeness) best = MoveTarget{std::move(twin), likeness};
  }
  if (best) best->may_be_copy = has_older_twin;
  return best;
}

/// Of one directory, by the time of their deletion: the recordings that were traced, minus the others.
using MoveBalance = std::map<core::WallTime, int>;

/// Only what went within a day of `time` counts, since an inbox has many albums in turn.
bool is_mostly_lost(const MoveBalance& balance, core::WallTime time) {
  const auto first = balance.lower_bound(time - std::chrono::days(1)),
             last = balance.upper_bound(time + std::chrono::days(1));
  int sum = 0;
  for (auto at = first; at != last; ++at) sum += at->second;
  return first != last && sum <= 0;
}

}  // namespace

bool arrived_in_place_of(const KnownFile& target, const KnownFile& source) {
  if (target.arrival() == source.until) return true;  // in one scan, whatever the clock said before
  return target.arrival() > source.arrival() &&
         std::chrono::abs(target.arrival() - source.until) <= std::chrono::days(1);
}

std::vector<std::string> twins_of(const KnownFiles& known, const std::string& key) {
  const KnownFile& file = *known.find(key);
  const auto held = held_file(file);
  std::vector<std::string> twins;
  if (held) twins = known.paths_of({held->audio.bytes});
  if (!file.songs.empty()) {
    std::ranges::move(known.paths_of(file.songs.front().song), std::back_inserter(twins));
    std::ranges::move(known.paths_with(file.songs.front().stream), std::back_inserter(twins));
  }
  std::ranges::sort(twins);
  twins.erase(std::ranges::unique(twins).begin(), twins.end());
  std::erase_if(twins, [&](const std::string& twin) {
    const KnownFile& other = *known.find(twin);
    if (twin == key || !has_hold(twin)) return true;
    if (held) return !has_audio_of(other, file) && !state_same_audio(other, file);
    return !std::ranges::equal(file.songs, other.songs, {}, &core::FileIdentity::stream,
                               &core::FileIdentity::stream);
  });
  return twins;
}

std::vector<Move> find_moves(const KnownFiles& known, core::WallTime now) {
  PathSet taken;
  std::vector<std::tuple<core::WallTime, Likeness, std::string>> sources;
  std::map<std::string_view, MoveBalance> balance;
  for (const auto& [path, file] : known.files()) {
    if (!file.deleted || is_displaced(path)) continue;
    const auto target = best_target(known, path, now, taken);
    if (target) sources.emplace_back(file.until, target->likeness, path);
    if (is_recording(path, file))
      balance[rules::ingest::folder_of(path)][file.until] += target || file.is_replaced() ? 1 : -1;
  }
  std::ranges::sort(sources, std::greater());
  std::vector<Move> moves;
  for (const auto& [until, likeness, path] : sources) {
    const auto target = best_target(known, path, now, taken);
    const MoveBalance& album = balance[rules::ingest::folder_of(path)];
    if (!target || (target->may_be_copy && is_mostly_lost(album, until))) continue;
    taken.insert(target->path);
    moves.push_back({path, target->path});
  }
  return moves;
}

}  // namespace kadenza::services::folders
