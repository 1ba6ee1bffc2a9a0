// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/covers.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "core/text.hpp"
#include "rules/ingest/albums.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/pattern.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

/// Better ones first.
enum class CoverRank : std::uint8_t {
  kSong,
  usual_pattern,
  front_pattern,
  kAlbum,
  thumbnail_pattern,
  kUnnamed,
  kNoCover
};

struct Picture {
  std::size_t file;
  std::string_view folder, album_folder;
  std::string stem;
  CoverRank rank;
};

CoverRank rank_of(const std::string& stem) {
  static const NamePattern usual_pattern(
      u"cover|folder|front|album|albumart|artwork|portada|car[aá]tula|capa|pochette");
  static const NamePattern other_side_pattern(
      u"(?:.*\\P{L})?(?:back(?:cover)?|rear|inlay|inside|inner|tray|booklet|spine|obi|artist|band|logo|"
      u"fanart|"
      u"banner|backdrop|trasera|contraportada|spectrum|spectrogram)(?:\\P{L}.*)?|(?:cd|dis[ck])(?:art)?\\P{L}"
      u"*");
  static const NamePattern front_pattern(
      u"(?:.*\\P{L})?(?:front(?:al|cover)?|cover(?:art)?|folder|portada)(?:\\P{L}.*)?|albumart.*large");
  static const NamePattern thumbnail_pattern(u"albumart.*|thumb(?:nail)?");
  if (usual_pattern.match(stem)) return CoverRank::usual_pattern;
  if (other_side_pattern.match(stem)) return CoverRank::kNoCover;
  if (front_pattern.match(stem)) return CoverRank::front_pattern;
  return thumbnail_pattern.match(stem) ? CoverRank::thumbnail_pattern : CoverRank::kUnnamed;
}

/// Whether the folder is a disc although its name has no number, such as "Early Years" in "The Box".
bool is_disc_folder(std::string_view folder, const PlannedSong& song) {
  const core::Tags& tags = song.tags;
  if (folder != song.album_folder) return true;
  if (tags.disc == 0 || is_named_after(folder, tags.album)) return false;
  return is_named_after(folder_of(folder), tags.album) ||
         (std::max(tags.disc, tags.disc_total) > 1 &&
          !is_named_after(folder_of(folder), tags.listed_artist()));
}

/// A picture outside the album's folder counts only in a folder that is named after the artist. Names in
/// other scripts are often transliterated there, so for them the parent folder is enough.
bool shows_artist(std::string_view folder, const PlannedSong& song) {
  const auto artist = song.tags.listed_artist();
  if (folder == song.album_folder) return true;
  if (!folder.empty() && !song.album_folder.starts_with(fmt::format("{}/", folder))) return false;
  const bool is_ascii = std::ranges::all_of(artist, [](unsigned char c) { return c < 0x80; });
  return is_named_after(folder, artist) || is_named_after(artist, name_of(folder)) ||
         (!is_ascii && folder == folder_of(song.album_folder));
}

/// Whether a "folder.jpg" in `folder` shows the artist. Elsewhere it is a cover, so the name must be exact.
bool is_artists_own_folder(std::string_view folder, const PlannedSong& song) {
  const core::Tags& tags = song.tags;
  if (!song.album_folder.starts_with(fmt::format("{}/", folder))) return false;
  const auto name = core::fold_name(name_of(folder));
  const bool is_self_titled_album =
      name == core::fold_name(tags.album) && !is_named_after(song.album_folder, tags.album);
  return name == core::fold_name(tags.listed_artist()) && !is_self_titled_album;
}

/// By folder, inner ones first.
using PicturesByFolder = std::multimap<std::string_view, std::size_t, std::greater<>>;

PicturesByFolder pictures_named(const Folder& folder, const std::set<std::string>& stems) {
  PicturesByFolder pictures;
  for (std::size_t i = 0; i < folder.files.size(); ++i) {
    const FolderFile& file = folder.files[i];
    if (role_of(file.path) == FileRole::kPicture && stems.contains(core::lower_ascii(stem_of(file.path))) &&
        file.size > 0 && file.size <= kFolderCoverBytesMax)
      pictures.emplace(album_folder_of(file.path), i);
  }
  return pictures;
}

class CoverChooser {
 public:
  CoverChooser(const Folder& folder, FolderPlan& plan) : folder_(folder), plan_(plan) {
    for (std::size_t i = 0; i < folder.files.size(); ++i) add_picture(i);
    for (const PlannedSong& song : plan.songs) {
      const auto place = folder_of(folder.files[song.file].path);
      song_folders_[place] += 1;
      album_songs_[{place, core::normalise(song.tags.album)}] += 1;
    }
  }

