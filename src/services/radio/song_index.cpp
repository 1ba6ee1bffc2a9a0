// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/radio/song_index.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/song_editor.hpp"

namespace kadenza::services::radio {
namespace {

constexpr std::size_t kFitSample = 1024;
/// Radii are computed for at least so many of the nearest songs. In a large library few are known yet.
constexpr std::size_t kShortlist = 500, kLargeShortlist = 150;
/// A library of up to so many songs is standardised again after every change; a larger one once a tenth has
/// changed.
constexpr std::size_t kAlwaysFitted = 5000;
constexpr std::size_t kMedoidSeeds = 200;

std::uint32_t short_hash(std::string_view bytes) {
  return static_cast<std::uint32_t>(std::hash<std::string_view>{}(bytes));
}

std::uint32_t album_hash(const core::AlbumId& id) {
  return static_cast<std::uint32_t>(core::prefix_of(id));
}

/// The bits of floats that are not negative have their order.
std::uint64_t distance_rank(const Point& a, const Point& b) {
  return std::bit_cast<std::uint32_t>(distance(a, b));
}

}  // namespace

std::uint64_t shuffled_rank(const core::SongId& id, std::uint64_t salt) {
  auto mixed = (core::prefix_of(id) ^ salt * 0x9e3779b97f4a7c15U) * 0xbf58476d1ce4e5b9U;
  mixed = (mixed ^ mixed >> 29U) * 0x94d049bb133111ebU;
  return mixed ^ mixed >> 32U;
}

/// Keeps the allowed entries with the lowest ranks.
class SongIndex::Best {
 public:
  Best(std::size_t count, std::function<bool(const core::SongId&)> allows)
      : count_(count), allows_(std::move(allows)) {}

  void offer(std::uint64_t rank, Entry& entry) {
    if (count_ == 0 || (heap_.size() == count_ && rank >= heap_.front().first) ||
        (allows_ && !allows_(entry.id)))
      return;
    heap_.emplace_back(rank, &entry);
    std::ranges::push_heap(heap_);
    if (heap_.size() <= count_) return;
    std::ranges::pop_heap(heap_);
    heap_.pop_back();
  }
  std::vector<Entry*> take() {
    std::ranges::sort(heap_, {}, [](const auto& one) { return std::tie(one.first, one.second->id); });
    std::vector<Entry*> entries;
    entries.reserve(heap_.size());
    for (const auto& one : heap_) entries.push_back(one.second);
    return entries;
  }

 private:
  std::size_t count_;
  std::function<bool(const core::SongId&)> allows_;
  std::vector<std::pair<std::uint64_t, Entry*>> heap_;
};

void SongIndex::reserve(std::size_t songs) {
  entries_.reserve(songs + songs / 4);
}

void SongIndex::empty_slot(std::uint32_t slot) {
  auto& bucket = slots_[slot % slots_.size()];
  const auto found = std::ranges::find(bucket, slot, [](const auto& one) { return one.first; });
  if (found == bucket.end()) return;
  free_entries_.push_back(found->second);
  bucket.erase(found);
  entries_[free_entries_.back()].state = State::kEmpty;
  ++changes_since_fit_;
}

void SongIndex::apply(const core::SongChanges& changes) {
  for (const auto slot : changes.emptied) empty_slot(slot);
  for (const auto& [slot, song] : changes.written) {
    empty_slot(slot);
    if (song.missing) continue;
    if (free_entries_.empty()) {
      free_entries_.push_back(static_cast<std::uint32_t>(entries_.size()));
      entries_.emplace_back();
    }
    slots_[slot % slots_.size()].emplace_back(slot, free_entries_.back());
    entries_[free_entries_.back()] = {
        .id = song.id,
        .key = core::sound_key(song),
        .file_key = core::prefix_of(song.audio),
        .artist = short_hash(artist_key(song)),
        .album = album_hash(song.album_id().value_or(core::AlbumId())),
        .style = styles_.try_emplace(style_of(song.tags), static_cast<std::uint32_t>(styles_.size()))
                     .first->second,
        .owner = owners_
                     .try_emplace(std::string(core::owner_name(song.owner)),
                                  static_cast<std::uint32_t>(owners_.size()))
                     .first->second,
        .state = State::kUnread,
        .source = static_cast<std::uint16_t>(core::prefix_of(song.source.value_or(core::NodeId())))};
    free_entries_.pop_back();
  }
  changed_ = true;
  last_change_ = changes.last;
}

/// Marks the songs whose vectors have arrived.
void SongIndex::read_log(library::SoundStore& store) {
  const auto end = store.end();
  if (end == cursor_) return;
  const auto page = store.read(std::exchange(cursor_, end));
  std::unordered_set<core::SoundKey> keys;
  for (const auto& row : page.rows) keys.insert(row.key);
  const bool many = page.rows.size() == library::SoundStore::kPageRows;
  for (auto& entry : entries_) {
    if (entry.state != State::kUnanalysed && entry.state != State::kSilent) continue;
    if (many || keys.contains(entry.key) || keys.contains(entry.file_key)) entry.state = State::kUnread;
  }
  changed_ = true;
}

void SongIndex::read_vectors(State state, library::SoundStore& store) {
  for (auto next = entries_.begin(); next != entries_.end();) {
    std::vector<Entry*> batch;
    std::vector<core::SoundKey> keys;
    for (; next != entries_.end() && batch.size() < library::SoundStore::kPageRows; ++next) {
      if (next->state != state) continue;
      batch.push_back(&*next);
      keys.push_back(next->key);
    }
    if (batch.empty()) break;
    auto vectors = store.find_all(keys);
    std::vector<std::size_t> missed;
    keys.clear();
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (vectors[i] || batch[i]->file_key == batch[i]->key) continue;
      missed.push_back(i);
      keys.push_back(batch[i]->file_key);
    }
    auto by_file = store.find_all(keys);
    for (std::size_t i = 0; i < missed.size(); ++i) vectors[missed[i]] = std::move(by_file[i]);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto& vector = vectors[i];
      batch[i]->state = !vector ? State::kUnanalysed : vector->empty() ? State::kSilent : State::kRaw;
      batch[i]->radius = 0;
      if (!vector || vector->empty()) continue;
      std::ranges::copy(*vector, batch[i]->point.begin());
      ++changes_since_fit_;
    }
  }
}

