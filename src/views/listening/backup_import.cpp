// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/identity.hpp"
#include "core/ingest/encoding.hpp"
#include "views/listening/backup.hpp"

namespace kadenza::views::listening {
namespace {

using core::ItemKind;
using core::ItemRef;
using core::Result;
using core::SongId;
using core::Task;

constexpr std::size_t kBackupBytesMax = 64U << 20U;
constexpr std::size_t kMatchBatch = 500;
/// Written under one deadline.
constexpr std::size_t kPlaysPerStep = 10'000;

struct SavedItem {
  core::Mark mark;
  core::Digest by_name;  ///< its id in a library that got it under its corrected names
  std::string label;
  std::vector<core::WallTime> plays;
};

struct Backup {
  std::vector<SavedItem> items;
  std::vector<core::PlaylistEdit> playlists;  ///< with their songs in `add`
  std::vector<core::Bookmark> bookmarks;
  core::PlayQueue queue;
  std::vector<core::RadioStation> stations;
};

SavedItem parse_item(JsonInput& input, const boost::json::object& object, ItemKind kind) {
  SavedItem item;
  item.mark.item = {kind, input.id<core::Digest>(object, "id")};
  item.mark.time = input.time(JsonInput::member(object, "starred"), "starred");
  if (item.mark.time) item.mark.starred = true;
  if (const auto rating = input.number(object, "rating", 5).value_or(0); rating > 0)
    item.mark.rating = static_cast<std::uint8_t>(rating);
  const auto title = input.text(object, "title").value_or("");
  const auto artist = input.text(object, "artist").value_or("");
  item.label = artist.empty() ? item.mark.item.id.text() : artist + (title.empty() ? "" : " - " + title);
  if (kind == ItemKind::kAlbum) item.by_name = {core::album_id(artist, title).bytes};
  if (kind == ItemKind::kArtist) item.by_name = {core::artist_id(artist).bytes};
  if (kind != ItemKind::kSong) return item;
  item.by_name = {core::song_id(title, artist, input.text(object, "album").value_or("")).bytes};
  for (const auto& play : input.list(object, "plays")) {
    if (const auto time = input.time(&play, "plays")) item.plays.push_back(*time);
  }
  return item;
}

Result<Backup> parse_backup(std::string_view bytes) {
  const auto parsed = parse_json_object(core::ingest::unify_text_file(bytes));
  JsonInput input;
  if (!parsed || input.text(*parsed, "format") != kBackupFormat) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message(
            "incomplete_personal_export",
            "This is not a complete export of personal data. Import the personal-data.json of an export."));
  }
  const auto& file = *parsed;
  if (input.number(file, "version", UINT32_MAX) > kBackupVersion)
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("export_too_new", "A newer Kadenza wrote this file. Upgrade this node first."));
  Backup backup;
  for (const auto kind : {ItemKind::kSong, ItemKind::kAlbum, ItemKind::kArtist}) {
    for (const auto* item : input.objects(file, std::string(to_string(kind)) + "s"))
      backup.items.push_back(parse_item(input, *item, kind));
  }
  for (const auto* saved : input.objects(file, "playlists")) {
    auto& playlist = backup.playlists.emplace_back();
    playlist.name = input.text(*saved, "name");
    playlist.comment = input.text(*saved, "comment");
    KADENZA_TRY(playlist.visibility, parse_visibility(input.text(*saved, "visibility").value_or("private")));
    playlist.add = input.song_ids(*saved, "songs");
  }
  for (const auto* saved : input.objects(file, "bookmarks")) {
    backup.bookmarks.push_back({input.id<SongId>(*saved, "song"),
                                input.duration(*saved, "position_ms"),
                                input.text(*saved, "comment").value_or(""),
                                {},
                                {}});
  }
  if (const auto* queue = JsonInput::member(file, "queue"); queue != nullptr && queue->is_object()) {
    backup.queue.songs = input.song_ids(queue->get_object(), "songs");
    backup.queue.current = input.number(queue->get_object(), "current", UINT32_MAX).value_or(0);
    backup.queue.position = input.duration(queue->get_object(), "position_ms");
  }
  for (const auto* saved : input.objects(file, "radio_stations")) {
    backup.stations.push_back({{},
                               input.text(*saved, "name").value_or(""),
                               input.text(*saved, "stream_url").value_or(""),
                               input.text(*saved, "homepage_url").value_or("")});
  }
  KADENZA_TRY_VOID(input.result());
  return backup;
}

