// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/sound_store.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>

#include <fmt/format.h>

#include "services/catalogue/connection.hpp"

namespace kadenza::services::library {
namespace {

constexpr const char* kSoundSchema = R"(
  BEGIN;
  CREATE TABLE IF NOT EXISTS vectors(entry INTEGER PRIMARY KEY AUTOINCREMENT, key INTEGER NOT NULL UNIQUE, vector BLOB);
  CREATE TABLE IF NOT EXISTS cursors(peer BLOB PRIMARY KEY, log INTEGER NOT NULL, entry INTEGER NOT NULL) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS log AS SELECT random() AS id;
  COMMIT;)";

SoundStore::Cursor sound_cursor(catalogue::Query& query) {
  if (!query.step()) return {};
  return {static_cast<std::uint64_t>(query.integer(0)), static_cast<std::uint64_t>(query.integer(1))};
}

core::SoundVector sound_column(const catalogue::Query& query, int column) {
  const auto bytes = query.blob(column);
  return bytes.size() == core::kSoundBytes ? core::SoundVector(bytes.begin(), bytes.end())
                                           : core::SoundVector();
}

}  // namespace

SoundStore::SoundStore(const std::filesystem::path& directory)
    : database_(directory / fmt::format("sound-{}.db", core::kSoundVersion), kSoundSchema) {}

std::optional<core::SoundVector> SoundStore::find(core::SoundKey key) {
  return std::move(find_all({key}).front());
}

std::vector<std::optional<core::SoundVector>> SoundStore::find_all(const std::vector<core::SoundKey>& keys) {
  std::vector<std::optional<core::SoundVector>> vectors(keys.size());
  database_.with_connection([&](catalogue::Connection& connection) {
    connection.raw().exec("BEGIN");
    for (std::size_t i = 0; i < keys.size(); ++i) {
      catalogue::Query query(connection, "SELECT vector FROM vectors WHERE key = ?1", keys[i]);
      if (query.step()) vectors[i] = sound_column(query, 0);
    }
    connection.raw().exec("COMMIT");
  });
  return vectors;
}

void SoundStore::insert(catalogue::Connection& connection, const Row& row) {
  if (!row.vector.empty() && row.vector.size() != core::kSoundBytes) return;
  catalogue::Query(connection,
                   "REPLACE INTO vectors SELECT NULL, ?1, ?2 WHERE NOT EXISTS (SELECT 1 FROM vectors WHERE "
                   "key = ?1 AND ifnull(length(vector), 0) >= ?3)",
                   row.key, std::span(row.vector), std::uint64_t{row.vector.size()})
      .run();
  if (connection.raw().getChanges() > 0) request_exchange();
}

bool SoundStore::put(const Row& row) {
  return database_.with_connection([&](catalogue::Connection& connection) { insert(connection, row); });
}

SoundStore::Cursor SoundStore::end() {
  Cursor cursor;
  database_.with_connection([&](catalogue::Connection& connection) {
    catalogue::Query query(connection, "SELECT id, (SELECT max(entry) FROM vectors) FROM log");
    cursor = sound_cursor(query);
  });
  return cursor;
}

SoundStore::Page SoundStore::read(Cursor after) {
  const auto last = end();
  Page page{{}, {last.log, after.log == last.log && after.row <= last.row ? after.row : 0}};
  database_.with_connection([&](catalogue::Connection& connection) {
    catalogue::Query query(
        connection, "SELECT entry, key, vector FROM vectors WHERE entry > ?1 ORDER BY entry", page.next.row);
    while (page.rows.size() < kPageRows && query.step()) {
      page.next.row = static_cast<std::uint64_t>(query.integer(0));
      page.rows.push_back({static_cast<core::SoundKey>(query.integer(1)), sound_column(query, 2)});
    }
  });
  return page;
}

SoundStore::Cursor SoundStore::cursor_of(const core::NodeId& peer) {
  Cursor cursor;
  database_.with_connection([&](catalogue::Connection& connection) {
    catalogue::Query query(connection, "SELECT log, entry FROM cursors WHERE peer = ?1", peer);
    cursor = sound_cursor(query);
  });
  return cursor;
}

bool SoundStore::put_from(const core::NodeId& peer, const Page& page) {
  return database_.with_connection([&](catalogue::Connection& connection) {
    connection.raw().exec("BEGIN");
    for (const auto& row : page.rows) insert(connection, row);
    catalogue::Query(connection, "REPLACE INTO cursors VALUES (?1, ?2, ?3)", peer, page.next.log,
                     page.next.row)
        .run();
    connection.raw().exec("COMMIT");
  });
}

}  // namespace kadenza::services::library
