// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "services/blobs/folder_file.hpp"
#include "services/library/song_store.hpp"
#include "services/media/packet_hash.hpp"

namespace kadenza::services::library {

/// A file of a library folder that has been hashed. It cannot be written to.
class IncomingFile : public IncomingSong {
 public:
  virtual core::Digest audio() const = 0;
  virtual std::vector<core::Digest> chunks() const = 0;
  /// Refers to the file without storing a record, as commit() does with one.
  virtual core::Task<core::Result<void>> refer() = 0;
  // As in ReferencedFile.
  virtual core::Task<core::Result<media::PacketHash>> hash_packets(core::Deadline deadline) = 0;
  virtual core::Task<core::Result<void>> verify_audio(core::Deadline deadline) = 0;

  bool is_reference() const final { return true; }
  core::Task<core::Result<void>> write(std::span<const std::uint8_t> /*bytes*/,
                                       core::Deadline /*deadline*/) final {
    co_return core::fail(core::Errc::kInvalidArgument, "a file in a library folder is read-only");
  }
  core::Task<core::Result<void>> write_verified(std::span<const std::uint8_t> bytes,
                                                std::span<const core::Digest> /*chunks*/,
                                                core::Deadline deadline) final {
    return write(bytes, deadline);
  }
  core::Task<core::Result<void>> prepare(core::Deadline /*deadline*/) final {
    co_return core::Result<void>();
  }
};

/// The part of a SongStore that refers to files in library folders. The store reads a record's audio from
/// its own file if it has one, and else from a referenced one. Those reads fail with kUnavailable, never with
/// kCorrupted, and only forget() ends a reference. Thread-safe; lives as long as the store.
class FileReferences {
 public:
  struct Listing {
    Inventory available, unavailable;
  };

  virtual ~FileReferences() = default;

  // As in ReferencedSongs.
  virtual core::Task<core::Result<std::shared_ptr<IncomingFile>>> open(blobs::FolderFile file,
                                                                       std::string owner,
                                                                       core::Deadline deadline) = 0;
  virtual core::Task<core::Result<void>> flush() = 0;
  virtual core::Task<core::Result<void>> move(blobs::FolderFile from, blobs::FolderFile to,
                                              core::Digest audio) = 0;
  virtual core::Task<core::Result<std::vector<blobs::Reference>>> references_in(
      std::filesystem::path folder) = 0;
  virtual void set_offline(const std::filesystem::path& folder, bool offline) = 0;
  virtual std::set<std::string> take_failed_files(const std::filesystem::path& folder) = 0;
  /// Removes the reference to this file. Song records are not changed.
  virtual core::Task<core::Result<void>> forget(blobs::FolderFile file, core::Digest audio) = 0;

  /// Never blocks.
  virtual blobs::ReferenceState state(const core::Digest& audio) const = 0;
  /// Looks whether files that were found changed or gone are back, and whether each folder can be read.
  virtual core::Task<void> recheck() = 0;
  /// For each hash, whether the blob store has its own copy of the file.
  virtual core::Task<core::Result<std::vector<bool>>> stored(std::vector<core::Digest> audio) = 0;
  /// The held songs that have a reference.
  virtual core::Task<core::Result<Listing>> inventory() = 0;

  /// Reads all of a held song from its referenced files. Fails if they cannot replace the store's own copy.
  virtual core::Task<core::Result<void>> verify(core::SongId id) = 0;
  /// Deletes the store's own file of this referenced audio; the records stay.
  virtual core::Task<core::Result<void>> release(core::Digest audio) = 0;
};

}  // namespace kadenza::services::library
