// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/albums.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/path_tags.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/pattern.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

using AlbumSongs = std::vector<PlannedSong*>;

/// Ignores ASCII punctuation and typographic quotes, which taggers spell differently.
std::string loose_name(std::string_view name) {
  auto text = core::normalise(name);
  for (const std::string_view mark : {"’", "‘", "“", "”", "‐", "–", "'", "`", "\"", "-", "."}) {
    for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at))
      text.erase(at, mark.size());
  }
  return text;
}

std::uint32_t position_of(const core::Tags& tags) {
  return std::max<std::uint32_t>(tags.disc, 1) << 16U | tags.track;
}

std::vector<AlbumSongs> by_album_title(std::span<PlannedSong> songs) {
  std::map<std::pair<std::string_view, std::string>, AlbumSongs> albums;
  for (PlannedSong& song : songs) {
    if (song.from_manifest || song.tags.album.empty()) continue;
    albums[{song.album_folder, loose_name(song.tags.album)}].push_back(&song);
  }
  std::vector<AlbumSongs> list;
  list.reserve(albums.size());
  for (auto& [key, album] : albums) list.push_back(std::move(album));
  return list;
}

/// tags_from_path() trusts a bare number only within an artist's album folder.
core::Tags numbers_in_path(std::string_view path) {
  return core::tags_from_path(fmt::format("Artist/Album/{}/{}", name_of(folder_of(path)), name_of(path)));
}

std::uint16_t folder_disc(std::string_view path) {
  return numbers_in_path(fmt::format("{}/x", folder_of(path))).disc;
}

void take_disc_from_album_title(core::Tags& tags) {
  static const NamePattern suffix_pattern(
      u"(.*?[^ ,-])[ ,-]+[(\\[]?(?:cd|dis[ck]) ?(\\d{1,2})(?: ?(?:of|/) ?\\d+)?[)\\]]?");
  const auto parts = suffix_pattern.match(tags.album);
  if (!parts || !std::ranges::all_of((*parts)[1], [](char c) { return c >= '0' && c <= '9'; })) return;
  tags.album = (*parts)[0];
  tags.disc = static_cast<std::uint16_t>(std::stoi((*parts)[1]));
  if (tags.disc_total == 1) tags.disc_total = 0;
}

void take_track_from_name(std::string_view path, core::Tags& tags) {
  static const NamePattern only_number_pattern(u"(?:track|pista)?[ _-]*([0-9]{1,3})");
  const auto stem = loose_name(stem_of(path));
  const auto starts_name = [&stem](const std::string& name) {
    const auto loose = loose_name(name);
    return !loose.empty() && stem.starts_with(loose);
  };
  if (starts_name(tags.title) || starts_name(tags.artist)) {  // "99 Red Kites", "4 Winds - Gale"
    const auto dash = stem_of(path).find(" - ");
    if (dash == std::string_view::npos || !starts_name(tags.artist)) return;
    auto rest = stem_of(path).substr(dash + 3);
    if (rest.starts_with(tags.album + " - ")) rest.remove_prefix(tags.album.size() + 3);
    if (!loose_name(rest).starts_with(loose_name(tags.title)))
      tags.track = numbers_in_path(fmt::format("{}.x", rest)).track;
  } else if (const auto number = only_number_pattern.match(stem_of(path))) {
    tags.track = static_cast<std::uint16_t>(std::stoi(number->front()));
  } else {
    const auto numbers = numbers_in_path(path);
    tags.track = numbers.track;
    if (tags.disc == 0) tags.disc = numbers.disc;
  }
}

/// "Mono" for "Album (Mono)". Such editions often have equal tags, lengths and channels.
std::string version_in_name(std::string_view name, const core::Tags& tags) {
  static const NamePattern version_pattern(
      u"(?:.*?[(\\[{] ?|.* - )?((?:\\d{4} |\\d{1,2}[a-z]{2} )?(?:digital(?:ly)? |super )?"
      u"(mono|stereo|5\\.1|surround|quadraphonic|instrumental|remaster(?:ed|izad[oa])?|remix|reissue|deluxe|"
      u"expanded|anniversary)(?: deluxe)?(?: (?:mix|version|edition))?(?:,? \\d{4})?)(?: ?[)\\]}].*)?");
  const auto parts = version_pattern.match(name);
  if (!parts || loose_name(tags.album + " " + tags.artist).contains(loose_name(parts->back()))) return {};
  return parts->front();
}

