// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/library_plan.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

constexpr std::size_t kEditionsMax = 1000, kQualifiedTitlesMax = 16, kSampledTracksMax = 3;
constexpr auto kSamplingTimeout = std::chrono::seconds(5);

AudioTraits stored_audio(const core::Song& song) {
  auto audio = AudioTraits::of(song);
  audio.bit_rate = file_bit_rate(song.size, audio.duration);
  return audio;
}

/// Reads the prints of stored songs. One whose replicas are offline must not hold up a plan, so all reads
/// share a short timeout, after which prints are unknown.
class Sampler {
 public:
  Sampler(core::MusicLibrary& library, const core::Clock& clock, core::Deadline deadline)
      : library_(library),
        clock_(clock),
        deadline_(std::min<core::Deadline>(deadline, clock.now() + kSamplingTimeout)) {}

  /// The traits of a stored song. Its print is read only if that could distinguish it from `file`.
  core::Task<AudioTraits> audio_of(const core::Song& song, const AudioTraits& file) {
    auto audio = stored_audio(song);
    if (!audio.print.empty() || !file.print.starts_with('s') || audio.format != file.format || song.missing ||
        core::is_other_recording({}, audio.duration, {}, file.duration) || clock_.now() >= deadline_)
      co_return audio;
    std::vector<std::uint8_t> tail(std::min<std::uint64_t>(song.size, kSketchedBytes));
    const core::ByteRange range{song.size - tail.size(), tail.size()};
    const auto stream = co_await library_.open(song.id, song.audio, range, deadline_);
    if (!stream) co_return audio;
    for (std::span<std::uint8_t> rest = tail; !rest.empty();) {
      const auto count = co_await (*stream)->read(rest, deadline_);
      if (!count || *count == 0) co_return audio;
      rest = rest.subspan(*count);
    }
    audio.print = tail_sketch(tail);
    co_return audio;
  }

 private:
  core::MusicLibrary& library_;
  const core::Clock& clock_;
  const core::Deadline deadline_;
};

ManifestEntry manifest_entry(const boost::json::object& song, std::string_view folder) {
  const auto name = core::json_text(song, "file");
  ManifestEntry entry{folder.empty() ? name : fmt::format("{}/{}", folder, name),
                      0,
                      {},
                      core::json_text(song, "cover"),
                      core::json_text(song, "lyrics")};
  if (const auto* size = song.if_contains("size"); size != nullptr && size->is_int64())
    entry.size = static_cast<std::uint64_t>(size->get_int64());
  if (const auto* tags = song.if_contains("tags"); tags != nullptr && tags->is_object()) {
    for (const core::TagField& field : core::tag_fields()) {
      const auto value = core::json_text(tags->get_object(), field.name);
      if (value.size() <= core::kTagTextBytesMax * core::kTagListMax) field.set(entry.tags, value);
    }
  }
  return entry;
}

void take_manifest(FolderFile& file, std::vector<ManifestEntry>& entries) {
  boost::system::error_code malformed;
  const auto value = boost::json::parse(std::exchange(file.facts.text, {}), malformed);
  const auto* version = value.is_object() ? value.get_object().if_contains("version") : nullptr;
  if (version == nullptr || !version->is_int64() || version->get_int64() != 1) {
    if (!file.facts.error)
      file.facts.error = {core::Errc::kInvalidArgument,
                          "it is not a manifest that this version of Kadenza can read"};
    return;
  }
  const auto* songs = value.get_object().if_contains("songs");
  if (songs == nullptr || !songs->is_array()) return;
  for (const auto& song : songs->get_array()) {
    if (song.is_object()) entries.push_back(manifest_entry(song.get_object(), folder_of(file.path)));
  }
}

struct PlannedAlbum {
  Release release;
  core::Tags names;
  std::vector<PlannedSong*> songs;
  std::multimap<std::uint64_t, PlannedSong*> by_size;  ///< of their files
};

/// The album versions that compete for a track, if one folder holds several editions; otherwise one, empty.
std::set<std::string> rival_versions(const std::vector<std::pair<PlannedSong*, core::Tags>>& songs) {
  std::map<std::pair<int, int>, std::set<std::string>> by_position;
  for (const auto& [song, tags] : songs) {
    if (tags.track > 0)
      by_position[{std::max<int>(tags.disc, 1), tags.track}].insert(core::normalise(tags.album_version));
  }
  std::set<std::string> rivals;
  for (auto& [position, versions] : by_position) {
    if (versions.size() > 1) rivals.merge(versions);
  }
  if (rivals.empty()) rivals.emplace();
  return rivals;
}

