// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/export/sidecars.hpp"

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "interface/i18n.hpp"
#include "interface/song_file.hpp"
#include "interface/upload/planner.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/folder_plan.hpp"

namespace kadenza::interface {
namespace {

constexpr auto kPictureExtensions =
    std::to_array<std::string_view>({".jpg", ".png", ".gif", ".webp", ".bmp"});

std::string_view picture_extension(std::string_view bytes) {
  if (bytes.starts_with("\x89PNG")) return ".png";
  if (bytes.starts_with("GIF")) return ".gif";
  if (bytes.starts_with("RIFF")) return ".webp";
  return bytes.starts_with("BM") ? ".bmp" : ".jpg";
}

/// Empty if it cannot be read or is too large to be a sidecar.
std::string sidecar_content(const std::filesystem::path& path) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) > rules::ingest::kFolderCoverBytesMax || error) return {};
  std::ostringstream content;
  content << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(content).str();
}

bool is_taken(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
}

/// An album artist who is the song's artist changes nothing.
core::TagValues essential(core::TagValues tags) {
  if (!tags.contains("compilation") && !tags.contains("artists"))
    tags.try_emplace("album_artist", tags["artist"]);
  return tags;
}

class FolderSidecars {
 public:
  FolderSidecars(middleware::Client& client, std::span<const ExportedFile> songs)
      : client_(client), songs_(songs), folder_(songs.front().file.parent_path()) {}

  core::Task<core::Result<void>> run() {
    for (const ExportedFile& song : songs_) {
      const ExportTrack& track = *song.track;
      if (!track.cover_hash.empty() && !covers_.contains(track.cover_hash)) {
        // Only a picture that all songs have is named as the folder's cover.
        const bool shared = std::ranges::all_of(
            songs_, [&](const auto& other) { return other.track->cover_hash == track.cover_hash; });
        KADENZA_CO_TRY(auto name, co_await save_cover(track, shared));
        covers_.emplace(track.cover_hash, std::move(name));
      }
      if (track.lyrics_hash.empty()) continue;
      KADENZA_CO_TRY(auto name, co_await save_lyrics(song));
      lyrics_.emplace(&song, std::move(name));
    }
    bool needed = is_taken(folder_ / rules::ingest::kManifestName);
    if (!needed) needed = !co_await upload_gives_same_songs();
    co_return needed ? write_manifest() : core::Result<void>();
  }

 private:
  /// The first of `stems` that is free or has this content, whose name is returned.
  core::Result<std::string> save(const std::vector<std::string>& stems, std::string_view extension,
                                 const std::string& content) const {
    const auto hash = core::sha256(content).text();
    for (const std::string& stem : stems) {
      std::string name = fmt::format("{}{}", stem, extension);
      if (is_taken(folder_ / name)) {
        if (sidecar_content(folder_ / name) == content) return name;
        continue;
      }
      KADENZA_TRY(auto file,
                  SongFile::open_new(folder_ / name, folder_ / fmt::format(".kadenza-{}.part", hash)));
      KADENZA_TRY_VOID(file.clear());
      KADENZA_TRY_VOID(file.append({reinterpret_cast<const std::uint8_t*>(content.data()), content.size()}));
      KADENZA_TRY_VOID(file.finish(hash));
      return name;
    }
    return std::unexpected(write_error(folder_ / fmt::format("{}{}", stems.back(), extension), EEXIST));
  }

  core::Task<core::Result<std::string>> save_cover(const ExportTrack& track, bool shared) {
    std::vector<std::string> stems{fmt::format("picture {:.8}", track.cover_hash)};
    if (shared) stems.insert(stems.begin(), "cover");
    for (const std::string& stem : stems) {
      for (const std::string_view extension : kPictureExtensions) {
        std::string name = fmt::format("{}{}", stem, extension);
        if (core::sha256(sidecar_content(folder_ / name)).text() == track.cover_hash) co_return name;
      }
    }
    KADENZA_CO_TRY(const auto picture,
                   co_await client_.fetch(fmt::format("/api/v1/songs/{}/cover", track.song.id)));
    co_return save(stems, picture_extension(picture), picture);
  }

  core::Task<core::Result<std::string>> save_lyrics(const ExportedFile& song) {
    const std::string stem = song.file.stem().string();
    if (core::sha256(sidecar_content(folder_ / (stem + ".lrc"))).text() == song.track->lyrics_hash)
      co_return stem + ".lrc";
    auto request = client_.call(boost::beast::http::verb::get,
                                fmt::format("/api/v1/songs/{}/lyrics", song.track->song.id));
    KADENZA_CO_TRY(const auto answer, co_await std::move(request));
    const std::vector<std::string> stems{stem, fmt::format("{} [{:.8}]", stem, song.track->lyrics_hash)};
    co_return save(stems, ".lrc", core::json_text(answer, "text"));
  }