std::string version_of_folder(std::string_view folder, const core::Tags& tags) {
  auto version = version_in_name(name_of(folder), tags);
  if (version.empty() || is_named_after(folder, tags.album) || is_named_after(folder_of(folder), tags.album))
    return version;
  return {};
}

std::string version_of_channels(unsigned channels) {
  if (channels < 3) return channels == 1 ? "Mono" : "Stereo";
  return channels == 6 ? "5.1" : fmt::format("{} channels", channels);
}

/// Files of one format with equal tags are editions if their names or their channels say so.
void version_equal_files(const Folder& folder, const AlbumSongs& album) {
  std::map<std::tuple<std::uint32_t, std::string, std::string, bool>, AlbumSongs> equal;
  for (PlannedSong* song : album) {
    const FolderFile& file = folder.files[song->file];
    if (!song->tags.album_version.empty() || song->tags.track == 0 || file.facts.channels == 0) continue;
    equal[{position_of(song->tags), song->tags.title, lower_extension(file.path), song->lossless}].push_back(
        song);
  }
  const auto by_name = [&folder](const PlannedSong* song) {
    return version_in_name(stem_of(folder.files[song->file].path), song->tags);
  };
  const auto by_channels = [&folder](const PlannedSong* song) {
    return version_of_channels(folder.files[song->file].facts.channels);
  };
  for (const auto& entry : equal) {
    const AlbumSongs& songs = entry.second;
    if (songs.size() < 2) continue;
    const auto differ = [&songs](const auto& version) {
      return std::ranges::any_of(
          songs, [&](const PlannedSong* one) { return version(one) != version(songs.front()); });
    };
    const bool named = differ(by_name);
    if (!named && !differ(by_channels)) continue;
    for (PlannedSong* song : songs) song->tags.album_version = named ? by_name(song) : by_channels(song);
  }
}

/// Discs that were ripped one by one are often all tagged as disc 1.
void renumber_equal_discs(const Folder& folder, const AlbumSongs& album) {
  std::set<std::uint16_t> tagged, named;
  for (const PlannedSong* song : album) {
    tagged.insert(song->tags.disc);
    named.insert(folder_disc(folder.files[song->file].path));
  }
  if (tagged.size() > 1 || named.size() < 2 || named.contains(0)) return;
  for (PlannedSong* song : album) {
    song->tags.disc = folder_disc(folder.files[song->file].path);
    song->tags.disc_total = 0;
  }
}

std::string lead_artist(const core::Tags& tags) {
  const auto checked = core::checked_tags(tags);
  return std::string(checked ? checked->main_artist() : tags.main_artist());
}

/// A flat folder may hold the "Greatest Hits" of several artists; their track numbers then repeat.
bool is_one_album(const AlbumSongs& album, std::size_t folder_songs) {
  std::map<std::uint32_t, std::string> artists;
  std::size_t clashes = 0;
  for (const PlannedSong* song : album) {
    if (song->tags.track == 0) continue;
    const auto artist = loose_name(lead_artist(song->tags));
    clashes += artists.try_emplace(position_of(song->tags), artist).first->second != artist ? 1U : 0U;
  }
  return artists.empty() ? album.size() * 2 > folder_songs : clashes * 5 < album.size();
}

