// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/record_store.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

#include "core/check.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/song_codec.hpp"

namespace kadenza::services::catalogue {
namespace {

using core::Errc;
using core::Result;

std::vector<std::uint8_t> joined(const std::vector<core::Digest>& chunks) {
  std::vector<std::uint8_t> bytes;
  bytes.reserve(chunks.size() * core::Digest::kBytes);
  for (const auto& chunk : chunks) bytes.insert(bytes.end(), chunk.bytes.begin(), chunk.bytes.end());
  return bytes;
}

/// From the columns song, chunks, unknown_fields, checksum.
Result<core::SongRecord> record_from(const Query& query) {
  auto decoded = decode_song(query.blob(0));
  const auto chunks = query.blob(1);
  if (!decoded || chunks.size() % core::Digest::kBytes != 0 ||
      checksum(query.blob(2), checksum(chunks)) != query.integer(3))
    return core::fail(Errc::kCorrupted, "a record in library.db is corrupt");
  core::SongRecord record{.song = std::move(*decoded), .chunks = {}, .unknown_fields = query.text(2)};
  record.chunks.resize(chunks.size() / core::Digest::kBytes);
  for (std::size_t i = 0; i < record.chunks.size(); ++i)
    std::memcpy(record.chunks[i].bytes.data(), chunks.data() + i * core::Digest::kBytes,
                core::Digest::kBytes);
  return record;
}

Result<std::optional<core::SongRecord>> find(Connection& connection, core::SongId id) {
  Query query(connection, "SELECT song, chunks, unknown_fields, checksum FROM records WHERE id = ?1", id);
  if (!query.step()) return std::nullopt;
  KADENZA_TRY(auto record, record_from(query));
  return record;
}

std::optional<std::int64_t> row_of(Connection& connection, core::SongId id) {
  Query query(connection, "SELECT record FROM records WHERE id = ?1", id);
  if (!query.step()) return std::nullopt;
  return query.integer(0);
}

void delete_record(Connection& connection, std::int64_t row) {
  Query(connection, "DELETE FROM derived WHERE record = ?1", row).run();
  Query(connection, "DELETE FROM unanalysed WHERE record = ?1", row).run();
  Query(connection, "DELETE FROM records WHERE record = ?1", row).run();
  Query(connection, "UPDATE totals SET value = value - 1 WHERE name = 'records'").run();
}

void take_out(Connection& connection, const core::Song& song) {
  delete_record(connection, *row_of(connection, song.id));
  Query(connection, "UPDATE totals SET value = value - ?1 WHERE name = 'record_bytes'", song.size).run();
}

Result<bool> any(const Database& database, std::string_view sql, core::Digest digest) {
  return database.read(
      [&](Connection& connection) -> Result<bool> { return Query(connection, sql, digest).step(); });
}

/// The smallest and the greatest id whose first `bits` are those of `prefix`.
std::pair<core::SongId, core::SongId> bounds(core::SongId prefix, unsigned bits) {
  auto low = prefix, high = prefix;
  for (unsigned bit = bits; bit < 256; ++bit) {
    const auto mask = static_cast<std::uint8_t>(0x80U >> (bit % 8));
    low.bytes[bit / 8] = static_cast<std::uint8_t>(low.bytes[bit / 8] & ~mask);
    high.bytes[bit / 8] = static_cast<std::uint8_t>(high.bytes[bit / 8] | mask);
  }
  return {low, high};
}

Result<std::vector<core::SongId>> ids(Query& query) {
  std::vector<core::SongId> found;
  while (query.step()) found.push_back(query.id<core::SongId>(0));
  return found;
}

struct RecordScan {
  std::vector<std::int64_t> corrupt_records, corrupt_facts;
  std::uint64_t audio_bytes = 0;  ///< of the intact records
};

Result<RecordScan> scan_records(Connection& connection) {
  RecordScan scan;
  Query records(connection, "SELECT song, chunks, unknown_fields, checksum, record, id, audio FROM records");
  while (records.step()) {
    const auto record = record_from(records);
    if (record && std::ranges::equal(record->song.id.bytes, records.blob(5)) &&
        std::ranges::equal(record->song.audio.bytes, records.blob(6))) {
      scan.audio_bytes += record->song.size;
    } else {
      scan.corrupt_records.push_back(records.integer(4));
    }
  }
  for (Query facts(connection, "SELECT record, facts FROM derived"); facts.step();) {
    if (!decode_facts(facts.blob(1))) scan.corrupt_facts.push_back(facts.integer(0));
  }
  return scan;
}

}  // namespace

Result<std::optional<core::SongRecord>> RecordStore::put_if_absent(Transaction& transaction,
                                                                   const core::SongRecord& record) {
  auto& connection = transaction.connection();
  KADENZA_TRY(auto existing, find(connection, record.song.id));
  if (existing) return existing;

  const auto song = encode_song(record.song);
  const auto chunks = joined(record.chunks);
  const std::vector<std::uint8_t> unknown(record.unknown_fields.begin(), record.unknown_fields.end());
  Query(connection, "INSERT INTO records VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7)", record.song.id,
        record.song.audio, record.song.cover, std::span(song), std::span(chunks), std::span(unknown),
        checksum(unknown, checksum(chunks)))
      .run();
  if (!record.song.attachment)
    Query(connection, "INSERT INTO unanalysed SELECT record FROM records WHERE id = ?1", record.song.id)
        .run();
  Query(connection, "UPDATE totals SET value = value + 1 WHERE name = 'records'").run();
  Query(connection, "UPDATE totals SET value = value + ?1 WHERE name = 'record_bytes'", record.song.size)
      .run();
  return std::nullopt;
}

Result<std::optional<core::SongRecord>> RecordStore::get(core::SongId id) const {
  return database_.read([&](Connection& connection) -> Result<std::optional<core::SongRecord>> {
    return find(connection, id);
  });
}

Result<std::optional<core::SongRecord>> RecordStore::get(Transaction& transaction, core::SongId id) const {
  return find(transaction.connection(), id);
}

Result<bool> RecordStore::names_audio(core::Digest audio) const {
  return any(database_,
             "SELECT 1 FROM records WHERE audio = ?1 UNION ALL "
             "SELECT 1 FROM superseded WHERE kept AND audio = ?1 LIMIT 1",
             audio);
}

Result<bool> RecordStore::names_cover(core::Digest cover) const {
  return any(database_,
             "SELECT 1 FROM records WHERE cover = ?1 UNION ALL "
             "SELECT 1 FROM superseded WHERE kept AND cover = ?1 LIMIT 1",
             cover);
}

Result<std::vector<core::Digest>> RecordStore::remove(Transaction& transaction, core::SongId id,
                                                      core::Digest audio) {
  auto& connection = transaction.connection();
  KADENZA_TRY(const auto record, find(connection, id));
  if (!record || record->song.audio != audio) {
    return core::fail(Errc::kNotFound, "no record has this id and this audio");
  }
  take_out(connection, record->song);
  std::vector<core::Digest> named{record->song.audio};
  if (record->song.cover) named.push_back(*record->song.cover);
  return named;
}

Result<std::vector<core::Song>> RecordStore::superseded() const {
  return database_.read([](Connection& connection) -> Result<std::vector<core::Song>> {
    std::vector<core::Song> songs;
    for (Query rows(connection, "SELECT id, audio, cover, since FROM superseded"); rows.step();) {
      auto& song = songs.emplace_back();
      song.id = rows.id<core::SongId>(0);
      song.audio = rows.id<core::Digest>(1);
      if (!rows.is_null(2)) song.cover = rows.id<core::Digest>(2);
      song.first_stored = core::WallTime(std::chrono::milliseconds(rows.integer(3)));
    }
    return songs;
  });
}

Result<void> RecordStore::release_superseded(core::SongId id, core::Digest audio) {
  return database_.write([&](Transaction& transaction) -> Result<void> {
    Query(transaction.connection(), "DELETE FROM superseded WHERE id = ?1 AND audio = ?2", id, audio).run();
    return {};
  });
}

Result<std::vector<core::SongId>> RecordStore::list(core::SongId prefix, unsigned prefix_bits,
                                                    std::optional<core::SongId> after,
                                                    std::size_t limit) const {
  KADENZA_CHECK(prefix_bits <= 256);
  const auto [low, high] = bounds(prefix, prefix_bits);
  return database_.read([&](Connection& connection) -> Result<std::vector<core::SongId>> {
    const bool resume = after && *after >= low;
    const auto* sql = resume ? "SELECT id FROM records WHERE id > ?1 AND id <= ?2 ORDER BY id LIMIT ?3"
                             : "SELECT id FROM records WHERE id >= ?1 AND id <= ?2 ORDER BY id LIMIT ?3";
    const auto from = resume ? *after : low;
    Query query(connection, sql, from, high, std::uint64_t{limit});
    return ids(query);
  });
}

Result<std::vector<core::Song>> RecordStore::songs(
    std::optional<core::SongId> after, std::size_t limit,
    const std::function<void(const core::SongId&)>& damaged) const {
  return database_.read([&](Connection& connection) -> Result<std::vector<core::Song>> {
    const auto* sql = after ? "SELECT id, song FROM records WHERE id > ?1 ORDER BY id"
                            : "SELECT id, song FROM records WHERE id >= ?1 ORDER BY id";
    const auto from = after.value_or(core::SongId{});  // a query keeps references to what it is given
    Query query(connection, sql, from);
    std::vector<core::Song> found;
    while (found.size() < limit && query.step()) {
      const auto id = query.id<core::SongId>(0);
      auto song = decode_song(query.blob(1));
      if (song && song->id == id) {
        found.push_back(std::move(*song));
      } else {
        damaged(id);
        database_.report_corruption();
      }
    }
    return found;
  });
}

Result<void> RecordStore::for_each_file(const std::function<void(const core::Song&)>& visit) const {
  return database_.read([&](Connection& connection) -> Result<void> {
    core::Song song;
    for (Query query(connection, "SELECT id, audio, song FROM records"); query.step();) {
      if (query.blob(1).size() != core::Digest::kBytes || !verified_song_message(query.blob(2))) {
        database_.report_corruption();
        continue;
      }
      song.id = query.id<core::SongId>(0);
      song.audio = query.id<core::Digest>(1);
      visit(song);
    }
    return {};
  });
}

Result<void> RecordStore::put_facts(Transaction& transaction, core::SongId id,
                                    const core::DerivedFacts& facts) {
  auto& connection = transaction.connection();
  const auto record = row_of(connection, id);
  if (!record) return core::fail(Errc::kNotFound, "no record has this id");
  const auto encoded = encode_facts(facts);
  Query(connection, "INSERT OR REPLACE INTO derived VALUES (?1, ?2)", *record, std::span(encoded)).run();
  Query(connection, "DELETE FROM unanalysed WHERE record = ?1", *record).run();
  return {};
}

Result<std::optional<core::DerivedFacts>> RecordStore::facts(core::SongId id) const {
  return database_.read([&](Connection& connection) -> Result<std::optional<core::DerivedFacts>> {
    Query query(connection, "SELECT facts FROM derived JOIN records USING (record) WHERE id = ?1", id);
    if (!query.step()) return std::nullopt;
    auto facts = decode_facts(query.blob(0));
    if (!facts) return core::fail(Errc::kCorrupted, "a song's derived data in library.db is corrupt");
    return facts;
  });
}

Result<void> RecordStore::for_each_facts(
    std::span<const core::Song* const> songs,
    const std::function<void(const core::Song&, const core::DerivedFacts&)>& visit) const {
  return database_.read([&](Connection& connection) -> Result<void> {
    for (const core::Song* song : songs) {
      Query query(connection, "SELECT facts FROM derived JOIN records USING (record) WHERE id = ?1",
                  song->id);
      if (!query.step()) continue;
      if (const auto facts = decode_facts(query.blob(0))) visit(*song, *facts);
    }
    return {};
  });
}

Result<std::vector<core::SongId>> RecordStore::unanalysed(std::size_t limit) const {
  return database_.read([&](Connection& connection) -> Result<std::vector<core::SongId>> {
    Query query(connection, "SELECT id FROM unanalysed JOIN records USING (record) ORDER BY record LIMIT ?1",
                std::uint64_t{limit});
    return ids(query);
  });
}

Result<std::size_t> RecordStore::remove_corrupt() {
  KADENZA_TRY(auto scan, database_.read([](Connection& connection) { return scan_records(connection); }));
  if (scan.corrupt_records.empty() && scan.corrupt_facts.empty()) return 0;
  KADENZA_TRY_VOID(database_.write([&](Transaction& transaction) -> Result<void> {
    auto& connection = transaction.connection();
    KADENZA_TRY(scan, scan_records(connection));  // row numbers may have been reused meanwhile
    for (const auto row : scan.corrupt_facts) {
      Query(connection, "DELETE FROM derived WHERE record = ?1", row).run();
      Query(connection, "INSERT OR IGNORE INTO unanalysed VALUES (?1)", row).run();
    }
    for (const auto row : scan.corrupt_records) delete_record(connection, row);
    Query(connection, "UPDATE totals SET value = ?1 WHERE name = 'record_bytes'", scan.audio_bytes).run();
    return {};
  }));
  return scan.corrupt_records.size() + scan.corrupt_facts.size();
}

Result<RecordStore::Totals> RecordStore::totals() const {
  return database_.read([&](Connection& connection) -> Result<Totals> {
    Totals totals;
    Query query(connection, "SELECT name, value FROM totals WHERE name IN ('records', 'record_bytes')");
    while (query.step()) {
      auto& total = query.text(0) == "records" ? totals.records : totals.audio_bytes;
      total = static_cast<std::uint64_t>(query.integer(1));
    }
    return totals;
  });
}

}  // namespace kadenza::services::catalogue
