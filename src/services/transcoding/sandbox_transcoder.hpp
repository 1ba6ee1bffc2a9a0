// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <unordered_map>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "core/music_library.hpp"
#include "core/quota.hpp"
#include "core/system_timers.hpp"
#include "core/transcoder.hpp"

namespace kadenza::services::media {
class MediaService;
}

namespace kadenza::services::transcoding {

class TranscodeCache;
class TranscodeStream;

/// Transcodes in the media sandbox. An encoder writes to a file at full speed, and all listeners of that
/// transcode read the file. When there is no room for it, each listener gets an encoder that runs at its
/// pace. The objects that Options refers to must outlive the transcoder, and it must outlive its streams.
class SandboxTranscoder final : public core::Transcoder {
 public:
  struct Options {
    core::MusicLibrary& library;
    media::MediaService& media;
    const core::Clock& clock;
    boost::asio::any_io_executor strand;  ///< for the encoders
    boost::asio::any_io_executor blocking;
    std::filesystem::path cache_folder;  ///< belongs to this object
    std::uint64_t cache_bytes = 0;
    std::size_t slots = 0;  ///< encoders at once, shared out as by core::Quota
  };

  /// Blocking.
  explicit SandboxTranscoder(Options options);

  /// Deletes the cached transcodes of this file. Blocking.
  void evict(const core::Digest& audio);

  /// Ends the encoders. Call it once, after all streams have been destroyed.
  core::Task<void> stop() { return background_.stop(); }

  core::Result<std::unique_ptr<core::Transcode>> open(const core::Song& song,
                                                      const core::TranscodeRequest& request) override;

 private:
  struct Order;
  struct Run;
  class Reader;

  // On the strand:
  core::Quota::Place take_slot(const Order& order);
  core::Result<std::unique_ptr<TranscodeStream>> start_encoder(const Order& order);
  core::Result<std::shared_ptr<Run>> join(const Order& order);
  core::Task<void> encode(std::shared_ptr<Run> run);
  void leave(const std::shared_ptr<Run>& run);
  core::Task<void> linger(std::weak_ptr<Run> idle, std::uint64_t joins);
  void unlist(const Run& run);
  void abandon(Run& run);

  const Options options_;
  const std::shared_ptr<TranscodeCache> cache_;
  /// Makes the tags of MP3 transcodes this process's own: another may encode different bytes.
  const std::string salt_;
  core::Quota slots_;
  core::Quota anonymous_slots_;  ///< the part of `slots_` that visitors may take
  core::SystemTimers timers_;
  core::Background background_;
  std::unordered_map<core::Digest, std::shared_ptr<Run>> runs_;  ///< those that can be joined; on the strand
};

}  // namespace kadenza::services::transcoding