  std::optional<std::size_t> choose(const PlannedSong& song) const {
    if (pictures_.empty()) return std::nullopt;
    const std::string& path = folder_.files[song.file].path;
    const auto place = folder_of(path), album_folder = album_folder_of(path);
    const auto album = core::normalise(song.tags.album), stem = core::normalise(stem_of(path));
    // In a folder of many albums, a picture without an album's name belongs to none of them.
    const bool owns_folder = album_songs_.at({place, album}) * 2 >= song_folders_.at(place);
    const bool in_disc_folder = is_disc_folder(album_folder, song);
    std::optional<std::tuple<CoverRank, bool, bool, std::string_view, std::size_t>> best;
    for (const Picture& picture : pictures_) {
      const bool beside = picture.folder == place;
      const bool shared = picture.album_folder == album_folder &&
                          (picture.folder == album_folder || !song_folders_.contains(picture.folder));
      const bool above = in_disc_folder && picture.album_folder == folder_of(album_folder);
      if (!beside && !shared && !above) continue;
      auto rank = owns_folder ? picture.rank : CoverRank::kNoCover;
      const bool names_album =
          !album.empty() && (picture.stem == album || picture.stem.ends_with(" - " + album));
      if (names_album) rank = std::min(rank, CoverRank::kAlbum);
      if (beside && picture.stem == stem) rank = CoverRank::kSong;
      if (rank == CoverRank::kUnnamed &&
          (folder_.partial || album.empty() || unnamed_.at(picture.album_folder) > 1))
        continue;
      if (rank == CoverRank::kNoCover) continue;
      const std::tuple candidate(rank, !beside, picture.folder != album_folder,
                                 std::string_view(picture.stem), picture.file);
      if (!best || candidate < *best) best = candidate;
    }
    return best ? std::optional(std::get<std::size_t>(*best)) : std::nullopt;
  }

 private:
  void add_picture(std::size_t index) {
    const FolderFile& file = folder_.files[index];
    if (role_of(file.path) != FileRole::kPicture || file.size == 0) return;
    auto stem = core::normalise(stem_of(file.path));
    const auto rank = rank_of(stem);
    if (file.size > kFolderCoverBytesMax) {
      plan_.warnings.emplace_back(
          index,
          core::message("cover_file_too_large", "the image is larger than {} MiB and is not used as a cover",
                        kFolderCoverBytesMax >> 20U));
      return;
    }
    unnamed_[album_folder_of(file.path)] += rank == CoverRank::kUnnamed ? 1U : 0U;
    pictures_.push_back({index, folder_of(file.path), album_folder_of(file.path), std::move(stem), rank});
  }

  const Folder& folder_;
  FolderPlan& plan_;
  std::vector<Picture> pictures_;
  std::map<std::string_view, std::size_t> unnamed_;  ///< by album folder
  std::map<std::string_view, std::size_t> song_folders_;
  std::map<std::pair<std::string_view, std::string>, std::size_t> album_songs_;
};

}  // namespace

void choose_covers(const Folder& folder, FolderPlan& plan) {
  const CoverChooser chooser(folder, plan);
  for (PlannedSong& song : plan.songs) {
    if (song.from_manifest || (folder.files[song.file].facts.has_cover && !song.cut)) continue;
    song.cover = chooser.choose(song);
    if (song.cover) plan.used.insert(*song.cover);
  }
}

void choose_artist_pictures(const Folder& folder, FolderPlan& plan) {
  const auto pictures = pictures_named(folder, {"artist", "artista"});
  const auto folder_pictures = pictures_named(folder, {"folder"});
  std::map<std::string_view, std::set<std::string_view>> artists;  // by album folder
  for (const PlannedSong& song : plan.songs) artists[song.album_folder].insert(song.tags.listed_artist());
  std::set<std::pair<std::string_view, std::string_view>> albums;
  for (PlannedSong& song : plan.songs) {
    const auto artist = song.tags.listed_artist();
    if (song.error || song.expected_error || artist == core::kVariousArtists) continue;
    auto picture = std::ranges::find_if(pictures, [&](const auto& some) {
      return shows_artist(some.first, song) &&
             (artists[song.album_folder].size() == 1 || is_named_after(some.first, artist));
    });
    if (picture == pictures.end()) {
      picture = std::ranges::find_if(folder_pictures, [&](const auto& some) {
        return some.second != song.cover && is_artists_own_folder(some.first, song);
      });
      if (picture == folder_pictures.end()) continue;
    }
    if (!albums.emplace(artist, song.tags.album).second) continue;
    song.artist_picture = picture->second;
    plan.used.insert(picture->second);
  }
}

}  // namespace kadenza::rules::ingest
