// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <stop_token>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/lru_cache.hpp"
#include "services/library/record_writer.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::services::library {

/// Adopts or quarantines stored files that no record names (docs/operations/recovery.md). Never deletes.
/// Calls block.
class Orphans {
 public:
  /// The referenced objects must outlive this one.
  struct Parts {
    blobs::BlobStore& blobs;
    BlobReferences& references;
    const catalogue::Catalogue& catalogue;
    RecordWriter& writer;
    media::MediaService& media;
    const core::Clock& clock;
  };
  explicit Orphans(Parts parts) : parts_(parts) {}

  /// Stores `record`, with the chunk hashes of the file, if its audio is here and intact. Thread-safe.
  core::Result<bool> adopt(core::SongRecord record);
  /// This file was hashed on its way to the store. Its hold follows within seconds, and need not hash the
  /// same pages of the cache again. Thread-safe.
  void note_received(const blobs::BlobInfo& info);

  /// Adopts the files that a catalogue row names. If the catalogue is complete, the others are adopted under
  /// their own tags or quarantined. Returns those to try again later. One caller at a time.
  std::vector<core::Digest> settle(const std::vector<core::Digest>& files, bool catalogue_complete,
                                   const std::stop_token& stop);

 private:
  static constexpr std::size_t kReceivedChunksMax = 16'384;
  struct Received {
    blobs::BlobInfo info;
    blobs::FileVersion version;
    core::Instant until;
  };

  core::Result<blobs::BlobInfo> describe(const core::Digest& digest);
  core::Result<bool> adopt_by_row(const core::Digest& digest);
  core::Result<bool> adopt_by_tags(const core::Digest& digest, core::WallTime modified);
  core::Result<bool> quarantine(const core::Digest& digest, std::string_view extension,
                                std::string_view reason);

  const Parts parts_;
  boost::asio::io_context probes_;
  core::LruCache<core::Digest, Received> received_{kReceivedChunksMax};
};

}  // namespace kadenza::services::library
