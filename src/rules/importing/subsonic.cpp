// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/subsonic.hpp"

#include <algorithm>

#include <boost/json/serialize.hpp>

#include "core/identity.hpp"
#include "core/json_input.hpp"

namespace kadenza::rules::importing {
namespace {

using Objects = std::vector<const boost::json::object*>;

/// Older servers write a list of one as that object.
Objects children(const boost::json::object& parent, std::string_view name) {
  const auto* value = core::JsonInput::member(parent, name);
  if (value != nullptr && value->is_object()) return {&value->get_object()};
  return core::JsonInput().objects(parent, name);
}

Objects grandchildren(const boost::json::object& response, std::string_view parent, std::string_view name) {
  const auto parents = children(response, parent);
  return parents.empty() ? Objects() : children(*parents.front(), name);
}

/// They also write a title such as "1979", and ids, as numbers.
std::string attribute(const boost::json::object& object, std::string_view name) {
  const auto* value = core::JsonInput::member(object, name);
  if (value == nullptr || value->is_structured()) return {};
  return value->is_string() ? std::string(value->get_string()) : boost::json::serialize(*value);
}

Entry subsonic_entry(core::ItemKind kind, const boost::json::object& item) {
  const auto number = [&item](std::string_view name, std::uint64_t largest) {
    return parse_count(attribute(item, name), largest);
  };
  Entry entry;
  entry.kind = kind;
  entry.artist = attribute(item, kind == core::ItemKind::kArtist ? "name" : "artist");
  entry.starred_at = parse_time(attribute(item, "starred"));
  entry.starred = entry.starred_at.has_value();
  entry.rating = static_cast<std::uint8_t>(number("userRating", 5));
  entry.year = static_cast<std::uint16_t>(number("year", UINT16_MAX));
  entry.added = parse_time(attribute(item, "created"));
  if (kind == core::ItemKind::kAlbum) entry.title = attribute(item, "name");
  for (const std::string_view name : {"album", "title"}) {  // of a folder
    if (kind == core::ItemKind::kAlbum && entry.title.empty()) entry.title = attribute(item, name);
  }
  if (kind != core::ItemKind::kSong) return entry;
  entry.title = attribute(item, "title");
  entry.album = attribute(item, "album");
  entry.path = attribute(item, "path");
  entry.musicbrainz_recording = attribute(item, "musicBrainzId");
  entry.track = static_cast<std::uint16_t>(number("track", UINT16_MAX));
  entry.disc = static_cast<std::uint16_t>(number("discNumber", UINT16_MAX));
  entry.duration = std::chrono::seconds(number("duration", UINT32_MAX / 1000));
  entry.size = number("size", INT64_MAX);
  entry.play_count = static_cast<std::uint32_t>(number("playCount", INT32_MAX));
  entry.last_played = parse_time(attribute(item, "played"));
  return entry;
}

}  // namespace

core::Result<EntryIndex> SubsonicReader::add(core::ItemKind kind, const boost::json::object& item,
                                             std::string_view list) {
  auto entry = subsonic_entry(kind, item);
  entry.starred = entry.starred || list.starts_with("starred");
  auto key = std::pair(kind, attribute(item, "id").substr(0, core::kNameBytesMax));
  // getStarred lists albums and artists as folders, which Airsonic numbers separately.
  if (list == "starred" && kind != core::ItemKind::kSong) key.second += " folder";
  if (const auto found = known_.find(key); found != known_.end()) {
    Entry& known = history_[found->second];
    known.starred = known.starred || entry.starred;
    if (!known.starred_at) known.starred_at = entry.starred_at;
    if (known.rating == 0) known.rating = entry.rating;
    return found->second;
  }
  KADENZA_TRY(const auto index, history_.add(std::move(entry)));
  const auto album = known_.find(std::pair(core::ItemKind::kAlbum, attribute(item, "albumId")));
  if (kind == core::ItemKind::kSong && album != known_.end()) album_songs_[album->second].push_back(index);
  ++counts_[kind];
  if (!key.second.empty()) known_.emplace(std::move(key), index);
  return index;
}

core::Result<void> SubsonicReader::read_playlist(const boost::json::object& saved) {
  SavedPlaylist playlist;
  playlist.name = attribute(saved, "name");
  playlist.key = attribute(saved, "id") + ' ' + server_;
  playlist.comment = attribute(saved, "comment");
  constexpr std::string_view kFromFile = "Auto-imported from '";  // Navidrome's
  if (playlist.comment.starts_with(kFromFile) && playlist.comment.ends_with('\''))
    playlist.file = playlist.comment.substr(kFromFile.size(), playlist.comment.size() - kFromFile.size() - 1);
  if (attribute(saved, "public") == "true") playlist.visibility = core::Visibility::kShared;
  for (const auto* song : children(saved, "entry")) {
    KADENZA_TRY(playlist.songs.emplace_back(), add(core::ItemKind::kSong, *song));
  }
  return history_.add(std::move(playlist));
}

core::Result<void> SubsonicReader::read(const boost::json::object& response) {
  const auto type = core::normalise(attribute(response, "type"));
  counts_all_users_ = type.empty() || type.starts_with("airsonic");
  using List = std::pair<std::string_view, core::ItemKind>;
  for (const std::string_view parent : {"searchResult3", "albumList2", "album", "starred", "starred2"}) {
    for (const auto& [name, kind] :
         {List{"song", core::ItemKind::kSong}, List{"album", core::ItemKind::kAlbum},
          List{"artist", core::ItemKind::kArtist}}) {
      for (const auto* item : grandchildren(response, parent, name)) {
        if (attribute(*item, "isVideo") != "true") KADENZA_TRY_VOID(add(kind, *item, parent));
      }
    }
  }
  for (const auto* playlist : children(response, "playlist")) KADENZA_TRY_VOID(read_playlist(*playlist));
  for (const auto* saved : grandchildren(response, "bookmarks", "bookmark")) {
    for (const auto* song : children(*saved, "entry")) {
      KADENZA_TRY(const auto index, add(core::ItemKind::kSong, *song));
      const std::chrono::milliseconds position(parse_count(attribute(*saved, "position"), UINT32_MAX));
      KADENZA_TRY_VOID(history_.add(SavedBookmark{index, position, attribute(*saved, "comment")}));
    }
  }
  for (const auto* saved : grandchildren(response, "internetRadioStations", "internetRadioStation")) {
    KADENZA_TRY_VOID(history_.add(core::RadioStation{
        {}, attribute(*saved, "name"), attribute(*saved, "streamUrl"), attribute(*saved, "homePageUrl")}));
  }
  return {};
}

void SubsonicReader::finish(bool server_play_counts) {
  for (const auto& [album, songs] : album_songs_) {
    const auto date = history_[album].added.value_or(core::WallTime());
    if (date <= core::WallTime()) continue;
    auto first = core::WallTime::max();
    for (const EntryIndex song : songs) first = std::min(first, history_[song].added.value_or(date));
    for (const EntryIndex song : songs) {
      const auto created = history_[song].added.value_or(date);
      history_[song].added = std::min(created, date_added_on_server(created, first, date));
    }
  }
  if (!counts_all_users_ || server_play_counts) return;
  bool any = false;
  for (EntryIndex index = 0; index < history_.entries().size(); ++index)
    any = std::exchange(history_[index].play_count, 0) > 0 || any;
  if (!any) return;
  history_.skipped.push_back({core::message("import_part_counts", "Play counts"),
                              core::message("import_counts_of_server",
                                            "This server counts the plays of all its users together. To take "
                                            "them as yours, add --server-play-counts.")});
}

std::vector<std::string> SubsonicReader::album_ids() const {
  std::vector<std::string> ids;
  for (const auto& [key, index] : known_) {
    if (key.first == core::ItemKind::kAlbum) ids.push_back(key.second);
  }
  return ids;
}

std::vector<std::string> SubsonicReader::playlist_ids(const boost::json::object& response,
                                                      std::string_view user) {
  std::vector<std::string> ids;
  for (const auto* playlist : grandchildren(response, "playlists", "playlist")) {
    const auto owner = attribute(*playlist, "owner");
    if (owner.empty() || core::normalise(owner) == core::normalise(user))
      ids.push_back(attribute(*playlist, "id"));
  }
  return ids;
}

}  // namespace kadenza::rules::importing
