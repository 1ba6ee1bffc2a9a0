// SPDX-License-Identifier: AGPL-3.0-or-later
// Stars, ratings, plays and what is playing now.
#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/other_copies.hpp"
#include "views/batches.hpp"
#include "views/grouping.hpp"
#include "views/plays.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

/// A song counts as played after half its length or this long, as on Last.fm.
constexpr std::chrono::milliseconds kPlayedAfter = std::chrono::minutes(4);

core::Result<std::vector<core::Mark>> star_marks(const Call& call, bool starred) {
  using enum core::ItemKind;
  std::vector<core::Mark> marks;
  for (const auto& [name, kind] :
       {std::pair{"id", kSong}, std::pair{"albumId", kAlbum}, std::pair{"artistId", kArtist}}) {
    KADENZA_TRY(const auto items, item_ids(call, name, kind));
    for (const auto& item : items) marks.push_back({item, starred, {}, {}});
  }
  if (marks.empty()) return std::unexpected(missing_parameter("id"));
  return marks;
}

template <bool starred>
Outcome set_stars(Call& call) {
  KADENZA_CO_TRY(auto marks, star_marks(call, starred));
  if (starred) KADENZA_CO_TRY_VOID(co_await drop_missing(call.environment, marks, call.deadline()));
  KADENZA_CO_TRY(const auto groups, co_await groups_if(call.wants_groups(), call.library(), call.deadline()));
  co_return co_await call.listeners().mark(call.who(), groups->spread(std::move(marks)), call.deadline());
}

Outcome set_rating(Call& call) {
  KADENZA_CO_TRY(const auto item, required_item(call));
  KADENZA_CO_TRY(const auto rating, call.integer("rating", std::nullopt, 5));
  std::vector<core::Mark> marks{{item, {}, static_cast<std::uint8_t>(rating), {}}};
  KADENZA_CO_TRY(const auto groups, co_await groups_if(call.wants_groups(), call.library(), call.deadline()));
  co_return co_await call.listeners().mark(call.who(), groups->spread(std::move(marks)), call.deadline());
}

/// The protocol asks for milliseconds, but some apps send seconds. None for an unset clock.
core::Result<std::optional<core::WallTime>> play_time(std::string_view text) {
  constexpr std::int64_t kYear1990 = 631'152'000;       // in seconds
  constexpr std::int64_t kSecondsMax = 10'000'000'000;  // the year 2286
  KADENZA_TRY(auto given, parse_integer("time", text, kMillisecondsMax));
  if (given < kSecondsMax) given *= 1000;
  if (given < kYear1990 * 1000) return std::nullopt;
  return core::WallTime(std::chrono::milliseconds(given));
}

Outcome scrobble(Call& call) {
  KADENZA_CO_TRY(const auto songs, song_ids(call, "id"));
  if (songs.empty()) co_return std::unexpected(missing_parameter("id"));
  KADENZA_CO_TRY(const bool submission, call.flag("submission", true));
  if (!submission) {
    core::NowPlaying playing;
    playing.client = call.client();
    playing.song = songs.back();
    co_return co_await record_playing(call.environment, call.request, std::move(playing));
  }
  const auto times = call.request.parameters("time");
  const auto now = call.environment.clock.wall_now();
  std::vector<core::Play> plays;
  for (std::size_t i = 0; i < songs.size(); ++i) {
    // Plays of one song need different times to count separately.
    auto time = now - std::chrono::milliseconds(static_cast<std::int64_t>(songs.size() - 1 - i));
    if (i < times.size() && !times[i].empty()) {
      KADENZA_CO_TRY(const auto given, play_time(times[i]));
      time = given.value_or(time);
    }
    plays.push_back({songs[i], time});
  }
  KADENZA_CO_TRY_VOID(co_await drop_missing(call.environment, plays, call.deadline()));
  co_return co_await record_plays(call.environment, call.request, std::move(plays));
}

Outcome report_playback(Call& call) {
  core::NowPlaying playing;
  playing.client = call.client();
  KADENZA_CO_TRY(playing.song, required_id<core::SongId>(call, "mediaId"));
  KADENZA_CO_TRY(const auto position, call.integer("positionMs", std::nullopt));
  KADENZA_CO_TRY(const auto state, call.required("state"));
  KADENZA_CO_TRY(const bool ignore_scrobble, call.flag("ignoreScrobble", false));
  playing.position = std::chrono::milliseconds(position);
  playing.paused = state == "paused";
  if (state == "starting" || state == "playing" || state == "paused")
    co_return co_await record_playing(call.environment, call.request, std::move(playing));
  if (state != "stopped")
    co_return core::fail(core::Errc::kInvalidArgument, "state must be starting, playing, paused or stopped.");

  KADENZA_CO_TRY(const auto song,
                 co_await core::song_or_replacement(call.library(), playing.song, call.deadline()));
  if (!ignore_scrobble && playing.position >= std::min(song.properties.duration / 2, kPlayedAfter)) {
    std::vector<core::Play> plays{{song.id, call.environment.clock.wall_now()}};
    KADENZA_CO_TRY_VOID(
        co_await record_plays(call.environment, call.request, std::move(plays), playing.position));
  }
  co_return co_await call.listeners().report_stopped(call.who(), std::move(playing.client), call.deadline());
}

Outcome get_now_playing(Call& call) {
  KADENZA_CO_TRY(const auto entries, co_await call.listeners().now_playing(call.deadline()));
  std::vector<core::SongId> ids;
  ids.reserve(entries.size());
  for (const auto& entry : entries) ids.push_back(entry.song);
  KADENZA_CO_TRY(const auto songs, co_await find_songs(call, std::move(ids)));
  co_await load_gains(call, songs, &SongsById::value_type::second);
  const auto now = call.environment.clock.wall_now();
  call.out.object("nowPlaying").list("entry");
  for (const auto& entry : entries) {
    const auto found = songs.find(entry.song);
    if (found == songs.end()) continue;
    const auto age = std::max(now - entry.reported, std::chrono::milliseconds(0));
    const auto position = entry.paused ? entry.position : entry.position + age;
    call.out.item().set("username", entry.user).set("playerName", entry.client);
    call.out.set("playerId", std::hash<std::string>()(entry.user + '/' + entry.client) % 1'000'000'000);
    call.out.set("minutesAgo", std::chrono::floor<std::chrono::minutes>(age).count());
    call.out.set("state", entry.paused ? "paused" : "playing").set("playbackRate", 1.0);
    call.out.set("positionMs", std::min(position, found->second.properties.duration).count());
    write_song(call, found->second);
    call.out.end();
  }
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> annotation_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/star", kWrite, set_stars<true>},           {"/rest/unstar", kWrite, set_stars<false>},
          {"/rest/setRating", kWrite, set_rating},           {"/rest/scrobble", kWrite, scrobble},
          {"/rest/reportPlayback", kWrite, report_playback}, {"/rest/getNowPlaying", kList, get_now_playing}};
}

}  // namespace kadenza::views::subsonic