/// The artist who is credited first on at least two thirds of the songs, alone or as in "Anna & Ben".
std::optional<std::string> dominant_artist(const std::vector<std::string>& leads) {
  static const NamePattern partners_pattern(u"(?: ?[,;/&+]| (?:and|with|vs|x|y|con|und|et) ).*");
  std::map<std::string, std::pair<std::string, std::size_t>> counts;
  for (const auto& lead : leads) ++counts.try_emplace(loose_name(lead), lead, 0).first->second.second;
  for (auto artist = counts.begin(); artist != counts.end(); ++artist) {
    std::size_t songs = artist->second.second;
    for (auto other = std::next(artist); other != counts.end() && other->first.starts_with(artist->first);
         ++other) {
      if (partners_pattern.match(std::string_view(other->first).substr(artist->first.size())))
        songs += other->second.second;
    }
    if (songs * 3 >= leads.size() * 2) return artist->second.first;
  }
  return std::nullopt;
}

void unify_album_artist(const AlbumSongs& album) {
  std::map<std::string, std::string> named;
  std::vector<std::string> leads;
  std::set<std::string> listed;
  bool compilation = false;
  for (const PlannedSong* song : album) {
    const core::Tags& tags = song->tags;
    if (!tags.album_artist.empty()) named.emplace(loose_name(tags.album_artist), tags.album_artist);
    if (!tags.artist.empty()) leads.push_back(lead_artist(tags));
    if (!tags.artist.empty() && tags.album_artist.empty()) listed.insert(loose_name(leads.back()));
    compilation = compilation || tags.compilation;
  }
  if (named.size() > 1 || (named.empty() && listed.size() < 2 && !compilation)) return;
  std::optional<std::string> artist;
  if (!named.empty()) {
    artist = named.begin()->second;
  } else if (!compilation) {
    artist = dominant_artist(leads);
  }
  const auto credited =
      std::ranges::find_if(album, [](const PlannedSong* song) { return !song->tags.album_artist.empty(); });
  for (PlannedSong* song : album) {
    if (!song->tags.album_artist.empty()) continue;
    song->tags.album_artist = artist.value_or("");
    if (credited != album.end()) song->tags.album_artists = (*credited)->tags.album_artists;
    if (!artist) song->tags.compilation = true;
  }
}

/// Whether numbered folders with one album title are its discs, rather than editions, copies or namesakes.
bool are_discs(const std::map<std::string_view, AlbumSongs>& folders) {
  const auto& [first_folder, first_songs] = *folders.begin();
  const PlannedSong& first = *first_songs.front();
  const bool inside_album = is_named_after(folder_of(first_folder), first.tags.album) &&
                            !is_named_after(folder_of(first_folder), lead_artist(first.tags));
  std::set<std::uint16_t> numbers;
  for (const auto& [folder, songs] : folders) {
    const auto numbered = numbered_folder(name_of(folder)).value_or(NumberedFolder());
    const PlannedSong& song = *songs.front();
    const bool is_copy = &song != &first && song.lossless != first.lossless &&
                         loose_name(song.tags.title) == loose_name(first.tags.title);
    if (!numbers.insert(numbered.number).second || is_copy ||
        song.tags.album_version != first.tags.album_version)
      return false;
    if (!numbered.has_keyword && is_named_after(folder, first.tags.album)) return false;
    if (!numbered.has_keyword && !inside_album && song.tags.listed_artist() != first.tags.listed_artist())
      return false;
  }
  return folders.size() > 1 || inside_album;
}

void number_disc_folders(const Folder& folder, std::span<PlannedSong> songs) {
  std::map<std::pair<std::string_view, std::string>, std::map<std::string_view, AlbumSongs>> albums;
  for (PlannedSong& song : songs) {
    const auto place = folder_of(folder.files[song.file].path);
    if (song.from_manifest || song.tags.album.empty() || place != song.album_folder) continue;
    if (numbered_folder(name_of(place)))
      albums[{folder_of(place), loose_name(song.tags.album)}][place].push_back(&song);
  }
  for (const auto& [key, folders] : albums) {
    if (!are_discs(folders)) continue;
    std::set<std::uint16_t> tagged;
    for (const auto& [place, disc] : folders) tagged.insert(disc.front()->tags.disc);
    for (const auto& [place, disc] : folders) {
      const auto number = numbered_folder(name_of(place)).value_or(NumberedFolder()).number;
      for (PlannedSong* song : disc) {
        song->album_folder = key.first;
        if (song->tags.disc != 0 && (tagged.size() > 1 || folders.size() == 1)) continue;
        song->tags.disc = number;
        if (song->tags.disc_total == 1) song->tags.disc_total = 0;
      }
    }
  }
}

