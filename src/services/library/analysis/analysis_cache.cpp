// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/analysis_cache.hpp"

#include <span>
#include <utility>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/song_codec.hpp"

namespace kadenza::services::library {

AnalysisCache::AnalysisCache(std::filesystem::path file)
    : database_(std::move(file), R"(
    CREATE TABLE IF NOT EXISTS results(
      entry INTEGER PRIMARY KEY, recording BLOB NOT NULL UNIQUE, facts BLOB NOT NULL);)") {}

std::optional<core::DerivedFacts> AnalysisCache::find(const core::Digest& recording) {
  std::optional<core::DerivedFacts> facts;
  database_.with_connection([&](catalogue::Connection& connection) {
    catalogue::Query query(connection, "SELECT facts FROM results WHERE recording = ?1", recording);
    if (query.step()) facts = catalogue::decode_facts(query.blob(0));
  });
  return facts;
}

void AnalysisCache::put(const core::Digest& recording, const core::DerivedFacts& facts,
                        std::uint64_t entries_max) {
  const auto encoded = catalogue::encode_facts(facts);
  database_.with_connection([&](catalogue::Connection& connection) {
    catalogue::Query(connection, "REPLACE INTO results VALUES (NULL, ?1, ?2)", recording, std::span(encoded))
        .run();
    catalogue::Query(connection, "DELETE FROM results WHERE entry <= (SELECT max(entry) FROM results) - ?1",
                     entries_max)
        .run();
  });
}

}  // namespace kadenza::services::library
