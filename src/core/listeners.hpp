// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

// Limits (docs/guides/personal-data.md). Exceeding a count is kTooLarge, exceeding a text length
// kInvalidArgument.
inline constexpr std::size_t kPlaylistSongsMax = 10'000;          ///< also of the play queue
inline constexpr std::size_t kPlaylistsMax = 1'000;               ///< per user
inline constexpr std::size_t kStarsMax = 100'000;                 ///< per user; as many ratings
inline constexpr std::size_t kSharedPlaylistsListedMax = 10'000;  ///< of other users; the rest is left out
inline constexpr std::size_t kPlaysPerMonthMax = 16'000;
inline constexpr std::size_t kBaseCountsMax = 250'000;     ///< per user
inline constexpr std::uint32_t kBasePlaysMax = 1'000'000;  ///< of one song
inline constexpr std::size_t kBookmarksMax = 2'000;
inline constexpr std::size_t kSharesMax = 1'000;
inline constexpr std::size_t kShareItemsMax = 400;
inline constexpr std::size_t kRadioStationsMax = 1'000;
inline constexpr std::size_t kNameBytesMax = 256;
inline constexpr std::size_t kCommentBytesMax = 2'048;  ///< also of descriptions and URLs

// ---- stars, ratings, plays

/// Values are stored; never renumber. Playlists can be shared, but not starred or rated.
enum class ItemKind : std::uint8_t { kSong = 1, kAlbum = 2, kArtist = 3, kPlaylist = 4 };

using PlaylistId = Id<struct PlaylistTag>;  ///< random

struct ItemRef {
  ItemKind kind = ItemKind::kSong;
  Digest id;

  static ItemRef of(const SongId& id) { return {ItemKind::kSong, {id.bytes}}; }
  static ItemRef of(const AlbumId& id) { return {ItemKind::kAlbum, {id.bytes}}; }
  static ItemRef of(const ArtistId& id) { return {ItemKind::kArtist, {id.bytes}}; }
  static ItemRef of(const PlaylistId& id) { return {ItemKind::kPlaylist, {id.bytes}}; }
  friend auto operator<=>(const ItemRef&, const ItemRef&) = default;
};

/// What one user has done with a song, album or artist.
struct Annotation {
  std::optional<WallTime> starred;
  std::uint8_t rating = 0;  ///< 1 to 5; 0 = none
  std::uint32_t plays = 0;  ///< base count included; of an album or artist: the sum over its songs
  std::optional<WallTime> last_played;

  friend bool operator==(const Annotation&, const Annotation&) = default;
};

struct AnnotatedItem {
  ItemRef item;
  Annotation annotation;
};

struct Play {
  SongId song;
  WallTime time{};

  friend auto operator<=>(const Play&, const Play&) = default;
};

/// How often a user played a song in another program. It adds `plays - included` to the song's single plays.
struct BaseCount {
  SongId song;
  std::uint32_t plays = 0;     ///< the other program's total
  std::uint32_t included = 0;  ///< how many of them are stored as single plays too; at most `plays`
  std::optional<WallTime> last_played = {};

  /// Each member keeps its maximum, so the order and number of imports do not matter.
  BaseCount merged(const BaseCount& other) const {
    return {song, std::max(plays, other.plays), std::max(included, other.included),
            std::max(last_played, other.last_played)};
  }
  friend bool operator==(const BaseCount&, const BaseCount&) = default;
};

/// An immutable in-memory snapshot of one user's annotations. Thread-safe.
class Annotations {
 public:
  virtual ~Annotations() = default;
  virtual Annotation of(const ItemRef& item) const = 0;
  /// Every annotated item, including those that the library no longer has.
  virtual std::vector<AnnotatedItem> all() const = 0;
  /// Newest first.
  virtual std::vector<Play> history(std::size_t offset, std::size_t limit) const = 0;
  /// The length of the history: base counts are not in it.
  virtual std::size_t play_count() const = 0;
  /// All zero if the song has none.
  virtual BaseCount base_count(const SongId& song) const = 0;
};

/// Sets the parts that are given.
struct Mark {
  ItemRef item;
  std::optional<bool> starred;
  std::optional<std::uint8_t> rating;  ///< 0 removes it
  std::optional<WallTime> time;        ///< of the star; default: now. Starring again keeps the first time.
};