/// The tracks at the positions that two releases share, counted by how they differ.
struct Clashes {
  std::size_t shared = 0, years = 0, lengths = 0, titles_or_lengths = 0, channels = 0, formats = 0;
  std::size_t same_audio = 0, other_audio = 0;  ///< of equal length, by their prints
  std::size_t other_takes = 0;                  ///< whose lengths differ more than two encodings do
  std::size_t other_samples = 0;                ///< by their checksums

  Clashes(const Release& a, const Release& b) {
    for (const auto& [position, ours] : a.tracks) {
      const auto found = b.tracks.find(position);
      if (found == b.tracks.end()) continue;
      const Release::Track& theirs = found->second;
      const bool length = core::is_other_recording({}, ours.audio.duration, {}, theirs.audio.duration);
      const bool format = ours.audio.lossless != theirs.audio.lossless;
      const auto [fewer, more] = std::minmax(ours.audio.channels, theirs.audio.channels);
      ++shared;
      years += ours.year != 0 && theirs.year != 0 && ours.year != theirs.year ? 1U : 0U;
      lengths += length ? 1U : 0U;
      titles_or_lengths += length || ours.title != theirs.title ? 1U : 0U;
      const auto gap = std::chrono::abs(ours.audio.duration - theirs.audio.duration);
      // An MP4 header often states two channels whatever the audio has.
      const bool misstated = ours.audio.format == "m4a" && theirs.audio.format == "m4a" &&
                             (fewer == 2 || more == 2) && gap <= core::kSameAudioTolerance;
      // A small lossy copy may be mixed down to mono.
      channels += fewer != 0 && fewer != more && (!format || more > 2) && !misstated ? 1U : 0U;
      formats += format ? 1U : 0U;
      const Likeness likeness = compare_audio(ours.audio, theirs.audio);
      const bool as_long = gap <= kTranscodingTolerance;
      same_audio += likeness == Likeness::kSameAudio ? 1U : 0U;
      if (likeness == Likeness::kDifferent) ++(as_long ? other_audio : other_takes);
      if (likeness == Likeness::kDifferent && ours.audio.has_checksum() && theirs.audio.has_checksum())
        ++other_samples;
    }
  }
};

bool have_other_versions(const Release& a, const Release& b) {
  return !a.version.empty() && !b.version.empty() && core::normalise(a.version) != core::normalise(b.version);
}

/// kCertain needs a differing checksum to call the audio different, because sketches and header durations can
/// make a copy look different.
enum class Evidence : std::uint8_t { kAny, kCertain };

bool is_other_release(const Release& a, const Release& b, Evidence evidence = Evidence::kAny) {
  if (have_other_versions(a, b)) return true;
  if (!a.musicbrainz.empty() && !b.musicbrainz.empty()) return a.musicbrainz != b.musicbrainz;
  const Clashes clashes(a, b);
  if (clashes.shared == 0) return false;
  const bool is_copy = clashes.same_audio > 0 && clashes.other_audio + clashes.other_takes == 0;
  if (is_copy && clashes.shared == a.tracks.size()) return false;
  if (a.version.empty() != b.version.empty() && clashes.formats == 0) return true;
  // A single file is more likely an addition to an album than an edition of it.
  const bool is_addition =
      a.tracks.size() == 1 &&
      (b.tracks.size() > 1 || a.tracks.begin()->second.title != b.tracks.begin()->second.title);
  if (!is_addition && (evidence == Evidence::kAny || clashes.other_samples > 0) &&
      (clashes.other_audio > clashes.same_audio ||
       (clashes.other_takes * 3 >= clashes.shared && clashes.other_takes > clashes.same_audio)))
    return true;
  if (std::max(clashes.years, clashes.channels) * 2 >= clashes.shared) return true;
  // One track with another name or length is a mistake or a hidden track, unless the album is short.
  return clashes.titles_or_lengths * 3 >= clashes.shared &&
         (clashes.titles_or_lengths > 1 || (clashes.lengths > 0 && clashes.shared > 1));
}