  std::string cover_of(const ExportTrack& track) const {
    return track.cover_hash.empty() ? std::string() : covers_.at(track.cover_hash);
  }

  std::string lyrics_of(const ExportedFile& song) const {
    const auto found = lyrics_.find(&song);
    return found == lyrics_.end() ? std::string() : found->second;
  }

  bool is_reproduced(const ExportedFile& song, const PlannedUpload& planned) const {
    const ExportTrack& track = *song.track;
    if (track.attachments_corrected || planned.cut ||
        essential(planned.tags) != essential(read_tag_text(track.tags)))
      return false;
    // The plan took the album's qualifier from this library, which another one lacks.
    if (planned.tags.contains("album_qualifier")) return false;
    const auto lyrics = lyrics_of(song);
    if (planned.lyrics != (lyrics.empty() ? "" : sidecar_content(folder_ / lyrics))) return false;
    // Without a planned cover the embedded one counts, if there is one.
    if (planned.cover == nullptr) return track.cover_hash.empty() || cover_of(track).starts_with("cover.");
    return std::filesystem::path(planned.cover->path).filename() == cover_of(track);
  }

  /// Asks the node for its plan of the folder. A listener may not, and then always gets the manifest.
  core::Task<bool> upload_gives_same_songs() {
    const std::vector<std::string> roots{folder_.string()};
    FolderScan scan(roots);
    while (!scan.done()) scan.step();
    const UploadOptions options;
    UploadPlanner planner(client_, options, true);
    std::set<std::string> reproduced;
    std::map<std::string, const ExportedFile*> by_path;
    for (const ExportedFile& song : songs_) by_path.emplace(song.file.string(), &song);
    for (const FolderGroup& group : group_by_folder(scan.files, scan.sidecars)) {
      const auto plan = co_await planner.plan(group);
      if (!plan) co_return false;
      for (const PlannedUpload& planned : plan->songs) {
        const auto song = by_path.find(planned.file->path);
        if (song != by_path.end() && !planned.error && is_reproduced(*song->second, planned))
          reproduced.insert(song->first);
      }
    }
    co_return reproduced.size() == songs_.size();
  }

  static core::TagValues read_tag_text(const std::string& json) {
    return boost::json::value_to<core::TagValues>(boost::json::parse(json));
  }

  /// Keeps the entries of songs that an earlier export wrote with other filters.
  core::Result<void> write_manifest() const {
    const auto path = folder_ / rules::ingest::kManifestName;
    const std::string before = sidecar_content(path);
    boost::system::error_code malformed;
    const auto old = boost::json::parse(before, malformed);
    if (is_taken(path) && (!old.is_object() || core::json_number(old.get_object(), "version") != 1))
      return std::unexpected(write_error(path, EEXIST));
    std::map<std::string, boost::json::value> entries;
    for (const auto& entry : old.is_object() ? core::json_items(old.get_object(), "songs")
                                             : std::span<const boost::json::value>()) {
      if (entry.is_object()) entries[core::json_text(entry.get_object(), "file")] = entry;
    }
    for (const ExportedFile& song : songs_) {
      const std::string name = valid_utf8(song.file.filename().string());
      entries[name] = boost::json::object{{"file", name},
                                          {"size", song.track->song.size},
                                          {"tags", boost::json::parse(song.track->tags)},
                                          {"cover", cover_of(*song.track)},
                                          {"lyrics", lyrics_of(song)}};
    }
    std::vector<std::string> lines;
    lines.reserve(entries.size());
    for (const auto& [name, entry] : entries) lines.push_back(boost::json::serialize(entry));
    const auto text = fmt::format("{{\"version\":1,\"songs\":[\n{}\n]}}\n", fmt::join(lines, ",\n"));
    return text == before ? core::Result<void>() : core::replace_file(path, text, 0644);
  }

  middleware::Client& client_;
  const std::span<const ExportedFile> songs_;
  const std::filesystem::path folder_;
  std::map<std::string, std::string> covers_;  ///< file names by hash
  std::map<const ExportedFile*, std::string> lyrics_;
};

}  // namespace

core::Task<core::Result<void>> export_sidecars(middleware::Client& client,
                                               std::span<const ExportedFile> songs) {
  if (songs.empty()) co_return core::Result<void>();
  FolderSidecars sidecars(client, songs);
  co_return co_await sidecars.run();
}

}  // namespace kadenza::interface
