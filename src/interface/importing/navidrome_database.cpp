// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/navidrome_database.hpp"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include "core/percent_encoding.hpp"
#include "core/text.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "middleware/client.hpp"

namespace kadenza::interface {
namespace {

constexpr int kDatabaseValueBytesMax = 16 << 20;
constexpr int kDatabaseBusyMs = 5'000;
constexpr std::size_t kNavidromeUsersMax = 10'000;

int deny_passwords(void* /*data*/, int action, const char* /*table*/, const char* column,
                   const char* /*database*/, const char* /*view*/) {
  const bool password =
      action == SQLITE_READ && column != nullptr && core::lower_ascii(column).contains("password");
  return password ? SQLITE_DENY : SQLITE_OK;
}

/// Without a log the file is complete, and `immutable` keeps SQLite from creating one that Navidrome could
/// not write.
std::string database_uri(const std::filesystem::path& file) {
  std::error_code error;
  const auto real = weakly_canonical(absolute(file, error), error).native();
  const bool has_log = std::filesystem::exists(real + "-wal", error);
  return fmt::format("file:{}{}", core::percent_encoded(real), has_log ? "" : "?immutable=1");
}

template <class Read>
auto reading_database(Read read) -> decltype(read()) {
  try {
    return read();
  } catch (const SQLite::Exception& error) {
    return core::fail(core::Errc::kInvalidArgument,
                      trf("The database cannot be read: {}. Stop Navidrome, and copy navidrome.db with its "
                          "navidrome.db-wal into a folder of your own.",
                          error.what()));
  }
}

/// Text, or seconds since 1970.
std::optional<core::WallTime> time_in_column(const SQLite::Column& column) {
  const auto text = column.getString();
  if (const auto time = rules::importing::parse_time(text)) return time;
  if (text.empty() || text.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  return core::WallTime(std::chrono::seconds(rules::importing::parse_count(text, UINT32_MAX)));
}

template <class Number>
Number number_in_column(const SQLite::Column& column, std::int64_t largest) {
  const std::int64_t value = column.getInt64();
  return static_cast<Number>(value > 0 && value <= largest ? value : 0);
}

bool flag_in_column(const SQLite::Column& column) {
  const auto text = core::lower_ascii(column.getString());
  return text == "1" || text == "true";
}

}  // namespace

class NavidromeDatabase::Tables {
 public:
  explicit Tables(const std::filesystem::path& file)
      : database_(database_uri(file), SQLite::OPEN_READONLY | SQLite::OPEN_URI, kDatabaseBusyMs) {
    sqlite3* handle = database_.getHandle();
    // The file may be anybody's: none of the SQL in its schema runs.
    sqlite3_db_config(handle, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    sqlite3_db_config(handle, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
    sqlite3_db_config(handle, SQLITE_DBCONFIG_ENABLE_VIEW, 0, nullptr);
    sqlite3_drop_modules(handle, nullptr);
    sqlite3_limit(handle, SQLITE_LIMIT_LENGTH, kDatabaseValueBytesMax);
    sqlite3_set_authorizer(handle, deny_passwords, nullptr);
    database_.exec("PRAGMA cell_size_check = ON");
    for (auto row = select("library", {"id", "path"}); row.executeStep();)
      roots_.emplace(row.getColumn(0).getString(), row.getColumn(1).getString());
  }

  std::set<std::string, std::less<>> columns_of(std::string_view table) {
    std::set<std::string, std::less<>> columns;
    for (SQLite::Statement row(database_, fmt::format("PRAGMA table_info({})", table)); row.executeStep();)
      columns.insert(row.getColumn(1).getString());
    if (!columns.empty()) columns.insert("rowid");
    return columns;
  }

  /// A column that this version lacks is NULL, and a table that it lacks is empty. With `where`, the rows in
  /// which that column equals the statement's parameter.
  SQLite::Statement select(std::string_view table, std::initializer_list<std::string_view> columns,
                           std::string_view where = {}, std::string_view order = {}) {
    const auto present = columns_of(table);
    const auto name = [&present](std::string_view column) {
      return present.contains(column) ? fmt::format("[{}]", column) : std::string("NULL");
    };
    std::string sql;
    for (const auto column : columns) sql += (sql.empty() ? "SELECT " : ", ") + name(column);
    if (!present.empty()) sql += fmt::format(" FROM [{}]", table);
    sql += where.empty() ? (present.empty() ? " WHERE 0" : "") : fmt::format(" WHERE {} = ?", name(where));
    if (!order.empty()) sql += fmt::format(" ORDER BY CAST({} AS INTEGER)", name(order));
    return {database_, sql};
  }

  SQLite::Statement select_songs(std::string_view where = {}) {
    const bool renamed = columns_of("media_file").contains("mbz_recording_id");  // in June 2023
    const std::string_view recording = renamed ? "mbz_recording_id" : "mbz_track_id";
    return select("media_file",
                  {"title", "artist", "album", "path", "library_id", recording, "track_number", "disc_number",
                   "year", "duration", "size", "created_at", "missing", "album_id"},
                  where);
  }
  static constexpr int kCreatedColumn = 11, kMissingColumn = 12, kAlbumColumn = 13;

  struct AlbumDates {
    core::WallTime album;
    std::optional<core::WallTime> first_song;
  };
  /// By id.
  std::unordered_map<std::string, AlbumDates> album_dates() {
    std::unordered_map<std::string, AlbumDates> dates;
    for (auto row = select("album", {"id", "created_at"}); row.executeStep();) {
      const auto time = time_in_column(row.getColumn(1));
      if (time && *time > core::WallTime()) dates[row.getColumn(0).getString()].album = *time;
    }
    for (auto row = select("media_file", {"album_id", "created_at"}); row.executeStep();) {
      const auto known = dates.find(row.getColumn(0).getString());
      const auto time = time_in_column(row.getColumn(1));
      if (known != dates.end() && time)
        known->second.first_song = std::min(*time, known->second.first_song.value_or(*time));
    }
    return dates;
  }

  /// Of the current row of select_songs().
  rules::importing::Entry song_of(const SQLite::Statement& row) const {
    rules::importing::Entry song;
    song.title = row.getColumn(0).getString();
    song.artist = row.getColumn(1).getString();
    song.album = row.getColumn(2).getString();
    if (song.album == "[Unknown Album]") song.album.clear();
    song.path = row.getColumn(3).getString();
    const auto root = roots_.find(row.getColumn(4).getString());
    if (root != roots_.end() && !song.path.empty())
      song.path = (std::filesystem::path(root->second) / song.path).native();
    song.musicbrainz_recording = row.getColumn(5).getString();
    song.track = number_in_column<std::uint16_t>(row.getColumn(6), UINT16_MAX);
    song.disc = number_in_column<std::uint16_t>(row.getColumn(7), UINT16_MAX);
    song.year = number_in_column<std::uint16_t>(row.getColumn(8), UINT16_MAX);
    if (const double seconds = row.getColumn(9).getDouble(); seconds > 0 && seconds < 1e6)
      song.duration = std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
    song.size = number_in_column<std::uint64_t>(row.getColumn(10), INT64_MAX);
    return song;
  }

  /// The row with this id in `table`, whatever indexes the file has.
  std::optional<std::int64_t> row_of(const std::string& table, const std::string& id) {
    const auto [rows, is_new] = rows_.try_emplace(table);
    if (is_new) {
      for (auto row = select(table, {"id", "rowid"}); row.executeStep();)
        rows->second.emplace(row.getColumn(0).getString(), row.getColumn(1).getInt64());
    }
    const auto found = rows->second.find(id);
    return found == rows->second.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  SQLite::Database database_;
  std::map<std::string, std::string> roots_;  ///< of the libraries, by id
  std::map<std::string, std::unordered_map<std::string, std::int64_t>> rows_;
};

/// Collects one user's data, with only the songs that it refers to.
class NavidromeDatabase::UserReader {
 public:
  UserReader(Tables& tables, const User& user)
      : tables_(tables),
        user_(user.id),
        user_name_(user.name),
        songs_(tables.select_songs("rowid")),
        albums_(tables.select("album", {"name", "album_artist", "max_year"}, "rowid")),
        artists_(tables.select("artist", {"name"}, "rowid")) {}

  core::Result<rules::importing::History> read() {
    history_.source = rules::importing::Source::kNavidrome;
    KADENZA_TRY_VOID(read_annotations());
    KADENZA_TRY_VOID(read_scrobbles());
    KADENZA_TRY_VOID(read_playlists());
    KADENZA_TRY_VOID(read_bookmarks());
    return std::move(history_);
  }

 private:
  /// None if the item is gone, or of another type.
  core::Result<std::optional<rules::importing::EntryIndex>> entry_of(const std::string& table,
                                                                     const std::string& id) {
    auto* row = table == "media_file" ? &songs_
                : table == "album"    ? &albums_
                : table == "artist"   ? &artists_
                                      : nullptr;
    const auto number = row != nullptr ? tables_.row_of(table, id) : std::nullopt;
    if (!number) return std::nullopt;
    if (const auto known = known_.find({row, *number}); known != known_.end()) return known->second;
    row->reset();
    row->bind(1, *number);
    if (!row->executeStep()) return std::nullopt;
    auto entry = row == &songs_ ? tables_.song_of(*row) : rules::importing::Entry();
    if (row == &albums_) {
      entry.kind = core::ItemKind::kAlbum;
      entry.title = row->getColumn(0).getString();
      entry.artist = row->getColumn(1).getString();
      entry.year = number_in_column<std::uint16_t>(row->getColumn(2), UINT16_MAX);
    } else if (row == &artists_) {
      entry.kind = core::ItemKind::kArtist;
      entry.artist = row->getColumn(0).getString();
    }
    KADENZA_TRY(const auto index, history_.add(std::move(entry)));
    known_.emplace(std::pair(row, *number), index);
    return index;
  }

  core::Result<void> read_annotations() {
    auto row = tables_.select(
        "annotation", {"item_type", "item_id", "starred", "starred_at", "rating", "play_count", "play_date"},
        "user_id");
    for (row.bind(1, user_); row.executeStep();) {
      const auto table = row.getColumn(0).getString();
      const bool starred = flag_in_column(row.getColumn(2));
      const auto rating = number_in_column<std::uint8_t>(row.getColumn(4), 5);
      const auto plays =
          table == "media_file" ? number_in_column<std::uint32_t>(row.getColumn(5), INT32_MAX) : 0U;
      if (!starred && rating == 0 && plays == 0) continue;
      KADENZA_TRY(const auto index, entry_of(table, row.getColumn(1).getString()));
      if (!index) continue;
      auto& entry = history_[*index];
      entry.starred = starred;
      entry.starred_at = time_in_column(row.getColumn(3));
      entry.rating = rating;
      entry.play_count = plays;
      entry.last_played = time_in_column(row.getColumn(6));
    }
    return {};
  }

  core::Result<void> read_scrobbles() {
    auto row = tables_.select("scrobbles", {"media_file_id", "submission_time"}, "user_id");
    for (row.bind(1, user_); row.executeStep();) {
      KADENZA_TRY(const auto song, entry_of("media_file", row.getColumn(0).getString()));
      const auto time = time_in_column(row.getColumn(1));
      if (song && time) KADENZA_TRY_VOID(history_.add_play(*song, *time));
    }
    return {};
  }

  core::Result<void> read_playlists() {
    const bool by_id = tables_.columns_of("playlist").contains("owner_id");  // since October 2021
    auto row = tables_.select("playlist", {"id", "name", "comment", "public", "rules", "path"},
                              by_id ? "owner_id" : "owner", "rowid");
    auto track = tables_.select("playlist_tracks", {"media_file_id"}, "playlist_id", "id");
    for (row.bind(1, by_id ? user_ : user_name_); row.executeStep();) {
      rules::importing::SavedPlaylist playlist;
      playlist.key = row.getColumn(0).getString();
      playlist.name = row.getColumn(1).getString();
      playlist.comment = row.getColumn(2).getString();
      if (flag_in_column(row.getColumn(3))) playlist.visibility = core::Visibility::kShared;
      playlist.rules = row.getColumn(4).getString();
      if (playlist.rules == "null" || playlist.rules == "{}") playlist.rules.clear();
      playlist.file = row.getColumn(5).getString();
      track.reset();
      for (track.bind(1, playlist.key); track.executeStep();) {
        KADENZA_TRY(const auto song, entry_of("media_file", track.getColumn(0).getString()));
        if (song) playlist.songs.push_back(*song);
      }
      KADENZA_TRY_VOID(history_.add(std::move(playlist)));
    }
    return {};
  }

  core::Result<void> read_bookmarks() {
    auto row = tables_.select("bookmark", {"item_id", "position", "comment"}, "user_id");
    for (row.bind(1, user_); row.executeStep();) {
      KADENZA_TRY(const auto song, entry_of("media_file", row.getColumn(0).getString()));
      if (!song) continue;
      const std::chrono::milliseconds position(number_in_column<std::int64_t>(row.getColumn(1), UINT32_MAX));
      KADENZA_TRY_VOID(
          history_.add(rules::importing::SavedBookmark{*song, position, row.getColumn(2).getString()}));
    }
    return {};
  }

  Tables& tables_;
  const std::string user_, user_name_;
  SQLite::Statement songs_, albums_, artists_;
  std::map<std::pair<SQLite::Statement*, std::int64_t>, rules::importing::EntryIndex> known_;
  rules::importing::History history_;
};

NavidromeDatabase::~NavidromeDatabase() = default;

core::Result<std::unique_ptr<NavidromeDatabase>> NavidromeDatabase::open(const std::filesystem::path& file) {
  return reading_database([&file]() -> core::Result<std::unique_ptr<NavidromeDatabase>> {
    std::unique_ptr<NavidromeDatabase> opened(new NavidromeDatabase());
    opened->tables_ = std::make_unique<Tables>(file);
    Tables& tables = *opened->tables_;
    if (!tables.columns_of("user").contains("user_name") || tables.columns_of("media_file").empty() ||
        tables.columns_of("annotation").empty()) {
      return core::fail(
          core::Errc::kInvalidArgument,
          tr("This database is not Navidrome's, or its navidrome.db-wal is missing. For another "
             "Subsonic server, give its URL instead."));
    }
    for (auto row = tables.select("user", {"id", "user_name"}); row.executeStep();) {
      if (opened->users_.size() == kNavidromeUsersMax)
        return core::fail(core::Errc::kTooLarge,
                          trf("The database has more than {} users.", kNavidromeUsersMax));
      opened->users_.push_back({row.getColumn(0).getString(), valid_utf8(row.getColumn(1).getString())});
    }
    std::ranges::sort(opened->users_, {}, &User::name);
    return opened;
  });
}

core::Result<rules::importing::History> NavidromeDatabase::library() {
  return reading_database([this]() -> core::Result<rules::importing::History> {
    rules::importing::History history;
    history.source = rules::importing::Source::kNavidrome;
    const auto album_dates = tables_->album_dates();
    for (auto row = tables_->select_songs(); row.executeStep();) {
      if (flag_in_column(row.getColumn(Tables::kMissingColumn))) continue;
      auto song = tables_->song_of(row);
      song.added = time_in_column(row.getColumn(Tables::kCreatedColumn));
      const auto album = album_dates.find(row.getColumn(Tables::kAlbumColumn).getString());
      if (album != album_dates.end() && !song.album.empty()) {
        const auto& [date, first_song] = album->second;
        song.added = rules::importing::date_added_on_server(song.added.value_or(date),
                                                            first_song.value_or(date), date);
      }
      KADENZA_TRY_VOID(history.add(std::move(song)));
    }
    for (auto row = tables_->select("radio", {"name", "stream_url", "home_page_url"}); row.executeStep();) {
      KADENZA_TRY_VOID(history.add(core::RadioStation{
          {}, row.getColumn(0).getString(), row.getColumn(1).getString(), row.getColumn(2).getString()}));
    }
    return history;
  });
}

core::Result<rules::importing::History> NavidromeDatabase::history_of(const User& user) {
  return reading_database([&] { return UserReader(*tables_, user).read(); });
}

}  // namespace kadenza::interface
