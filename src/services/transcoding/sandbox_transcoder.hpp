// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/music_library.hpp"
#include "core/quota.hpp"
#include "core/transcoder.hpp"

namespace kadenza::services::media {
class MediaService;
}

namespace kadenza::services::transcoding {

class TranscodeCache;

/// Transcodes in the media sandbox, one worker for each listener. The objects that Options refers to must
/// outlive the transcoder and its streams.
class SandboxTranscoder final : public core::Transcoder {
 public:
  struct Options {
    core::MusicLibrary& library;
    media::MediaService& media;
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
    std::filesystem::path cache_folder;  ///< belongs to this object
    std::uint64_t cache_bytes = 0;
    std::size_t slots = 0;  ///< transcodes at once, shared out as by core::Quota
  };

  /// Blocking.
  explicit SandboxTranscoder(Options options);

  /// Deletes the cached transcodes of this file. Blocking.
  void evict(const core::Digest& audio);

  std::unique_ptr<core::CachedTranscode> cached(const core::Song& song,
                                                const core::TranscodeRequest& request) override;
  core::Task<core::Result<std::unique_ptr<core::AudioStream>>> start(core::Song song,
                                                                     core::TranscodeRequest request,
                                                                     std::string user,
                                                                     core::Deadline deadline) override;

 private:
  const Options options_;
  const std::shared_ptr<TranscodeCache> cache_;
  core::Quota slots_;
  core::Quota anonymous_slots_;  ///< the part of `slots_` that visitors may take
};

}  // namespace kadenza::services::transcoding
