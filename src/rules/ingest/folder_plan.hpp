// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/music_library.hpp"
#include "core/tag_fields.hpp"
#include "rules/ingest/cue_sheet.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/recordings.hpp"

/// Plans how the files of one folder and its disc folders become songs: their tags, covers, lyrics, CUE
/// tracks and order (docs/reference/music-files.md). Planning never fails as a whole; errors and warnings are
/// attached to single files. The functions are pure and thread-safe.
namespace kadenza::rules::ingest {

inline constexpr std::uint64_t kFolderCoverBytesMax = 64U << 20U;

/// What inspection found in an audio or text file.
struct FileFacts {
  core::Tags tags;
  std::string text;  ///< of a text file, or an embedded CUE sheet
  bool legacy_text = false;
  bool lossless = false;
  bool has_cover = false;
  std::optional<core::Error> error;
  std::chrono::milliseconds duration{0};  ///< as the header states it; 0: unknown
  std::uint8_t channels = 0;
  std::string print{};  ///< as AudioTraits::print
};

struct FolderFile {
  std::string path;
  std::uint64_t size = 0;
  FileFacts facts;
  std::optional<core::SongId> song{};    ///< that the file at this path became earlier
  std::vector<core::SongId> vanished{};  ///< songs of files that are gone, and that this one may be
};

/// A song in the manifest of an export. Its values replace those of the file.
struct ManifestEntry {
  std::string file;
  std::uint64_t size = 0;
  core::Tags tags;
  std::string cover, lyrics;  ///< file names; empty: the song has none
};

struct Folder {
  std::vector<FolderFile> files;
  std::vector<ManifestEntry> manifest;  ///< with paths like those of `files`
  core::TagOverrides overrides;         ///< the uploader's title, artist, album and encoding
  bool guess = false;
  std::size_t skip = 0;  ///< leading path components that are not used for guessing
  bool partial = false;  ///< only some of the folder's audio files were chosen
};

struct PlannedSong {
  std::size_t file = 0;
  core::Tags read;  ///< as the upload will read them from the file
  core::Tags tags;  ///< as they shall be stored
  std::string encoding;
  std::optional<CueRange> cut;
  std::chrono::milliseconds duration{0};  ///< 0: unknown
  bool lossless = false;
  std::string album_folder;  ///< its folder, or the one above if that is a disc
  std::optional<core::SongId> known_song;
  core::Matching match = core::Matching::kRecording;
  std::optional<std::size_t> cover;           ///< index of a file
  std::optional<std::size_t> artist_picture;  ///< likewise; for one song of an album
  std::optional<std::string> lyrics;
  bool from_manifest = false;  ///< cover and lyrics replace the embedded ones, also if there are none
  bool guessed = false;
  std::optional<std::size_t> after;  ///< index of a song with the same names that must be stored first
  std::vector<core::Message> warnings;
  std::optional<core::Error> error;  ///< do not upload
  std::vector<EncodingCandidate> encodings;
  std::optional<core::Error> expected_error;  ///< what the upload will probably answer
};

struct FolderPlan {
  std::vector<PlannedSong> songs;                               ///< in upload order
  std::set<std::size_t> used;                                   ///< texts and pictures
  std::vector<std::pair<std::size_t, core::Message>> warnings;  ///< about other files than songs
};

FolderPlan plan_folder(const Folder& folder);

/// The bit rate includes the tags.
AudioTraits planned_audio(const Folder& folder, const PlannedSong& song);

/// The values that turn the file's own tags into the planned ones, for TagOverrides::fields.
core::TagValues planned_values(const PlannedSong& song);

}  // namespace kadenza::rules::ingest
