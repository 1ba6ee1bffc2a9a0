// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/entities.hpp"

#include <algorithm>
#include <array>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>

#include "core/date_added.hpp"
#include "core/identity.hpp"
#include "core/loudness.hpp"
#include "core/tag_fields.hpp"
#include "views/fetched_metadata.hpp"
#include "views/playlist_cover.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/ids.hpp"
#include "views/subsonic/media.hpp"
#include "views/subsonic/tag_values.hpp"

namespace kadenza::views::subsonic {
namespace {

/// Apps keep a download under this path, so it must be the same in every list and every release.
std::string display_path(const Call& call, const core::Song& song) {
  const core::Tags& tags = song.tags;
  std::string number = tags.track > 0 ? fmt::format("{:02} ", tags.track) : std::string();
  if (tags.disc > 1) number = fmt::format("{}-{}", tags.disc, number);
  // DSub makes its own file name of the track and title, so only a directory tells equal titles apart.
  const bool needs_directory = !tags.title_qualifier.empty() && call.text("c") == "DSub";
  const auto directory = needs_directory ? path_segment(tags.title_qualifier) + '/' : std::string();
  return fmt::format("{}/{}/{}{}{}.{}", path_segment(std::string(tags.listed_artist())),
                     tags.album.empty() ? std::string(kUnknownAlbum) : path_segment(tags.qualified_album()),
                     directory, number, path_segment(tags.qualified_title()),
                     core::file_extension(song.properties.format));
}

/// Whether a song has its numbers on the grouped album, rather than those of its file. DSub and Ultrasonic
/// name a download after the track number, so for them it must not depend on the list.
bool numbers_by_group(const Call& call, bool in_directory) {
  if (call.is_grouped() && !in_directory) return true;
  return call.groups && (call.text("c") == "DSub" || call.text("c") == "Ultrasonic");
}

void write_marks(Document& out, const core::Annotation& annotation) {
  if (annotation.starred) out.set("starred", *annotation.starred);
  out.set_if_known("userRating", annotation.rating);
}

void write_genres(Document& out, const std::vector<std::string>& genres) {
  out.list("genres");
  for (const auto& genre : genres) out.item().set("name", genre).end();
  out.end();
}

/// The tags' values, or else the measured ones.
core::ReplayGain replay_gain_of(const Call& call, const core::Song& song) {
  core::ReplayGain gain = song.tags.replay_gain;
  if (const auto found = call.loudness.find(song.id); found != call.loudness.end() && found->second) {
    gain.track_gain = found->second->track_gain_db();
    gain.track_peak = found->second->true_peak;
  }
  if (!gain.album_gain && call.album_loudness) {
    gain.album_gain = call.album_loudness->track_gain_db();
    gain.album_peak = call.album_loudness->true_peak;
  }
  return gain;
}

void write_replay_gain(Document& out, const core::ReplayGain& gain) {
  out.object("replayGain");
  if (gain.track_gain) out.set("trackGain", *gain.track_gain);
  if (gain.album_gain) out.set("albumGain", *gain.album_gain);
  if (gain.track_peak > 0) out.set("trackPeak", *gain.track_peak);
  if (gain.album_peak > 0) out.set("albumPeak", *gain.album_peak);
  out.end();
}

void write_artist_link(Document& out, std::string_view name) {
  out.set("id", to_text(core::artist_id(name))).set("name", name).end();
}

void write_contributors(Document& out, const core::Tags& tags) {
  const auto write_one = [&out](std::string_view role, std::string_view name, std::string_view instrument) {
    out.item().set("role", role);
    if (!instrument.empty()) out.set("subRole", instrument);
    write_artist_link(out.object("artist"), name);
    out.end();
  };
  out.list("contributors");
  for (const auto& name : tags.composers) write_one("composer", name, {});
  for (const auto& name : tags.conductors) write_one("conductor", name, {});
  for (const std::string_view credit : tags.performers) {  // "Teo Lind (violin)"
    const auto open = credit.ends_with(')') ? credit.rfind(" (") : std::string_view::npos;
    const auto instrument = open == std::string_view::npos
                                ? std::string_view()
                                : credit.substr(open + 2, credit.size() - open - 3);
    write_one("performer", credit.substr(0, open), instrument);
  }
  out.end();
}

/// `date`: as core::is_tag_date() has it.
void write_original_date(Document& out, const std::string& date) {
  if (date.empty()) return;
  const auto part = [&date](std::size_t at) {
    return at < date.size() ? 10 * (date[at] - '0') + (date[at + 1] - '0') : 0;
  };
  out.object("originalReleaseDate").set("year", core::year_of_tag_date(date));
  out.set_if_known("month", part(5)).set_if_known("day", part(8)).end();
}

void write_song_extensions(Document& out, const core::Song& song, std::string_view artist_id) {
  const core::Tags& tags = song.tags;
  const core::AudioProperties& audio = song.properties;
  const auto listed = tags.listed_artist();
  out.set("mediaType", "song").set("bitDepth", audio.bits_per_sample).set("samplingRate", audio.sample_rate);
  out.set("channelCount", audio.channels).set("bpm", tags.bpm).set("sortName", tags.title_sort);
  out.set("musicBrainzId", tags.musicbrainz_recording).set("displayArtist", tags.artist);
  out.set("displayAlbumArtist", listed)
      .set("displayComposer", fmt::to_string(fmt::join(tags.composers, ", ")));
  out.set("comment", tags.comment).list("isrc");
  for (const auto& code : isrcs_of(tags)) out.value(code);
  out.end();
  write_genres(out, tags.genres);
  // An id costs a normalization and a hash, and most names are the main artist's.
  const auto write_credit = [&](std::string_view name) {
    name == tags.main_artist() ? out.item().set("id", artist_id)
                               : out.item().set("id", to_text(core::artist_id(name)));
    out.set("name", name).end();
  };
  out.list("artists");
  for (const auto& name : tags.credited_artists()) write_credit(name);
  out.end().list("albumArtists");
  for (const auto& name : tags.listed_artists()) write_credit(name);
  out.end().list("works");
  if (!tags.work.empty()) out.item().set("name", tags.work).end();
  out.end();
  write_contributors(out, tags);
}

/// A song of each album, for its release types, of which the album's row has at most one. The songs with the
/// covers take one lookup together. Any other album takes a read of its own, so it needs a sign of such tags.
core::Task<std::vector<std::optional<core::Song>>> sample_songs(Call& call,
                                                                std::span<const core::Album> albums) {
  core::LookupRequest request;
  request.best_effort = true;
  for (const core::Album& album : albums) {
    if (album.cover_song) request.songs.push_back(*album.cover_song);
  }
  core::Result<core::LookupResult> found;
  if (!request.songs.empty()) found = co_await call.library().lookup(std::move(request), call.deadline());
  std::vector<std::optional<core::Song>> samples(albums.size());
  if (!found) co_return samples;
  auto next = found->songs.begin();
  for (std::size_t i = 0; i < albums.size(); ++i) {
    const core::Album& album = albums[i];
    if (album.cover_song) {
      samples[i] = std::move(*next++);
    } else if (album.release_type != core::ReleaseType::kAlbum || !album.musicbrainz_release.empty()) {
      auto detail = co_await call.library().album(album.id, call.deadline());
      if (detail && !detail->songs.empty()) samples[i] = std::move(detail->songs.front());
    }
  }
  co_return samples;
}

}  // namespace

std::string cover_art_id(const std::string& item, const core::Digest& cover) {
  return item + '_' + cover.text().substr(0, 8);
}

std::string path_segment(std::string name) {
  const auto is_special = [](char c) { return c == '/' || c == '\\' || static_cast<unsigned char>(c) < ' '; };
  std::ranges::replace_if(name, is_special, '_');
  if (name.starts_with('.')) name.front() = '_';
  return name;
}

std::string index_letter(std::string_view name) {
  auto text = icu::UnicodeString::fromUTF8(name.substr(0, U8_MAX_LENGTH));
  UErrorCode status = U_ZERO_ERROR;
  if (const auto* decomposer = icu::Normalizer2::getNFKDInstance(status))
    text = decomposer->normalize(text, status);
  const UChar32 letter = u_toupper(text.char32At(0));
  std::string utf8;
  return u_isupper(letter) != 0 ? icu::UnicodeString(letter).toUTF8String(utf8) : "#";
}

void write_star(Call& call, const core::ItemRef& item) {
  write_marks(call.out, call.annotations->of(item));
}

void write_annotation(Call& call, const core::ItemRef& item) {
  const core::Annotation annotation = call.annotations->of(item);
  write_marks(call.out, annotation);
  if (item.kind == core::ItemKind::kArtist) return;
  call.out.set("playCount", annotation.plays);
  if (annotation.last_played && call.extended) call.out.set("played", *annotation.last_played);
}

void write_song(Call& call, const core::Song& song, std::string_view directory) {
  Document& out = call.out;
  const core::Tags& tags = song.tags;
  const std::string album_id = to_text(call.shown(album_of(song)));
  const std::string artist_id = to_text(call.shown(song.artist_id()));
  const auto copies = numbers_by_group(call, !directory.empty())
                          ? call.groups->group_of(core::ItemRef::of(song.id))
                          : std::span<const core::Groups::Member>();
  out.set("id", song.id.text()).set("parent", directory.empty() ? std::string_view(album_id) : directory);
  out.set("isDir", false).set("title", tags.title);
  out.set("album", tags.album.empty() ? kUnknownAlbum : std::string_view(tags.album))
      .set("artist", tags.artist);
  out.set("albumId", album_id)
      .set("artistId", artist_id)
      .set_if_known("track", copies.empty() ? tags.track : copies.front().track);
  out.set_if_known("discNumber", copies.empty() ? tags.disc : copies.front().disc)
      .set_if_known("year", tags.year);
  if (!tags.genres.empty()) out.set("genre", tags.genres.front());
  if (song.cover) out.set("coverArt", cover_art_id(song.id.text(), *song.cover));
  out.set("size", song.size).set("contentType", core::content_type(song.properties.format));
  out.set("suffix", core::file_extension(song.properties.format));
  if (const core::Encoding* encoding = default_encoding(call, song))
    out.set("transcodedContentType", encoding->content_type).set("transcodedSuffix", encoding->extension);
  out.set("duration", whole_seconds(song.properties.duration)).set("bitRate", kbit_of(song));
  out.set("path", display_path(call, song))
      .set("isVideo", false)
      .set("type", "music")
      .set("created", core::date_added(song));
  write_annotation(call, core::ItemRef::of(song.id));
  if (!call.extended) return;
  write_song_extensions(out, song, artist_id);
  write_replay_gain(out, replay_gain_of(call, song));
}

void write_album(Call& call, const core::Album& album, View view, std::span<const core::Song> songs) {
  Document& out = call.out;
  const std::string artist_id = to_text(call.shown(album.artist_id));
  out.set("id", to_text(album.id));
  if (view == View::kTags) {
    out.set("name", album.title);
  } else {
    out.set("parent", artist_id).set("isDir", true).set("title", album.title).set("album", album.title);
  }
  out.set("artist", album.artist).set("artistId", artist_id).set("songCount", album.song_count);
  out.set("duration", whole_seconds(album.duration))
      .set("created", album.newest)
      .set_if_known("year", album.year);
  if (!album.genres.empty()) out.set("genre", album.genres.front());
  if (album.cover_song && album.cover)
    out.set("coverArt", cover_art_id(album.cover_song->text(), *album.cover));
  write_annotation(call, core::ItemRef::of(album.id));
  if (!call.extended) return;
  view == View::kTags ? out.set("isCompilation", album.compilation) : out.set("mediaType", "album");
  out.set("sortName", album.sort_title)
      .set("musicBrainzId", album.musicbrainz_release)
      .set("displayArtist", album.artist);
  if (view == View::kTags) write_original_date(out.set("version", album.version), album.original_date);
  if (view == View::kTags) {
    out.list("releaseTypes");
    for (const auto& type : release_types_of(album, songs)) out.value(type);
    out.end();
  }
  write_genres(out, album.genres);
  out.list("artists");
  if (album.artists.empty()) out.item().set("id", artist_id).set("name", album.artist).end();
  for (const auto& name : album.artists) write_artist_link(out.item(), name);
  out.end();
}

core::Task<void> load_covers(Call& call, core::LookupRequest songs) {
  for (std::span rest(songs.songs); !rest.empty();) {
    const auto batch = rest.first(std::min<std::size_t>(rest.size(), core::kPageLimitMax));
    rest = rest.subspan(batch.size());
    core::LookupRequest request;
    request.best_effort = true;
    request.songs.assign(batch.begin(), batch.end());
    const auto found = co_await call.library().lookup(std::move(request), call.deadline());
    if (!found) break;  // an id without a version works too
    for (const auto& song : found->songs) {
      if (song && song->cover) call.covers.emplace(song->id, *song->cover);
    }
  }
}

core::Task<void> load_gains(Call& call, std::vector<const core::Song*> songs, Listing listing) {
  call.loudness.clear();
  call.album_loudness.reset();
  const auto tagged = std::erase_if(
      songs, [](const core::Song* song) { return song->tags.replay_gain.track_gain.has_value(); });
  if (!call.extended || songs.empty()) co_return;
  auto found = co_await call.library().local_loudness(songs);
  if (!found) co_return;  // the list is useful without gains
  call.loudness = std::move(*found);
  // A song outside any album is listed under a made-up one.
  if (listing != Listing::kWholeAlbum || tagged > 0 || !songs.front()->album_id()) co_return;
  std::vector<core::TrackLoudness> tracks;
  for (const core::Song* song : songs) {
    const auto track = call.loudness.find(song->id);
    if (track == call.loudness.end()) co_return;
    if (track->second) tracks.push_back({*track->second, song->properties.duration});
  }
  call.album_loudness = core::album_loudness(tracks);
}

void write_cover_of(Call& call, const core::SongId& song) {
  const auto cover = call.covers.find(song);
  call.out.set("coverArt",
               cover == call.covers.end() ? song.text() : cover_art_id(song.text(), cover->second));
}

void write_cover_of(Call& call, const core::PlaylistInfo& playlist) {
  if (!playlist.cover_song) return;
  const auto cover = call.covers.find(*playlist.cover_song);
  const auto first = cover == call.covers.end() ? std::nullopt : std::optional(cover->second);
  const auto version = playlist_cover_version(playlist, first, call.environment.clock.wall_now());
  call.out.set("coverArt", cover_art_id(to_text(playlist.id), version));
}

void write_artist(Call& call, const core::Artist& artist, View view) {
  call.out.set("id", to_text(artist.id)).set("name", artist.name);
  if (artist.picture) {
    call.out.set("coverArt", cover_art_id(to_text(artist.id), *artist.picture));
  } else if (is_metadata_on(call.environment)) {
    // A list cannot know whose picture has been fetched. Apps cache by id, so it changes every week.
    const auto week = std::chrono::floor<std::chrono::weeks>(call.environment.clock.wall_now());
    call.out.set("coverArt", to_text(artist.id) + "_w" + std::to_string(week.time_since_epoch().count()));
  } else if (artist.cover_song) {
    write_cover_of(call, *artist.cover_song);
  }
  write_annotation(call, core::ItemRef::of(artist.id));
  if (view == View::kFolders) return;
  call.out.set("albumCount", artist.album_count);
  if (!call.extended) return;
  call.out.set("sortName", artist.sort_name).list("roles").value("artist");
  if (artist.album_count > 0) call.out.value("albumartist");
  call.out.end();
}

core::Task<void> write_songs(Call& call, std::string_view name, std::span<const core::Song> songs,
                             Listing listing) {
  co_await load_gains(call, songs, std::identity(), listing);
  call.out.list(name);
  for (const auto& song : songs) {
    call.out.item();
    write_song(call, song);
    call.out.end();
  }
  call.out.end();
}

core::Task<void> write_albums(Call& call, std::string_view name, std::span<const core::Album> albums,
                              View view) {
  std::vector<std::optional<core::Song>> samples(albums.size());
  if (call.extended && view == View::kTags) samples = co_await sample_songs(call, albums);
  call.out.list(name);
  for (std::size_t i = 0; i < albums.size(); ++i) {
    call.out.item();
    write_album(call, albums[i], view, samples[i] ? std::span(&*samples[i], 1) : std::span<core::Song>());
    call.out.end();
  }
  call.out.end();
}

void write_artists(Call& call, std::string_view name, std::span<const core::Artist> artists, View view) {
  call.out.list(name);
  for (const auto& artist : artists) {
    call.out.item();
    write_artist(call, artist, view);
    call.out.end();
  }
  call.out.end();
}

}  // namespace kadenza::views::subsonic
