// SPDX-License-Identifier: AGPL-3.0-or-later

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "services/radio/recommender.hpp"
#include "services/radio/stored_mixes.hpp"
#include "services/radio/taste.hpp"

namespace kadenza::services::radio {
namespace {

constexpr std::size_t kMixSongs = 30, kMixSongsMin = 3;
constexpr std::size_t kAroundMixes = 2, kFriendMixes = 3, kFriendsTried = 6, kMixesMin = 3, kMixSeeds = 3;
constexpr auto kStoredMixesTimeout = std::chrono::seconds(2);

}  // namespace

/// Makes one listener's mixes for one day. Each choice depends only on the listener, the day, the
/// library and the Taste. The library changes, so the first result is stored and stands for the day.
class Recommender::MixMaker {
 public:
  using Done = core::Task<core::Result<void>>;

  MixMaker(Recommender& owner, const Listener& listener, const Audience& audience, core::WallTime day)
      : owner_(owner),
        listener_(listener),
        audience_(audience),
        day_(day),
        salt_(rank_of(listener.who.user, static_cast<std::uint64_t>(day.time_since_epoch().count()))) {}

  /// Reads the Taste, and returns a hash of what makes new mixes necessary during a day: other settings,
  /// plays from before it that arrive late or are imported, and a listener's very first favourites.
  core::Task<std::string> read_basis() {
    co_await core::run_on(owner_.parts_.blocking,
                          [this] { taste_ = taste_of(*listener_.mine, *listener_.groups, day_, salt_); });
    const auto basis = fmt::format("{} {} {} {}\n\n{}", salt_, taste_.earlier_plays,
                                   taste_.first_day ? taste_.favourites.size() : SIZE_MAX,
                                   fmt::join(audience_.skipped_genres, "\n"),
                                   listener_.shown ? listener_.shown->hidden.text() : "");
    co_return core::sha256(basis).text();
  }

  /// What can be played of them now.
  List<core::Mix> resolve(DailyMixes daily) {
    mixes_.clear();
    for (auto& mix : daily.mixes) {
      std::erase_if(mix.songs, [this](const core::SongId& id) { return !listener_.accepts(id); });
      KADENZA_CO_TRY(auto songs, co_await owner_.songs_of(std::move(mix.songs), listener_.deadline));
      KADENZA_CO_TRY(songs, co_await owner_.playable(std::move(songs), kMixSongs, listener_.deadline));
      add(mix.kind.c_str(), mix.subject, std::move(songs));
    }
    co_return std::move(mixes_);
  }

  /// After read_basis().
  List<core::Mix> make(const core::Collections& collections) {
    co_await choose_seeds();
    for (const auto& seed : seeds_) {
      if (mixes_.size() < kAroundMixes) KADENZA_CO_TRY_VOID(co_await add_around("around", seed));
    }
    // A listener's first plays add mixes, and remove none.
    const auto wanted = kMixesMin + (taste_.first_day ? mixes_.size() : 0);
    if (taste_.first_day) artists_.clear();
    KADENZA_CO_TRY_VOID(co_await add_friends(collections));
    KADENZA_CO_TRY_VOID(co_await add_forgotten());
    if (mixes_.size() < wanted) KADENZA_CO_TRY_VOID(co_await add_discoveries(wanted));
    co_return std::move(mixes_);
  }

 private:
  static std::uint64_t rank_of(const std::string& name, std::uint64_t salt) {
    return shuffled_rank(core::song_id(name, "", ""), salt);
  }

  Search search(std::vector<Song> seeds = {}) const {
    auto made = search_for(listener_, audience_, std::move(seeds), kMixSongs, salt_);
    made.uses_taste = false;
    return made;
  }

  void add(const char* kind, std::string_view subject, std::vector<Song> songs) {
    if (songs.size() >= kMixSongsMin) mixes_.push_back({kind, std::string(subject), std::move(songs)});
  }

  /// Eligible favourites by different artists.
  core::Task<void> choose_seeds() {
    const auto eligible = search().query.allows_style;
    for (const auto& item : taste_.favourites) {
      if (seeds_.size() == kMixSeeds) break;
      auto reading = item.kind == core::ItemKind::kSong
                         ? owner_.songs_of(std::vector(1, core::SongId{item.id.bytes}), listener_.deadline)
                         : owner_.seed_songs(listener_, item);
      const auto songs = co_await std::move(reading);
      if (!songs || songs->empty()) continue;
      const auto& song = *std::ranges::min_element(
          *songs, {}, [this](const Song& one) { return shuffled_rank(one.id, salt_); });
      if (!listener_.sees(song.id) || !eligible(style_of(song.tags))) continue;
      const auto copy = co_await owner_.playable(std::vector(1, song), 1, listener_.deadline);
      if (copy && !copy->empty() && artists_.insert(artist_key(song)).second) seeds_.push_back(copy->front());
    }
  }