struct SelectionRequest {
  /// Newest star, highest rating, most plays or latest play first.
  enum class Order : std::uint8_t { kStarred, kRated, kFrequent, kRecent };
  ItemKind kind = ItemKind::kSong;
  Order order = Order::kStarred;
  std::size_t offset = 0;
  std::size_t limit = SIZE_MAX;
};

/// Only the list of the requested kind is filled. Items that the library lacks are skipped and do not count
/// towards the offset.
struct Selection {
  std::vector<Song> songs;
  std::vector<Album> albums;
  std::vector<Artist> artists;
  bool more = false;
};

struct NowPlaying {
  std::string user;    ///< ignored when reporting
  std::string client;  ///< one entry per user and client
  SongId song;
  std::chrono::milliseconds position{0};  ///< at `reported`
  bool paused = false;
  WallTime reported{};  ///< ignored when reporting
};

// ---- playlists

/// Values are stored. Every user can read a shared playlist, and edit the songs of a collaborative one.
enum class Visibility : std::uint8_t { kPrivate = 1, kShared = 2, kCollaborative = 3 };

struct PlaylistInfo {
  PlaylistId id;
  std::string name;
  std::string comment;
  std::string owner;
  Visibility visibility = Visibility::kPrivate;
  bool owned = false;     ///< by the caller
  bool editable = false;  ///< the caller may change its songs
  bool smart = false;     ///< rules choose its songs, so it is never editable
  std::uint32_t song_count = 0;
  std::chrono::milliseconds duration{0};
  std::optional<SongId> cover_song;
  WallTime created{};
  WallTime changed{};
};

struct PlaylistEntry {
  std::string id;  ///< stable across moves and other people's edits
  Song song;
  std::string added_by = {};  ///< empty if unknown
};

/// Songs that the library lacks are hidden, and reappear when they are restored. Indexes never count them.
struct Playlist {
  PlaylistInfo info;
  std::vector<PlaylistEntry> entries;
  std::string rules = {};    ///< of a smart playlist, as canonical JSON (rules/smart/nsp.hpp)
  std::size_t matched = 0;   ///< songs that meet the rules, before their limit and offset
  std::string removal = {};  ///< after an edit that removed entries: the PlaylistRemoval that undoes it
};

/// For how long removed entries and deleted playlists can be restored.
inline constexpr std::chrono::days kPlaylistRetention{30};
inline constexpr std::size_t kRemovalSongsShown = 3;

/// The entries that one edit removed, as far as the playlist still lacks them.
struct PlaylistRemoval {
  std::string id;
  std::string user;
  WallTime time{};
  std::size_t song_count = 0;
  std::vector<Song> songs;  ///< at most kRemovalSongsShown
};

/// Applied atomically, in the order of the members.
struct PlaylistEdit {
  struct Move {
    std::string entry;
    std::size_t index = 0;  ///< where it ends up
  };

  std::optional<std::string> name, comment;  ///< owner only
  std::optional<Visibility> visibility;      ///< owner only
  std::optional<std::vector<SongId>> replace;
  std::vector<std::size_t> remove_indexes;  ///< positions before any removal
  std::vector<std::string> remove_entries;  ///< unknown entries are ignored, also in `moves`
  std::vector<Move> moves;
  std::vector<SongId> add;
  std::optional<std::size_t> add_at;  ///< default: at the end
  /// JSON (rules/smart/nsp.hpp); owner only. Given at creation, it makes the playlist smart for life, which
  /// needs feature level 7 (kUnavailable). The songs of a smart playlist cannot be edited (kForbidden).
  std::optional<std::string> rules = {};
  /// The id of a PlaylistRemoval whose entries go back to their places. Repeating it changes nothing.
  std::optional<std::string> restore = {};
};

// ---- queue, bookmarks, shares, radio

struct PlayQueue {
  std::vector<SongId> songs;  ///< empty: nothing is saved
  std::size_t current = 0;
  std::chrono::milliseconds position{0};
  std::string client;
  WallTime changed{};  ///< ignored when saving
};

struct Bookmark {
  SongId song;
  std::chrono::milliseconds position{0};
  std::string comment;
  WallTime created{};  ///< both ignored when saving
  WallTime changed{};
};

inline constexpr std::chrono::days kShareLifetime{30};

