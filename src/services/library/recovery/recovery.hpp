// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "services/documents/local_documents.hpp"
#include "services/library/recovery/database_file.hpp"
#include "services/library/recovery/orphans.hpp"

namespace kadenza::services::library {

/// Decides when library.db, the sidecars and the stored files are compared: before serving if the database is
/// not trusted, and then on a thread of its own, periodically and when a read meets corruption.
class Recovery {
 public:
  /// The referenced objects must outlive this one.
  struct Parts {
    std::filesystem::path data;
    DatabaseFile& file;
    catalogue::RecordStore& records;
    const RecordSidecars& sidecars;
    const blobs::BlobStore& blobs;
    const blobs::ReferenceStore& referenced;
    BlobReferences& references;
    RecordWriter& writer;
    Orphans& orphans;
    documents::LocalDocuments& documents;
    std::function<core::Result<void>(const std::stop_token&)> reconcile_amendments;
  };
  explicit Recovery(Parts parts);

  /// Restores what an untrusted database lacks. Blocks; call it once, before anything else uses the library.
  core::Result<void> restore();
  void start();
  /// Waits for the thread. Not thread-safe.
  void stop() { thread_ = {}; }

  /// Call when the catalogue has caught up with the other nodes, so that files without a row can be treated
  /// as orphans. Thread-safe; never blocks.
  void note_catalogue_complete();

 private:
  enum class Depth { kNames, kContents };
  using Steady = std::chrono::steady_clock;

  core::Result<std::vector<core::SongId>> songs_to_compare(Depth depth) const;
  core::Result<void> forget_handed_off();
  core::Result<void> compare_songs(Depth depth, const std::stop_token& stop);
  core::Result<void> compare_documents(const std::stop_token& stop);
  core::Result<void> compare_files(const std::stop_token& stop);
  core::Result<void> check_everything(const std::stop_token& stop);
  void note_corruption();
  void report_quarantine() const;
  void run(const std::stop_token& stop);

  const Parts parts_;
  bool restored_ = false;              ///< restore() had to compare the files
  std::vector<core::Digest> pending_;  ///< orphans; the thread's once it runs

  std::mutex mutex_;  // guards the two below
  bool catalogue_complete_ = false;
  bool corruption_ = false;
  std::condition_variable_any wake_;
  std::jthread thread_;
};

}  // namespace kadenza::services::library
