// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/health.hpp"
#include "core/music_library.hpp"
#include "core/release.hpp"
#include "services/blobs/folder_file.hpp"
#include "services/library/song_store.hpp"
#include "services/media/packet_hash.hpp"

/// The interface through which folder scans add and track songs whose files stay in a library folder
/// (docs/design/replication.md). Nothing here writes to a folder.
namespace kadenza::services::library {

using blobs::FolderFile;

/// A file of a library folder that has been hashed. One owner, one call at a time. Calls fail with kConflict
/// if the file has changed since it was opened, and with kUnavailable if its folder is offline.
class ReferencedFile {
 public:
  virtual ~ReferencedFile() = default;

  /// SHA-256 of the file.
  virtual core::Digest audio() const = 0;
  /// Tags, stream hash, cover and lyrics, as an upload would find them. Stores nothing. The file is parsed
  /// only once, whichever calls follow.
  virtual core::Task<core::Result<ExaminedSong>> examine(core::TagOverrides overrides,
                                                         core::Deadline deadline) = 0;
  /// Fails as examine() does, except for its tags.
  virtual core::Task<core::Result<media::PacketHash>> hash_packets(core::Deadline deadline) = 0;
  /// Decodes all of its audio. kDamagedMedia if that fails.
  virtual core::Task<core::Result<void>> verify_audio(core::Deadline deadline) = 0;
  /// Clears core::kCoverField or core::kLyricsField of a song, if the owner may edit it.
  virtual core::Task<core::Result<void>> detach(core::SongId id, std::string field, bool by_admin) = 0;
  /// As core::Upload::finish(), but needs no other node. The song may keep another file.
  virtual core::Task<core::Result<core::UploadOutcome>> add(core::TagOverrides overrides,
                                                            core::Deadline deadline) = 0;
  /// The file at this path had the hash `previous`, and has been retagged or rewritten. It becomes a new
  /// generation of the song if the song's audio is `previous` and the owner may edit it; tags stay as they
  /// are. Always forgets the reference to `previous`. Returns the song as it is now.
  virtual core::Task<core::Result<core::Song>> replace(core::SongId id, core::Digest previous, bool by_admin,
                                                       core::Deadline deadline) = 0;
};

/// A file of a folder, and the song that it became. With the folder's id it names a hold.
struct FileSong {
  core::SongId id;  ///< as core::Hold::song
  core::Digest audio;
  std::uint64_t size = 0;    ///< needed only for holds
  bool only_copies = false;  ///< for backup(): Backup::File::readable_as, which may be costly, is not needed
};

using HoldVisitor = std::function<void(const FileSong& file, const core::Song& row)>;

/// How far a folder's songs and files have been copied to other nodes.
struct Backup {
  struct Song {
    bool exact = false;        ///< the song's audio is this very file, not another rip or version
    bool removed = false;      ///< the song is removed, or unknown
    bool stored_here = false;  ///< this node has the song's audio in its own store
    bool readable = false;     ///< an online node has the song's audio, in its store or in a folder
    std::uint32_t copies = 0;  ///< of the song's audio, in the stores of other nodes; references do not count
    std::uint64_t bytes = 0;   ///< of the song's audio
  };
  /// The state of a file's exact content, even if its song was removed or has other audio.
  struct File {
    bool held = false;                             ///< by an active hold of the folder
    std::uint32_t copies = 0;                      ///< of that hold, in the stores of other nodes
    std::optional<core::SongId> readable_as = {};  ///< a song or hold by which an online node serves them
    bool stored_here = false;                      ///< in this node's own store
  };
  std::vector<core::NodeHealth> nodes;  ///< the other nodes that store songs
  std::vector<File> files;              ///< in the order of the request
  std::vector<Song> songs;              ///< in the order of the request
  std::uint32_t copies_wanted = 0;      ///< on other nodes; 0 on a lone node
  std::uint64_t bytes_left = 0;         ///< of the exact songs that have no copy on another node yet
  bool complete = true;                 ///< false: a storing node did not answer, so there may be more copies
  std::map<core::NodeId, std::string> disks;  ///< the core::disk_id() of the audio of `nodes`
};

struct Released {
  std::set<core::Digest> files;
  std::uint64_t bytes = 0;
  std::uint64_t kept = 0;  ///< duplicates that are still needed
};

/// Manages this node's references to files in library folders, and the holds that back them up. Thread-safe,
/// as core::MusicLibrary is. Concurrent calls share database commits, so a scan should keep about 32 files in
/// flight.
class ReferencedSongs {
 public:
  virtual ~ReferencedSongs() = default;

