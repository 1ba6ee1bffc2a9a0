// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/file_identity.hpp"

/// Records which file became which song, so that unchanged files are skipped and moved or retagged files keep
/// their songs. The upload client stores these records locally, and a library folder in its replicated file
/// list. The encoding is a stored format (docs/reference/formats/folders.md). No I/O.
namespace kadenza::rules::ingest {

/// Changes when a file is written, replaced or given other permissions.
struct FileStamp {
  std::uint64_t size = 0;
  std::uint64_t modified_ns = 0, changed_ns = 0;

  friend bool operator==(const FileStamp&, const FileStamp&) = default;
};

/// A change to a file of a library folder that looks like damage rather than an edit.
struct Damage {
  /// Values are stored; never renumber.
  enum class Kind : std::uint8_t { kUnparsable = 1, kUndecodable = 2, kShorter = 3, kSameTime = 4 };

  Kind kind = Kind::kUnparsable;
  FileStamp stamp = {};    ///< of the changed file
  core::Digest hash = {};  ///< likewise
  /// The rest of the entry describes the good version. False: no node had that, so it describes this one.
  bool has_good_copy = true;

  friend bool operator==(const Damage&, const Damage&) = default;
};

/// What reading a file of a library folder has shown about its audio.
struct AudioCheck {
  /// Values are stored; never renumber.
  enum class State : std::uint8_t { kNotRead = 0, kRead = 1, kDecoded = 2, kCorrupt = 3 };

  State state = State::kNotRead;
  core::Digest packets = {};  ///< their hash; zero if the file could not be parsed

  friend bool operator==(const AudioCheck&, const AudioCheck&) = default;
};

struct KnownFile {
  /// Why the file on disk is not backed up. Values are stored; never renumber.
  enum class Gap : std::uint8_t { kNone = 0, kTooLarge = 1, kUnreadable = 2 };
  /// Whether the file itself has a title, artist or album. Values are stored; never renumber.
  enum class Tagging : std::uint8_t { kUnknown = 0, kTagged = 1, kUntagged = 2 };

  FileStamp stamp;
  std::vector<core::FileIdentity> songs;  ///< from UploadOutcome::source; one for each track of a CUE image
  std::chrono::milliseconds duration{0};
  bool deleted = false;     ///< it has vanished, and is remembered for a move or a restore
  std::uint32_t shard = 0;  ///< of a replicated list, from 1; not encoded
  core::Digest hash = {};   ///< of a CUE image or a file without songs in a library folder; otherwise zero

  // Only in library folders.
  core::WallTime since{};     ///< the scan that found this version at this path; zero if unknown
  core::WallTime until{};     ///< the scan that found it deleted or replaced; zero if present or unknown
  std::uint32_t changes = 0;  ///< the versions that came before it in quick succession
  Gap gap = Gap::kNone;       ///< the entry describes an earlier version, if it has a hash or songs
  core::Digest applied = {};  ///< the version that its song has, if it changed while the song was removed
  std::optional<Damage> suspect = {};
  AudioCheck audio = {};
  core::WallTime
      first_seen{};  ///< of this content in the folder; retags and moves keep it. Zero before 0.8.0
  core::SongId replaced_by =
      {};                    ///< of a deleted file: the song of a present one that took its place, or zero
  std::uint64_t reader = 0;  ///< the first 64 bits of the last node that had it on its disk, or zero
  std::uint64_t inode = 0;   ///< known only for files with equal bytes and dates, which may be hard links
  Tagging tagging = Tagging::kUnknown;

  /// An empty file needs no hold: its entry is its backup.
  bool is_empty() const { return stamp.size == 0 && gap == Gap::kNone; }
  bool is_replaced() const { return deleted && replaced_by != core::SongId{}; }
  /// `first_seen`, or the nearest that an older entry has.
  core::WallTime arrival() const { return first_seen != core::WallTime() ? first_seen : since; }

  friend bool operator==(const KnownFile&, const KnownFile&) = default;
};

/// Decoding gives none for malformed bytes, and ignores what a newer version has appended.
std::string encode_known_file(const KnownFile& file);
std::optional<KnownFile> decode_known_file(std::string_view bytes);
/// As text for a URL.
std::string encode_previous_file(const core::PreviousFile& file);
std::optional<core::PreviousFile> decode_previous_file(std::string_view text);

/// Known files by path, which may be any bytes. About 750 bytes a file. One thread.
class KnownFiles {
 public:
  using Files = std::map<std::string, KnownFile, std::less<>>;
  /// Whether the file at this path is gone. None: it cannot be told, as on a disk that is unplugged.
  using IsGone = std::function<std::optional<bool>(const std::string& path, const KnownFile& file)>;

  KnownFiles() = default;
  KnownFiles(KnownFiles&&) = default;
  KnownFiles& operator=(KnownFiles&&) = default;
  ~KnownFiles() = default;

  const Files& files() const { return files_; }
  /// Null if unknown. Valid until the path is changed.
  const KnownFile* find(std::string_view path) const;
  /// Adds or replaces an entry. If `file` has no shard, it inherits that of the replaced entry.
  void put(std::string_view path, KnownFile file);
  void erase(std::string_view path);

  /// For TagOverrides::previous: the file that was at `path`, and the others with this audio.
  std::vector<core::PreviousFile> previous(std::string_view path, const core::Digest& stream,
                                           const IsGone& is_gone) const;
  /// The same for a client, which cannot hash the audio: the few others that are most alike. The node
  /// compares the audio.
  std::vector<core::PreviousFile> previous(std::string_view path, std::chrono::milliseconds duration,
                                           const core::TagPrint& tags, const IsGone& is_gone) const;
  /// The paths that became this song. Those that are gone have moved if another path has just become it.
  /// Given a KnownFile::hash or Damage::hash, the paths that have it.
  std::vector<std::string> paths_of(const core::SongId& song) const;
  /// The paths with this audio, whatever their tags.
  std::vector<std::string> paths_with(const core::Digest& stream) const;

 private:
  using Entry = const Files::value_type*;
  using Index = std::set<std::pair<std::uint64_t, Entry>>;

  void index(Entry entry, bool add);
  std::vector<core::PreviousFile> same_path(std::string_view path) const;

  Files files_;
  Index by_song_, by_stream_, by_duration_;
};

}  // namespace kadenza::rules::ingest
