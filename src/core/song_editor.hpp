// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/accounts.hpp"
#include "core/music_library.hpp"

namespace kadenza::core {

/// How long a removed song, or replaced audio, can be restored.
inline constexpr std::chrono::days kRetention{30};
inline constexpr std::size_t kCoverUploadBytesMax = std::size_t{16} << 20;

/// What Song::owner holds for this account. A later account with the same name does not inherit the songs.
inline std::string owner_key(const Principal& principal) {
  return principal.key();
}
inline std::string_view owner_name(std::string_view owner) {
  return account_name_of(owner);
}

/// One change to a song or to all songs of an album.
struct Correction {
  struct SetTags {
    TagValues values;
  };
  struct SetCover {
    std::vector<std::uint8_t> image;  ///< empty = no cover
  };
  struct SetLyrics {
    std::string text;  ///< empty = no lyrics
  };
  struct Remove {
    bool with_alternates = true;
  };
  struct Restore {};
  /// Goes back to the audio from before the last replacement.
  struct RevertAudio {};

  std::variant<SongId, AlbumId> target;
  std::variant<SetTags, SetCover, SetLyrics, Remove, Restore, RevertAudio> change;
  Principal by;
};

struct DateAdded {
  SongId song;
  WallTime date{};
};

class Trash;  // core/trash.hpp

/// Corrects, removes and restores songs (docs/guides/corrections.md). Threading as for MusicLibrary.
class SongEditor {
 public:
  virtual ~SongEditor() = default;

  /// Returns the songs that it applied to, as they are now; at least one. The change is durable on this node
  /// and spreads to the others; `by.receipt` says if the write quorum has not confirmed it. Nothing changes
  /// on these errors: kForbidden unless an admin or the owner of all the songs asks; kConflict for the names
  /// of another song, or for audio that is no longer stored; kUnavailable if a restore or revert lacks the
  /// write quorum, unless the receipt of a restore accepts that; kNotFound; kInvalidArgument.
  virtual Task<Result<std::vector<Song>>> correct(Correction correction, Deadline deadline) = 0;

  /// Gives songs an earlier date added (core/date_added.hpp), and returns how many it changed or, in a
  /// `dry_run`, would change. Skips dates that are not earlier, unknown songs, and those that `by` may not
  /// correct. The changes are durable on this node, and the others fetch them. Takes any number of dates;
  /// after an error some may be set.
  virtual Task<Result<std::size_t>> set_dates_added(std::vector<DateAdded> dates, Principal by, bool dry_run,
                                                    Deadline deadline) = 0;

  /// The removed songs that `by` may restore, the latest removal first.
  virtual Task<Result<Page<Song>>> removed(Principal by, PageRequest page, Deadline deadline) = 0;

  /// Lives as long as the editor.
  virtual Trash& trash() = 0;
};

}  // namespace kadenza::core