/// One import. What the user has already wins over the file.
class Importer {
 public:
  Importer(Environment& environment, core::Principal who, Backup backup)
      : environment_(environment),
        listeners_(*environment.listeners),
        who_(std::move(who)),
        backup_(std::move(backup)) {}

  Reply run() {
    for (std::size_t first = 0; first < backup_.items.size(); first += kMatchBatch) {
      KADENZA_CO_TRY_VOID(co_await match_items(first, std::min(first + kMatchBatch, backup_.items.size())));
    }
    KADENZA_CO_TRY_VOID(co_await import_annotations());
    KADENZA_CO_TRY_VOID(co_await import_playlists());
    KADENZA_CO_TRY_VOID(co_await import_positions());
    if (who_.role == core::Role::kAdmin) KADENZA_CO_TRY_VOID(co_await import_stations());
    JsonWriter json;
    json.begin_object().member("playlists", playlists_).member("stars", stars_).member("ratings", ratings_);
    json.member("plays", plays_).member("bookmarks", bookmarks_).member("radio_stations", stations_);
    json.key("unmatched").begin_array();
    for (const auto& label : unmatched_) json.value(label);
    co_return json_response(json.end_array().end_object().take());
  }

 private:
  core::Deadline deadline() const { return step_deadline(environment_); }

  /// `found` has two entries per item: by id, then by name.
  template <class T>
  void note_match(const SavedItem& item, const std::vector<std::optional<T>>& found, std::size_t& next) {
    const auto& match = found[next] ? found[next] : found[next + 1];
    next += 2;
    if (match) {
      matches_.emplace(item.mark.item, ItemRef::of(match->id));
    } else {
      unmatched_.push_back(item.label);
    }
  }

  Task<Result<void>> match_items(std::size_t first, std::size_t end) {
    const auto items = std::span(backup_.items).subspan(first, end - first);
    core::LookupRequest lookup;
    for (const auto& item : items) {
      for (const auto& id : {item.mark.item.id, item.by_name}) {
        if (item.mark.item.kind == ItemKind::kSong) lookup.songs.push_back({id.bytes});
        if (item.mark.item.kind == ItemKind::kAlbum) lookup.albums.push_back({id.bytes});
        if (item.mark.item.kind == ItemKind::kArtist) lookup.artists.push_back({id.bytes});
      }
    }
    KADENZA_CO_TRY(const auto found, co_await environment_.library.lookup(std::move(lookup), deadline()));
    std::map<ItemKind, std::size_t> next;
    for (const auto& item : items) {
      const auto kind = item.mark.item.kind;
      if (kind == ItemKind::kSong) note_match(item, found.songs, next[kind]);
      if (kind == ItemKind::kAlbum) note_match(item, found.albums, next[kind]);
      if (kind == ItemKind::kArtist) note_match(item, found.artists, next[kind]);
    }
    co_return Result<void>();
  }

  std::optional<SongId> match_of(const SongId& song) const {
    const auto found = matches_.find(ItemRef::of(song));
    return found == matches_.end() ? std::nullopt : std::optional(SongId{found->second.id.bytes});
  }

  Task<Result<void>> import_annotations() {
    KADENZA_CO_TRY(const auto mine, co_await listeners_.current_annotations(who_, true, deadline()));
    const auto history = mine->history(0, SIZE_MAX);
    std::set<core::Play> known(history.begin(), history.end());
    std::vector<core::Mark> marks;
    std::vector<core::Play> plays;
    for (const auto& item : backup_.items) {
      const auto match = matches_.find(item.mark.item);
      if (match == matches_.end()) continue;
      auto mark = item.mark;
      mark.item = match->second;
      if (mine->of(mark.item).starred) mark.starred.reset();
      if (mine->of(mark.item).rating > 0) mark.rating.reset();
      stars_ += mark.starred.has_value() ? 1U : 0U;
      ratings_ += mark.rating.has_value() ? 1U : 0U;
      if (mark.starred.has_value() || mark.rating.has_value()) marks.push_back(mark);
      for (const auto time : item.plays) {
        const core::Play play{{mark.item.id.bytes}, time};
        if (known.insert(play).second) plays.push_back(play);
      }
    }
    KADENZA_CO_TRY_VOID(co_await listeners_.mark(who_, std::move(marks), deadline()));
    plays_ = plays.size();
    std::ranges::sort(plays, {}, &core::Play::time);
    for (std::size_t first = 0; first < plays.size(); first += kPlaysPerStep) {
      const auto some = std::span(plays).subspan(first, std::min(kPlaysPerStep, plays.size() - first));
      std::vector<core::Play> step(some.begin(), some.end());
      KADENZA_CO_TRY_VOID(co_await listeners_.add_plays(who_, std::move(step), deadline()));
    }
    co_return Result<void>();
  }

