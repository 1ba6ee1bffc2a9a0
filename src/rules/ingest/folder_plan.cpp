// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/folder_plan.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/lyrics.hpp"
#include "core/path_tags.hpp"
#include "core/text.hpp"
#include "rules/ingest/albums.hpp"
#include "rules/ingest/covers.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/tag_rules.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

/// Fills the fields that `tags` lacks.
core::Tags completed(core::Tags tags, const core::Tags& from) {
  for (const core::TagField& field : core::tag_fields()) {
    if (field.get(tags).empty()) field.set(tags, field.get(from));
  }
  return tags;
}

/// The tags of a CUE image that apply to all its tracks.
core::Tags album_tags(const core::Tags& image) {
  core::Tags tags;
  for (const core::TagField& field : core::tag_fields()) {
    if (field.is(core::TagField::kInherited)) field.set(tags, field.get(image));
  }
  return tags;
}

std::string sibling(std::string_view path, std::string_view name) {
  return core::normalise(fmt::format("{}/{}", folder_of(path), name));
}

std::chrono::milliseconds time_of(std::uint32_t cue_frames) {
  return std::chrono::milliseconds(std::int64_t{cue_frames} * 1000 / kCueFramesPerSecond);
}

class Planner {
 public:
  explicit Planner(const Folder& folder) : folder_(folder), files_(folder.files) {}

  FolderPlan run() {
    index_files();
    detect_encodings();
    read_cue_sheets();
    for (std::size_t i = 0; i < files_.size(); ++i) {
      if (roles_[i] == FileRole::kAudio) add_songs(i);
    }
    for (PlannedSong& song : plan_.songs) name_song(song);
    number_songs(folder_, plan_.songs);
    unify_album_artists(plan_.songs);
    choose_covers(folder_, plan_);
    order_songs();
    choose_artist_pictures(folder_, plan_);
    return std::move(plan_);
  }

 private:
  struct Sheet {
    std::size_t file;
    std::vector<CueTrack> tracks;
  };

  void index_files() {
    for (std::size_t i = 0; i < files_.size(); ++i) {
      const std::string& path = files_[i].path;
      const FileRole role = roles_.emplace_back(role_of(path));
      by_name_.emplace(sibling(path, name_of(path)), i);
      if (role == FileRole::kAudio) audio_by_stem_.emplace(sibling(path, stem_of(path)), i);
      if (role == FileRole::kAudio) audio_by_folder_.emplace(folder_of(path), i);
      if (role == FileRole::kManifest && !files_[i].facts.error) plan_.used.insert(i);
      if (role != FileRole::kAudio && files_[i].facts.error)
        plan_.warnings.emplace_back(i, files_[i].facts.error->detail);
    }
    for (const ManifestEntry& entry : folder_.manifest)
      manifest_.emplace(sibling(entry.file, name_of(entry.file)), &entry);
  }

  std::optional<std::size_t> find(std::string_view beside, std::string_view name) const {
    const auto found = by_name_.find(sibling(beside, name));
    return found == by_name_.end() ? std::nullopt : std::optional(found->second);
  }

  void detect_encodings() {
    EncodingDetector detector;
    std::vector<std::vector<std::string>> texts;
    for (std::size_t i = 0; i < files_.size(); ++i) {
      const FileFacts& facts = files_[i].facts;
      const bool is_audio = roles_[i] == FileRole::kAudio;
      texts.push_back(is_audio ? legacy_texts(facts.tags)
                               : legacy_lines(facts.legacy_text ? facts.text : ""));
      detector.add(texts.back());
    }
    for (std::size_t i = 0; i < files_.size(); ++i) {
      const bool legacy = files_[i].facts.legacy_text;
      if (texts[i].empty()) {
        encodings_.emplace_back();
      } else if (legacy && !folder_.overrides.encoding.empty()) {
        encodings_.push_back({folder_.overrides.encoding, {}});
      } else {
        encodings_.push_back(detector.detect(texts[i], files_[i].path, !legacy));
      }
    }
  }

