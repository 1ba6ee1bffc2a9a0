// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"

namespace kadenza::core {

/// Audio formats that a node accepts, named by container and codec. Values are stored; never renumber.
/// A song from a newer node may have a value that is not listed; it is kept and shown as "unknown".
enum class AudioFormat : std::uint8_t {
  kMp3 = 1,
  kFlac = 2,
  kVorbis = 3,
  kOpus = 4,
  kAac = 5,
  kAlac = 6,
  kWav = 7,
  kAiff = 8,
  // These make a song extended (formats::is_extended()).
  kWavPack = 9,
  kApe = 10,
  kWma = 11,
  kMusepack = 12,
  kDsf = 13,
  kMp2 = 14,
  kAdts = 15,
  kOggFlac = 16,
  kWebM = 17,
  kMatroska = 18,
  kMp4Flac = 19,
  kMp4Opus = 20,
  kMp4 = 21,  ///< any other codec in MP4, such as E-AC-3
};
std::string_view to_string(AudioFormat format) noexcept;  ///< "mp3", "flac", "vorbis", …
std::optional<AudioFormat> parse_audio_format(std::string_view name) noexcept;
std::string_view content_type(AudioFormat format) noexcept;    ///< "audio/mpeg", …
std::string_view file_extension(AudioFormat format) noexcept;  ///< "mp3", "flac", "ogg", "opus", "m4a", …

/// ReplayGain tags: gains in dB, peaks linear (1.0 = full scale).
struct ReplayGain {
  std::optional<double> track_gain, track_peak, album_gain, album_peak;

  friend bool operator==(const ReplayGain&, const ReplayGain&) = default;
};

/// What a file's tags say. Strings are UTF-8; zero and empty mean "not given". Each member has a row in
/// core/tag_fields.cpp.
struct Tags {
  std::string title;
  std::string artist;
  std::string album;
  std::string album_artist;
  std::uint16_t track = 0;
  std::uint16_t track_total = 0;
  std::uint16_t disc = 0;
  std::uint16_t disc_total = 0;
  std::uint16_t year = 0;
  std::vector<std::string> genres;
  std::vector<std::string> composers;
  std::uint16_t bpm = 0;
  std::string isrc;
  std::string musicbrainz_recording;
  bool compilation = false;

  // TagField::Group::kExtended.
  std::vector<std::string> artists;  ///< each credited artist, main one first; empty if `artist` names one
  std::string title_sort, artist_sort, album_sort, album_artist_sort;
  std::string disc_subtitle;
  std::string musicbrainz_release, musicbrainz_artist, musicbrainz_album_artist;
  ReplayGain replay_gain;
  /// Tell apart equal names, such as "track 3" or "2008". Part of the ids, not of the shown names.
  std::string title_qualifier, album_qualifier;

  // TagField::Group::kCredits.
  std::vector<std::string> album_artists;  ///< each one, main one first; empty if `album_artist` names one
  std::string album_version;               ///< "mono", "2011 remaster"
  std::string original_date;               ///< of the first release: "1987", "1987-05" or "1987-05-03"
  std::string work;
  std::vector<std::string> conductors;
  std::vector<std::string> performers;  ///< "Teo Lind (violin)"
  std::string comment;
  std::vector<std::string> release_types;  ///< "album", "live"; known since 0.8.0

  std::string qualified_title() const;  ///< "Allegro (track 3)"
  std::string qualified_album() const;
  /// The id of a new song with these tags.
  SongId song_id() const;
  /// `artists`, or `artist` alone.
  std::vector<std::string> credited_artists() const;
  std::string_view main_artist() const noexcept;
  /// The artist under whom the album is listed: the album artist, "Various Artists" for a compilation
  /// without one, else the song's main artist.
  std::string_view listed_artist() const noexcept;
  /// The artists whose pages list the album: `album_artists`, or listed_artist() alone.
  std::vector<std::string> listed_artists() const;

  friend bool operator==(const Tags&, const Tags&) = default;
};

/// What the audio stream is. Duration in milliseconds, rates in Hz and bit/s.
struct AudioProperties {
  AudioFormat format = AudioFormat::kMp3;
  std::chrono::milliseconds duration{0};
  std::uint32_t bit_rate = 0;
  std::uint32_t sample_rate = 0;
  std::uint8_t channels = 0;
  std::uint8_t bits_per_sample = 0;  ///< 0 for lossy formats

  friend bool operator==(const AudioProperties&, const AudioProperties&) = default;
};

/// Version of the tag reader. Songs that an older one has read are read again in the background.
inline constexpr std::uint32_t kParserVersion = 3;

struct Overlay;  // core/amendments.hpp

/// A shared, immutable Overlay that compares by value. Null if the song was never amended.
struct SharedOverlay : std::shared_ptr<const Overlay> {
  friend bool operator==(const SharedOverlay& a, const SharedOverlay& b);
};

/// A song as everyone sees it: its immutable record with all amendments applied (core/amendments.hpp).
struct Song {
  SongId id;
  Tags tags;
  AudioProperties properties;
  std::uint64_t size = 0;       ///< of the audio file, bytes
  Digest audio;                 ///< SHA-256 of the audio file
  std::optional<Digest> cover;  ///< SHA-256 of the picture
  WallTime first_stored{};      ///< stamped by the first holder, never by a client
  std::string unknown_fields;   ///< protobuf fields of a newer version, verbatim

