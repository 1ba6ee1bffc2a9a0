// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/file_identity.hpp"
#include "core/ids.hpp"
#include "core/receipt.hpp"
#include "core/song.hpp"
#include "core/tag_fields.hpp"
#include "core/task.hpp"

namespace kadenza::core {

struct Image {
  std::string content_type;
  std::vector<std::uint8_t> bytes;
};

inline constexpr std::size_t kCollageTiles = 4;
inline constexpr std::uint32_t kCollagePixelsMax = 1280;

// ---- upload

/// What an uploader may say beside the file; a given value wins over the file's tag.
struct TagOverrides {
  std::optional<std::string> title, artist, album, album_artist;
  std::optional<std::uint16_t> track, disc, year;
  std::optional<std::vector<std::string>> genres;
  TagValues fields;    ///< any tag by name, such as "compilation" or "album_qualifier"
  TagValues defaults;  ///< used only where file and overrides give nothing, such as a disc folder's number

  // For the tag reader.
  std::string encoding;                 ///< of legacy tags; empty = detect
  std::optional<Image> cover;           ///< the folder's cover
  std::optional<std::string> lyrics;    ///< of an .lrc file, UTF-8
  std::optional<Image> artist_picture;  ///< of the album artist

  // If the song exists. Each needs its owner or an admin (Errc::kForbidden).
  bool update = false;            ///< apply the tags, cover and lyrics of a file with the same audio
  bool restore = false;           ///< bring it back if it was removed
  std::optional<SongId> replace;  ///< the file becomes this song's audio, whatever its tags say
  bool by_admin = false;
  Receipt receipt;

  // Which song it is (docs/reference/song-id.md).
  Matching match = Matching::kNames;
  std::vector<PreviousFile> previous{};
  bool upgrade = false;  ///< a lossless file replaces its lossy song, as with `update`, if that is permitted
  /// For a library folder: `upgrade`, and `update` where the file is the song's own and that is permitted.
  bool follow = false;

  Tags apply_to(Tags tags) const;
  /// Whether the file of this song, uploaded once more with these overrides, would be this song again.
  bool lead_to(const Song& song) const;
};

struct UploadOutcome {
  Song song;               ///< the stored song: the new one, or the one that was there already
  bool added = false;      ///< false: title, artist and album were there already
  bool same_audio = true;  ///< false: they were there with other audio, which stays
  bool searchable = true;  ///< false: stored durably, but search will find it only later
  /// If the song was there with the same audio: the tag fields, "cover" and "lyrics" in which the upload
  /// differs from it. They were applied if `updated`. A removed song has `song.removed` set. "audio" if
  /// the file is lossless and an update would replace the song's lossy audio with it.
  std::vector<std::string> differences;
  bool updated = false;           ///< the song was updated, restored or replaced as the overrides asked
  std::vector<Message> warnings;  ///< of the tag reader
  FileIdentity source{};          ///< to be remembered for TagOverrides::previous
  bool partly_stored = false;     ///< other audio won the id, but some replicas may have stored this file
};

/// An upload under way. Destroying it before finish() leaves nothing behind. One owner, one call at a time.
class Upload {
 public:
  virtual ~Upload() = default;
  /// kUnavailable if too few nodes are online for finish() with this receipt, which spares sending the file.
  virtual Task<Result<void>> check_quorum(Receipt /*receipt*/, Deadline /*deadline*/) {
    co_return Result<void>();
  }
  virtual Task<Result<void>> write(std::span<const std::uint8_t> bytes, Deadline deadline) = 0;
  /// Reads the tags, checks the audio and stores the song durably. After kMissingTags it may be called once
  /// more, with what is missing.
  virtual Task<Result<UploadOutcome>> finish(TagOverrides overrides, Deadline deadline) = 0;
};

// ---- paging

/// Lists are read page by page; a cursor is opaque, and a page costs the same wherever it lies.
struct PageRequest {
  std::uint32_t limit = 50;  ///< 1 … kPageLimitMax
  std::string cursor;        ///< empty: from the start; otherwise `next` of the page before
  /// Without a cursor: items to skip. Reading a list by ascending offsets costs the same for each page.
  std::uint64_t offset = 0;
};
inline constexpr std::uint32_t kPageLimitMax = 500;

template <class T>
struct Page {
  std::vector<T> items;
  std::string next;      ///< empty: this was the last page
  bool partial = false;  ///< some nodes did not answer; items may be missing
};

// ---- search

struct SearchRequest {
  std::string query;         ///< as typed: the last word counts as a prefix
  std::uint32_t songs = 20;  ///< how many of each at most; 0 = none of this kind
  std::uint32_t albums = 10;
  std::uint32_t artists = 10;
  std::string cursor;  ///< of songs; albums and artists come with the first page only
  /// Searches the lyrics instead of the names. Finds only songs, at most kLyricsHitsMax, and has no cursor.
  bool lyrics = false;
};
inline constexpr std::size_t kQueryBytesMax = 256;
inline constexpr std::uint32_t kLyricsHitsMax = 50;

/// Which field of a result matched, and where: byte ranges of its UTF-8 text.
struct Highlight {
  enum class Field : std::uint8_t { kTitle, kArtist, kAlbum, kLine };
  Field field = Field::kTitle;
  std::uint32_t offset = 0;
  std::uint32_t length = 0;