  Done add_around(const char* kind, const Song& seed) {
    auto near = search(std::vector(1, seed));
    near.query.salt = shuffled_rank(seed.id, salt_);
    near.exclude([lead = listener_.groups->lead(seed.id)](const core::SongId& id) { return id == lead; });
    KADENZA_CO_TRY(auto found, co_await owner_.candidates(listener_, near));
    auto songs = pick(std::move(found), std::span(&seed, 1), kMixSongs - 1, near.query.salt);
    songs.insert(songs.begin(), seed);
    add(kind, seed.tags.main_artist(), std::move(songs));
    co_return core::Result<void>();
  }

  Done add_friends(const core::Collections& collections) {
    KADENZA_CO_TRY(auto names, co_await owner_.collectors(collections, listener_.deadline));
    std::erase_if(names, [this](const std::string& name) {
      return name == listener_.who.user || (listener_.shown && listener_.shown->hides(name));
    });
    if (names.empty()) co_return core::Result<void>();
    std::ranges::sort(names, {}, [this](const auto& name) { return rank_of(name, salt_); });
    names.resize(std::min(names.size(), kFriendsTried));
    KADENZA_CO_TRY(auto own, co_await owner_.albums_of(listener_, listener_.who.user, collections));
    std::ranges::sort(own);
    const auto enough = mixes_.size() + kFriendMixes;
    for (const auto& name : names) {
      if (mixes_.size() == enough) break;
      KADENZA_CO_TRY(const auto theirs, co_await owner_.albums_of(listener_, name, collections));
      std::vector<core::AlbumId> albums;
      for (const auto& id : theirs) {
        if (std::ranges::binary_search(own, id)) continue;
        albums.push_back(id);
        for (const auto& version : listener_.groups->group_of(core::ItemRef::of(id)))
          albums.push_back({version.item.id.bytes});
      }
      KADENZA_CO_TRY_VOID(co_await add_friend(name, albums));
    }
    co_return core::Result<void>();
  }

  Done add_friend(const std::string& name, const std::vector<core::AlbumId>& albums) {
    std::vector<Candidate> all;
    for (std::size_t i = 0; i == 0 || i < seeds_.size(); ++i) {
      auto near = seeds_.empty() ? search() : search(std::vector(1, seeds_[i]));
      near.query.albums = albums;
      near.query.added_by = name;
      near.query.not_added_by = listener_.who.user;
      near.exclude([this](const core::SongId& id) { return taste_.played.contains(id); });
      KADENZA_CO_TRY(auto found, co_await owner_.candidates(listener_, near));
      std::ranges::move(found, std::back_inserter(all));
    }
    add("friend", name, pick(std::move(all), {}, kMixSongs, salt_));
    co_return core::Result<void>();
  }

  Done add_forgotten() {
    auto named = search();
    named.query.any = 0;
    named.query.named = taste_.forgotten;
    KADENZA_CO_TRY(auto found, co_await owner_.candidates(listener_, named));
    add("forgotten", "", pick(std::move(found), {}, kMixSongs, salt_));
    co_return core::Result<void>();
  }

  Done add_discoveries(std::size_t wanted) {
    const auto any = search();
    KADENZA_CO_TRY(const auto found, co_await owner_.candidates(listener_, any));
    for (const auto& one : found) {
      if (mixes_.size() < wanted && artists_.insert(artist_key(one.song)).second)
        KADENZA_CO_TRY_VOID(co_await add_around("discover", one.song));
    }
    co_return core::Result<void>();
  }

  Recommender& owner_;
  const Listener& listener_;
  const Audience& audience_;
  const core::WallTime day_;
  const std::uint64_t salt_;
  Taste taste_;
  std::vector<Song> seeds_;
  std::set<std::string> artists_;  // of all seeds so far
  std::vector<core::Mix> mixes_;
};

Recommender::List<core::Mix> Recommender::mixes(const Audience& audience,
                                                const core::Collections& collections, core::WallTime day,
                                                Deadline deadline) {
  KADENZA_CO_TRY(const auto listener, co_await listener_of(audience.who, audience.filtered, deadline));
  MixMaker maker(*this, listener, audience, day);
  KADENZA_CO_TRY(const auto totals, co_await parts_.library.totals(deadline));
  DailyMixes fresh;
  fresh.basis = co_await maker.read_basis();
  fresh.library_songs = listener.shown ? listener.shown->copies.size() : totals.songs;
  const auto soon = [&] { return std::min<Deadline>(deadline, parts_.clock.now() + kStoredMixesTimeout); };
  StoredMixes stored(parts_.documents, audience.who, listener.shown != nullptr);
  auto daily = co_await stored.read(soon());
  if (daily && daily->outlast(fresh)) co_return co_await maker.resolve(std::move(*daily));
  KADENZA_CO_TRY(const auto made, co_await maker.make(collections));
  for (const auto& mix : made) {
    fresh.mixes.push_back({mix.kind, mix.subject, {}});
    std::ranges::transform(mix.songs, std::back_inserter(fresh.mixes.back().songs), &Song::id);
  }
  fresh = co_await stored.write(std::move(fresh), soon());
  co_return co_await maker.resolve(std::move(fresh));
}

}  // namespace kadenza::services::radio