struct Share {
  std::string id;
  std::string token;  ///< the secret of the link: share_link()
  std::string owner;
  std::string description;
  std::vector<ItemRef> items;  ///< songs, albums and playlists
  WallTime created{};
  std::optional<WallTime> expires;
  std::uint32_t visits = 0;
  std::optional<WallTime> last_visited;
};

struct ShareEdit {
  std::optional<std::string> description;
  std::optional<WallTime> expires;  ///< WallTime::max() = never. A new share defaults to kShareLifetime.
};

inline constexpr std::uint32_t kShareDaysMax = 3'650;

/// Applies to every link, also to existing ones, for as long as it is set.
struct SharePolicy {
  bool enabled = true;
  std::uint32_t days_max = 0;  ///< from a link's creation; 0 = no limit
};

struct OpenedShare {
  Share share;
  std::string title;  ///< of its only item, else empty
  std::vector<Song> songs;
};

struct RadioStation {
  std::string id;  ///< empty when creating
  std::string name;
  std::string stream_url;
  std::string homepage_url;
};

/// Personal data, on one node or across a cluster. Threading and deadlines are those of MusicLibrary.
///
/// Reads see every acknowledged change from any node, unless stated otherwise. While replicas are
/// unreachable, reads return the last known state, and kUnavailable instead of an unproven kNotFound or empty
/// list. Writes then fail with kUnavailable, unless `who.receipt` accepts them on this node alone; the
/// receipt records both cases. Another user's private
/// data is kNotFound, for administrators too; changing what the caller may only read is kForbidden. Song,
/// album and artist ids must exist in the library (kNotFound), except when removing something.
class Listeners {
 public:
  virtual ~Listeners() = default;

  /// For decorating lists: cached, and up to a second behind changes made through other nodes. Never null;
  /// empty if nothing can be read.
  virtual Task<std::shared_ptr<const Annotations>> annotations(Principal who, Deadline deadline) = 0;
  /// The same without the delay. kUnavailable instead of a state that may be incomplete if `complete`.
  virtual Task<Result<std::shared_ptr<const Annotations>>> current_annotations(Principal who, bool complete,
                                                                               Deadline deadline) = 0;
  virtual Task<Result<void>> mark(Principal who, std::vector<Mark> marks, Deadline deadline) = 0;
  /// A play with the same song and time counts once. Times in the future become now.
  virtual Task<Result<void>> add_plays(Principal who, std::vector<Play> plays, Deadline deadline) = 0;
  /// Merges each into the song's base count. Unknown songs are accepted, implausible values are clamped or
  /// left out. kConflict below feature level 7, also for an empty list.
  virtual Task<Result<void>> add_base_counts(Principal who, std::vector<BaseCount> counts,
                                             Deadline deadline) = 0;
  virtual Task<Result<Selection>> select(Principal who, SelectionRequest request, Deadline deadline) = 0;

  virtual Task<Result<void>> report_playing(Principal who, NowPlaying playing, Deadline deadline) = 0;
  virtual Task<Result<void>> report_stopped(Principal who, std::string client, Deadline deadline) = 0;
  /// Of all users, newest first. An entry expires shortly after its song would have ended.
  virtual Task<Result<std::vector<NowPlaying>>> now_playing(Deadline deadline) = 0;
  /// Whether now_playing() lists the caller, which is the default.
  virtual Task<Result<bool>> shows_playing(Principal who, Deadline deadline) = 0;
  virtual Task<Result<void>> show_playing(Principal who, bool shown, Deadline deadline) = 0;

