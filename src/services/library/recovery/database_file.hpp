// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>
#include <stop_token>

#include "core/error.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/catalogue/database.hpp"
#include "services/library/record_sidecars.hpp"

namespace kadenza::services::library {

/// Owns library.db from open to close: checks it unless it is exactly as a clean shutdown left it, and
/// replaces it with an empty one if it is corrupt. The blob store's lock must be held throughout.
class DatabaseFile {
 public:
  /// Errors as Database::open(), except kCorrupted.
  static core::Result<std::unique_ptr<DatabaseFile>> open(const std::filesystem::path& data,
                                                          const blobs::BlobStore& blobs);
  /// Closes the database and, if it is trusted, records a clean shutdown.
  ~DatabaseFile();

  catalogue::Database& database() { return *database_; }

  /// Whether the next start may skip its integrity checks. Right after open(), whether this start may.
  /// Thread-safe.
  bool trusted() const { return trusted_; }
  void set_trusted(bool value) { trusted_ = value; }

  /// Checks the whole file, repairs corrupt catalogue rows and takes out corrupt records. Returns how many
  /// rows only another node can supply. kCorrupted: the file needs a rebuild. Thread-safe; blocks.
  core::Result<std::size_t> check(const std::stop_token& stop = {});

 private:
  explicit DatabaseFile(const std::filesystem::path& data) : data_(data), sidecars_(data) {}
  core::Result<void> try_open();
  core::Result<void> salvage(const char* name, const blobs::BlobStore& blobs);
  core::Result<std::filesystem::path> set_aside();

  const std::filesystem::path data_;
  const RecordSidecars sidecars_;
  std::unique_ptr<catalogue::Database> database_;
  std::atomic<bool> trusted_ = false;
};

}  // namespace kadenza::services::library