  friend bool operator==(const Highlight&, const Highlight&) = default;
};

/// One result. Scores are a pure function of query and row, so results of several nodes merge by (score,
/// id); a higher score is better.
template <class T>
struct Match {
  T item;
  std::uint64_t score = 0;
  std::vector<Highlight> highlights;  ///< for an album or artist, kTitle is its own name
  std::string line = {};              ///< of a song that was found by its lyrics: the part that matched
};

/// Why results may be missing.
enum class PartialReason : std::uint8_t {
  kIndexing,          ///< an index or the catalogue is still catching up
  kNodesUnavailable,  ///< no node that indexes some of the songs answered in time
};

/// A node that answered for a part of the library.
struct SearchedNode {
  NodeId id;
  std::string name = {};
  std::uint32_t shards = 0;
};

struct SearchResults {
  std::vector<Match<Song>> songs;
  std::vector<Match<Album>> albums;
  std::vector<Match<Artist>> artists;
  std::string next;  ///< cursor of the next songs
  bool partial = false;
  PartialReason reason = PartialReason::kIndexing;  ///< if `partial`
  std::vector<SearchedNode> nodes = {};             ///< empty if only this node's index was searched
  /// If no song has all words of the query: those, as typed, that the songs here were found without.
  std::vector<std::string> dropped = {};
};

// ---- browse

/// core/shown_music.hpp. A list that it filters is paged by cursor, not by offset.
struct ShownMusic;

struct AlbumListRequest {
  enum class Order : std::uint8_t { kNewest, kRandom, kTitle, kArtist, kYear };
  Order order = Order::kNewest;
  std::uint64_t seed = 0;            ///< for kRandom: the same seed gives the same order, page after page
  std::optional<std::string> genre;  ///< only albums with this genre
  std::uint16_t year_from = 0;       ///< for kYear: years from … to, descending when from > to; 0 = open
  std::uint16_t year_to = 0;
  PageRequest page;
  std::string added_by;                          ///< only albums with this Album::added_by; empty = all
  bool grouped = false;                          ///< each group once, as its lead (core/groups.hpp)
  std::shared_ptr<const ShownMusic> shown = {};  ///< only these; null = all
};

struct SongListRequest {
  /// kStable: arbitrary but fixed, with new songs last; the cheapest order for reading all songs by offset.
  enum class Order : std::uint8_t { kNewest, kRandom, kTitle, kStable };
  Order order = Order::kNewest;
  std::uint64_t seed = 0;
  std::optional<std::string> genre;
  std::optional<ArtistId> artist;  ///< only songs by, or on albums of, this artist
  std::uint16_t year_from = 0;
  std::uint16_t year_to = 0;
  PageRequest page;
  bool without_album = false;  ///< only songs that have no album
  bool grouped = false;        ///< each track once; `artist` stands for all of its spellings
  std::shared_ptr<const ShownMusic> shown = {};  ///< only these; null = all
};

struct ArtistListRequest {
  PageRequest page;
  bool grouped = false;
  bool with_albums = false;  ///< only those under whom an album is listed, or a song without one
  std::shared_ptr<const ShownMusic> shown = {};  ///< only these, with their counts; null = all
};

struct AlbumVersion {
  Album album;
  std::vector<AudioFormat> formats;
};

struct AlbumDetail {
  Album album;
  std::vector<Song> songs;  ///< by disc, track, title
  bool partial = false;
  std::vector<AlbumVersion> versions = {};  ///< of a grouped album: its members, or itself alone
};

struct ArtistDetail {
  Artist artist;
  std::vector<Album> albums;      ///< listed under the artist, latest original release first
  std::vector<Album> appears_on;  ///< others' albums with songs of the artist
  bool partial = false;
};

struct LibraryTotals {
  std::uint64_t songs = 0, albums = 0, artists = 0, genres = 0;
  std::uint64_t bytes = 0;  ///< of audio
  std::chrono::milliseconds duration{0};
  std::uint64_t version = 0;              ///< grows with every change of this node's catalogue
  std::vector<std::string> contributors;  ///< every Album::added_by, sorted
};

/// Which songs give way to the best other copy of their track, if there is one (docs/reference/grouping.md).
enum class Replace : std::uint8_t {
  kNothing,
  kGone,         ///< removed and missing songs, on which all nodes agree
  kUnavailable,  ///< also those whose folder is offline
};

struct LookupRequest {
  std::vector<SongId> songs;
  std::vector<AlbumId> albums;
  std::vector<ArtistId> artists;
  /// Unknown ids are expected. Otherwise they are kUnavailable on a node that has not caught up.
  bool best_effort = false;
  bool grouped = false;  ///< each id gives the lead of its group
  Replace replace = Replace::kNothing;
  bool with_removed = false;  ///< a removed song that is not replaced gives its row
};
/// One entry for each requested id, in order; empty for an unknown id or a removed song. A retired album or
/// artist id gives its successor.
struct LookupResult {
  std::vector<std::optional<Song>> songs;
  std::vector<std::optional<Album>> albums;
  std::vector<std::optional<Artist>> artists;
};

/// No loudness means silence.
using LoudnessById = std::map<SongId, std::optional<Loudness>>;

/// A piece of the change feed of this node's catalogue. A slot holds one song at a time.
struct SongChanges {
  struct Written {
    std::uint32_t slot = 0;
    Song song;
  };
  std::vector<std::uint32_t> emptied;  ///< apply these first
  std::vector<Written> written;
  std::uint64_t last = 0;  ///< where the next piece starts; unchanged if nothing is new
};

class Groups;      // core/groups.hpp
class SongEditor;  // core/song_editor.hpp

/// What the Views call, and all that they know: the whole network's music, or one node's when the
/// Distributed layer is left out. Thread-safe, as long as each caller awaits on a strand of its own (or on a
/// single thread): a call may begin others there and wait for them. Every call ends by its deadline with
/// Errc::kDeadlineExceeded at the latest; unknown ids answer Errc::kNotFound.
class MusicLibrary {
 public:
  virtual ~MusicLibrary() = default;