void SongIndex::fit(library::SoundStore& store) {
  read_vectors(State::kPlaced, store);
  Best sample(kFitSample, nullptr);
  for (auto& entry : entries_) {
    if (entry.state == State::kRaw) sample.offer(entry.key, entry);
  }
  std::vector<core::SoundVector> vectors;
  for (const auto* entry : sample.take()) vectors.push_back(raw_vector(*entry));
  space_ = SoundSpace(vectors);
  changes_since_fit_ = 0;
}

bool SongIndex::update_sounds(library::SoundStore& store) {
  read_log(store);
  if (!std::exchange(changed_, false)) return complete_;
  read_vectors(State::kUnread, store);
  const auto known = static_cast<std::size_t>(std::ranges::count_if(entries_, [](const Entry& entry) {
    return entry.state == State::kRaw || entry.state == State::kPlaced;
  }));
  if (changes_since_fit_ > (known <= kAlwaysFitted ? 0 : known / 10)) fit(store);
  complete_ = true;
  for (auto& entry : entries_) {
    if (entry.state == State::kUnanalysed) complete_ = false;
    if (entry.state != State::kRaw) continue;
    entry.point = space_.place(raw_vector(entry));
    entry.state = State::kPlaced;
  }
  return complete_;
}

std::set<std::string> SongIndex::owners() const {
  std::vector<bool> has_songs(owners_.size());
  for (const auto& entry : entries_) {
    if (entry.state != State::kEmpty) has_songs[entry.owner] = true;
  }
  std::set<std::string> names;
  for (const auto& [name, index] : owners_) {
    if (has_songs[index]) names.insert(name);
  }
  return names;
}

std::vector<SongIndex::Entry*> SongIndex::entries_of(const std::vector<core::SongId>& ids) {
  std::vector<Entry*> found;
  if (ids.empty()) return found;
  const std::unordered_set wanted(ids.begin(), ids.end());
  std::array<bool, 256> first_bytes{};  // spares most lookups
  for (const auto& id : ids) first_bytes[id.bytes[0]] = true;
  for (auto& entry : entries_) {
    if (first_bytes[entry.id.bytes[0]] && entry.state != State::kEmpty && wanted.contains(entry.id))
      found.push_back(&entry);
  }
  std::ranges::sort(found, {}, &Entry::id);
  return found;
}

SongIndex::Entry* SongIndex::anchor_of(std::vector<Entry*> seeds) {
  std::erase_if(seeds, [](const Entry* seed) { return seed->state != State::kPlaced; });
  std::vector<Point> points;
  for (const auto* seed : seeds) {
    if (points.size() < kMedoidSeeds) points.push_back(seed->point);
  }
  return points.empty() ? nullptr : seeds[medoid(points)];
}

std::optional<float> SongIndex::scaled_distance(Entry* anchor, Entry& entry) {
  if (anchor == nullptr || entry.state != State::kPlaced) return std::nullopt;
  for (auto* one : {anchor, &entry}) {
    if (one->radius <= 0) one->radius = space_.radius(one->point);
  }
  return distance(anchor->point, entry.point) / std::sqrt(anchor->radius * entry.radius);
}

