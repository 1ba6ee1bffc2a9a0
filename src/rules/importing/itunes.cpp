// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/itunes.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <expat.h>

#include "core/identity.hpp"
#include "core/percent_encoding.hpp"
#include "rules/ingest/m3u.hpp"

namespace kadenza::rules::importing {
namespace {

// Depths of elements: plist > dict > "Tracks" or "Playlists" > record > field > item > its field.
constexpr int kSectionDepth = 3, kRecordDepth = 4, kFieldDepth = 5, kItemFieldDepth = 7, kPlistDepthMax = 32;
constexpr std::size_t kValueBytesMax = 16U << 10U;
/// Without an event: expat holds a tag or comment whole.
constexpr std::size_t kTokenBytesMax = 1U << 20U;

constexpr std::array<std::string_view, 7> kNoMusicFlags{"Podcast",     "Movie",  "TV Show", "Has Video",
                                                        "Music Video", "Master", "Folder"};

/// The fields of one track or playlist.
struct PlistRecord {
  Entry song;
  std::uint64_t id = 0;
  std::string description, album_artist, playlist_id;
  std::vector<std::uint64_t> items;
  std::uint8_t album_rating = 0;
  bool skip = false, rating_computed = false, album_rating_computed = false, album_loved = false;
  bool compilation = false;

  void set(std::string_view key, const std::string& value) {
    const auto number = [&value] { return static_cast<std::uint16_t>(parse_count(value, UINT16_MAX)); };
    const auto stars = [&value] { return static_cast<std::uint8_t>((parse_count(value, 100) + 10) / 20); };
    const bool yes = value == "true";
    if (key == "Track ID") id = parse_count(value, UINT64_MAX);
    if (key == "Name") song.title = value;
    if (key == "Artist") song.artist = value;
    if (key == "Album Artist") album_artist = value;
    if (key == "Album") song.album = value;
    if (key == "Track Number") song.track = number();
    if (key == "Disc Number") song.disc = number();
    if (key == "Year") song.year = number();
    if (key == "Total Time") song.duration = std::chrono::milliseconds(parse_count(value, UINT32_MAX));
    if (key == "Size") song.size = parse_count(value, INT64_MAX);
    if (key == "Location") set_location(value);
    if (key == "Date Added") song.added = parse_time(value);
    if (key == "Play Count") song.play_count = static_cast<std::uint32_t>(parse_count(value, INT32_MAX));
    if (key == "Play Date UTC") song.last_played = parse_time(value);
    if (key == "Rating") song.rating = stars();
    if (key == "Rating Computed") rating_computed = yes;
    if (key == "Album Rating") album_rating = stars();
    if (key == "Album Rating Computed") album_rating_computed = yes;
    if (key == "Compilation") compilation = yes;
    if (key == "Playlist Persistent ID") playlist_id = value;
    if (key == "Description") description = value;
    if (yes && (key == "Loved" || key == "Favorited")) song.starred = true;
    if (yes && (key == "Album Loved" || key == "Album Favorited")) album_loved = true;
    if (yes && std::ranges::contains(kNoMusicFlags, key)) skip = true;
    if (key == "Distinguished Kind" || (key == "Track Type" && value == "URL")) skip = true;
    if (key == "Visible" && !yes) skip = true;
  }

  void set_location(std::string_view url) {
    for (const std::string_view scheme : {"file://localhost", "file://"}) {
      if (!url.starts_with(scheme)) continue;
      song.path = core::percent_decoded(url.substr(scheme.size()));
      return;
    }
  }
};

/// Takes expat's events. After the first error it ignores the rest.
class PlistLibrary {
 public:
  explicit PlistLibrary(History& history) : history_(history) {}

  void note_input(std::size_t bytes) {
    silent_bytes_ += bytes;
    if (silent_bytes_ > kTokenBytesMax) refuse();
  }

  void open() {
    silent_bytes_ = 0;
    text_.clear();
    if (++depth_ > kPlistDepthMax) refuse();
    if (depth_ == kRecordDepth) record_ = {};
  }

  void append(std::string_view text) {
    silent_bytes_ = 0;
    text_ += text.substr(0, kValueBytesMax - text_.size());
  }

  void close(std::string_view element) {
    const int depth = depth_--;
    if (!result_ || refused_) return;
    if (element == "true" || element == "false") text_ = element;
    if (element == "key") {
      (depth == kSectionDepth ? section_ : key_) = text_;
      is_library_ = is_library_ || section_ == "Tracks";
    } else if (depth == kFieldDepth && element != "array" && element != "dict") {
      record_.set(key_, text_);
    } else if (depth == kItemFieldDepth && key_ == "Track ID") {
      record_.items.push_back(parse_count(text_, UINT64_MAX));
      if (++items_ > kReferencesMax) result_ = too_much_history();
    } else if (depth == kRecordDepth && element == "dict" && !record_.skip) {
      if (section_ == "Tracks") result_ = add_track();
      if (section_ == "Playlists") keep_playlist();
      if (playlists_.size() > kListsMax) result_ = too_much_history();
    }
    if (depth == kRecordDepth && element == "key") track_key_ = parse_count(text_, UINT64_MAX);
    text_.clear();
  }