  Task<Result<void>> import_playlists() {
    KADENZA_CO_TRY(auto existing, co_await listeners_.playlists(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete(who_));
    std::erase_if(existing, [](const auto& info) { return !info.owned; });
    // Playlists of one name were created in the order of the file.
    std::ranges::stable_sort(existing, {}, &core::PlaylistInfo::created);
    for (auto& saved : backup_.playlists) {
      std::vector<SongId> songs;
      for (const auto& song : saved.add) {
        if (const auto match = match_of(song)) songs.push_back(*match);
      }
      saved.add = std::move(songs);
      const auto same = std::ranges::find(existing, saved.name.value_or(""), &core::PlaylistInfo::name);
      if (same == existing.end()) {
        KADENZA_CO_TRY_VOID(co_await listeners_.create_playlist(who_, saved, deadline()));
        ++playlists_;
      } else {
        KADENZA_CO_TRY_VOID(co_await complete_playlist(same->id, saved.add));
        existing.erase(same);
      }
    }
    co_return Result<void>();
  }

  /// If the playlist lacks some of `songs`, it gets them in their order, followed by its other songs.
  Task<Result<void>> complete_playlist(core::PlaylistId id, std::vector<SongId> songs) {
    KADENZA_CO_TRY(const auto playlist, co_await listeners_.playlist(who_, id, deadline()));
    KADENZA_CO_TRY_VOID(require_complete(who_));
    std::multiset<SongId> missing(songs.begin(), songs.end());
    for (const auto& entry : playlist.entries) {
      if (missing.extract(entry.song.id).empty()) songs.push_back(entry.song.id);
    }
    if (missing.empty()) co_return Result<void>();
    core::PlaylistEdit edit;
    edit.replace = std::move(songs);
    KADENZA_CO_TRY_VOID(co_await listeners_.edit_playlist(who_, id, std::move(edit), deadline()));
    ++playlists_;
    co_return Result<void>();
  }

  Task<Result<void>> import_positions() {
    KADENZA_CO_TRY(const auto existing, co_await listeners_.bookmarks(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete(who_));
    std::vector<core::Bookmark> bookmarks;
    for (auto& bookmark : backup_.bookmarks) {
      const auto match = match_of(bookmark.song);
      if (!match || std::ranges::find(existing, *match, &core::Bookmark::song) != existing.end()) continue;
      bookmark.song = *match;
      bookmarks.push_back(std::move(bookmark));
    }
    bookmarks_ = bookmarks.size();
    if (bookmarks_ > 0)
      KADENZA_CO_TRY_VOID(co_await listeners_.save_bookmarks(who_, std::move(bookmarks), deadline()));
    KADENZA_CO_TRY(const auto queue, co_await listeners_.queue(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete(who_));
    if (!queue.songs.empty() || backup_.queue.songs.empty()) co_return Result<void>();
    for (auto& song : backup_.queue.songs) song = match_of(song).value_or(song);
    co_return co_await listeners_.save_queue(who_, backup_.queue, deadline());
  }

  Task<Result<void>> import_stations() {
    KADENZA_CO_TRY(const auto existing, co_await listeners_.radio_stations(deadline()));
    for (const auto& station : backup_.stations) {
      if (std::ranges::find(existing, station.stream_url, &core::RadioStation::stream_url) != existing.end())
        continue;
      KADENZA_CO_TRY_VOID(co_await listeners_.save_radio_station(who_, station, deadline()));
      ++stations_;
    }
    co_return Result<void>();
  }

  Environment& environment_;
  core::Listeners& listeners_;
  const core::Principal who_;
  Backup backup_;
  std::map<ItemRef, ItemRef> matches_;  ///< from the file's ids to the library's
  std::vector<std::string> unmatched_;
  // What was added:
  std::size_t playlists_ = 0, stars_ = 0, ratings_ = 0, plays_ = 0, bookmarks_ = 0, stations_ = 0;
};

}  // namespace

Reply import_backup(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto body, co_await read_body(environment, request, kBackupBytesMax));
  KADENZA_CO_TRY(auto backup, parse_backup(std::exchange(body.bytes, {})));
  Importer importer(environment, caller(request), std::move(backup));
  co_return co_await importer.run();
}

}  // namespace kadenza::views::listening