/// Groups the planned songs into albums, ordered by folder.
std::vector<PlannedAlbum> planned_albums(const Folder& folder, FolderPlan& plan) {
  std::map<std::pair<std::string, core::AlbumId>, std::vector<std::pair<PlannedSong*, core::Tags>>> by_name;
  for (PlannedSong& song : plan.songs) {
    auto tags = core::checked_tags(song.tags);
    if (!tags || tags->album.empty() || song.error || song.from_manifest) continue;
    auto& songs = by_name[{song.album_folder, core::album_id(tags->listed_artist(), tags->album)}];
    songs.emplace_back(&song, std::move(*tags));
  }
  std::vector<PlannedAlbum> albums;
  for (auto& [name, songs] : by_name) {
    const auto versions = rival_versions(songs);
    std::map<std::string, PlannedAlbum> editions;
    for (auto& [song, tags] : songs) {
      const auto version = core::normalise(tags.album_version);
      auto& album = editions[versions.contains(version) ? version : *versions.begin()];
      const FolderFile& file = folder.files[song->file];
      album.release.add(tags, planned_audio(folder, *song));
      if (file.song) album.release.songs.insert(*file.song);
      if (album.songs.empty()) album.names = std::move(tags);
      album.songs.push_back(song);
      if (!song->cut) album.by_size.emplace(file.size, song);
    }
    for (auto& [version, album] : editions) albums.push_back(std::move(album));
  }
  return albums;
}

/// The file of `album` that an older version of Kadenza stored as `song`, or null. Those versions kept no
/// file list, and ignored discs and editions in most folder names.
PlannedSong* former_file(const PlannedAlbum& album, const core::Song& song) {
  const core::Song& record = core::as_stored(song);
  if (record.parser_version >= core::kParserVersion) return nullptr;
  const auto identity = [](const core::Tags& tags) {
    return std::tuple(core::normalise(tags.title), tags.track, tags.year, tags.musicbrainz_release);
  };
  for (auto [at, end] = album.by_size.equal_range(record.size); at != end; ++at) {
    PlannedSong& file = *at->second;
    if (identity(file.tags) == identity(record.tags) &&
        !core::is_other_recording(file.tags, file.duration, song.tags, song.properties.duration))
      return &file;
  }
  return nullptr;
}

/// Builds a Release from stored songs. If an older version of Kadenza created them from at least half of the
/// files of `album`, also records them as its songs.
Release stored_release(const std::vector<core::Song>& songs, PlannedAlbum& album) {
  Release release;
  const auto add = [&release](const core::Song& song, const core::Tags& tags) {
    auto audio = stored_audio(song);
    if (song.missing) audio.format.clear();  // any rip may take its place
    release.add(tags, std::move(audio), song.id);
    release.songs.insert(song.id);
  };
  std::vector<std::pair<const core::Song*, PlannedSong*>> own;
  for (const core::Song& song : songs) {
    if (auto* file = former_file(album, song)) own.emplace_back(&song, file);
  }
  if (own.size() * 2 < album.songs.size()) own.clear();
  // Add the album's own songs first, because other discs or concerts may share their positions.
  for (const auto& [song, file] : own) {
    core::Tags tags = song->tags;
    tags.disc = file->tags.disc;
    add(*song, tags);
    album.release.songs.insert(song->id);
    if (!file->known_song) file->known_song = song->id;
  }
  // Where track numbers repeat, a file must be compared with the song that has its title.
  for (const core::Song& song : songs) {
    if (album.release.has_track(song.tags)) add(song, song.tags);
  }
  for (const core::Song& song : songs) add(song, song.tags);
  return release;
}

/// Gives a few tracks of `stored` their prints, unless the album's files are known to be its songs.
core::Task<void> sample_release(Sampler& sampler, const std::vector<core::Song>& songs,
                                const Release& planned, Release& stored) {
  if (std::ranges::any_of(planned.songs, [&](const core::SongId& id) { return stored.songs.contains(id); }))
    co_return;
  std::size_t sampled = 0;
  for (auto& entry : stored.tracks) {
    const auto ours = planned.tracks.find(entry.first);
    const auto song = std::ranges::find(songs, entry.second.song.value_or(core::SongId()), &core::Song::id);
    if (ours == planned.tracks.end() || song == songs.end() || song->missing) continue;
    entry.second.audio = co_await sampler.audio_of(*song, ours->second.audio);
    if (!entry.second.audio.print.empty() && ++sampled == kSampledTracksMax) break;
  }
}