  std::string text_of(std::size_t file) const {
    const std::string& text = files_[file].facts.text;
    return encodings_[file].name.empty() ? text : recoded(text, encodings_[file].name);
  }

  /// Sheets often name a WAV file that was compressed or renamed later.
  std::optional<std::size_t> image_of(std::size_t sheet, std::string name, bool is_only_file) const {
    const std::string& path = files_[sheet].path;
    std::ranges::replace(name, '\\', '/');
    if (const auto named = find(path, name_of(name)); named && roles_[*named] == FileRole::kAudio)
      return named;
    std::vector<std::string_view> stems{stem_of(name)};
    if (is_only_file) stems.insert(stems.end(), {stem_of(path), stem_of(stem_of(path))});
    for (const auto stem : stems) {
      if (const auto found = audio_by_stem_.find(sibling(path, stem)); found != audio_by_stem_.end())
        return found->second;
    }
    if (is_only_file && !folder_.partial && audio_by_folder_.count(folder_of(path)) == 1)
      return audio_by_folder_.find(folder_of(path))->second;
    return std::nullopt;
  }

  /// A sheet often outlives the image that was split by it, and then seems to name one of the tracks.
  bool is_image(std::size_t file, const CueFile& listed) const {
    const FileFacts& facts = files_[file].facts;
    const auto& tracks = listed.tracks;
    const std::string& path = files_[file].path;
    // An image that was cut short still gives its first tracks, and errors for the others.
    const bool only_named = facts.tags.title.empty() &&
                            core::normalise(name_of(path)) == core::normalise(listed.name) &&
                            audio_by_folder_.count(folder_of(path)) == 1;
    if (tracks.size() < 2 || only_named) return true;
    if (facts.duration.count() > 0 && facts.duration <= time_of(tracks.back().range.start)) return false;
    const auto is_track = [&](std::size_t other) {
      const core::Tags& tags = files_[other].facts.tags;
      return tags.track > 0 && !tags.title.empty() && std::ranges::any_of(tracks, [&](const CueTrack& track) {
               return track.tags.track == tags.track &&
                      core::normalise(track.tags.title) == core::normalise(tags.title);
             });
    };
    // Some taggers give an image the title and number of its first track.
    if (!is_track(file)) return true;
    const auto [first, last] = audio_by_folder_.equal_range(folder_of(path));
    return facts.tags.track == 1 && std::none_of(first, last, [&](const auto& other) {
             return files_[other.second].facts.tags.track > 1 && is_track(other.second);
           });
  }

  void read_cue_sheet(std::size_t file) {
    const bool embedded = roles_[file] == FileRole::kAudio;
    auto parsed = parse_cue_sheet(text_of(file));
    if (!parsed) {
      auto detail =
          core::message("cue_sheet_ignored", "the CUE sheet is not used: {}", parsed.error().detail);
      auto image = embedded ? std::nullopt : image_of(file, "", true);
      // A broken sheet blocks only a file that it would have split.
      if (image && (!files_[*image].facts.lossless || files_[*image].facts.tags.track > 1)) image.reset();
      if (image)
        broken_sheets_.emplace(
            *image, core::message("file_error", "{}: {}", name_of(files_[file].path), parsed.error().detail));
      if (!image) plan_.warnings.emplace_back(file, std::move(detail));
      return;
    }
    for (CueFile& listed : *parsed) {
      const auto image = embedded ? file : image_of(file, listed.name, parsed->size() == 1);
      if (image && !is_image(*image, listed)) {
        if (!embedded) {
          plan_.warnings.emplace_back(
              file, core::message("cue_sheet_left_over", "the CUE sheet is not used: “{}” is not its image",
                                  name_of(files_[*image].path)));
        }
      } else if (image) {
        sheets_.try_emplace(*image, Sheet{file, std::move(listed.tracks)});
        if (!embedded) plan_.used.insert(file);
      } else if (!folder_.partial &&
                 audio_by_folder_.count(folder_of(files_[file].path)) < listed.tracks.size()) {
        plan_.warnings.emplace_back(
            file, core::message("cue_audio_file_missing",
                                "the CUE sheet refers to “{}”, which is not in its folder", listed.name));
      }
    }
  }

