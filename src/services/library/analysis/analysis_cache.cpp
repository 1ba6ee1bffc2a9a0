// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/analysis_cache.hpp"

#include <span>
#include <system_error>
#include <utility>

#include "core/log.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/song_codec.hpp"

namespace kadenza::services::library {

AnalysisCache::AnalysisCache(std::filesystem::path file) : file_(std::move(file)) {}
AnalysisCache::~AnalysisCache() = default;

void AnalysisCache::with_connection(const std::function<void(catalogue::Connection&)>& work) {
  constexpr std::uint32_t kCacheKib = 256;
  const std::lock_guard lock(mutex_);
  try {
    if (!connection_) {
      connection_ =
          std::make_unique<catalogue::Connection>(file_, catalogue::Connection::Mode::kReadWrite, kCacheKib);
      connection_->raw().exec(R"(
        PRAGMA journal_mode = WAL;
        PRAGMA synchronous = NORMAL;
        PRAGMA wal_autocheckpoint = 100;
        CREATE TABLE IF NOT EXISTS results(
          entry INTEGER PRIMARY KEY, recording BLOB NOT NULL UNIQUE, facts BLOB NOT NULL);)");
    }
    work(*connection_);
  } catch (const SQLite::Exception& exception) {
    core::log::warn("cannot use {}: {}", file_.string(), exception.what());
    connection_.reset();
    if (catalogue::to_error(exception).code != core::Errc::kCorrupted) return;
    std::error_code ignored;
    for (const char* suffix : {"-wal", "-shm", ""}) std::filesystem::remove(file_.string() + suffix, ignored);
  }
}

std::optional<core::DerivedFacts> AnalysisCache::find(const core::Digest& recording) {
  std::optional<core::DerivedFacts> facts;
  with_connection([&](catalogue::Connection& connection) {
    catalogue::Query query(connection, "SELECT facts FROM results WHERE recording = ?1", recording);
    if (query.step()) facts = catalogue::decode_facts(query.blob(0));
  });
  return facts;
}

void AnalysisCache::put(const core::Digest& recording, const core::DerivedFacts& facts,
                        std::uint64_t entries_max) {
  const auto encoded = catalogue::encode_facts(facts);
  with_connection([&](catalogue::Connection& connection) {
    catalogue::Query(connection, "REPLACE INTO results VALUES (NULL, ?1, ?2)", recording, std::span(encoded))
        .run();
    catalogue::Query(connection, "DELETE FROM results WHERE entry <= (SELECT max(entry) FROM results) - ?1",
                     entries_max)
        .run();
  });
}

}  // namespace kadenza::services::library