/// Adds the stored albums with its names and these qualifiers to `releases`; returns whether there were any.
core::Task<core::Result<bool>> add_stored_releases(core::MusicLibrary& library, Sampler& sampler,
                                                   PlannedAlbum& planned, std::vector<std::string> qualifiers,
                                                   std::vector<Release>& releases, core::Deadline deadline) {
  core::Tags names = planned.names;
  core::LookupRequest lookup;
  lookup.best_effort = true;
  for (auto& qualifier : qualifiers) {
    names.album_qualifier = std::move(qualifier);
    lookup.albums.push_back(core::album_id(names.listed_artist(), names.qualified_album()));
  }
  KADENZA_CO_TRY(const auto found, co_await library.lookup(std::move(lookup), deadline));
  bool any = false;
  for (const auto& album : found.albums) {
    if (!album) continue;
    any = true;
    const auto detail = co_await library.album(album->id, deadline);
    if (!detail || detail->songs.empty()) continue;
    releases.push_back(stored_release(detail->songs, planned));
    co_await sample_release(sampler, detail->songs, planned.release, releases.back());
  }
  co_return any;
}

/// The albums of the library whose ids `album` could get.
core::Task<core::Result<std::vector<Release>>> stored_releases(core::MusicLibrary& library, Sampler& sampler,
                                                               PlannedAlbum& album, core::Deadline deadline) {
  std::vector<Release> releases;
  auto qualifiers = possible_qualifiers(album.release);
  qualifiers.emplace_back();
  for (std::size_t edition = 2; edition <= kEditionsMax; ++edition) {
    qualifiers.push_back(edition_qualifier(edition));
    KADENZA_CO_TRY(const bool any,
                   co_await add_stored_releases(library, sampler, album, qualifiers, releases, deadline));
    if (!any) break;
    qualifiers.clear();
  }
  co_return releases;
}

/// Guards against a known path that now holds an unrelated song.
bool shares_a_name(const core::Tags& a, const core::Tags& b) {
  return a.title == b.title || (a.artist == b.artist && a.track == b.track) ||
         (!a.album.empty() && a.album == b.album);
}

void move_to_disc(PlannedAlbum& album, std::uint16_t disc) {
  for (PlannedSong* song : album.songs) {
    song->tags.disc = disc;
    if (song->tags.disc_total == 1) song->tags.disc_total = 0;
  }
  for (auto& [position, track] : std::exchange(album.release.tracks, {}))
    album.release.tracks.emplace(std::uint32_t{disc} << 16U | (position & UINT16_MAX), std::move(track));
}

/// Predicts match_upload() for one song after the other.
class Predictor {
 public:
  Predictor(core::MusicLibrary& library, Sampler& sampler, const Folder& folder, bool update,
            core::Deadline deadline)
      : library_(library), sampler_(sampler), folder_(folder), update_(update), deadline_(deadline) {}

  core::Task<core::Result<std::optional<core::Song>>> find(const PlannedSong& song, core::Tags tags) {
    const auto audio = planned_audio(folder_, song);
    if (song.known_song) {
      KADENZA_CO_TRY(auto known, co_await look_up(*song.known_song));
      bool is_own = known && shares_a_name(tags, known->tags) &&
                    !core::is_other_recording(tags, song.duration, tags, known->properties.duration);
      if (known && !is_own) {
        const auto theirs = co_await sampler_.audio_of(*known, audio);
        is_own = compare_audio(audio, theirs) == Likeness::kSameAudio;
      }
      if (is_own) co_return known;
    }
    for (const core::SongId& id : folder_.files[song.file].vanished) {
      KADENZA_CO_TRY(auto gone, co_await look_up(id));
      if (!gone || song.cut || moved_.contains(id)) continue;
      const bool doubtful = core::normalise(gone->tags.album) != core::normalise(tags.album) &&
                            core::TrackPosition::of(gone->tags).differs_from(core::TrackPosition::of(tags));
      if (doubtful && !update_) continue;
      const auto theirs = co_await sampler_.audio_of(*gone, audio);
      // In other formats, a retag may change the end of the file.
      const bool reliable =
          audio.has_checksum() || audio.format == "mp3" || audio.format == "ogg" || audio.format == "opus";
      if (reliable && compare_audio(audio, theirs) == Likeness::kDifferent) continue;
      moved_.insert(id);
      co_return gone;
    }
    for (std::size_t round = 0; round < kQualifiedTitlesMax; ++round) {
      KADENZA_CO_TRY(auto named, co_await look_up(tags.song_id()));
      if (!named) break;
      if (!core::is_other_recording(tags, song.duration, named->tags, named->properties.duration) &&
          !core::TrackPosition::of(tags).differs_from(core::TrackPosition::of(named->tags))) {
        const auto theirs = co_await sampler_.audio_of(*named, audio);
        if (song.match == core::Matching::kCopy || compare_audio(audio, theirs) != Likeness::kDifferent)
          co_return named;
      }
      tags.title_qualifier = core::next_title_qualifier(tags);
    }
    co_return std::nullopt;
  }

