// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/seek_table_store.hpp"

#include <chrono>
#include <cstdint>
#include <span>
#include <utility>

#include "core/blocking.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/library/analysis/analysis_peers.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::services::library {
namespace {

/// Beyond one for each stored file, for those of other nodes.
constexpr std::uint64_t kSpareSeekTables = 5000;
/// Containers and decoders count the encoder's padding differently.
constexpr std::chrono::milliseconds kSeekLengthSlack{250};

std::unexpected<core::Error> without_seek_table() {
  return core::fail(core::Errc::kUnsupportedMedia, "the file has no seek table");
}

}  // namespace

SeekTableStore::SeekTableStore(const Analyser::Parts& parts, const std::atomic<AnalysisPeers*>& peers,
                               std::function<void(core::SongId)> make_later)
    : parts_(parts),
      peers_(peers),
      make_later_(std::move(make_later)),
      database_(parts.cache.parent_path() / "seek.db", R"(
    CREATE TABLE IF NOT EXISTS tables(
      entry INTEGER PRIMARY KEY, audio BLOB NOT NULL UNIQUE, encoded BLOB NOT NULL);)") {}

core::Task<std::optional<core::SeekTables::Found>> SeekTableStore::find(core::Song song,
                                                                        core::Deadline deadline) {
  if (!core::has_seek_table(song.properties.format)) co_return std::nullopt;
  auto table = co_await own(song.id, song.audio, deadline);
  if (table) co_return Found{std::move(*table), true};
  const core::Errc code = table.error().code;
  if (code == core::Errc::kUnsupportedMedia || code == core::Errc::kDeadlineExceeded) co_return std::nullopt;
  if (auto known = co_await load(song.audio)) co_return Found{std::move(*known), false};
  auto* const others = peers_.load();
  if (others == nullptr) co_return std::nullopt;
  auto fetched = co_await others->seek_table(song, deadline);
  if (fetched) table = co_await keep(song, std::move(*fetched));
  if (!table) co_return std::nullopt;
  co_return Found{std::move(*table), false};
}

core::Task<core::Result<core::SeekTable>> SeekTableStore::own(core::SongId id,
                                                              std::optional<core::Digest> audio,
                                                              core::Deadline deadline) {
  KADENZA_CO_TRY(const auto record,
                 co_await core::run_on(parts_.blocking, [&] { return parts_.records.get(id); }));
  if (!record || record->song.attachment || record->song.audio != audio.value_or(record->song.audio))
    co_return core::fail(core::Errc::kNotFound);
  const core::Song& song = record->song;
  if (!core::has_seek_table(song.properties.format) || without_table_.get(song.audio))
    co_return without_seek_table();
  if (auto known = co_await load(song.audio)) co_return std::move(*known);
  KADENZA_CO_TRY(const auto file,
                 co_await core::run_on(parts_.blocking, [&] { return parts_.open_audio(song.audio); }));
  auto made = co_await parts_.media.seek_table(file.get(), deadline);
  if (made) made = co_await keep(song, std::move(*made));
  if (!made && made.error().code == core::Errc::kUnsupportedMedia) without_table_.put(song.audio, true);
  if (!made && made.error().code == core::Errc::kDeadlineExceeded && deadline != core::Deadline::max())
    make_later_(id);
  co_return made;
}

core::Task<std::optional<core::SeekTable>> SeekTableStore::load(core::Digest audio) {
  co_return co_await core::run_on(parts_.blocking, [&] {
    std::optional<core::SeekTable> table;
    database_.with_connection([&](catalogue::Connection& connection) {
      catalogue::Query query(connection, "SELECT encoded FROM tables WHERE audio = ?1", audio);
      if (query.step()) table = core::SeekTable::decode(query.blob(0));
    });
    return table;
  });
}

core::Task<core::Result<core::SeekTable>> SeekTableStore::keep(const core::Song& song,
                                                               core::SeekTable table) {
  const std::chrono::milliseconds length(table.samples * 1000 / table.sample_rate);
  if (table.end > song.size || std::chrono::abs(length - song.properties.duration) > kSeekLengthSlack)
    co_return without_seek_table();
  co_await core::run_on(parts_.blocking, [&] {
    const auto encoded = table.encode();
    const auto totals = parts_.records.totals();
    database_.with_connection([&](catalogue::Connection& connection) {
      catalogue::Query(connection, "REPLACE INTO tables VALUES (NULL, ?1, ?2)", song.audio,
                       std::span(encoded))
          .run();
      if (!totals) return;
      catalogue::Query(connection, "DELETE FROM tables WHERE entry <= (SELECT max(entry) FROM tables) - ?1",
                       kSpareSeekTables + totals->records)
          .run();
    });
  });
  co_return table;
}

}  // namespace kadenza::services::library
