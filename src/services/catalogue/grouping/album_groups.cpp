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
    {"allegro", "allegretto", "adagio", "andante", "largo", "presto", "vivace", "scherzo", "op", "bwv", "kv",
     "symphony", "sinfonia", "concerto", "sonata"});

/// What matching needs of a song.
struct TrackClues {
  const core::Song* song = nullptr;
  std::string title, artist;  ///< folded
  std::string origin;         ///< equal for the songs of one person's copy of one album
  std::uint32_t marks = 0;
  bool generic = false, repeated = false, classical = false;
};

struct OpenGroup {
  std::vector<const AlbumSongs*> versions;
  std::vector<std::vector<const TrackClues*>> tracks;  ///< the first of each is compared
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

bool have_other_conductors(const core::Tags& a, const core::Tags& b) {
  if (a.conductors.empty() || b.conductors.empty()) return false;
  const auto ours = core::folded_words(a.conductors.front());
  return std::ranges::find_first_of(ours, core::folded_words(b.conductors.front())) == ours.end();
}

std::chrono::milliseconds gap_between(const TrackClues& a, const TrackClues& b) {
  return std::chrono::abs(a.song->properties.duration - b.song->properties.duration);
}

/// Equal titles need close lengths, and the same place too if they are generic or repeated. Titles that are
/// only alike need the same place and the length of the same rip. So do classical works, whose recordings
/// share all names.
bool is_same_track(const TrackClues& a, const TrackClues& b) {
  const auto gap = gap_between(a, b);
  const core::Tags &ours = a.song->tags, &theirs = b.song->tags;
  if (gap > kSameTrackGap || a.marks != b.marks) return false;
  const bool same_place =
      have_same_place(ours, theirs) && (a.origin != b.origin || disc_or_first(ours) == disc_or_first(theirs));
  if (a.title != b.title) {
    // Without disc numbers, "Part 1" and "Part 2" of one copy may have the same place.
    const bool may_be_misspelt =
        a.origin != b.origin || a.song->properties.format != b.song->properties.format;
    if (!may_be_misspelt || !same_place || gap > kSameRipGap || !are_alike(a.title, b.title)) return false;
  } else if (a.generic || a.repeated || b.repeated) {
    if (!same_place || (a.generic && gap > kSameRipGap)) return false;
  }
  const auto shorter = std::min(a.song->properties.duration, b.song->properties.duration);
  if (gap > kSameRipGap && (a.classical || b.classical || gap > shorter / 8)) return false;
  const bool needs_artist = ours.listed_artist() == core::kVariousArtists ||
                            theirs.listed_artist() == core::kVariousArtists || a.classical;
  return (!needs_artist || are_alike(a.artist, b.artist)) && !have_other_conductors(ours, theirs);
}

std::optional<std::size_t> find_track(const OpenGroup& group, const TrackClues& clues) {
  std::optional<std::tuple<bool, bool, std::chrono::milliseconds, std::size_t>> best;
  for (std::size_t i = 0; i < group.tracks.size(); ++i) {
    const TrackClues& first = *group.tracks[i].front();
    const auto is_other_track = [&](const TrackClues* copy) {
      return copy->origin == clues.origin && !is_same_track(*copy, clues);
    };
    if (!is_same_track(first, clues) || std::ranges::any_of(group.tracks[i], is_other_track)) continue;
    const std::tuple fit(first.title != clues.title, !have_same_place(first.song->tags, clues.song->tags),
                         gap_between(first, clues), i);
    if (!best || fit < *best) best = fit;
  }
  return best ? std::optional(std::get<std::size_t>(*best)) : std::nullopt;
}

/// Most of its songs are tracks of the group; or some are, and the others only fill gaps in its numbers.
/// Another performance has the same titles, but of several hardly one with the same length.
bool is_version_of(const OpenGroup& group, const std::vector<TrackClues>& album) {
  std::size_t matched = 0, exact = 0, fillers = 0;
  for (const TrackClues& clues : album) {
    const auto is_in_the_way = [&](const auto& track) {
      return track.front()->title == clues.title ||
             !core::TrackPosition::of(track.front()->song->tags)
                  .differs_from(core::TrackPosition::of(clues.song->tags));
    };
    if (const auto track = find_track(group, clues)) {
      ++matched;
      exact += gap_between(*group.tracks[*track].front(), clues) <= kSameRipGap ? 1 : 0;
    } else if (std::ranges::none_of(group.tracks, is_in_the_way)) {
      ++fillers;
    }
  }
  if (matched == 0 || (matched > 3 && exact == 0)) return false;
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
    for (const TrackClues* copy : copies) track.copies.push_back(copy->song);
    std::ranges::stable_sort(track.copies, {}, [](const core::Song* song) {
      return std::pair(song->missing, !core::is_lossless(song->properties));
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
      const auto track = find_track(*group, clues);
      (track ? group->tracks[*track] : group->tracks.emplace_back()).push_back(&clues);
    }
  }
  std::vector<AlbumGroup> groups(open.size());
  std::ranges::transform(open, groups.begin(), finish_group);
  return groups;
}

}  // namespace kadenza::services::catalogue
