// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/failover_stream.hpp"

#include <utility>

#include "core/log.hpp"
#include "distributed/streaming/source_set.hpp"

namespace kadenza::distributed::streaming {

FailoverStream::FailoverStream(std::unique_ptr<core::AudioStream> local, std::shared_ptr<RemoteSongs> others,
                               core::SongId id, core::Digest audio, core::ByteRange range)
    : current_(std::move(local)), others_(std::move(others)), id_(id), audio_(audio), left_(range) {}

core::Task<core::Result<std::size_t>> FailoverStream::read(std::span<std::uint8_t> out,
                                                           core::Deadline deadline) {
  auto got = co_await current_->read(out, deadline);
  const bool ours =
      !got && (got.error().code == core::Errc::kCorrupted || got.error().code == core::Errc::kInternal ||
               got.error().code == core::Errc::kUnavailable);
  if (ours && others_) {
    core::log::error("song {} cannot be read locally at byte {} ({}); failing over to another replica",
                     id_.text(), left_.offset, got.error().detail);
    const auto others = std::exchange(others_, nullptr);
    auto remote = co_await others->open(id_, audio_, left_, deadline);
    if (!remote && got.error().code != core::Errc::kCorrupted) co_return got;
    // A node that has not answered may have an intact copy.
    if (!remote && remote.error().code != core::Errc::kNotFound) co_return std::unexpected(remote.error());
    if (!remote) {
      others->note_corrupt(id_);
      co_return std::unexpected(corrupt_everywhere_error());
    }
    current_ = std::move(*remote);
    got = co_await current_->read(out, deadline);
  }
  if (got) {
    left_.offset += *got;
    left_.length -= *got;
  }
  co_return got;
}

}  // namespace kadenza::distributed::streaming
