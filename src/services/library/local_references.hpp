// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/thread_pool.hpp>

#include "services/library/commit_gate.hpp"
#include "services/library/file_references.hpp"
#include "services/library/local_library.hpp"

namespace kadenza::services::library {

/// Implements FileReferences for the LocalLibrary that owns it. Thread-safe, except for join().
class LocalReferences final : public FileReferences {
 public:
  explicit LocalReferences(LocalLibrary::Parts& library);
  ~LocalReferences() override { join(); }

  core::Task<core::Result<std::shared_ptr<IncomingFile>>> open(blobs::FolderFile file, std::string owner,
                                                               core::Deadline deadline) override;
  core::Task<core::Result<void>> flush() override;
  core::Task<core::Result<void>> move(blobs::FolderFile from, blobs::FolderFile to,
                                      core::Digest audio) override;
  void set_offline(const std::filesystem::path& folder, bool offline) override;
  core::Task<core::Result<std::vector<blobs::Reference>>> references_in(
      std::filesystem::path folder) override;
  std::set<std::string> take_failed_files(const std::filesystem::path& folder) override;
  core::Task<core::Result<void>> forget(blobs::FolderFile file, core::Digest audio) override;
  blobs::ReferenceState state(const core::Digest& audio) const override;
  core::Task<void> recheck() override;
  core::Task<core::Result<std::vector<bool>>> stored(std::vector<core::Digest> audio) override;
  core::Task<core::Result<Listing>> inventory() override;
  core::Task<core::Result<void>> verify(core::SongId id) override;
  core::Task<core::Result<void>> release(core::Digest audio) override;

  /// The threads that wait for library folders, so that a hung mount cannot exhaust the node's other pools.
  /// They start with the first call.
  boost::asio::any_io_executor waiters();
  /// Waits for those threads. Not thread-safe.
  void join();

  // These block.
  /// Whether this audio is read from a library folder.
  bool is_reference(const core::Digest& audio) const;
  /// A stream over a range that lies inside the song.
  core::Result<std::unique_ptr<core::AudioStream>> stream(std::shared_ptr<const core::SongRecord> record,
                                                          core::ByteRange range);
  core::Result<void> verify_chunks(const core::SongRecord& record, std::uint64_t first, std::uint64_t count);
  /// Tells the store's watcher of every record with this audio.
  void announce(const core::Digest& audio);

 private:
  class File;

  LocalLibrary::Parts& library_;
  const std::shared_ptr<CommitGate> commits_;
  std::once_flag started_;
  std::optional<boost::asio::thread_pool> waiters_;
};

}  // namespace kadenza::services::library