  /// Reads and hashes the file. `owner` is a core::owner_key(). kNotFound if it is gone or no regular file;
  /// kForbidden if it is unreadable; kTooLarge above 4 GiB; kUnavailable
  /// if the folder is offline.
  virtual core::Task<core::Result<std::unique_ptr<ReferencedFile>>> open(FolderFile file, std::string owner,
                                                                         core::Deadline deadline) = 0;
  /// Makes the references that were added or forgotten so far durable. Call it before saving a file list.
  virtual core::Task<core::Result<void>> flush() = 0;
  /// Whether some file is referenced for this audio. Never blocks. A known file for which it is false, as
  /// after the loss of the data folder, has to be added again.
  virtual bool is_referenced(const core::Digest& audio) const = 0;
  /// The files of the folder that this node counts as its copies, whatever the file list says.
  virtual core::Task<core::Result<std::vector<blobs::Reference>>> references_in(
      std::filesystem::path folder) = 0;

  /// Records that a file was moved or renamed. Reads nothing. kNotFound if `from` is not referenced.
  virtual core::Task<core::Result<void>> move(FolderFile from, FolderFile to, core::Digest audio) = 0;
  /// Removes the reference to a file that is gone, is excluded or has other content. If it was this node's
  /// last copy, repair fetches another one; if there is none, the song is marked missing. No error if it was
  /// not referenced. After the deadline, the search for other copies continues in the background.
  virtual core::Task<core::Result<void>> forget(FolderFile file, core::Digest audio,
                                                core::Deadline deadline) = 0;
  /// Marks a folder as offline or online. A folder that is missing, empty or hung is found offline without
  /// this call. Not persisted. Never blocks.
  virtual void set_offline(const std::filesystem::path& folder, bool offline) = 0;
  /// The folder's paths that a read or the scrub has found changed or gone since the last call. Never blocks.
  virtual std::set<std::string> take_failed_files(const std::filesystem::path& folder) = 0;

  /// Takes the folder's hold on a present file, or takes it again. Reads the file only if no record here has
  /// its chunk hashes. kConflict if it has other bytes by now; otherwise fails as open() does.
  virtual core::Task<core::Result<void>> hold(std::string folder, FolderFile file, FileSong song,
                                              core::Deadline deadline) = 0;
  /// For a listed file that this node cannot read in its folder: creates the hold, unless there has been one,
  /// if the store has the bytes. False if there is no hold afterwards.
  virtual core::Task<core::Result<bool>> hold_stored(std::string folder, FileSong song) = 0;
  /// For a file that has left the folder: creates its hold, or takes it back out of the trash.
  virtual core::Task<core::Result<void>> keep(std::string folder, FileSong song) = 0;
  /// Moves the file to the trash, dated now. `own`: this node reads the folder, or was the last to.
  /// Otherwise the reader is the hold's source, or `release.folder_node` if no member is its source.
  virtual core::Task<core::Result<void>> release(std::string folder, FileSong song, core::Release release,
                                                 bool own = true) = 0;
  /// The same for every hold of the folder that is still active.
  virtual core::Task<core::Result<void>> release_all(std::string folder, core::Release release, bool own) = 0;
  /// Visits the folder's holds in this node's catalogue, even expired ones, on the caller's executor.
  virtual core::Task<core::Result<void>> visit_holds(std::string folder, HoldVisitor visit) = 0;
  /// The songs, holds and attachments in this node's catalogue that name these bytes, even expired ones.
  virtual core::Task<core::Result<std::vector<core::Song>>> rows_with(core::Digest file) = 0;

  /// Reports the backup state of the songs and files. It fetches every node's inventory, so call it once for
  /// a whole folder, and not more than every few seconds.
  virtual core::Task<core::Result<Backup>> backup(std::vector<FileSong> songs, std::string folder = {},
                                                  std::vector<FileSong> files = {}) = 0;
  /// Has another node read its whole copy of the folder's file, and repair it if it is corrupt. False unless
  /// one confirms it.
  virtual core::Task<bool> verify_backup(std::string folder, FileSong file, core::Deadline deadline) = 0;

  /// Deletes this node's stored copies of songs that it also has in a folder, after verifying each file.
  /// A folder's file may be deleted at any time, so another node must verify a stored copy too. If no other
  /// node stores songs, only those of `owner`, a core::owner_key(), are released. With `dry_run` it reads no
  /// file, and only lists them.
  virtual core::Task<core::Result<Released>> release_duplicates(std::vector<FileSong> songs,
                                                                std::string owner, bool dry_run) = 0;
};

}  // namespace kadenza::services::library
