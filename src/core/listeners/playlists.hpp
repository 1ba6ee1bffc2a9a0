// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/listeners/common.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

inline constexpr std::size_t kPlaylistsMax = 1'000;               ///< per user
inline constexpr std::size_t kSharedPlaylistsListedMax = 10'000;  ///< of other users; the rest is left out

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
  Song song;       ///< the one that the entry names or, while that is unavailable, another copy of its track
  std::string added_by = {};  ///< empty if unknown
  SongId named = {};          ///< the id that is stored
  bool named_is_removed = false;
};

/// An entry whose song the library lacks, and that no copy replaces.
struct HiddenEntry {
  PlaylistEntry entry;    ///< with the row of a removed song; of an unknown one, only the id
  std::size_t index = 0;  ///< how many other entries precede it
};

/// Hidden entries reappear when their songs are restored. Indexes never count them.
struct Playlist {
  PlaylistInfo info;
  std::vector<PlaylistEntry> entries;
  std::string rules = {};    ///< of a smart playlist, as canonical JSON (rules/smart/nsp.hpp)
  std::size_t matched = 0;   ///< songs that meet the rules, before their limit and offset
  std::string removal = {};  ///< after an edit that removed entries: the PlaylistRemoval that undoes it
  std::vector<HiddenEntry> hidden = {};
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
  /// JSON (rules/smart/nsp.hpp); owner only. Given at creation, it makes the playlist smart for life.
  /// The songs of a smart playlist cannot be edited (kForbidden).
  std::optional<std::string> rules = {};
  /// The id of a PlaylistRemoval whose entries go back to their places. Repeating it changes nothing.
  std::optional<std::string> restore = {};
  /// The songs whose entries were hidden when the client read its indexes; default: those hidden now.
  std::optional<std::vector<SongId>> hidden_when_read = {};
};

/// Ordinary and smart playlists, with undo for removed entries and deleted playlists. The contract in
/// core/listeners/common.hpp applies.
class Playlists {
 public:
  virtual ~Playlists() = default;

  /// The caller's own and everyone's shared playlists, by name.
  virtual Task<Result<std::vector<PlaylistInfo>>> playlists(Principal who, Deadline deadline) = 0;
  /// Like playlists(), but first spends a short time on updating the totals of smart playlists.
  virtual Task<Result<std::vector<PlaylistInfo>>> counted_playlists(Principal who, Deadline deadline) = 0;
  virtual Task<Result<Playlist>> playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// The same, but a smart playlist has every matching copy of a track.
  virtual Task<Result<Playlist>> ungrouped_playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// `content.name` is required.
  virtual Task<Result<Playlist>> create_playlist(Principal who, PlaylistEdit content, Deadline deadline) = 0;
  virtual Task<Result<Playlist>> edit_playlist(Principal who, PlaylistId id, PlaylistEdit edit,
                                               Deadline deadline) = 0;
  /// For the owner; an administrator may also remove playlists that are not private.
  virtual Task<Result<void>> remove_playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// Newest first. The owner sees all, others their own.
  virtual Task<Result<std::vector<PlaylistRemoval>>> playlist_removals(Principal who, PlaylistId id,
                                                                       Deadline deadline) = 0;
  /// Lists the caller's deleted playlists, newest first; `changed` is the time of the deletion.
  virtual Task<Result<std::vector<PlaylistInfo>>> deleted_playlists(Principal who, Deadline deadline) = 0;
  /// Restores a deleted playlist under a new id. Needs the same permission as remove_playlist().
  virtual Task<Result<Playlist>> restore_playlist(Principal who, PlaylistId id, Deadline deadline) = 0;
  /// What a smart playlist of the caller with these rules would hold, with its first `limit` entries.
  virtual Task<Result<Playlist>> preview_playlist(Principal who, std::string rules, std::size_t limit,
                                                  Deadline deadline) = 0;
};

}  // namespace kadenza::core
