// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/music_library.hpp"
#include "rules/ingest/cue_sheet.hpp"

namespace kadenza::rules::ingest {

/// The parts of a file that a client has sent so that its tags can be read.
struct Excerpts {
  struct Part {
    std::uint64_t offset = 0;
    std::vector<std::uint8_t> bytes;
  };
  std::uint64_t file_size = 0;
  std::vector<Part> parts;
};

inline constexpr std::size_t kExcerptsMax = 16;
inline constexpr std::size_t kExcerptBytesMax = 32U << 20U;  ///< of one file

struct Inspection {
  std::optional<core::ByteRange>
      missing;               ///< the first part that was needed and absent; then the rest is incomplete
  core::Tags tags;           ///< legacy text is read as Latin-1
  bool legacy_text = false;  ///< some text is not declared as Unicode
  bool lossless = false;
  bool has_cover = false;
  std::string cue_sheet;                  ///< embedded
  std::chrono::milliseconds duration{0};  ///< as the header states it; 0: unknown
  std::uint8_t channels = 0;
};

/// An album image that is being received. Destroying it before finish() leaves nothing. One owner.
class ImageUpload {
 public:
  virtual ~ImageUpload() = default;
  virtual core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes) = 0;
  /// The image's id, valid on this node for this uploader until it is released or evicted.
  virtual std::string finish() = 0;
};

/// The interface through which uploads and library folders use the node's media sandbox: reading tags,
/// preparing covers and cutting CUE images into tracks. Implementations are thread-safe, and fail with the
/// same errors as an upload.
class MediaReader {
 public:
  virtual ~MediaReader() = default;

  virtual core::Task<core::Result<Inspection>> inspect(Excerpts excerpts, std::string uploader,
                                                       core::Deadline deadline) = 0;

  /// Checks a folder's picture, and scales it if it is too large to be stored.
  virtual core::Task<core::Result<core::Image>> prepare_cover(std::vector<std::uint8_t> picture,
                                                              std::string uploader,
                                                              core::Deadline deadline) = 0;

  virtual core::Task<core::Result<std::unique_ptr<ImageUpload>>> receive_image(std::string uploader) = 0;
  /// Writes exactly the samples of the track into `upload` as a tagged FLAC file, and returns its size.
  /// kNotFound for an unknown image.
  virtual core::Task<core::Result<std::uint64_t>> cut(std::string image, std::string uploader, CueTrack track,
                                                      core::Upload& upload, core::Deadline deadline) = 0;
  virtual void release_image(const std::string& image, const std::string& uploader) = 0;

  /// For each hash, whether this node stores such a file. Reads none of them.
  virtual core::Task<std::vector<bool>> stores(std::vector<core::Digest> files) = 0;
};

}  // namespace kadenza::rules::ingest