std::vector<SongIndex::Entry*> SongIndex::rank_nearest(const std::vector<Entry*>& shortlist, Entry* anchor,
                                                       const Query& query) {
  std::multimap<float, Entry*> ranked;
  for (auto* entry : shortlist) ranked.emplace(scaled_distance(anchor, *entry).value_or(0), entry);
  std::vector<Entry*> nearest;
  std::map<std::uint32_t, std::size_t> taken;
  for (const auto& [apart, entry] : ranked) {
    if (nearest.size() < query.nearest && taken[entry->artist]++ < query.per_artist) nearest.push_back(entry);
  }
  return nearest;
}

std::vector<SongIndex::Hit> SongIndex::find(const Query& query) {
  const auto seeds = entries_of(query.seeds);
  auto* const anchor = anchor_of(seeds);
  std::unordered_set<std::uint32_t> artists, albums;
  for (const auto* seed : seeds) artists.insert(seed->artist);
  if (query.albums) std::ranges::transform(*query.albums, std::inserter(albums, albums.end()), album_hash);
  std::vector<bool> allowed(styles_.size()), related(styles_.size());
  for (const auto& [style, index] : styles_) {
    allowed[index] = query.allows_style(style);
    related[index] = query.genres.matches(style);
  }
  const auto index_of = [this](const std::string& name) {
    return owners_.contains(name) ? owners_.at(name) : UINT32_MAX;
  };
  const auto wanted = index_of(query.added_by), unwanted = index_of(query.not_added_by);
  const auto is_eligible = [&](const Entry& entry) {
    return entry.state != State::kEmpty && allowed[entry.style] &&
           (!query.albums || (entry.owner == wanted && entry.album == 0) ||
            (entry.owner != unwanted && albums.contains(entry.album))) &&
           !(query.other_artists && artists.contains(entry.artist)) &&
           (!query.avoided_origins.contains(entry.origin()) || query.has_copies(entry.id));
  };

  const auto shortlist = entries_.size() <= kAlwaysFitted ? kShortlist : kLargeShortlist;
  Best nearest(query.nearest == 0 ? 0 : std::max(shortlist, 2 * query.nearest), query.allows);
  Best by_artist(query.related, query.allows), by_genre(query.related, query.allows),
      any(query.any, query.allows);
  for (auto& entry : entries_) {
    if (!is_eligible(entry)) continue;
    const bool same_artist = artists.contains(entry.artist);
    const auto rank = shuffled_rank(entry.id, query.salt);
    any.offer(rank >> 1U | std::uint64_t{same_artist} << 63U, entry);
    if (anchor != nullptr && entry.state == State::kPlaced) {
      nearest.offer(distance_rank(anchor->point, entry.point), entry);
    } else if (same_artist) {
      by_artist.offer(rank, entry);
    } else if (related[entry.style]) {
      by_genre.offer(rank, entry);
    }
  }
  auto named = entries_of(query.named);
  std::erase_if(named, [&](const Entry* entry) { return !is_eligible(*entry) || !query.allows(entry->id); });

  std::vector<Hit> hits;
  std::unordered_set<const Entry*> seen;
  for (const auto& list :
       {rank_nearest(nearest.take(), anchor, query), by_artist.take(), by_genre.take(), named, any.take()}) {
    for (auto* entry : list) {
      if (seen.insert(entry).second)
        hits.push_back({entry->id, scaled_distance(anchor, *entry), entry->point, entry->origin()});
    }
  }
  return hits;
}

std::vector<SongIndex::Hit> SongIndex::path(const core::SongId& from, const core::SongId& to,
                                            std::size_t steps,
                                            const std::function<bool(const core::SongId&)>& allows) {
  auto* const first = anchor_of(entries_of({from}));
  auto* const last = anchor_of(entries_of({to}));
  if (first == nullptr || last == nullptr) return {{to, std::nullopt}};
  std::vector<Hit> hits;
  std::set<core::SongId> used{from, to};
  for (std::size_t step = 1; step <= steps; ++step) {
    const auto target =
        interpolate(first->point, last->point, static_cast<float>(step) / static_cast<float>(steps + 1));
    Best nearest(1, [&](const core::SongId& id) { return !used.contains(id) && allows(id); });
    for (auto& entry : entries_) {
      if (entry.state == State::kPlaced) nearest.offer(distance_rank(target, entry.point), entry);
    }
    for (auto* entry : nearest.take()) {
      used.insert(entry->id);
      hits.push_back({entry->id, scaled_distance(first, *entry), entry->point});
    }
  }
  std::ranges::stable_sort(hits, {}, [&](const Hit& hit) {
    return distance(first->point, hit.point) - distance(last->point, hit.point);
  });
  hits.push_back({to, scaled_distance(first, *last)});
  return hits;
}

}  // namespace kadenza::services::radio
