// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/annotation_parts.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/song_table.hpp"

namespace kadenza::services::listeners {
namespace {

using core::AnnotatedItem;
using core::Annotation;
using core::ItemRef;

constexpr std::size_t kMarkParts = 32;
constexpr char kStar = 's';
constexpr char kRating = 'r';

/// By the last byte: the first is the same for all albums of an artist.
std::size_t mark_index(const ItemRef& item) {
  return item.id.bytes.back() % kMarkParts;
}

std::string mark_part_at(std::size_t index) {
  return fmt::format("marks/{}", index);
}

void add_to(Annotation& sum, const Annotation& one) {
  sum.starred = std::max(sum.starred, one.starred);
  sum.rating = std::max(sum.rating, one.rating);
  sum.plays += one.plays;
  sum.last_played = std::max(sum.last_played, one.last_played);
}

/// Sorted, with one entry per item.
std::vector<AnnotatedItem> combined(std::vector<AnnotatedItem> items) {
  std::ranges::sort(items, {}, &AnnotatedItem::item);
  std::vector<AnnotatedItem> sums;
  for (const auto& one : items) {
    if (sums.empty() || sums.back().item != one.item) sums.push_back({one.item, {}});
    add_to(sums.back().annotation, one.annotation);
  }
  sums.shrink_to_fit();
  return sums;
}

Part decode_marks(const Document& document) {
  std::vector<AnnotatedItem> items;
  MarkCount count;
  for (const auto& [key, entry] : document.fields.entries()) {
    if (key.empty() || !entry.value || entry.value->empty()) continue;
    const auto item = item_from(std::string_view(key).substr(1));
    if (!item) continue;
    Annotation annotation;
    if (key[0] == kStar) annotation.starred = time_from(*entry.value);
    if (key[0] == kRating) annotation.rating = static_cast<std::uint8_t>(entry.value->front());
    count.stars += annotation.starred ? 1U : 0U;
    count.ratings += annotation.rating > 0 ? 1U : 0U;
    if (annotation != Annotation()) items.push_back({*item, annotation});
  }
  return {combined(std::move(items)), {}, count};
}

class PartsSnapshot final : public CountedAnnotations {
 public:
  PartsSnapshot(const Parts& parts, std::shared_ptr<const Part> totals) : totals_(std::move(totals)) {
    for (std::size_t i = 0; i < kMarkParts; ++i) {
      if (const auto found = parts.find(mark_part_at(i)); found != parts.end()) marks_[i] = found->second;
    }
    for (const auto& [name, part] : parts) {
      if (is_play_part(name)) months_.push_back(part);
    }
    std::ranges::reverse(months_);
  }

  Annotation of(const ItemRef& item) const override {
    Annotation sum;
    for (const Part* part : {marks_[mark_index(item)].get(), totals_.get()}) {
      if (part == nullptr) continue;
      const auto found = std::ranges::lower_bound(part->items, item, {}, &AnnotatedItem::item);
      if (found != part->items.end() && found->item == item) add_to(sum, found->annotation);
    }
    return sum;
  }

  std::vector<AnnotatedItem> all() const override {
    auto items = totals_->items;
    for (const auto& part : marks_) {
      if (part) items.insert(items.end(), part->items.begin(), part->items.end());
    }
    return combined(std::move(items));
  }

  std::vector<core::Play> history(std::size_t offset, std::size_t limit) const override {
    std::vector<core::Play> plays;
    for (const auto& month : months_) {
      const auto skipped = std::min(offset, month->plays.size());
      offset -= skipped;
      for (auto i = month->plays.size() - skipped; i > 0 && plays.size() < limit; --i) {
        plays.push_back(month->plays[i - 1]);
      }
    }
    return plays;
  }

  std::size_t play_count() const override {
    std::size_t count = 0;
    for (const auto& month : months_) count += month->plays.size();
    return count;
  }

  MarkCount mark_count() const override {
    MarkCount sum;
    for (const auto& part : marks_) {
      if (part) sum = {sum.stars + part->count.stars, sum.ratings + part->count.ratings};
    }
    return sum;
  }

 private:
  std::array<std::shared_ptr<const Part>, kMarkParts> marks_;
  std::vector<std::shared_ptr<const Part>> months_;  ///< newest first
  std::shared_ptr<const Part> totals_;
};

}  // namespace

std::string mark_part(const ItemRef& item) {
  return mark_part_at(mark_index(item));
}

std::string play_part(core::WallTime time) {
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  return fmt::format("plays/{}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()));
}

bool is_play_part(std::string_view name) {
  return name.starts_with("plays/");
}

std::string star_field(const ItemRef& item) {
  return kStar + raw(item);
}

std::string rating_field(const ItemRef& item) {
  return kRating + raw(item);
}

std::string play_field(const core::Play& play) {
  return raw(play.time) + raw(play.song);
}

core::Task<core::Result<Part>> decode_part(std::string name, const Document& document,
                                           core::MusicLibrary& library, core::Deadline deadline) {
  if (!is_play_part(name)) co_return decode_marks(document);
  Part part;
  std::vector<core::SongId> ids;
  for (const auto& [key, entry] : document.fields.entries()) {
    if (!entry.value || key.size() < kTimeBytes) continue;
    const auto song = id_from<core::SongId>(std::string_view(key).substr(kTimeBytes));
    if (!song) continue;
    part.plays.push_back({*song, time_from(key)});
    ids.push_back(*song);
  }
  SongTable songs(library);
  KADENZA_CO_TRY_VOID(co_await songs.load(std::move(ids), deadline));
  for (const auto& play : part.plays) {
    Annotation once;
    once.plays = 1;
    once.last_played = play.time;
    part.items.push_back({ItemRef::of(play.song), once});
  }
  part.items = combined(std::move(part.items));
  for (std::size_t i = 0, played = part.items.size(); i < played; ++i) {
    const auto tally = part.items[i];
    const auto* song = songs.find({tally.item.id.bytes});
    if (song == nullptr) continue;
    if (const auto album = song->album_id()) part.items.push_back({ItemRef::of(*album), tally.annotation});
    std::set artists{song->artist_id(), song->listed_artist_id()};
    for (const auto& credited : song->tags.artists) artists.insert(core::artist_id(credited));
    for (const auto& listed : song->tags.album_artists) artists.insert(core::artist_id(listed));
    for (const auto& artist : artists) part.items.push_back({ItemRef::of(artist), tally.annotation});
  }
  part.items = combined(std::move(part.items));
  co_return part;
}

std::shared_ptr<const Part> play_totals(const Parts& parts) {
  std::vector<AnnotatedItem> items;
  for (const auto& [name, part] : parts) {
    if (is_play_part(name)) items.insert(items.end(), part->items.begin(), part->items.end());
  }
  return std::make_shared<const Part>(Part{combined(std::move(items)), {}, {}});
}

std::shared_ptr<const CountedAnnotations> make_snapshot(const Parts& parts,
                                                        std::shared_ptr<const Part> totals) {
  return std::make_shared<const PartsSnapshot>(parts, std::move(totals));
}

}  // namespace kadenza::services::listeners
