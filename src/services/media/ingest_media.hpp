// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/unique_fd.hpp"
#include "rules/ingest/media_reader.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::services::media {

/// Implements the MediaReader of the ingest rules with the media sandbox. Keeps uploaded CUE images in
/// unlinked files of `folder`, so a crash leaves none behind. The least recently used image makes room for a
/// new one, and one that was unused for an hour is dropped by the next call. The service and the clock must
/// outlive it.
class IngestMedia final : public rules::ingest::MediaReader {
 public:
  IngestMedia(MediaService& media, const core::Clock& clock, boost::asio::any_io_executor blocking,
              std::filesystem::path folder, std::function<bool(const core::Digest&)> has_blob)
      : media_(media),
        clock_(clock),
        blocking_(std::move(blocking)),
        folder_(std::move(folder)),
        has_blob_(std::move(has_blob)) {}

  core::Task<core::Result<rules::ingest::Inspection>> inspect(rules::ingest::Excerpts excerpts,
                                                              std::string uploader,
                                                              core::Deadline deadline) override;
  core::Task<core::Result<core::Image>> prepare_cover(std::vector<std::uint8_t> picture, std::string uploader,
                                                      core::Deadline deadline) override {
    return media_.prepare_cover(std::move(picture), std::move(uploader), deadline);
  }
  core::Task<core::Result<std::unique_ptr<rules::ingest::ImageUpload>>> receive_image(
      std::string uploader) override;
  core::Task<core::Result<std::uint64_t>> cut(std::string image, std::string uploader,
                                              rules::ingest::CueTrack track, core::Upload& upload,
                                              core::Deadline deadline) override;
  void release_image(const std::string& image, const std::string& uploader) override;
  core::Task<std::vector<bool>> stores(std::vector<core::Digest> files) override;

 private:
  class Receiver;
  using File = std::shared_ptr<const core::UniqueFd>;
  struct Image {
    std::string id, uploader;
    File file;
    core::Instant used;
  };

  core::Task<core::Result<File>> temporary_file();
  core::Task<core::Result<void>> append(int file, std::span<const std::uint8_t> bytes);
  core::Task<core::Result<void>> copy(int file, std::uint64_t size, core::Upload& upload,
                                      core::Deadline deadline);
  void keep(Image image);
  File find(const std::string& image, const std::string& uploader);
  void drop_expired();

  MediaService& media_;
  const core::Clock& clock_;
  const boost::asio::any_io_executor blocking_;
  const std::filesystem::path folder_;
  const std::function<bool(const core::Digest&)> has_blob_;  ///< may block
  std::mutex mutex_;
  std::list<Image> images_;  ///< the least recently used first
};

}  // namespace kadenza::services::media
