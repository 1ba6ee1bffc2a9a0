// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/folder_playlists.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/m3u.hpp"
#include "rules/ingest/playlist_files.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "rules/scanning/playlist_paths.hpp"
#include "rules/scanning/playlist_queue.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/scanning/scan_progress.hpp"
#include "services/listeners/song_table.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

/// A song of a playlist file. The entry of a CUE image has several.
struct ResolvedEntry {
  std::string location;  ///< hashed
  core::SongId song;
};
using ResolvedEntries = std::vector<ResolvedEntry>;

std::string encode_resolved(const ResolvedEntries& entries) {
  std::string text;
  for (const auto& [location, song] : entries)
    text.append(location).append(" ").append(song.text()).append("\n");
  return text;
}

ResolvedEntries decode_resolved(const std::string& text) {
  ResolvedEntries entries;
  std::istringstream lines(text);
  for (std::string location, song; lines >> location >> song;) {
    if (const auto id = core::SongId::parse(song)) entries.push_back({location, *id});
  }
  return entries;
}

std::vector<core::SongId> resolved_songs(const ResolvedEntries& entries) {
  std::vector<core::SongId> songs(entries.size());
  std::ranges::transform(entries, songs.begin(), &ResolvedEntry::song);
  return songs;
}

/// Looks up playlist entries in the folder's file list, without reading the disk.
class FileListLookup final : public rules::scanning::PathLookup {
 public:
  explicit FileListLookup(FolderState& folder) : folder_(folder), root_(folder.absolute("")) {}

  /// Null if the absolute `path` is not listed.
  const rules::ingest::KnownFile* find(const std::string& path) const {
    return path.starts_with(root_) ? folder_.list->known().find(path.substr(root_.size())) : nullptr;
  }

  bool contains(const std::string& path) override { return find(path) != nullptr; }

  std::optional<std::string> find_equivalent(const std::string& path) override {
    if (!path.starts_with(root_)) return std::nullopt;
    if (path_by_key_.empty()) {
      for (const auto& [listed, file] : folder_.list->known().files())
        path_by_key_.emplace(rules::ingest::path_key(listed), listed);
    }
    const auto found = path_by_key_.find(rules::ingest::path_key(path.substr(root_.size())));
    if (found == path_by_key_.end()) return std::nullopt;
    return root_ + found->second;
  }

 private:
  FolderState& folder_;
  const std::string root_;
  std::map<std::string, std::string> path_by_key_;  ///< filled on first use
};

class PlaylistImport {
 public:
  explicit PlaylistImport(ScanProgress& scan)
      : scan_(scan), folder_(scan.folder), context_(scan.folder.context) {}

  Task<Result<void>> run() {
    KADENZA_CO_TRY(
        gone_, co_await core::run_on(context_.blocking, [this] { return folder_.cache.playlist_paths(); }));
    std::erase_if(gone_, [this](const std::string& path) { return !scan_.walk.is_gone(path); });
    for (const std::string& path : gone_) scan_.results.playlists[path] = std::nullopt;
    KADENZA_CO_TRY(const auto playlists, co_await files_to_import());
    std::vector<std::string> paths;
    paths.reserve(playlists.size());
    for (const auto& [path, file] : playlists) paths.push_back(path);
    rules::scanning::PlaylistQueue queue(paths);
    while (!queue.empty()) {
      SeenFile file = playlists.at(queue.pop());
      const auto complete = co_await import_playlist(file.path);
      if (!complete && queue.retry(file.path, complete.error())) continue;
      file.result = complete && !*complete ? SeenFile::Result::kOpenPlaylist : SeenFile::Result::kOther;
      if (complete) {
        scan_.results.files.push_back(std::move(file));
      } else {
        auto error = complete.error();
        // Otherwise every scan would try again all playlists that are over the user's limit.
        if (error.code == core::Errc::kTooLarge || error.code == core::Errc::kNoSpace)
          error.code = core::Errc::kInvalidArgument;
        scan_.record(std::move(file), error);
      }
    }
    co_return Result<void>();
  }

 private:
  Task<Result<std::map<std::string, SeenFile>>> files_to_import() {
    std::map<std::string, SeenFile> playlists;
    if (folder_.counts.added + folder_.counts.existing + folder_.counts.moved > 0) {
      KADENZA_CO_TRY(const auto open, co_await core::run_on(context_.blocking, [this] {
                       return folder_.cache.files_with(SeenFile::Result::kOpenPlaylist);
                     }));
      for (const SeenFile& file : open) {
        if (!scan_.walk.is_gone(file.path) && !is_within(file.path, scan_.walk.unreachable))
          playlists[file.path] = file;
      }
    }
    for (const auto& [directory, files] : scan_.walk.changed) {
      for (const WalkedFile& file : files) {
        if (file.changed && rules::ingest::is_playlist_name(rules::ingest::name_of(file.seen.path)) &&
            !is_hidden_path(file.seen.path) && !scan_.skipped.contains(file.seen.path))
          playlists[file.seen.path] = file.seen;
      }
    }
    co_return playlists;
  }

