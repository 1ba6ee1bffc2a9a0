// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "services/library/file_references.hpp"

namespace kadenza::sim {

class MemorySongStore;

/// A library folder. Several disks may mount it, and it outlives their replacement.
struct MemoryFolder {
  std::map<std::string, std::vector<std::uint8_t>> files;  ///< by path
  bool offline = false;
};

/// The references of one process to the folder that its disk mounts. Single-threaded.
class MemoryReferences final : public services::library::FileReferences {
 public:
  using FolderFile = services::blobs::FolderFile;

  explicit MemoryReferences(MemorySongStore& store) : store_(store) {}

  core::Task<core::Result<std::shared_ptr<services::library::IncomingFile>>> open(
      FolderFile file, std::string owner, core::Deadline deadline) override;
  core::Task<core::Result<void>> flush() override { co_return core::Result<void>(); }
  core::Task<core::Result<void>> move(FolderFile from, FolderFile to, core::Digest audio) override;
  void set_offline(const std::filesystem::path& folder, bool offline) override;
  core::Task<core::Result<std::vector<services::blobs::Reference>>> references_in(
      std::filesystem::path folder) override;
  std::set<std::string> take_failed_files(const std::filesystem::path& /*folder*/) override;
  core::Task<core::Result<void>> forget(FolderFile file, core::Digest audio) override;
  services::blobs::ReferenceState state(const core::Digest& audio) const override;
  core::Task<void> recheck() override;
  core::Task<core::Result<std::vector<bool>>> stored(std::vector<core::Digest> audio) override;
  core::Task<core::Result<Listing>> inventory() override;
  core::Task<core::Result<void>> verify(core::SongId id) override;
  core::Task<core::Result<void>> release(core::Digest audio) override;

  /// A file whose chunks [first, first + count) are those of the record. kUnavailable.
  core::Result<const std::vector<std::uint8_t>*> file_of(const core::SongRecord& record, std::uint64_t first,
                                                         std::uint64_t count);
  /// Tells the watcher of every record with this file.
  void announce(const core::Digest& audio);

 private:
  class File;

  MemorySongStore& store_;
  std::set<std::pair<core::Digest, std::string>> failed_;
};

}  // namespace kadenza::sim