  /// `expected_size`: bytes that will follow, when known; refused at once if they cannot be stored.
  /// `uploader`: the user's name. What one user sends may be parsed by one process; nobody else's ever is.
  virtual Task<Result<std::unique_ptr<Upload>>> start_upload(std::optional<std::uint64_t> expected_size,
                                                             std::string uploader, Deadline deadline) = 0;
  /// The song as which a file with this SHA-256, uploaded with these overrides, would be found to be there
  /// already: spares sending it. kNotFound also when its stored copies are not as many, or not as whole, as
  /// the upload would leave them.
  virtual Task<Result<Song>> find_uploaded(Digest audio, TagOverrides overrides, Deadline deadline) = 0;

  virtual Task<Result<Song>> song(SongId id, Deadline deadline) = 0;
  /// The bytes of `range`, which must lie inside the file (Errc::kInvalidArgument), of the audio that song()
  /// named: a record that was stored before may take a song's place at any moment, with audio of its own.
  virtual Task<Result<std::unique_ptr<AudioStream>>> open(SongId id, Digest audio, ByteRange range,
                                                          Deadline deadline) = 0;
  /// The song's cover, at most `pixels` wide and high (0 = as stored). kNotFound when it has none.
  virtual Task<Result<Image>> cover(SongId id, std::uint32_t pixels, Deadline deadline) = 0;
  /// Likewise for the picture of an artist.
  virtual Task<Result<Image>> artist_picture(ArtistId id, std::uint32_t pixels, Deadline deadline) = 0;
  /// A square of two by two covers, row by row, at most `pixels` wide (1 … kCollagePixelsMax). By default,
  /// the first cover alone.
  virtual Task<Result<Image>> collage(std::array<Image, kCollageTiles> tiles, std::uint32_t /*pixels*/,
                                      Deadline /*deadline*/) {
    co_return std::move(tiles.front());
  }
  /// LRC or plain UTF-8 text, for parse_lyrics(). kNotFound when the song has none.
  virtual Task<Result<std::string>> lyrics(SongId id, Deadline deadline) = 0;
  /// kUnavailable while they are not computed yet.
  virtual Task<Result<DerivedFacts>> derived_facts(SongId id, Deadline deadline) = 0;
  /// played_loudness() of those of the songs that this node has analysed. Asks no other node. The songs
  /// must outlive the call.
  virtual Task<Result<LoudnessById>> local_loudness(std::vector<const Song*> /*songs*/) {
    co_return LoudnessById();
  }