  /// Fills in `file` from the scan cache and returns its cached entries. A new file inherits the entries of
  /// the one vanished playlist with the same name, since it was probably moved. Blocking.
  Result<ResolvedEntries> recall(rules::ingest::FolderPlaylist& file) {
    using rules::ingest::name_of;
    KADENZA_TRY(const auto own, folder_.cache.playlist(file.path));
    if (own) {
      auto entries = decode_resolved(*own);
      file.is_new = false;
      file.base = resolved_songs(entries);
      return entries;
    }
    KADENZA_TRY(const auto seen, folder_.cache.files_in(std::string(rules::ingest::folder_of(file.path))));
    const auto cached = std::ranges::find(seen, file.path, &SeenFile::path);
    file.is_new = scan_.walk.is_first() || cached == seen.end() || cached->result == SeenFile::Result::kRetry;
    const auto has_its_name = [&file](const std::string& path) {
      return name_of(path) == name_of(file.path);
    };
    if (std::ranges::count_if(gone_, has_its_name) != 1) return ResolvedEntries();
    KADENZA_TRY(const auto moved, folder_.cache.playlist(*std::ranges::find_if(gone_, has_its_name)));
    return decode_resolved(moved.value_or(""));
  }

  /// Sets the songs of `playlist`. An entry whose path matches no file keeps the songs that it had `before`.
  Task<Result<ResolvedEntries>> resolve(const rules::ingest::M3u& parsed, const ResolvedEntries& before,
                                        rules::ingest::PlaylistFile& playlist) {
    constexpr std::size_t kLocationDigits = 16;
    std::map<std::string, std::vector<core::SongId>> remembered;
    for (const ResolvedEntry& entry : before) {
      auto& songs = remembered[entry.location];
      if (!std::ranges::contains(songs, entry.song)) songs.push_back(entry.song);
    }
    bool& complete = playlist.in_folder->is_complete;
    ResolvedEntries entries;
    for (const auto& entry : parsed.entries) {
      const auto location = core::sha256(entry.location).text().substr(0, kLocationDigits);
      const auto path = rules::scanning::match_entry(playlist.source, entry.location, files_);
      const auto* known = path ? files_.find(*path) : nullptr;
      if (known != nullptr && !known->songs.empty()) {
        for (const core::FileIdentity& song : known->songs) entries.push_back({location, song.song});
      } else {
        complete = false;
        for (const core::SongId& song : remembered[location]) entries.push_back({location, song});
      }
    }
    listeners::SongTable listed(context_.library);
    KADENZA_CO_TRY_VOID(co_await listed.load(resolved_songs(entries), context_.deadline()));
    const auto is_removed = [&listed](const ResolvedEntry& entry) {
      return listed.find(entry.song) == nullptr;
    };
    if (std::erase_if(entries, is_removed) > 0) complete = false;
    for (ResolvedEntry& entry : entries) entry.song = listed.find(entry.song)->id;
    playlist.songs = resolved_songs(entries);
    co_return entries;
  }

  Task<Result<std::set<std::string>>> other_folders() {
    if (other_folders_) co_return *other_folders_;
    KADENZA_CO_TRY(const auto all,
                   co_await file_lists::listed_folders(context_.documents, context_.deadline()));
    auto& ids = other_folders_.emplace();
    for (const auto& listed : all) ids.insert(listed.id);
    ids.erase(folder_.settings.id);
    co_return ids;
  }

  /// Returns whether every entry is a song.
  Task<Result<bool>> import_playlist(std::string path) {
    rules::ingest::PlaylistFile playlist;
    playlist.source = folder_.absolute(path);
    auto read = [&]() -> Result<std::string> {
      // The playlists of an export are left to `kadenza import`.
      if (rules::scanning::regular_file_stamp(std::string(rules::ingest::folder_of(playlist.source)) +
                                              "/personal-data.json"))
        return "";
      return read_whole_file(playlist.source, rules::ingest::kPlaylistFileBytesMax,
                             context_.private_directories);
    };
    KADENZA_CO_TRY(const auto bytes, co_await core::run_on(context_.disk, std::move(read)));
    if (bytes.empty()) co_return true;
    auto& file = playlist.in_folder.emplace();
    file.folder = folder_.settings.id;
    file.path = path;
    KADENZA_CO_TRY(file.other_folders, co_await other_folders());
    KADENZA_CO_TRY(const auto before, co_await core::run_on(context_.blocking, [&] { return recall(file); }));
    ResolvedEntries entries;
    if (rules::ingest::is_nsp_name(path)) {
      playlist.nsp = bytes;
    } else {
      KADENZA_CO_TRY(const auto parsed, rules::ingest::parse_m3u(rules::ingest::unify_text_file(bytes)));
      playlist.name = display_path(parsed.name);
      KADENZA_CO_TRY(entries, co_await resolve(parsed, before, playlist));
      if (entries.empty()) co_return file.is_complete;
    }
    auto owner = scan_.owner;
    owner.receipt = core::Receipt(true);  // a node that is cut off imports all the same
    KADENZA_CO_TRY_VOID(co_await rules::ingest::sync_playlist(context_.listeners, std::move(owner), playlist,
                                                              context_.deadline()));
    scan_.results.playlists[path] = encode_resolved(entries);
    co_return file.is_complete;
  }

  ScanProgress& scan_;
  FolderState& folder_;
  const Context& context_;
  std::vector<std::string> gone_;  ///< remembered playlist files that this scan found gone
  std::optional<std::set<std::string>> other_folders_;  ///< filled on first use
  FileListLookup files_{folder_};
};

}  // namespace

Task<Result<void>> import_playlists(ScanProgress& scan) {
  PlaylistImport playlists(scan);
  co_return co_await playlists.run();
}

}  // namespace kadenza::services::folders