/// Whether `a` cannot be a retagged copy of `b`.
bool has_other_tracks(const Release& a, const Release& b) {
  const Clashes clashes(a, b);
  return have_other_versions(a, b) || clashes.lengths > 0 || clashes.shared < a.tracks.size();
}

/// Whether `release` goes on where the tracks of `disc` end, rather than being a version of them.
bool is_next_disc(const Release& release, const std::vector<const Release::Track*>& disc) {
  std::size_t common = 0;
  for (const auto& entry : release.tracks) {
    const Release::Track& ours = entry.second;
    const auto is_same = [&](const Release::Track* theirs) {
      return ours.title == theirs->title || compare_audio(ours.audio, theirs->audio) == Likeness::kSameAudio;
    };
    common += std::ranges::any_of(disc, is_same) ? 1U : 0U;
  }
  // Each disc may have an "Intro".
  const std::size_t fewer = std::min(release.tracks.size(), disc.size());
  return common * 3 < fewer || (common == 1 && fewer > 1);
}

}  // namespace

void number_songs(const Folder& folder, std::span<PlannedSong> songs) {
  for (PlannedSong& song : songs) {
    core::Tags& tags = song.tags;
    if (song.from_manifest || tags.album.empty()) continue;
    const std::string& path = folder.files[song.file].path;
    if (!folder.overrides.album) take_disc_from_album_title(tags);
    if (tags.disc == 0) tags.disc = folder_disc(path);
    if (tags.disc == 0 && song.cut) tags.disc = folder_disc(fmt::format("{}/x", stem_of(path)));
    if (tags.track == 0) take_track_from_name(path, tags);
  }
  number_disc_folders(folder, songs);
  for (PlannedSong& song : songs) {
    if (!song.from_manifest && !song.tags.album.empty() && song.tags.album_version.empty())
      song.tags.album_version = version_of_folder(song.album_folder, song.tags);
  }
  for (const AlbumSongs& album : by_album_title(songs)) {
    renumber_equal_discs(folder, album);
    version_equal_files(folder, album);
  }
}

void unify_album_artists(std::span<PlannedSong> songs) {
  std::map<std::string_view, std::size_t> folder_songs;
  for (const PlannedSong& song : songs) ++folder_songs[song.album_folder];
  for (const AlbumSongs& album : by_album_title(songs)) {
    if (album.size() > 1 && is_one_album(album, folder_songs[album.front()->album_folder]))
      unify_album_artist(album);
  }
}

bool is_named_after(std::string_view folder, std::string_view name) {
  const auto letters = [](std::string_view text) {
    auto loose = loose_name(text);
    if (loose.starts_with("the ")) loose.erase(0, 4);
    std::erase_if(loose, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; });
    return loose;
  };
  const auto wanted = letters(name);
  return !wanted.empty() && letters(name_of(folder)).contains(wanted);
}

void Release::add(const core::Tags& tags, AudioTraits audio, std::optional<core::SongId> song) {
  name = core::album_id(tags.listed_artist(), tags.album);
  qualifier = tags.album_qualifier;
  year = std::max(year, tags.year);
  if (musicbrainz.empty()) musicbrainz = tags.musicbrainz_release;
  if (version.empty()) version = tags.album_version;
  if (tags.track > 0)
    tracks.try_emplace(position_of(tags), Track{loose_name(tags.title), tags.year, std::move(audio), song});
}

bool Release::has_track(const core::Tags& tags) const {
  const auto found = tracks.find(position_of(tags));
  return found != tracks.end() && found->second.title == loose_name(tags.title);
}

