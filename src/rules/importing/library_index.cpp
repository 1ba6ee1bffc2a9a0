// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/library_index.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <tuple>

#include "core/identity.hpp"
#include "rules/importing/names.hpp"
#include "rules/ingest/playlist_files.hpp"

namespace kadenza::rules::importing {
namespace {

/// Sources round durations to seconds, and encoders pad.
constexpr std::int64_t kSameDurationMs = 2'000;
/// For the only song of its artist and title, on another album.
constexpr std::int64_t kCloseDurationMs = 5'000;
/// Masters of one recording differ in their silence; beyond this it is another recording.
constexpr std::int64_t kSimilarDurationMs = 10'000;
/// A key that so many songs share, such as "Track 1" by "Unknown Artist", identifies none.
constexpr std::ptrdiff_t kRowsPerKeyMax = 1'000;

enum class KeyKind : std::uint8_t {
  kId = 1,
  kFile,
  kSize,
  kPath,
  kRecording,
  kIsrc,
  kByArtist,
  kRelated,  ///< the base title with each credited name
  kGuest,    ///< the base title with each guest that the title names
  kOnAlbum,
  kAlbum,
  kArtist
};

std::uint64_t text_hash(std::string_view text) {
  if (text.empty()) return 0;
  std::uint64_t hash = 0xCBF29CE484222325U;  // FNV-1a; std::hash has only 32 bits on some machines
  for (const unsigned char c : text) hash = (hash ^ c) * 0x100000001B3U;
  return hash;
}

std::uint64_t name_hash(std::string_view name) {
  auto words = words_of(name);
  if (words.size() > 1) std::erase(words, "and");  // "&" is punctuation
  return text_hash(words.empty() ? core::normalise(name) : joined(words));
}

std::uint64_t bytes_hash(const std::array<std::uint8_t, 32>& bytes) {
  return text_hash({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

/// 0 if a part is not given.
std::uint64_t index_key(KeyKind kind, std::uint64_t first, std::uint64_t second = 1) {
  if (first == 0 || second == 0) return 0;
  const std::array<std::uint64_t, 3> parts{static_cast<std::uint64_t>(kind), first, second};
  return text_hash({reinterpret_cast<const char*>(parts.data()), sizeof parts});
}

std::uint64_t artist_hash(std::string_view artist) {
  return text_hash(artist_key(artist));
}

}  // namespace

/// How a song compares with the wanted one.
struct LibraryIndex::Fit {
  bool size = false, title = false, plain_title = false, album = false, plain_album = false;
  bool position = false, duration = false, year = false;
  bool close_length = false;  ///< within kCloseDurationMs, also judging by the streams
  // Both sides say, and disagree:
  bool other_album = false, other_position = false, other_duration = false, other_recording = false;
  bool other_length = false;   ///< by kCloseDurationMs, also judging by the streams
  bool other_version = false;  ///< only one of them is called live, a demo or the like

  /// Whether the names suggest another recording, even if the durations happen to be equal.
  bool is_unsure(const Track& track) const {
    if (size) return false;
    return other_version || (other_album && is_generic_title(words_of(importing::plain_title(track.title))));
  }
  /// Like is_unsure(), but also compares lengths. For tagged tracks, whose album is known rather than
  /// guessed.
  bool contradicts(const Track& track) const {
    return is_unsure(track) || (other_length && !plain_album && !size);
  }
  auto rank() const {
    return std::tuple(size, plain_title, plain_album, position, album, !other_version, duration,
                      !other_length, title, year);
  }
};

LibraryIndex::Facts LibraryIndex::facts_of(const Track& track) {
  Facts facts;
  facts.title = name_hash(track.title);
  facts.album = name_hash(track.album);
  const auto title = plain_title(track.title);
  const auto album = plain_album(track.album);
  facts.plain_title = title == track.title ? facts.title : name_hash(title);
  facts.plain_album = album == track.album ? facts.album : name_hash(album);
  const auto base_album = base_title(album);
  facts.base_album = base_album == album ? facts.plain_album : name_hash(base_album);
  facts.album_kind = album_kind(track.album, title);
  facts.has_guests = title != track.title && !guests_in(track.title).empty();
  facts.size = track.size;
  facts.duration_ms = track.duration.count();
  facts.track = track.track;
  facts.disc = track.disc;
  facts.year = track.year;
  facts.streamed_ms = track.streamed_ms;
  facts.streamed_whole = track.streamed_whole;
  const auto base = base_title(title);
  facts.base_title = base == title ? facts.plain_title : name_hash(base);
  // The song "Alive" is no live version, and neither is the single of that name.
  facts.title_versions = versions_in(title.substr(base.size()));
  facts.versions = facts.title_versions;
  if (facts.plain_album != facts.base_title) facts.versions |= versions_in(album);
  return facts;
}

void LibraryIndex::add_key(Hash key) {
  if (key != 0) keys_.emplace_back(key, static_cast<std::uint32_t>(rows_.size() - 1));
}

void LibraryIndex::add(const core::Song& song) {
  const core::Tags& tags = song.tags;
  Track track;
  track.title = tags.title;
  track.album = tags.album;
  track.size = song.size;
  track.duration = song.properties.duration;
  track.track = tags.track;
  track.disc = tags.disc;
  track.year = tags.year;
  Facts& facts = rows_.emplace_back(facts_of(track));
  facts.id = {song.id.bytes};
  facts.artist = artist_hash(tags.artist);
  if (facts.album_kind == AlbumKind::kOrdinary &&
      (tags.compilation || tags.listed_artist() == core::kVariousArtists))
    facts.album_kind = AlbumKind::kCompilation;
  add_key(index_key(KeyKind::kId, bytes_hash(song.id.bytes)));
  add_key(index_key(KeyKind::kFile, bytes_hash(song.audio.bytes)));
  add_key(index_key(KeyKind::kSize, song.size));
  add_key(index_key(KeyKind::kRecording, name_hash(tags.musicbrainz_recording)));
  add_key(index_key(KeyKind::kIsrc, name_hash(tags.isrc)));
  add_key(index_key(KeyKind::kOnAlbum, facts.plain_title, facts.plain_album));
  for (const auto guest : guests_in(tags.title))
    add_key(index_key(KeyKind::kGuest, facts.base_title, artist_hash(guest)));
  std::vector<std::string_view> artists{tags.artist, first_artist(tags.artist)};
  artists.insert(artists.end(), tags.artists.begin(), tags.artists.end());
  if (tags.listed_artist() != core::kVariousArtists) artists.push_back(tags.listed_artist());
  for (auto artist = artists.begin(); artist != artists.end(); ++artist) {
    if (std::find(artists.begin(), artist, *artist) != artist) continue;
    const auto whole = artist_hash(*artist);
    add_key(index_key(KeyKind::kByArtist, facts.plain_title, whole));
    add_key(index_key(KeyKind::kRelated, facts.base_title, whole));
    for (const auto name : credited_names(*artist)) {
      if (name != *artist) add_key(index_key(KeyKind::kRelated, facts.base_title, artist_hash(name)));
    }
  }
}

void LibraryIndex::add(const core::Album& album) {
  Track track;
  track.album = album.title;
  track.year = album.year;
  Facts& facts = rows_.emplace_back(facts_of(track));
  facts.id = {album.id.bytes};
  add_key(index_key(KeyKind::kAlbum, facts.plain_album, artist_hash(album.artist)));
  if (const auto names = credited_names(album.artist); names.size() > 1)
    add_key(index_key(KeyKind::kAlbum, facts.plain_album, artist_hash(names.front())));
  for (const auto& artist : album.artists)
    add_key(index_key(KeyKind::kAlbum, facts.plain_album, artist_hash(artist)));
}

void LibraryIndex::add(const core::Artist& artist) {
  Facts& facts = rows_.emplace_back();
  facts.id = {artist.id.bytes};
  facts.title = text_hash(core::normalise(artist.name));
  add_key(index_key(KeyKind::kArtist, artist_hash(artist.name)));
}

void LibraryIndex::add_path(const std::string& path, const core::SongId& song) {
  for (const auto row : rows_of(index_key(KeyKind::kId, bytes_hash(song.bytes))))
    keys_.emplace_back(index_key(KeyKind::kPath, text_hash(ingest::path_key(path))), row);
}

void LibraryIndex::seal() {
  const auto middle = keys_.begin() + static_cast<std::ptrdiff_t>(sealed_);
  std::sort(middle, keys_.end());
  std::inplace_merge(keys_.begin(), middle, keys_.end());
  sealed_ = keys_.size();
}

LibraryIndex::Rows LibraryIndex::rows_of(Hash key) const {
  Rows rows;
  if (key == 0) return rows;
  const auto* const end = keys_.data() + sealed_;
  const auto* at = std::lower_bound(keys_.data(), end, key,
                                    [](const auto& one, Hash wanted) { return one.first < wanted; });
  if (end - at > kRowsPerKeyMax && at[kRowsPerKeyMax].first == key) return rows;
  for (; at != end && at->first == key; ++at) rows.push_back(at->second);
  return rows;
}

LibraryIndex::Fit LibraryIndex::fit(const Facts& wanted, std::uint32_t row) const {
  const Facts& song = rows_[row];
  const auto same = [](auto a, auto b) { return a != 0 && a == b; };
  const auto differ = [](auto a, auto b) { return a != 0 && b != 0 && a != b; };
  const bool timed = wanted.duration_ms > 0 && song.duration_ms > 0;
  const auto apart = std::abs(wanted.duration_ms - song.duration_ms);
  Fit result;
  result.size = same(wanted.size, song.size);
  result.plain_title = same(wanted.plain_title, song.plain_title);
  result.album = same(wanted.album, song.album);
  result.plain_album = same(wanted.plain_album, song.plain_album);
  result.other_album = differ(wanted.plain_album, song.plain_album);
  result.other_position = differ(wanted.track, song.track) || differ(wanted.disc, song.disc);
  result.position = same(wanted.track, song.track) && !result.other_position && !result.other_album;
  result.duration = timed && apart <= kSameDurationMs;
  result.other_duration = timed && !result.duration;
  result.other_recording = timed && apart > kSimilarDurationMs;
  result.close_length = timed && apart <= kCloseDurationMs;
  result.other_length = timed && apart > kCloseDurationMs;
  if (!timed && wanted.streamed_ms > 0 && song.duration_ms > 0) {
    const auto excess = std::int64_t{wanted.streamed_ms} - song.duration_ms;
    result.duration = std::abs(excess) <= kSameDurationMs;
    result.close_length = std::abs(excess) <= kCloseDurationMs;
    result.other_length = (wanted.streamed_whole ? std::abs(excess) : excess) > kCloseDurationMs;
  }
  result.other_version = wanted.versions != song.versions && !result.plain_album;
  // A bare title says nothing by itself: a live album has it too, while a remaster of the original does not.
  result.title = same(wanted.title, song.title) &&
                 (wanted.title != wanted.plain_title || result.plain_album || result.duration);
  result.year = same(wanted.year, song.year);
  return result;
}

Found LibraryIndex::doubtful(const Rows& rows) const {
  Found found;
  for (const auto row : rows) {
    const core::Digest& id = rows_[row].id;
    if (found.candidates.size() < kCandidatesMax && std::ranges::count(found.candidates, id) == 0)
      found.candidates.push_back(id);
  }
  return found;
}

Found LibraryIndex::best_of(const Facts& wanted, Rows rows) const {
  if (rows.empty()) return {};
  auto best = fit(wanted, rows.front());
  if (rows.size() > 1) {
    for (const auto row : rows) {
      if (const auto other = fit(wanted, row); other.rank() > best.rank()) best = other;
    }
    std::erase_if(rows, [&](std::uint32_t row) { return fit(wanted, row).rank() != best.rank(); });
    if (auto tied = doubtful(rows); tied.candidates.size() > 1) return tied;
  }
  return {.id = rows_[rows.front()].id,
          .other_release = !best.size && (best.other_album || best.other_position),
          .position = rows.front()};
}

/// The source's path may have any prefix, as in a container. Another file may have taken the path since, and
/// a short one such as "CD1/01.mp3" may be another album's, so the rest must agree too.
LibraryIndex::Rows LibraryIndex::by_path(const Track& track, const Facts& wanted) const {
  auto path = ingest::path_key(track.path);
  std::ranges::replace(path, '\\', '/');
  for (std::string_view rest = path; !rest.empty();) {
    auto rows = rows_of(index_key(KeyKind::kPath, text_hash(rest)));
    std::erase_if(rows, [&](std::uint32_t row) {
      const auto one = fit(wanted, row);
      const bool specific = std::ranges::count(rest, '/') > 1;
      return !one.size && (one.other_recording || !(specific ? one.plain_title || !one.other_duration
                                                             : one.plain_title && one.duration));
    });
    if (!rows.empty() || !rest.contains('/')) return rows;
    rest.remove_prefix(rest.find('/') + 1);
  }
  return {};
}

LibraryIndex::Rows LibraryIndex::by_artist(const Track& track, const Facts& wanted) const {
  auto rows = rows_of(index_key(KeyKind::kByArtist, wanted.plain_title, artist_hash(track.artist)));
  if (const auto first = first_artist(track.artist); first != track.artist) {
    const auto more = rows_of(index_key(KeyKind::kByArtist, wanted.plain_title, artist_hash(first)));
    rows.insert(rows.end(), more.begin(), more.end());
  }
  return rows;
}

LibraryIndex::Rows LibraryIndex::likely_rows(const Facts& wanted, const Rows& of_artist) const {
  Rows likely;
  for (const auto row : of_artist) {
    const auto one = fit(wanted, row);
    // A live album repeats the titles of others, and a classical one its own.
    const bool elsewhere = one.other_album || one.other_position || (one.other_duration && !one.plain_album);
    if (one.size || one.duration || (!elsewhere && !one.other_recording)) likely.push_back(row);
  }
  // The artist may be spelt otherwise, or be the composer.
  for (const auto row : rows_of(index_key(KeyKind::kOnAlbum, wanted.plain_title, wanted.plain_album))) {
    if (const auto one = fit(wanted, row); one.position && one.duration) likely.push_back(row);
  }
  for (const auto row : rows_of(index_key(KeyKind::kSize, wanted.size))) {
    // Navidrome's API appends the subtitle to the title.
    if (wanted.base_title != 0 && rows_[row].base_title == wanted.base_title && fit(wanted, row).duration)
      likely.push_back(row);
  }
  return likely;
}

/// The songs that share the base title and any credited name with the track.
LibraryIndex::Rows LibraryIndex::related_rows(const Track& track, const Facts& wanted) const {
  auto names = credited_names(track.artist);
  if (names.size() != 1) names.emplace_back(track.artist);
  Rows rows;
  for (const auto name : names) {
    const auto more = rows_of(index_key(KeyKind::kRelated, wanted.base_title, artist_hash(name)));
    rows.insert(rows.end(), more.begin(), more.end());
  }
  return rows;
}

/// The songs of this artist and title. Spotify names one artist, so "Heron" also finds "Heron & Otter",
/// unless Heron has the song alone too. Credits that merely overlap need the album or the duration as well.
LibraryIndex::Rows LibraryIndex::namesakes(const Track& track, const Facts& wanted) const {
  auto rows = by_artist(track, wanted);
  const bool alone = !rows.empty();
  if (!alone) {
    rows = rows_of(index_key(KeyKind::kRelated, wanted.base_title, artist_hash(track.artist)));
    std::erase_if(rows, [&](std::uint32_t row) { return rows_[row].plain_title != wanted.plain_title; });
  }
  const bool placed =
      std::ranges::any_of(rows, [&](std::uint32_t row) { return fit(wanted, row).plain_album; });
  for (const auto row : placed ? Rows() : related_rows(track, wanted)) {
    const auto one = fit(wanted, row);
    if (one.plain_title && (one.plain_album || (one.duration && !alone))) rows.push_back(row);
  }
  std::ranges::sort(rows);
  rows.erase(std::ranges::unique(rows).begin(), rows.end());
  return rows;
}

/// For titles that differ in an addition such as "Radio Edit" or "Live at Leeds". If only one side has it,
/// the same album and duration make a match; on a live album, where it says nothing new, the album does.
/// Other songs of the same kind of version are candidates, and so is a later mix of the recording.
Found LibraryIndex::by_base_title(const Track& track, const Facts& wanted) const {
  static const auto dated_mix = versions_in("2019 mix");
  Rows likely, possible;
  for (const auto row : related_rows(track, wanted)) {
    const Facts& song = rows_[row];
    const auto other_versions =
        std::min(song.versions ^ wanted.versions, song.title_versions ^ wanted.title_versions);
    if (other_versions != 0 && other_versions != dated_mix) continue;
    const auto one = fit(wanted, row);
    possible.insert(one.plain_album || one.duration ? possible.begin() : possible.end(), row);
    const bool one_is_bare = song.plain_title == song.base_title || wanted.plain_title == wanted.base_title;
    const bool only_says_live = (song.title_versions | wanted.title_versions) == versions_in("live");
    if (other_versions == 0 && one_is_bare && one.plain_album && !one.other_position && !one.other_length &&
        (one.duration || only_says_live))
      likely.push_back(row);
  }
  if (likely.empty()) return doubtful(possible);
  auto found = best_of(wanted, std::move(likely));
  found.other_release = found.id.has_value();
  return found;
}

/// Whether the song's title or artist names one of the guests in the track's title.
bool LibraryIndex::credits_guest(const Track& track, const Facts& wanted, std::uint32_t row) const {
  for (const auto guest : guests_in(track.title)) {
    for (const auto kind : {KeyKind::kGuest, KeyKind::kRelated}) {
      if (std::ranges::count(rows_of(index_key(kind, wanted.base_title, artist_hash(guest))), row) > 0)
        return true;
    }
  }
  return false;
}

/// Artists record their songs again, so on another album the artist and title are not enough. It takes the
/// same length, the same guest, or a kind of release that reuses recordings.
bool LibraryIndex::is_same_recording(const Track& track, const Facts& wanted, std::uint32_t row) const {
  using enum AlbumKind;
  const Facts& song = rows_[row];
  const auto one = fit(wanted, row);
  if (one.contradicts(track)) return false;
  if (one.size || (one.duration && wanted.duration_ms > 0)) return true;
  if (one.plain_album) {
    if (!one.other_length) return true;
    // Another edition may have another edit, or the song a second time with a guest.
    const std::int64_t length = wanted.duration_ms > 0 ? wanted.duration_ms : wanted.streamed_ms;
    return std::abs(length - song.duration_ms) <= kSimilarDurationMs &&
           (!wanted.has_guests || credits_guest(track, wanted, row));
  }

  // Subtitles tell two versions of an album apart, and a stream's length may be that of either.
  const bool same_base_album = wanted.base_album == song.base_album;
  if (same_base_album && wanted.base_album != wanted.plain_album && song.base_album != song.plain_album)
    return false;
  if (one.duration) return true;
  if (wanted.album_kind == kConcert || song.album_kind == kConcert) return false;
  if (wanted.album == 0) return true;
  // A file without an album may be any version, such as a video's, so whatever length is known must agree.
  if (song.album == 0 && (one.close_length || wanted.streamed_ms > 0)) return one.close_length;
  if (wanted.has_guests) return credits_guest(track, wanted, row);
  if (same_base_album) return true;

  // A further artist suggests a later duet. Spotify's singles often omit their guests, so for those it also
  // takes a stream of another length.
  const bool further_artist = song.has_guests || song.artist != artist_hash(track.artist);
  if (wanted.album_kind == kSingle) return !further_artist || wanted.streamed_ms == 0 || one.close_length;
  if (further_artist) return false;
  // Streaming services carry many compilations of unlabelled re-recordings.
  return wanted.album_kind != kCompilation && (song.album == 0 || song.album_kind != kOrdinary);
}

/// A streaming service names whichever release it has, so the artist's songs on other albums are considered
/// too. A collection's file needs the same duration for that.
Found LibraryIndex::by_names(const Track& track, const Facts& wanted) const {
  auto of_artist = namesakes(track, wanted);
  auto likely = likely_rows(wanted, of_artist);
  if (likely.empty()) {
    auto retitled = by_base_title(track, wanted);
    if (retitled.id || of_artist.empty()) return retitled;
    for (const auto row : of_artist) {
      const auto one = fit(wanted, row);
      if (one.other_album && wanted.has_guests && !credits_guest(track, wanted, row)) continue;
      const bool other_concert = (wanted.versions & versions_in("live")) != 0;
      if (!track.is_file() && !one.plain_album && !other_concert && !one.contradicts(track))
        likely.push_back(row);
    }
  }
  auto found = best_of(wanted, likely);
  if (found.id ? is_same_recording(track, wanted, found.position) : !likely.empty()) return found;
  of_artist.insert(of_artist.end(), likely.begin(), likely.end());
  std::ranges::stable_sort(of_artist, std::greater(),
                           [&](std::uint32_t row) { return fit(wanted, row).rank(); });
  return doubtful(of_artist);
}

/// The songs that tags would match, and those that only the guessed album or number speaks against.
LibraryIndex::Rows LibraryIndex::by_guess(const Guess& guess, const Facts& wanted) const {
  const auto of_artist = by_artist(guess.track, wanted);
  auto rows = likely_rows(wanted, of_artist);
  rows.insert(rows.end(), of_artist.begin(), of_artist.end());
  if (guess.names_no_artist) {
    const auto same_titles = std::ranges::count(rows_, wanted.plain_title, &Facts::plain_title);
    for (std::uint32_t row = 0; row < rows_.size(); ++row) {
      const auto one = fit(wanted, row);
      const bool placed = one.plain_album && (one.position || one.duration);
      const bool agrees = wanted.duration_ms > 0 ? one.duration : guess.bare || one.plain_album;
      if (one.plain_title && (placed || (same_titles == 1 && agrees))) rows.push_back(row);
    }
  }
  std::erase_if(rows, [&](std::uint32_t row) {
    const auto one = fit(wanted, row);
    return one.other_recording || (!guess.track.album.empty() && one.is_unsure(guess.track));
  });
  return rows;
}

Found LibraryIndex::find(std::span<const Guess> guesses) const {
  Rows best;
  Found found;
  std::optional<std::tuple<bool, decltype(Fit().rank()), std::size_t>> best_rank;
  for (const Guess& guess : guesses) {
    const auto wanted = facts_of(guess.track);
    for (const auto row : by_guess(guess, wanted)) {
      const auto one = fit(wanted, row);
      const std::tuple rank(!guess.track.artist.empty(), one.rank(), guess.track.title.size());
      if (!best_rank || rank > *best_rank) {
        best_rank = rank;
        best.clear();
        const bool other_year = wanted.year != 0 && !one.year;
        found = {.id = rows_[row].id,
                 .other_release = one.other_album || one.other_position || one.other_duration || other_year,
                 .position = row};
      }
      if (rank == *best_rank) best.push_back(row);
    }
  }
  // Any copy of the recording will do for a playlist.
  const bool one_recording = std::ranges::all_of(best, [&](std::uint32_t row) {
    const auto one = fit(rows_[best.front()], row);
    return one.plain_album ? !one.other_recording : !one.other_duration && !one.other_version;
  });
  return one_recording ? found : doubtful(best);
}

Found LibraryIndex::find_song(const Track& track, const Facts& wanted) const {
  auto same_file =
      track.sha256 ? rows_of(index_key(KeyKind::kFile, bytes_hash(track.sha256->bytes))) : Rows();
  if (same_file.empty()) same_file = by_path(track, wanted);
  if (!same_file.empty()) {
    auto found = best_of(wanted, std::move(same_file));
    found.other_release = false;
    return found;
  }
  auto recordings = rows_of(index_key(KeyKind::kRecording, name_hash(track.musicbrainz_recording)));
  if (recordings.empty()) recordings = rows_of(index_key(KeyKind::kIsrc, name_hash(track.isrc)));
  std::erase_if(recordings, [&](std::uint32_t row) { return fit(wanted, row).other_recording; });
  auto recording = best_of(wanted, std::move(recordings));
  if (recording.id && !recording.other_release) return recording;
  // The copy on the right album may lack the id.
  auto named = by_names(track, wanted);
  const bool has_recording = recording.id || !recording.candidates.empty();
  return has_recording && (!named.id || named.other_release) ? recording : named;
}

Found LibraryIndex::find(const Track& track, core::ItemKind kind) const {
  if (kind == core::ItemKind::kArtist) {
    Facts wanted;
    wanted.title = text_hash(core::normalise(track.artist));
    return best_of(wanted, rows_of(index_key(KeyKind::kArtist, artist_hash(track.artist))));
  }
  if (kind == core::ItemKind::kAlbum) {
    Track album;
    album.album = track.title;
    album.year = track.year;
    const auto wanted = facts_of(album);
    auto rows = rows_of(index_key(KeyKind::kAlbum, wanted.plain_album, artist_hash(track.artist)));
    if (rows.empty())
      rows = rows_of(index_key(KeyKind::kAlbum, wanted.plain_album, artist_hash(first_artist(track.artist))));
    return best_of(wanted, std::move(rows));
  }
  auto found = find_song(track, facts_of(track));
  const auto same_size = track.sha256 ? Rows() : rows_of(index_key(KeyKind::kSize, track.size));
  found.wants_hash = !same_size.empty() && std::ranges::none_of(same_size, [&](std::uint32_t row) {
    return rows_[row].id == found.id;
  });
  return found;
}

}  // namespace kadenza::rules::importing