  /// The caller's own and everyone's shared playlists, by name.
  virtual Task<Result<std::vector<PlaylistInfo>>> playlists(Principal who, Deadline deadline) = 0;
  /// The same for display: it spends a moment on bringing the totals of smart playlists up to date.
  virtual Task<Result<std::vector<PlaylistInfo>>> counted_playlists(Principal who, Deadline deadline) = 0;
  virtual Task<Result<Playlist>> playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// `content.name` is required.
  virtual Task<Result<Playlist>> create_playlist(Principal who, PlaylistEdit content, Deadline deadline) = 0;
  virtual Task<Result<Playlist>> edit_playlist(Principal who, PlaylistId id, PlaylistEdit edit,
                                               Deadline deadline) = 0;
  /// For the owner; an administrator may also remove playlists that are not private.
  virtual Task<Result<void>> remove_playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// Newest first. The owner sees all, others their own.
  virtual Task<Result<std::vector<PlaylistRemoval>>> playlist_removals(Principal who, PlaylistId id,
                                                                       Deadline deadline) = 0;
  /// The caller's, newest first; `changed` is the time of the deletion.
  virtual Task<Result<std::vector<PlaylistInfo>>> deleted_playlists(Principal who, Deadline deadline) = 0;
  /// For whoever may remove it. It comes back under a new id.
  virtual Task<Result<Playlist>> restore_playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// What a smart playlist of the caller with these rules would hold, with its first `limit` entries.
  virtual Task<Result<Playlist>> preview_playlist(Principal who, std::string rules, std::size_t limit,
                                                  Deadline deadline) = 0;

  /// Without songs that the library lacks; `current` is adjusted.
  virtual Task<Result<PlayQueue>> queue(Principal who, Deadline deadline) = 0;
  /// The last save wins as a whole. Unknown songs are accepted.
  virtual Task<Result<void>> save_queue(Principal who, PlayQueue queue, Deadline deadline) = 0;

  /// Last changed first; may name songs that the library lacks.
  virtual Task<Result<std::vector<Bookmark>>> bookmarks(Principal who, Deadline deadline) = 0;
  virtual Task<Result<void>> save_bookmarks(Principal who, std::vector<Bookmark> bookmarks,
                                            Deadline deadline) = 0;
  virtual Task<Result<void>> remove_bookmark(Principal who, SongId song, Deadline deadline) = 0;

  /// The caller's, newest first, expired ones included.
  virtual Task<Result<std::vector<Share>>> shares(Principal who, Deadline deadline) = 0;
  virtual Task<Result<Share>> create_share(Principal who, std::vector<ItemRef> items, ShareEdit settings,
                                           Deadline deadline) = 0;
  virtual Task<Result<Share>> edit_share(Principal who, std::string id, ShareEdit edit,
                                         Deadline deadline) = 0;
  virtual Task<Result<void>> remove_share(Principal who, std::string id, Deadline deadline) = 0;
  /// What one of the caller's shares contains now. Reads each playlist in it.
  virtual Task<Result<OpenedShare>> share_content(Principal who, Share share, Deadline deadline) = 0;
  /// For anyone who has the link; up to a second behind. kNotFound if it is unknown, expired or removed, or
  /// its owner's account is. `visit` counts a visit.
  virtual Task<Result<std::shared_ptr<const OpenedShare>>> open_share(std::string token, bool visit,
                                                                      Deadline deadline) = 0;
  virtual Task<Result<SharePolicy>> share_policy(Deadline deadline) = 0;
  /// Callers admit only administrators. kConflict below feature level 8: older nodes would ignore it.
  virtual Task<Result<void>> set_share_policy(Principal who, SharePolicy policy, Deadline deadline) = 0;

  /// One list for all users, by name. Only administrators change it.
  virtual Task<Result<std::vector<RadioStation>>> radio_stations(Deadline deadline) = 0;
  virtual Task<Result<RadioStation>> save_radio_station(Principal who, RadioStation station,
                                                        Deadline deadline) = 0;
  virtual Task<Result<void>> remove_radio_station(Principal who, std::string id, Deadline deadline) = 0;

  /// Songs like a song, album, artist or playlist. The list varies, and is short if little fits.
  virtual Task<Result<std::vector<Song>>> similar_songs(Principal who, ItemRef seed, std::size_t limit,
                                                        Deadline deadline) = 0;
  /// The artists of similar songs.
  virtual Task<Result<std::vector<Artist>>> similar_artists(Principal who, ArtistId artist, std::size_t limit,
                                                            Deadline deadline) = 0;
  /// A random choice of albums that other users added and the caller has never played.
  virtual Task<Result<std::vector<Album>>> unplayed_albums(Principal who, std::size_t limit,
                                                           Deadline deadline) = 0;
  /// The artist's songs by the caller's plays, stars and ratings; unplayed songs follow.
  virtual Task<Result<std::vector<Song>>> top_songs(Principal who, ArtistId artist, std::size_t limit,
                                                    Deadline deadline) = 0;
};

}  // namespace kadenza::core