 private:
  core::Task<core::Result<std::optional<core::Song>>> look_up(core::SongId id) {
    core::LookupRequest lookup;
    lookup.songs.push_back(id);
    lookup.best_effort = true;
    KADENZA_CO_TRY(auto found, co_await library_.lookup(std::move(lookup), deadline_));
    co_return std::move(found.songs.front());
  }

  core::MusicLibrary& library_;
  Sampler& sampler_;
  const Folder& folder_;
  const bool update_;
  const core::Deadline deadline_;
  std::set<core::SongId> moved_;
};

}  // namespace

std::uint64_t text_bytes_max(FileRole role) {
  return role == FileRole::kManifest ? 4U << 20U : 512U << 10U;
}

FileFacts text_facts(FileRole role, std::uint64_t size, std::string_view bytes) {
  FileFacts facts;
  if (size > text_bytes_max(role)) {
    facts.error = {core::Errc::kTooLarge,
                   fmt::format("it is larger than {} KiB and is ignored", text_bytes_max(role) >> 10U)};
    return facts;
  }
  facts.text = unify_text_file(bytes);
  facts.legacy_text = !is_utf8(facts.text);
  if (facts.legacy_text) facts.text = decode_legacy(facts.text, "ISO-8859-1");
  return facts;
}

FileFacts audio_facts(Inspection inspection, std::string print) {
  FileFacts facts;
  facts.print = std::move(print);
  facts.tags = std::move(inspection.tags);
  facts.text = std::move(inspection.cue_sheet);
  facts.legacy_text = inspection.legacy_text;
  facts.lossless = inspection.lossless;
  facts.has_cover = inspection.has_cover;
  facts.duration = inspection.duration;
  facts.channels = inspection.channels;
  return facts;
}

core::Task<core::Result<LibraryPlan>> plan_for_library(core::MusicLibrary& library, const core::Clock& clock,
                                                       Folder folder, std::vector<Release> earlier,
                                                       core::Deadline deadline) {
  for (FolderFile& file : folder.files) {
    if (role_of(file.path) == FileRole::kManifest) take_manifest(file, folder.manifest);
  }
  LibraryPlan planned;
  planned.plan = plan_folder(folder);
  auto albums = planned_albums(folder, planned.plan);
  Sampler sampler(library, clock, deadline);
  for (PlannedAlbum& album : albums) {
    KADENZA_CO_TRY(auto known, co_await stored_releases(library, sampler, album, deadline));
    known.insert(known.end(), earlier.begin(), earlier.end());
    std::erase_if(known, [&album](const Release& other) { return other.name != album.release.name; });
    const auto disc = choose_disc(album.release, album.names, album.songs.front()->album_folder, known);
    if (disc > 0) move_to_disc(album, disc);
    const Edition edition = choose_edition(album.release, known);
    for (PlannedSong* song : album.songs) {
      song->tags.album_qualifier = edition.qualifier;
      if (edition.is_distinct && song->match != core::Matching::kCopy) song->match = core::Matching::kExact;
    }
    album.release.qualifier = edition.qualifier;
    earlier.push_back(album.release);
    planned.releases.push_back(std::move(album.release));
  }
  co_return planned;
}

core::Task<core::Result<std::vector<std::optional<core::Song>>>> predict_stored(
    core::MusicLibrary& library, const core::Clock& clock, const Folder& folder, const FolderPlan& plan,
    bool update, core::Deadline deadline) {
  Sampler sampler(library, clock, deadline);
  Predictor predictor(library, sampler, folder, update, deadline);
  std::vector<std::optional<core::Song>> stored(plan.songs.size());
  for (std::size_t i = 0; i < plan.songs.size(); ++i) {
    auto tags = core::checked_tags(plan.songs[i].tags);
    if (!tags) continue;
    KADENZA_CO_TRY(stored[i], co_await predictor.find(plan.songs[i], std::move(*tags)));
  }
  co_return stored;
}

core::TagOverrides planned_overrides(const PlannedSong& song) {
  core::TagOverrides overrides;
  overrides.fields = planned_values(song);
  overrides.encoding = song.encoding;
  overrides.lyrics = song.lyrics;
  overrides.match = song.match;
  if (song.from_manifest && !song.cover) overrides.cover.emplace();
  if (song.from_manifest && !song.lyrics) overrides.lyrics.emplace();
  return overrides;
}

}  // namespace kadenza::rules::ingest
