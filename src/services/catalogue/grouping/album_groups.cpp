// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/grouping/album_groups.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/file_identity.hpp"
#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "services/catalogue/writing.hpp"

namespace kadenza::services::catalogue {
namespace {

using std::chrono::seconds;

/// Rips of one disc differ by less than the first. Masterings cut fades and pauses differently, by up to the
/// second.
constexpr std::chrono::milliseconds kSameRipGap = seconds(3), kSameTrackGap = seconds(15);
constexpr auto kClassicalWords = std::to_array<std::string_view>(
    {"allegro",  "allegretto", "adagio", "andante",   "largo",    "presto",   "vivace",  "scherzo",
     "op",       "bwv",        "kv",     "symphony",  "sinfonia", "concerto", "sonata",  "prelude",
     "nocturne", "etude",      "fugue",  "variation", "variatio", "partita",  "mazurka", "quartet"});

/// What matching needs of a song.
struct TrackClues {
  const core::Song* song = nullptr;
  std::string title, artist;        ///< folded
  std::string origin;               ///< equal for the songs of one person's copy of one album
  std::vector<std::string> guests;  ///< the words after "feat."
  std::uint32_t marks = 0;
  bool generic = false, repeated = false, classical = false;
};

struct OpenGroup {
  std::vector<const AlbumSongs*> versions;
  std::vector<std::vector<const TrackClues*>> tracks;  ///< the copies of each
};

std::uint16_t disc_or_first(const core::Tags& tags) {
  return std::max<std::uint16_t>(tags.disc, 1);
}

std::vector<TrackClues> clues_of(const AlbumSongs& album) {
  std::vector<TrackClues> all;
  std::map<std::pair<std::string, std::string>, int> uses;
  for (const core::Song& song : album.songs) {
    TrackClues& clues = all.emplace_back();
    const auto& source = core::as_stored(song).source;
    clues.song = &song;
    clues.title = core::fold_title(song.tags.title);
    clues.artist = core::fold_title(song.tags.main_artist());
    clues.origin = album.id.text() + song.owner + (source ? source->text() : "");
    clues.marks =
        core::variant_marks(song.tags.title + ' ' + song.tags.album_version + ' ' + song.tags.disc_subtitle);
    clues.generic =
        core::is_placeholder(clues.title) ||
        (clues.title.size() <= 2 && clues.title.find_first_not_of("0123456789") == std::string::npos);
    const auto words = core::folded_words(song.tags.title);
    clues.classical = !song.tags.conductors.empty() ||
                      std::ranges::find_first_of(words, kClassicalWords, std::equal_to<>()) != words.end();
    if (const auto feat = std::ranges::find(words, "feat"); feat != words.end())
      clues.guests.assign(feat + 1, words.end());
    ++uses[{clues.origin, clues.title}];
  }
  for (TrackClues& clues : all) clues.repeated = uses.at({clues.origin, clues.title}) > 1;
  std::ranges::sort(all, is_older, [](const TrackClues& clues) -> const core::Song& { return *clues.song; });
  return all;
}

/// A number that is missing agrees with none, but a missing disc with any.
bool have_same_place(const core::Tags& a, const core::Tags& b) {
  return a.track != 0 && a.track == b.track && (a.disc == b.disc || a.disc == 0 || b.disc == 0);
}

/// One has the other, or most of the shorter one is at the two ends of both, as after a typing error or a
/// cut.
bool are_alike(const std::string& a, const std::string& b) {
  if (a.contains(b) || b.contains(a)) return true;
  const auto start = std::ranges::mismatch(a, b).in1 - a.begin();
  const auto end = std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first - a.rbegin();
  return 3 * (start + end) >= 2 * std::min(std::ssize(a), std::ssize(b));
}

/// Both lists are known, and their names have no word in common.
bool are_other_people(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  const auto words = [](const std::vector<std::string>& names) {
    std::string all;
    for (const auto& name : names) all += name.substr(0, name.find('(')) + ' ';  // "Name (piano)"
    return core::folded_words(all);
  };
  if (a.empty() || b.empty()) return false;
  const auto ours = words(a);
  return std::ranges::find_first_of(ours, words(b)) == ours.end();
}

std::chrono::milliseconds gap_between(const TrackClues& a, const TrackClues& b) {
  return std::chrono::abs(a.song->properties.duration - b.song->properties.duration);
}

/// Stores add notes such as "(Live)" to titles that a CD has without them.
bool have_other_notes(const TrackClues& a, const TrackClues& b) {
  static const std::uint32_t optional = core::variant_marks("live vivo directo single edit mono");
  if (!a.guests.empty() && !b.guests.empty() &&
      std::ranges::find_first_of(a.guests, b.guests) == a.guests.end())
    return true;
  if (a.marks == b.marks) return a.marks != 0 && !a.title.contains(b.title) && !b.title.contains(a.title);
  return ((a.marks ^ b.marks) & ~optional) != 0 || a.origin == b.origin || a.title == b.title;
}

/// Equal titles need close lengths, and the same place too if they are generic or repeated. Titles that are
/// only alike need the same place and the length of the same rip. So do classical works, whose recordings
/// share all names.
bool is_same_track(const TrackClues& a, const TrackClues& b) {
  const auto gap = gap_between(a, b);
  const core::Tags &ours = a.song->tags, &theirs = b.song->tags;
  if (gap > kSameTrackGap || have_other_notes(a, b)) return false;
  const bool same_place =
      have_same_place(ours, theirs) && (a.origin != b.origin || disc_or_first(ours) == disc_or_first(theirs));
  if (a.title != b.title) {
    // Without disc numbers, "Part 1" and "Part 2" of one copy may have the same place.
    const bool may_be_misspelt =
        a.origin != b.origin || a.song->properties.format != b.song->properties.format;
    if (!may_be_misspelt || !same_place || gap > kSameRipGap || !are_alike(a.title, b.title)) return false;
  } else if (a.generic || a.repeated || b.repeated) {
    const bool is_unnumbered_copy =
        !a.generic && (ours.track == 0) != (theirs.track == 0) && gap < seconds(1);
    if ((!same_place && !is_unnumbered_copy) || (a.generic && gap > kSameRipGap)) return false;
  }
  const auto shorter = std::min(a.song->properties.duration, b.song->properties.duration);
  if (gap > kSameRipGap && (a.classical || b.classical || gap > shorter / 8)) return false;
  const bool needs_artist = ours.listed_artist() == core::kVariousArtists ||
                            theirs.listed_artist() == core::kVariousArtists || a.classical;
  return (!needs_artist || are_alike(a.artist, b.artist)) &&
         !are_other_people(ours.conductors, theirs.conductors) &&
         !(a.classical && are_other_people(ours.performers, theirs.performers));
}

std::optional<std::size_t> find_track(const OpenGroup& group, const TrackClues& clues) {
  std::optional<std::tuple<bool, bool, std::chrono::milliseconds, std::size_t>> best;
  for (std::size_t i = 0; i < group.tracks.size(); ++i) {
    const TrackClues& first = *group.tracks[i].front();
    const auto is_other_track = [&](const TrackClues* copy) {
      return copy->origin == clues.origin && !is_same_track(*copy, clues);
    };
    // The first copy may be the one with the worst tags.
    const auto is_match = [&](const TrackClues* copy) {
      return (copy == &first || gap_between(*copy, clues) <= kSameRipGap) && is_same_track(*copy, clues);
    };
    if (std::ranges::none_of(group.tracks[i], is_match) ||
        std::ranges::any_of(group.tracks[i], is_other_track))
      continue;
    const std::tuple fit(first.title != clues.title, !have_same_place(first.song->tags, clues.song->tags),
                         gap_between(first, clues), i);
    if (!best || fit < *best) best = fit;
  }
  return best ? std::optional(std::get<std::size_t>(*best)) : std::nullopt;
}

/// Once albums are known to be one, less evidence suffices: a rip may be cut short, include a hidden track,
/// lack its numbers or have misspelt titles.
bool is_likely_same(const TrackClues& a, const TrackClues& b) {
  if (a.generic || a.classical || a.marks != b.marks || a.artist != b.artist) return false;
  const core::Tags &ours = a.song->tags, &theirs = b.song->tags;
  const auto gap = gap_between(a, b);
  if ((ours.track == 0) != (theirs.track == 0)) {
    if (gap > (a.title == b.title ? kSameTrackGap : kSameRipGap)) return false;
  } else if (a.repeated || a.origin == b.origin || !have_same_place(ours, theirs) ||
             (gap > kSameTrackGap && (a.title != b.title || a.song->album_id() == b.song->album_id()))) {
    return false;
  }
  return are_alike(a.title, b.title) && !have_other_notes(a, b);
}

std::optional<std::size_t> find_likely(const OpenGroup& group, const TrackClues& clues) {
  const auto is_likely = [&](const TrackClues* copy) { return is_likely_same(clues, *copy); };
  const auto is_own_other = [&](const TrackClues* copy) {
    return copy->origin == clues.origin && !is_likely(copy);
  };
  for (std::size_t i = 0; i < group.tracks.size(); ++i) {
    if (std::ranges::any_of(group.tracks[i], is_likely) &&
        std::ranges::none_of(group.tracks[i], is_own_other))
      return i;
  }
  return std::nullopt;
}

/// Whether one track in common says that the albums are one. Many albums have an "Intro", mono mixes have the
/// lengths of the stereo ones, and a band plays its songs at the same pace in another year.
bool is_telling(const TrackClues& a, const TrackClues& b, bool is_lone_song) {
  static const std::uint32_t mono = core::variant_marks("mono");
  const core::Tags &ours = a.song->tags, &theirs = b.song->tags;
  if (((a.marks ^ b.marks) & mono) != 0) return false;
  if (ours.year == theirs.year || ours.year == 0 || theirs.year == 0) return true;
  if (a.title == "intro" || a.title == "outro" || a.title == "interlude") return false;
  return ours.track == theirs.track || ours.track == 0 || theirs.track == 0 ||
         gap_between(a, b) < (is_lone_song ? kSameRipGap : std::chrono::milliseconds(500));
}

/// Whether a song would be on the group's album but for the spelling: its title and number are free, and
/// nothing says that it is from another release. A song or two often have a wrong year or number.
bool is_stray_of(const OpenGroup& group, const TrackClues& clues, std::size_t album_songs) {
  const core::Tags &ours = group.tracks.front().front()->song->tags, &theirs = clues.song->tags;
  const auto title = core::fold_title(theirs.album), artist = core::fold_name(theirs.listed_artist());
  if (clues.generic || clues.classical || theirs.compilation ||
      ours.album_qualifier != theirs.album_qualifier || title != core::fold_title(ours.album) ||
      artist != core::fold_name(ours.listed_artist()))
    return false;
  const bool is_loose = album_songs <= 2 && title != artist;
  if (ours.year != theirs.year && !is_loose && (title == artist || (ours.year != 0 && theirs.year != 0)))
    return false;
  return std::ranges::none_of(group.tracks, [&](const auto& track) {
    const core::Tags& known = track.front()->song->tags;
    return are_alike(track.front()->title, clues.title) ||
           (!is_loose && (have_same_place(known, theirs) || known.track == 0 || theirs.track == 0));
  });
}

/// Most of its songs are tracks of the group; or those that are not only fill gaps in its numbers.
/// Another performance has the same titles, but of several hardly one with the same length.
bool is_version_of(const OpenGroup& group, const std::vector<TrackClues>& album) {
  std::size_t matched = 0, exact = 0, fillers = 0;
  bool telling = false;
  for (const TrackClues& clues : album) {
    const auto is_in_the_way = [&](const auto& track) {
      return track.front()->title == clues.title ||
             !core::TrackPosition::of(track.front()->song->tags)
                  .differs_from(core::TrackPosition::of(clues.song->tags));
    };
    if (const auto track = find_track(group, clues)) {
      ++matched;
      telling = telling || is_telling(*group.tracks[*track].front(), clues, album.size() == 1);
      exact += gap_between(*group.tracks[*track].front(), clues) <= kSameRipGap ? 1 : 0;
    } else if (std::ranges::none_of(group.tracks, is_in_the_way)) {
      ++fillers;
    }
  }
  if (matched == 0)
    return std::ranges::all_of(
        album, [&](const TrackClues& clues) { return is_stray_of(group, clues, album.size()); });
  if (!telling || (matched > 3 && exact == 0)) return false;
  return 2 * matched > album.size() || matched + fillers == album.size();
}

AlbumGroup finish_group(const OpenGroup& open) {
  AlbumGroup group{open.versions, {}};
  const bool has_discs =
      std::ranges::any_of(open.tracks, [](const auto& track) { return track.front()->song->tags.disc != 0; });
  std::map<std::tuple<std::uint16_t, std::uint16_t, std::string, core::SongId>, AlbumGroup::Track> ordered;
  std::map<std::uint16_t, std::set<std::uint16_t>> numbers;  // by disc
  for (const auto& copies : open.tracks) {
    const auto numbered =
        std::ranges::find_if(copies, [](const TrackClues* copy) { return copy->song->tags.track != 0; });
    const TrackClues& first = numbered != copies.end() ? **numbered : *copies.front();
    AlbumGroup::Track track{
        {}, has_discs ? disc_or_first(first.song->tags) : std::uint16_t{0}, first.song->tags.track};
    // What only a later version has goes to the end, unless its number is free.
    auto& taken = numbers[track.disc];
    if (track.number != 0 && taken.contains(track.number) &&
        first.song->album_id() != open.versions.front()->id)
      track.number = static_cast<std::uint16_t>(*taken.rbegin() + 1);
    taken.insert(track.number);
    std::chrono::milliseconds longest{0};
    for (const TrackClues* copy : copies) {
      track.copies.push_back(copy->song);
      longest = std::max(longest, copy->song->properties.duration);
    }
    std::ranges::stable_sort(track.copies, {}, [longest](const core::Song* song) {
      return std::tuple(song->missing, longest - song->properties.duration > kSameTrackGap,
                        !core::is_lossless(song->properties), song->first_stored);
    });
    ordered.try_emplace({track.disc, track.number, core::normalise(first.song->tags.title), first.song->id},
                        track);
  }
  for (auto& entry : ordered) group.tracks.push_back(std::move(entry.second));
  return group;
}

}  // namespace

std::vector<AlbumGroup> group_albums(std::span<const AlbumSongs> albums) {
  std::map<std::tuple<std::ptrdiff_t, core::WallTime, core::AlbumId>,
           std::pair<const AlbumSongs*, std::vector<TrackClues>>>
      ordered;
  for (const AlbumSongs& album : albums) {
    auto clues = clues_of(album);
    const auto oldest = clues.front().song->first_stored;
    std::ranges::stable_sort(clues, {}, [](const TrackClues& one) {
      return std::pair(disc_or_first(one.song->tags), one.song->tags.track);
    });
    ordered.try_emplace({-std::ssize(album.songs), oldest, album.id}, &album, std::move(clues));
  }
  std::vector<OpenGroup> open;
  for (const auto& entry : ordered) {
    const std::vector<TrackClues>& songs = entry.second.second;
    auto group =
        std::ranges::find_if(open, [&songs](const OpenGroup& one) { return is_version_of(one, songs); });
    if (group == open.end()) group = open.emplace(open.end());
    group->versions.push_back(entry.second.first);
    for (const TrackClues& clues : songs) {
      auto track = find_track(*group, clues);
      if (!track) track = find_likely(*group, clues);
      (track ? group->tracks[*track] : group->tracks.emplace_back()).push_back(&clues);
    }
  }
  std::vector<AlbumGroup> groups(open.size());
  std::ranges::transform(open, groups.begin(), finish_group);
  return groups;
}

bool is_plain_album(const AlbumSongs& album) {
  const core::Song& first = album.songs.front();
  std::vector<std::pair<std::uint16_t, std::uint16_t>> places;
  places.reserve(album.songs.size());
  for (const core::Song& song : album.songs) {
    if (song.tags.track == 0 || (song.tags.disc == 0) != (first.tags.disc == 0) ||
        song.owner != first.owner || core::as_stored(song).source != core::as_stored(first).source)
      return false;
    places.emplace_back(song.tags.disc, song.tags.track);
  }
  std::ranges::sort(places);
  return std::ranges::adjacent_find(places) == places.end();
}

}  // namespace kadenza::services::catalogue