  void read_cue_sheets() {
    for (const FileRole role : {FileRole::kCueSheet, FileRole::kAudio}) {
      for (std::size_t i = 0; i < files_.size(); ++i) {
        const FileFacts& facts = files_[i].facts;
        // A track that was split from an image may have inherited the image's sheet.
        const bool embeds = !facts.text.empty() && facts.tags.track == 0 && !sheets_.contains(i);
        const bool has_sheet = role == FileRole::kCueSheet || embeds;
        if (roles_[i] == role && has_sheet && !facts.error) read_cue_sheet(i);
      }
    }
  }

  void note_doubt(PlannedSong& song, std::size_t file) const {
    if (encodings_[file].candidates.empty()) return;
    song.error = core::Error{core::Errc::kInvalidArgument, describe_doubt(encodings_[file])};
    song.encodings = encodings_[file].candidates;
  }

  void add_songs(std::size_t file) {
    const FileFacts& facts = files_[file].facts;
    PlannedSong song;
    song.file = file;
    song.duration = facts.duration;
    song.lossless = facts.lossless;
    song.album_folder = album_folder_of(files_[file].path);
    song.known_song = files_[file].song;
    song.encoding = encodings_[file].name;
    song.read = usable_tags(song.encoding.empty() ? facts.tags : recoded(facts.tags, song.encoding));
    if (!facts.legacy_text && song.encoding == kWesternEncoding) song.encoding.clear();
    song.tags = song.read;
    song.expected_error = facts.error;
    if (!apply_manifest(song)) {
      note_doubt(song, file);
      if (const auto sheet = sheets_.find(file); sheet != sheets_.end() && !facts.error) {
        if (apply_sheet(song, sheet->second)) return;
      } else if (const auto broken = broken_sheets_.find(file); broken != broken_sheets_.end()) {
        song.error = core::Error{
            core::Errc::kInvalidArgument,
            core::message("cue_sheet_invalid", "its CUE sheet is invalid; fix or remove {}", broken->second)};
      }
      const std::string& path = files_[file].path;
      auto lyrics = find(path, fmt::format("{}.lrc", stem_of(path)));
      if (!lyrics) lyrics = find(path, fmt::format("{}.lrc", name_of(path)));
      // A .txt file next to a CUE sheet of the same name is a track list, not lyrics.
      if (!lyrics && !find(path, fmt::format("{}.cue", stem_of(path))))
        lyrics = find(path, fmt::format("{}.txt", stem_of(path)));
      attach_lyrics(song, lyrics);
    }
    plan_.songs.push_back(std::move(song));
  }

  bool apply_manifest(PlannedSong& song) {
    const FolderFile& file = files_[song.file];
    const auto found = manifest_.find(sibling(file.path, name_of(file.path)));
    if (found == manifest_.end() || found->second->size != file.size) return false;
    const ManifestEntry& entry = *found->second;
    song.tags = entry.tags;
    song.from_manifest = true;
    for (const std::string& name : {entry.cover, entry.lyrics}) {
      if (name.empty() || find(file.path, name)) continue;
      song.warnings.push_back(
          core::message("manifest_file_missing", "“{}” is missing from its folder", name));
      song.from_manifest = false;
    }
    song.cover = find(file.path, entry.cover);
    if (song.cover) plan_.used.insert(*song.cover);
    attach_lyrics(song, find(file.path, entry.lyrics));
    return true;
  }

