// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/quota.hpp"
#include "services/transcoding/song_reader.hpp"
#include "services/transcoding/transcode_cache.hpp"

namespace kadenza::services::transcoding {

/// The node's side of a transcode (services/media/transcode_messages.hpp). All work happens inside read(), so
/// a slow listener slows the worker, and destroying the stream ends it. The worker is not trusted. One owner,
/// on the socket's executor, which must run on one thread.
class TranscodeStream final : public core::AudioStream {
 public:
  using Socket = boost::asio::local::stream_protocol::socket;
  struct Parts {
    Socket worker;
    SongReader song;
    std::unique_ptr<TranscodeCache::Writer> cache;  ///< null: the output is not cached
    core::Quota::Place slot;
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
  };

  explicit TranscodeStream(Parts parts);

  /// Serves the worker until there is output to read, or the end.
  core::Task<core::Result<void>> fill(core::Deadline deadline);
  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline deadline) override;

 private:
  core::Task<core::Result<void>> receive(core::Deadline deadline);
  core::Task<core::Result<void>> send_block(core::Deadline deadline);
  core::Task<void> cache_output();

  const std::shared_ptr<Socket> worker_;  ///< shared with the timeout's handler, which only observes it
  SongReader song_;
  std::unique_ptr<TranscodeCache::Writer> cache_;
  core::Quota::Place slot_;
  const core::Clock& clock_;
  const boost::asio::any_io_executor blocking_;

  std::vector<std::uint8_t> message_, block_;
  std::span<const std::uint8_t> unread_;  ///< of message_
  bool ended_ = false;
};

}  // namespace kadenza::services::transcoding
