// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/radio/selection.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace kadenza::services::radio {
namespace {

constexpr double kUnknownSoundCost = 0.7, kNearestDistance = 0.3, kResemblingDistance = 2;
constexpr double kEvidenceWithSound = 0.04, kEvidenceAlone = 0.12, kEraWeight = 0.08, kTasteWeight = 0.04;
constexpr double kJitter = 0.12, kTransitionWeight = 0.25, kRepeatCost = 0.06;

struct Tally {
  std::size_t picked = 0, left = 0;
};

struct Option {
  Candidate* candidate;
  Tally *artist, *album;
};

}  // namespace

Candidate rate(core::Song song, const SongIndex::Hit& hit, const SeedProfile& seeds, double tie,
               const core::Annotation& mine) {
  const double evidence = tag_evidence(song, seeds, tie);
  double cost = hit.distance ? std::log(std::max<double>(*hit.distance, kNearestDistance)) -
                                   kEvidenceWithSound * evidence
                             : kUnknownSoundCost - kEvidenceAlone * evidence;
  cost -= kEraWeight * era_match(song, seeds) +
          kTasteWeight * ((mine.starred ? 1 : 0) + (mine.rating == 0 ? 0 : mine.rating - 3));
  return {std::move(song), hit, cost, evidence > 0 || (hit.distance && *hit.distance < kResemblingDistance)};
}

std::vector<core::Song> pick(std::vector<Candidate> candidates, std::span<const core::Song> heard,
                             std::size_t limit, std::uint64_t salt) {
  std::multimap<double, Candidate*> by_cost;
  for (auto& one : candidates) {
    one.cost += kJitter * static_cast<double>(shuffled_rank(one.song.id, salt) % 1024) / 1024;
    by_cost.emplace(one.cost, &one);
  }
  std::set<std::string> versions;
  for (const auto& song : heard) versions.insert(version_key(song));
  std::map<std::string, Tally> artists, albums;
  std::vector<Option> options;
  for (const auto& [cost, one] : by_cost) {
    if (!versions.insert(version_key(one->song)).second) continue;
    const auto& album = one->song.tags.album;
    options.push_back(
        {one, &artists[artist_key(one->song)], &albums[album.empty() ? one->song.id.text() : album]});
    ++options.back().artist->left;
  }

  const Tally* last_artist = heard.empty() ? nullptr : &artists[artist_key(heard.back())];
  const SongIndex::Hit* last = nullptr;
  std::vector<core::Song> songs;
  for (auto places = std::min(limit, options.size()); places > 0; --places) {
    const auto rank = [&](const Option& option) {
      const auto& hit = option.candidate->hit;
      const double transition =
          last != nullptr && last->distance && hit.distance ? distance(last->point, hit.point) : 0.5;
      // The other artists' songs are needed to separate this one's.
      const bool can_wait = 2 * (options.size() - option.artist->left) >= places;
      return std::tuple(option.artist == last_artist, can_wait,
                        option.candidate->cost + kTransitionWeight * transition +
                            kRepeatCost * static_cast<double>(option.artist->picked + option.album->picked));
    };
    const auto best = std::ranges::min_element(options, {}, rank);
    ++best->artist->picked;
    --best->artist->left;
    ++best->album->picked;
    last_artist = best->artist;
    last = &best->candidate->hit;
    songs.push_back(std::move(best->candidate->song));
    options.erase(best);
  }
  return songs;
}

}  // namespace kadenza::services::radio
