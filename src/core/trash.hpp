// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/music_library.hpp"
#include "core/release.hpp"

namespace kadenza::core {

/// A file in the trash.
struct TrashEntry {
  SongId id;  ///< of the removed song, or of the hold
  Digest file;
  std::uint64_t size = 0;
  std::optional<AudioFormat> format;
  Release release;
  /// The earliest time of its deletion. None if the cause is kUnlisted: only a person deletes that file.
  std::optional<WallTime> expires;
  std::optional<Song> song;  ///< the song that it belongs to, which may be removed
  std::string folder;        ///< the id of the library folder that held it; empty if a song did
  bool foreign = false;      ///< from another member's folder, so Trash::empty() skips it
  bool last_copy = false;    ///< nothing outside the trash has its bytes or audio
  /// From a folder of this node that another node has forgotten, so Trash::empty() skips it unless forced.
  bool forgotten_by_other = false;
};

/// Audio that a song keeps beside the file that it plays.
struct Alternate {
  Digest file;
  std::uint64_t size = 0;
  std::optional<AudioProperties> properties;
  std::string owner;  ///< as Song::owner
};

/// The files that are kept although no listed song plays them: the trash, and the alternates of songs
/// (docs/guides/trash.md). Only admins may use the trash; alternates are changed by those who may correct
/// their song. Others get kForbidden. Threading as for MusicLibrary.
class Trash {
 public:
  struct Emptied {
    struct Skipped {
      SongId id;
      Message reason;
    };
    std::uint64_t files = 0, bytes = 0;
    std::vector<Skipped> skipped;
  };

  virtual ~Trash() = default;

  /// Fails with the reason while expiry is suspended on this node. Never blocks.
  virtual Result<void> check_expiry() const = 0;
  /// Lists the entries in this node's catalogue, most recently received first.
  virtual Task<Result<Page<TrashEntry>>> list(Principal by, PageRequest page, Deadline deadline) = 0;
  /// One entry. Unlike in list(), another file with its audio counts against `last_copy` only if an online
  /// node reads all of that file without error by the deadline. kNotFound.
  virtual Task<Result<TrashEntry>> inspect(SongId entry, Principal by, Deadline deadline) = 0;
  /// Lists a removed song again, and makes other audio an alternate of its song. A song that has expired
  /// returns with this audio. Returns the song. kNotFound; kUnavailable if no replica confirms its copy;
  /// kConflict for a folder's file, which only a command on a member's host can write.
  virtual Task<Result<Song>> restore(SongId entry, Principal by, Deadline deadline) = 0;
  /// Expires up to kPageLimitMax entries now. Without `force`, it skips an overwritten file that may be the
  /// last backup of its recording. Fails as check_expiry() does.
  virtual Task<Result<Emptied>> empty(std::vector<SongId> entries, Principal by, Deadline deadline,
                                      bool force = false) = 0;

  /// kNotFound unless the song is listed.
  virtual Task<Result<std::vector<Alternate>>> alternates(SongId song, Deadline deadline) = 0;
  /// Swaps the alternate with the song's current audio. Copies the file, as a revert does.
  virtual Task<Result<Song>> choose_alternate(SongId song, Digest file, Principal by, Deadline deadline) = 0;
  /// Moves the alternate to the trash. `by.receipt` says if the write quorum has not confirmed that.
  virtual Task<Result<void>> remove_alternate(SongId song, Digest file, Principal by, Deadline deadline) = 0;
};

}  // namespace kadenza::core