  virtual Task<Result<SearchResults>> search(SearchRequest request, Deadline deadline) = 0;

  virtual Task<Result<Page<Song>>> songs(SongListRequest request, Deadline deadline) = 0;
  virtual Task<Result<Page<Album>>> albums(AlbumListRequest request, Deadline deadline) = 0;
  virtual Task<Result<AlbumDetail>> album(AlbumId id, Deadline deadline) = 0;
  virtual Task<Result<Page<Artist>>> artists(PageRequest page, Deadline deadline) = 0;  ///< by name
  virtual Task<Result<ArtistDetail>> artist(ArtistId id, Deadline deadline) = 0;
  virtual Task<Result<Page<Genre>>> genres(PageRequest page, Deadline deadline) = 0;  ///< by name
  virtual Task<Result<LibraryTotals>> totals(Deadline deadline) = 0;
  /// Any number of ids, from this node's catalogue alone.
  virtual Task<Result<LookupResult>> lookup(LookupRequest request, Deadline deadline) = 0;
  /// Up to `limit` songs that changed after `after`; from 0, all songs. Valid until the process ends.
  virtual Task<Result<SongChanges>> song_changes(std::uint64_t after, std::size_t limit,
                                                 Deadline deadline) = 0;

  // The defaults of the next four are those of a library without groups.
  /// Never null.
  virtual Task<Result<std::shared_ptr<const Groups>>> groups(Deadline deadline);
  /// The group of this album under its lead's id, with one copy of each track, numbered alike.
  virtual Task<Result<AlbumDetail>> grouped_album(AlbumId id, Deadline deadline) {
    return album(id, deadline);
  }
  /// With the grouped albums of every spelling.
  virtual Task<Result<ArtistDetail>> grouped_artist(ArtistId id, Deadline deadline) {
    return artist(id, deadline);
  }
  virtual Task<Result<Page<Artist>>> artist_list(ArtistListRequest request, Deadline deadline) {
    return artists(std::move(request.page), deadline);
  }

  /// Null if the library is read-only. Lives as long as the library.
  virtual SongEditor* editor() { return nullptr; }
};

}  // namespace kadenza::core