  /// True if the sheet splits the file.
  bool apply_sheet(PlannedSong& whole, const Sheet& sheet) {
    const bool single = sheet.tracks.size() == 1;
    if (single && !whole.tags.title.empty() && !whole.tags.artist.empty()) return false;
    note_doubt(whole, sheet.file);
    const core::Tags first = without_placeholders(sheet.tracks.front().tags);
    if (single) {
      whole.tags = completed(whole.tags, first);
      return false;
    }
    if (!files_[whole.file].facts.lossless) {
      core::Tags names = album_tags(first);
      names.title = first.album;
      if (!first.album_artist.empty()) names.artist = first.album_artist;
      whole.tags = completed(whole.tags, names);
      whole.warnings.emplace_back(core::message(
          "cue_audio_lossy", "the file is lossy, so it is stored whole and not split by its CUE sheet"));
      return false;
    }
    for (const CueTrack& track : sheet.tracks) {
      PlannedSong& song = plan_.songs.emplace_back(whole);
      song.read = {};
      song.encoding.clear();
      song.tags = completed(without_placeholders(track.tags), album_tags(whole.tags));
      if (song.tags.title.empty()) song.tags.title = fmt::format("Track {:02}", song.tags.track);
      song.cut = track.range;
      song.known_song.reset();
      const auto end = track.range.end > 0 ? time_of(track.range.end) : whole.duration;
      song.duration = std::max(end - time_of(track.range.start), std::chrono::milliseconds(0));
    }
    return true;
  }

  void attach_lyrics(PlannedSong& song, std::optional<std::size_t> file) {
    if (!file || files_[*file].facts.error) return;
    plan_.used.insert(*file);
    auto text = text_of(*file);
    if (!encodings_[*file].candidates.empty()) {
      plan_.warnings.emplace_back(*file, describe_doubt(encodings_[*file]));
    } else if (text.size() > core::kLyricsBytesMax) {
      plan_.warnings.emplace_back(*file,
                                  core::message("lyrics_too_large", "the lyrics are larger than {} KiB",
                                                core::kLyricsBytesMax / 1024));
    } else if (!core::trimmed(text, core::kWhitespace).empty()) {
      song.lyrics = std::move(text);
    }
  }

  /// "Artist/Album/Vol. 2/x" as "Artist/Album/CD2/x", if the album has several such folders.
  std::string with_plain_disc(std::string_view path, std::string_view whole_path) const {
    const auto folder = folder_of(whole_path);
    const auto numbered =
        std::ranges::count(path, '/') >= 3 ? numbered_folder(name_of(folder)) : std::nullopt;
    const bool has_sibling = audio_by_folder_.count(folder) < audio_by_folder_.size();
    if (!numbered || !numbered->has_keyword || !has_sibling || joins_parent(name_of(folder)))
      return std::string(path);
    return fmt::format("{}/CD{}/{}", folder_of(folder_of(path)), numbered->number, name_of(path));
  }

  /// The names that are missing or placeholders, from the path.
  core::Tags guessed_tags(const PlannedSong& song) const {
    core::Tags tags = without_placeholders(song.tags);
    const bool lacks_title = core::trimmed(tags.title, core::kWhitespace).empty(),
               lacks_artist = core::trimmed(tags.artist, core::kWhitespace).empty();
    if (!lacks_title && !lacks_artist) return song.tags;
    std::string_view path = files_[song.file].path;
    for (std::size_t i = 0; i < folder_.skip && path.contains('/'); ++i)
      path.remove_prefix(path.find('/') + 1);
    core::Tags guess = core::tags_from_path(with_plain_disc(path, files_[song.file].path));
    if (guess.artist.empty() && core::trimmed(song.tags.artist, core::kWhitespace).empty()) {
      guess.artist = core::kUnknownArtist;
      // Without an album, every "01.mp3" would get the same id.
      if (guess.album.empty()) guess.album = name_of(album_folder_of(path));
    }
    // A file that has one of the two names was tagged, and may lack an album on purpose.
    if (song.cut) {
      tags = completed(tags, guess);
    } else if (lacks_title && lacks_artist) {
      tags = completed(guess, tags);
    }
    if (lacks_title) tags.title = song.cut || guess.title.empty() ? song.tags.title : guess.title;
    if (lacks_artist) tags.artist = guess.artist.empty() ? song.tags.artist : guess.artist;
    return tags;
  }