  // Any of these makes a song extended (formats::is_extended()).
  std::string owner;                 ///< the first uploader; empty for the oldest songs
  std::optional<Digest> lyrics;      ///< SHA-256 of the text
  std::optional<Digest> stream;      ///< SHA-256 of the audio packets: retagging a file leaves it unchanged
  std::uint32_t generation = 0;      ///< how often the audio was replaced
  std::uint32_t parser_version = 0;  ///< 0 for the oldest songs, and for recovered files
  bool attachment = false;           ///< not a song: `audio` is a cover, lyrics or replaced audio
  std::uint64_t stamp = 0;           ///< orders replacements of the record
  std::optional<WallTime> removed;
  std::optional<Digest> artist_picture;  ///< SHA-256 of a picture of listed_artist_id(); only by amendment
  std::optional<NodeId> source;          ///< the node that has the file in a library folder
  bool missing = false;                  ///< its file was deleted and no node has a copy; from an amendment
  SharedOverlay overlay;

  /// Whether it stays out of lists, search and lookups.
  bool hidden() const noexcept { return attachment || removed.has_value(); }
  std::optional<AlbumId> album_id() const;  ///< none when the song has no album
  ArtistId artist_id() const;               ///< of tags.main_artist()
  ArtistId listed_artist_id() const;        ///< of the first of tags.listed_artists()

  friend bool operator==(const Song&, const Song&) = default;
};

/// Bytes of one verified piece of audio; the last chunk of a file may be shorter.
inline constexpr std::uint32_t kChunkBytes = 64 * 1024;

/// What a holder stores for a song: all that is needed to serve and verify it.
struct SongRecord {
  Song song;
  std::vector<Digest> chunks;  ///< SHA-256 of every kChunkBytes of the audio file, in order
  std::string unknown_fields;  ///< protobuf fields of a newer version, verbatim

  friend bool operator==(const SongRecord&, const SongRecord&) = default;
};

/// EBU R128 / ITU-R BS.1770 loudness and the ReplayGain 2.0 gain that follows from it.
struct Loudness {
  double integrated_lufs = 0;
  double true_peak = 0;  ///< linear, 1.0 = full scale
  double range_lu = 0;

  /// ReplayGain 2.0: dB to reach −18 LUFS.
  double track_gain_db() const noexcept { return -18.0 - integrated_lufs; }

  friend bool operator==(const Loudness&, const Loudness&) = default;
};

/// Peaks for drawing a song: kWaveformPoints values over its whole length, 0…255.
inline constexpr std::size_t kWaveformPoints = 800;

/// What is computed from the audio after it was stored; it may differ between library versions and so lies
/// beside the record.
struct DerivedFacts {
  std::optional<Loudness> loudness;    ///< none for silence
  std::vector<std::uint8_t> waveform;  ///< empty or kWaveformPoints values
  std::optional<std::string> damaged;  ///< why the whole of the audio does not decode

  friend bool operator==(const DerivedFacts&, const DerivedFacts&) = default;
};

/// Values are stored; never renumber. If an album's songs differ, the greatest counts.
enum class ReleaseType : std::uint8_t { kAlbum = 0, kSingle = 1, kEp = 2, kCompilation = 3, kLive = 4 };
inline constexpr std::array<std::string_view, 5> kReleaseTypeNames{"album", "single", "ep", "compilation",
                                                                   "live"};

/// By `release_types`, or else by an album title such as "Tides - EP".
ReleaseType release_type_of(const Tags& tags);

struct Album {
  AlbumId id;
  std::string title;
  std::string artist;  ///< the listed artist
  ArtistId artist_id;
  std::uint16_t year = 0;
  std::vector<std::string> genres;
  std::uint32_t song_count = 0;
  std::chrono::milliseconds duration{0};
  std::optional<SongId> cover_song;  ///< a song of the album that carries a cover
  WallTime newest{};                 ///< the latest date_added() of its songs
  std::string sort_title;            ///< from the tags; may be empty
  std::string musicbrainz_release;
  bool compilation = false;
  std::optional<Digest> cover;       ///< that of `cover_song`
  std::vector<std::string> artists;  ///< those whose pages list it; empty if that is `artist` alone
  std::string original_date;         ///< the latest of its songs'; may be empty
  std::string version;               ///< may be empty
  std::string added_by;              ///< the name of the owner of its oldest song; may be empty
  ReleaseType release_type = ReleaseType::kAlbum;

  std::uint16_t original_year() const;  ///< of `original_date`, or else `year`

  friend bool operator==(const Album&, const Album&) = default;
};

struct Artist {
  ArtistId id;
  std::string name;
  std::uint32_t album_count = 0;  ///< albums listed under the artist
  std::uint32_t song_count = 0;   ///< songs by, or on albums of, the artist
  std::optional<SongId> cover_song;
  std::string
      sort_name;  ///< the list of artists is ordered by it: "Birch, Zora", or "Anvils" for "The Anvils"
  std::optional<Digest> picture;  ///< the one that was last given to a song of the artist

  friend bool operator==(const Artist&, const Artist&) = default;
};

struct Genre {
  std::string name;
  std::uint32_t song_count = 0;
  std::uint32_t album_count = 0;

  friend bool operator==(const Genre&, const Genre&) = default;
};

/// Checks and completes what an uploaded file's tags must have: trims, bounds lengths and counts, and says
/// what is missing (Errc::kMissingTags). A song with guests ("Anna feat. Ben") credits each of them; without
/// an album artist it gets its main artist as such, so that the album stays one.
Result<Tags> checked_tags(Tags tags);

inline constexpr std::size_t kTagTextBytesMax = 1024;  ///< longer tag texts are cut at a character boundary
inline constexpr std::size_t kTagListMax = 16;         ///< values of a list, such as genres
/// Of the fields of TagField::Group::kCredits together. With another limit, a stored song's file would read
/// as retagged.
inline constexpr std::size_t kCreditBytesMax = 1900;

}  // namespace kadenza::core