std::vector<std::string> possible_qualifiers(const Release& release) {
  std::vector<std::string> qualifiers;
  if (release.year > 0) qualifiers.push_back(std::to_string(release.year));
  if (!release.musicbrainz.empty()) {
    qualifiers.push_back(fmt::format("{:.8}", release.musicbrainz));
    qualifiers.push_back(release.musicbrainz);
  }
  if (!release.version.empty()) qualifiers.push_back(release.version);
  return qualifiers;
}

std::string edition_qualifier(std::size_t number) {
  return fmt::format("edition {}", number);
}

std::uint16_t choose_disc(const Release& release, const core::Tags& names, std::string_view folder,
                          std::span<const Release> known) {
  static const NamePattern dated_pattern(u".*(?:19|20)[0-9]{2}.*");
  if (release.tracks.empty() || release.tracks.rbegin()->first >> 16U > 1) return 0;
  const auto above = folder_of(folder);
  const bool inside_album = is_named_after(above, names.album) && !is_named_after(folder, names.album) &&
                            core::normalise(name_of(above)) != core::normalise(names.listed_artist()) &&
                            !dated_pattern.match(name_of(folder));
  std::map<std::uint16_t, std::map<std::uint32_t, const Release::Track*>> discs;
  for (const Release& other : known) {
    const bool has_ids = !release.musicbrainz.empty() && !other.musicbrainz.empty();
    if (!other.qualifier.empty() || (has_ids ? release.musicbrainz != other.musicbrainz : !inside_album) ||
        other.year != release.year || core::normalise(other.version) != core::normalise(release.version))
      continue;
    for (const auto& [position, track] : other.tracks) {
      const auto disc = static_cast<std::uint16_t>(position >> 16U);
      if (track.song && release.songs.contains(*track.song)) return disc > 1 ? disc : 0;
      discs[disc].emplace(position, &track);
    }
  }
  // Track numbers that go on from those of the first disc need no disc number.
  const auto is_taken = [&discs](const auto& entry) { return discs[1].contains(entry.first); };
  if (std::ranges::none_of(release.tracks, is_taken)) return 0;
  for (std::uint16_t disc = 1;; ++disc) {
    std::vector<const Release::Track*> tracks;
    for (const auto& entry : discs[disc]) tracks.push_back(entry.second);
    if (!is_next_disc(release, tracks)) return disc > 1 ? disc : 0;
  }
}

Edition choose_edition(const Release& release, std::span<const Release> known) {
  const auto with = [&](std::string qualifier) {
    const bool is_distinct = std::ranges::any_of(known, [&](const Release& other) {
      return other.qualifier != qualifier && is_other_release(release, other, Evidence::kCertain) &&
             has_other_tracks(release, other);
    });
    return Edition{std::move(qualifier), is_distinct};
  };
  for (const Release& other : known) {
    // Files that already belong to a release stay in it after any retag, unless another edition replaced
    // them.
    const bool is_own =
        std::ranges::any_of(release.songs, [&](const core::SongId& id) { return other.songs.contains(id); });
    const Clashes clashes(release, other);
    if (is_own && clashes.lengths * 2 <= clashes.shared) return with(other.qualifier);
  }
  const auto fits = [&](const std::string& qualifier) {
    return std::ranges::none_of(known, [&](const Release& other) {
      const bool same_year = other.qualifier.empty() && qualifier == std::to_string(other.year);
      return same_year || (other.qualifier == qualifier && is_other_release(release, other));
    });
  };
  const auto is_taken = [&](const std::string& qualifier) {
    return std::ranges::contains(known, qualifier, &Release::qualifier);
  };
  const auto qualifiers = possible_qualifiers(release);
  for (const auto& qualifier : qualifiers) {
    if (is_taken(qualifier) && fits(qualifier)) return with(qualifier);
  }
  if (fits("")) return with("");
  if (const auto free = std::ranges::find_if(qualifiers, fits); free != qualifiers.end()) return with(*free);
  for (std::size_t number = 2;; ++number) {
    if (fits(edition_qualifier(number))) return with(edition_qualifier(number));
  }
}

}  // namespace kadenza::rules::ingest
