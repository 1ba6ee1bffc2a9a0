// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/integrity.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <sqlite3.h>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/catalogue/row_writer.hpp"
#include "services/catalogue/rows.hpp"
#include "services/catalogue/schema.hpp"
#include "services/catalogue/song_codec.hpp"

namespace kadenza::services::catalogue {
namespace {

/// Above this (256 MiB), indexes are not compared with their tables: that takes minutes.
constexpr std::int64_t kFullCheckPagesMax = 65'536;

std::set<std::string> columns_of(Connection& connection) {
  std::set<std::string> columns;
  Query query(connection,
              "SELECT t.name || '.' || c.name FROM sqlite_master AS t, pragma_table_info(t.name) AS c "
              "WHERE t.type = 'table'");
  while (query.step()) columns.insert(query.text(0));
  return columns;
}

core::Result<void> check_schema(Connection& connection) {
  Connection model(":memory:", Connection::Mode::kReadWrite, 512);
  KADENZA_TRY_VOID(migrate(model));
  if (std::ranges::includes(columns_of(connection), columns_of(model))) return {};
  return core::fail(core::Errc::kCorrupted, "library.db lacks a table or column");
}

core::Result<void> check_pages(Connection& connection) {
  const bool full = find_integer(connection, "PRAGMA page_count") <= kFullCheckPagesMax;
  Query query(connection, full ? "PRAGMA integrity_check(1)" : "PRAGMA quick_check(1)");
  auto verdict = query.step() ? query.text(0) : std::string();
  if (verdict == "ok") return {};
  std::ranges::replace(verdict, '\n', ' ');
  return core::fail(core::Errc::kCorrupted, "library.db: " + verdict);
}

core::Result<void> check_sums(Connection& connection) {
  for (const auto* rule :
       {"SELECT count(*) = 256 FROM shards WHERE length(sum) = 16",
        // NOLINTNEXTLINE(readability-redundant-parentheses): they show that no comma is missing
        ("SELECT sum(row_count) = (SELECT count(*) FROM songs) + (SELECT count(*) FROM hidden_songs) "
         "FROM shards"),
        "SELECT value = (SELECT count(*) FROM songs) FROM totals WHERE name = 'songs'",
        "SELECT value = (SELECT count(*) FROM albums) FROM totals WHERE name = 'albums'",
        "SELECT value = (SELECT count(*) FROM artists) FROM totals WHERE name = 'artists'"}) {
    if (find_integer(connection, rule) != 1)
      return core::fail(core::Errc::kCorrupted, "the totals in library.db do not match its rows");
  }
  for (Query hidden(connection, "SELECT 0, song FROM hidden_songs"); hidden.step();) {
    KADENZA_TRY_VOID(read_song(hidden));
  }
  for (Query albums(connection, "SELECT " KADENZA_ALBUM_COLUMNS " FROM albums"); albums.step();) {
    KADENZA_TRY_VOID(read_album(albums));
  }
  return {};
}

core::Result<std::vector<core::SongId>> corrupt_rows(const Database& database) {
  return database.read([](Connection& connection) -> core::Result<std::vector<core::SongId>> {
    std::vector<core::SongId> found;
    for (Query rows(connection, "SELECT id, song FROM songs"); rows.step();) {
      if (!decode_song(rows.blob(1))) found.push_back(rows.id<core::SongId>(0));
    }
    return found;
  });
}

}  // namespace

core::Result<void> check_structure(const Database& database, std::stop_token stop) {
  return database.read([&](Connection& connection) -> core::Result<void> {
    const auto clear = [](sqlite3* handle) { sqlite3_progress_handler(handle, 0, nullptr, nullptr); };
    const std::unique_ptr<sqlite3, decltype(clear)> watched(connection.raw().getHandle(), clear);
    const auto stopping = [](void* token) {
      return static_cast<std::stop_token*>(token)->stop_requested() ? 1 : 0;
    };
    sqlite3_progress_handler(watched.get(), 10'000, stopping, &stop);
    KADENZA_TRY_VOID(check_schema(connection));
    KADENZA_TRY_VOID(check_pages(connection));
    return check_sums(connection);
  });
}

core::Result<RowRepairs> repair_rows(Database& database, const SongSource& backup) {
  KADENZA_TRY(const auto corrupt, corrupt_rows(database));
  RowRepairs repairs;
  if (corrupt.empty()) return repairs;
  const auto written = database.write([&](Transaction& transaction) -> core::Result<void> {
    RowWriter writer(transaction.connection());
    for (const auto& id : corrupt) {
      if (find_song(transaction.connection(), id)) continue;  // a merge has repaired it meanwhile
      const auto record = RecordStore(database).get(transaction, id);
      bool repaired = false;
      for (const auto& song :
           {record && *record ? std::optional((*record)->song) : std::nullopt, backup(id)}) {
        if (repaired || !song) continue;
        KADENZA_TRY(repaired, writer.repair(*song));
      }
      if (!repaired) KADENZA_TRY_VOID(writer.invalidate(id));
      ++(repaired ? repairs.repaired : repairs.unrepaired);
    }
    return writer.finish();
  });
  if (!written) return std::unexpected(written.error());
  return repairs;
}

}  // namespace kadenza::services::catalogue