  void refuse() { refused_ = true; }
  bool refused() const { return refused_; }
  const core::Result<void>& result() const { return result_; }

  /// Playlists come last, because programs that sort the keys put them before the tracks.
  core::Result<bool> finish() {
    if (!is_library_) return false;
    for (auto& [playlist, items] : playlists_) {
      for (const auto id : items) {
        if (const auto song = songs_.find(id); song != songs_.end()) playlist.songs.push_back(song->second);
      }
      if (!playlist.songs.empty()) KADENZA_TRY_VOID(history_.add(std::move(playlist)));
    }
    return true;
  }

 private:
  void keep_playlist() {
    SavedPlaylist playlist;
    playlist.name = record_.song.title.substr(0, core::kCommentBytesMax);
    playlist.comment = record_.description.substr(0, core::kCommentBytesMax + 4);
    playlist.key = record_.playlist_id.substr(0, core::kNameBytesMax);
    playlists_.emplace_back(std::move(playlist), std::move(record_.items));
  }

  core::Result<void> add_track() {
    Entry& song = record_.song;
    if (song.artist.empty()) song.artist = record_.album_artist;
    if (record_.rating_computed) song.rating = 0;
    Entry album;
    album.kind = core::ItemKind::kAlbum;
    album.starred = record_.album_loved;
    album.rating = record_.album_rating_computed ? 0 : record_.album_rating;
    if (album.is_annotated() && !song.album.empty()) {
      album.title = song.album;
      album.year = song.year;
      album.artist = record_.compilation ? std::string(core::kVariousArtists) : song.artist;
      if (!record_.album_artist.empty()) album.artist = record_.album_artist;
      if (albums_.insert(std::hash<std::string>()(album.label())).second)
        KADENZA_TRY_VOID(history_.add(std::move(album)));
    }
    KADENZA_TRY(songs_[record_.id != 0 ? record_.id : track_key_], history_.add(std::move(song)));
    return {};
  }

  History& history_;
  core::Result<void> result_;
  int depth_ = 0;
  bool is_library_ = false, refused_ = false;
  std::string text_, section_, key_;
  PlistRecord record_;
  std::uint64_t track_key_ = 0;
  std::size_t items_ = 0, silent_bytes_ = 0;
  std::unordered_map<std::uint64_t, EntryIndex> songs_;
  std::unordered_set<std::size_t> albums_;
  std::vector<std::pair<SavedPlaylist, std::vector<std::uint64_t>>> playlists_;  ///< with their track ids
};

PlistLibrary& plist_of(void* data) {
  return *static_cast<PlistLibrary*>(data);
}

}  // namespace

core::Result<bool> read_itunes(Input& file, History& history) {
  KADENZA_TRY(const auto head, file.head());
  const bool wide = head.substr(0, 4).contains('\0');
  PlistLibrary library(history);
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(
      XML_ParserCreate(wide ? "UTF-16" : nullptr), XML_ParserFree);
  XML_SetUserData(parser.get(), &library);
  XML_SetElementHandler(
      parser.get(), [](void* data, const char*, const char**) { plist_of(data).open(); },
      [](void* data, const char* name) { plist_of(data).close(name); });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int size) {
    plist_of(data).append({text, static_cast<std::size_t>(size)});
  });
  XML_SetStartDoctypeDeclHandler(parser.get(),
                                 [](void* data, const char*, const char*, const char*, int subset) {
                                   if (subset != 0) plist_of(data).refuse();
                                 });

  std::string block;
  do {
    KADENZA_TRY(block, file.next());
    // iTunes copies control characters from tags, although XML forbids them.
    for (char& c : block) {
      if (!wide && static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\r') c = ' ';
    }
    const auto status =
        XML_Parse(parser.get(), block.data(), static_cast<int>(block.size()), block.empty() ? 1 : 0);
    library.note_input(block.size());
    KADENZA_TRY_VOID(library.result());
    if (library.refused())
      return file.damaged(core::message("import_not_a_plist", "it is not a plain property list"));
    if (status != XML_STATUS_OK) {
      return file.damaged(core::message("import_line_problem", "line {}: {}",
                                        XML_GetCurrentLineNumber(parser.get()),
                                        XML_ErrorString(XML_GetErrorCode(parser.get()))));
    }
  } while (!block.empty());
  return library.finish();
}

}  // namespace kadenza::rules::importing