  void name_song(PlannedSong& song) const {
    song.tags = folder_.overrides.apply_to(std::move(song.tags));
    if (song.expected_error) return;
    if (folder_.guess && !song.from_manifest) {
      core::Tags guessed = folder_.overrides.apply_to(guessed_tags(song));
      song.guessed = guessed != song.tags;
      song.tags = std::move(guessed);
    }
    if (const auto checked = core::checked_tags(song.tags); !checked) {
      (song.cut ? song.error : song.expected_error) = checked.error();
    } else if (auto warning = placeholder_warning(song.tags); warning && !song.guessed) {
      song.warnings.push_back(std::move(*warning));
    }
  }

  bool differ_in_extension(const PlannedSong& a, const PlannedSong& b) const {
    const std::string &ours = files_[a.file].path, &theirs = files_[b.file].path;
    return lower_extension(ours) != lower_extension(theirs) && folder_of(ours) == folder_of(theirs) &&
           stem_of(ours) == stem_of(theirs);
  }

  /// Order matters: among songs with equal names the first gets the unqualified id, and a lossless file must
  /// win over its lossy copy.
  void order_songs() {
    std::ranges::stable_sort(plan_.songs, {}, [this](const PlannedSong& song) {
      return std::tuple(song.tags.disc, song.cut ? song.file + 1 : 0, song.tags.track,
                        !files_[song.file].facts.lossless);
    });
    std::map<core::SongId, std::size_t> last;
    for (std::size_t i = 0; i < plan_.songs.size(); ++i) {
      PlannedSong& song = plan_.songs[i];
      if (song.error || song.expected_error) continue;
      const auto [previous, is_first] =
          last.try_emplace(core::song_id(song.tags.title, song.tags.artist, song.tags.album), i);
      if (is_first) continue;
      song.after = std::exchange(previous->second, i);
      // An album may have one recording twice.
      for (auto earlier = song.after; earlier; earlier = plan_.songs[*earlier].after) {
        PlannedSong& twin = plan_.songs[*earlier];
        if (std::chrono::abs(twin.duration - song.duration) <= core::kSameAudioTolerance &&
            twin.album_folder == song.album_folder && !song.tags.album.empty() &&
            core::TrackPosition::of(twin.tags).differs_from(core::TrackPosition::of(song.tags)))
          twin.match = song.match = core::Matching::kExact;
        if (song.match == core::Matching::kRecording && differ_in_extension(twin, song))
          song.match = core::Matching::kCopy;
      }
    }
  }

  const Folder& folder_;
  const std::vector<FolderFile>& files_;
  std::vector<FileRole> roles_;
  std::vector<DetectedEncoding> encodings_;  ///< without a name for ASCII and Unicode
  std::map<std::string, std::size_t> by_name_, audio_by_stem_;
  std::multimap<std::string_view, std::size_t> audio_by_folder_;
  std::map<std::string, const ManifestEntry*> manifest_;
  std::map<std::size_t, Sheet> sheets_;                 ///< by audio file
  std::map<std::size_t, core::Message> broken_sheets_;  ///< by audio file
  FolderPlan plan_;
};

}  // namespace

FolderPlan plan_folder(const Folder& folder) {
  return Planner(folder).run();
}

AudioTraits planned_audio(const Folder& folder, const PlannedSong& song) {
  const FolderFile& file = folder.files[song.file];
  AudioTraits audio{song.duration, file.facts.channels, song.lossless, "flac"};
  if (song.cut) return audio;
  audio.format = lower_extension(name_of(file.path)).erase(0, 1);
  audio.bit_rate = file_bit_rate(file.size, song.duration);
  audio.print = file.facts.print;
  return audio;
}

core::TagValues planned_values(const PlannedSong& song) {
  auto values = core::changed_tags(song.read, song.tags);
  // A new name clears the fields that depend on it.
  values.merge(core::changed_tags(core::with_values(song.read, values), song.tags));
  return values;
}

}  // namespace kadenza::rules::ingest
