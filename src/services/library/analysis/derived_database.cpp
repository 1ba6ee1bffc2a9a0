// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/derived_database.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <system_error>
#include <utility>

#include "core/log.hpp"
#include "services/catalogue/connection.hpp"

namespace kadenza::services::library {

DerivedDatabase::DerivedDatabase(std::filesystem::path file, const char* schema)
    : file_(std::move(file)), schema_(schema) {}
DerivedDatabase::~DerivedDatabase() = default;

bool DerivedDatabase::with_connection(const std::function<void(catalogue::Connection&)>& work) {
  constexpr std::uint32_t kCacheKib = 256;
  const std::lock_guard lock(mutex_);
  try {
    if (!connection_) {
      connection_ =
          std::make_unique<catalogue::Connection>(file_, catalogue::Connection::Mode::kReadWrite, kCacheKib);
      connection_->raw().exec(R"(
        PRAGMA journal_mode = WAL;
        PRAGMA synchronous = NORMAL;
        PRAGMA wal_autocheckpoint = 100;)");
      connection_->raw().exec(schema_);
    }
    work(*connection_);
    return true;
  } catch (const SQLite::Exception& exception) {
    core::log::warn("cannot use {}: {}", file_.string(), exception.what());
    connection_.reset();
    if (catalogue::to_error(exception).code != core::Errc::kCorrupted) return false;
    std::error_code ignored;
    for (const char* suffix : {"-wal", "-shm", ""}) std::filesystem::remove(file_.string() + suffix, ignored);
    return false;
  }
}

}  // namespace kadenza::services::library
