// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <boost/asio/local/stream_protocol.hpp>

#include "core/clock.hpp"
#include "core/quota.hpp"
#include "services/transcoding/song_reader.hpp"

namespace kadenza::services::transcoding {

/// The node's side of an encoder (services/media/transcode_messages.hpp). All work happens inside at(), so
/// the caller sets the worker's pace, and destroying the stream ends it. The worker is not trusted. One
/// owner, on the socket's strand.
class TranscodeStream {
 public:
  using Socket = boost::asio::local::stream_protocol::socket;
  /// For each piece of output, with the input that it needs.
  static constexpr std::chrono::seconds kTimeout{30};

  /// The output is cut, or extended with silent frames, to have this size.
  struct ExactMp3 {
    std::uint64_t size = 0;
    std::uint32_t kbit = 0;
  };
  struct Parts {
    Socket worker;
    SongReader song;
    std::optional<ExactMp3> exact;
    core::Quota::Place slot;
    const core::Clock& clock;
  };

  explicit TranscodeStream(Parts parts);

  /// Some output from `position` on, valid until the next call; empty at the end. `position` never decreases.
  core::Task<core::Result<std::span<const std::uint8_t>>> at(std::uint64_t position);
  /// Ends the worker and frees the slot. May be called during at(), which then fails.
  void stop();

 private:
  core::Task<core::Result<void>> next_piece();
  core::Task<core::Result<void>> receive(core::Deadline deadline);
  core::Task<core::Result<void>> send_block(core::Deadline deadline);

  const std::shared_ptr<Socket> worker_;  ///< shared with the timeout's handler, which only observes it
  SongReader song_;
  const std::optional<ExactMp3> exact_;
  core::Quota::Place slot_;
  const core::Clock& clock_;

  std::vector<std::uint8_t> message_, block_;
  std::span<const std::uint8_t> piece_;  ///< of message_
  std::uint64_t piece_at_ = 0;
  std::array<std::uint8_t, 4> first_header_{};
  bool ended_ = false;  ///< the worker has no more output
};

}  // namespace kadenza::services::transcoding
