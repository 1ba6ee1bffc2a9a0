// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/proxy/resumable_body.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/transcoder.hpp"

namespace kadenza::middleware {
namespace {

namespace http = boost::beast::http;

constexpr unsigned kReplaysMax = 8;
/// A replay repeats the encoding, so a node gets more time here than before a range is resumed.
constexpr std::chrono::seconds kReplayAfterSilence{5};

/// The query parameter that gives a stream's start in seconds; empty if it has none.
std::string_view offset_parameter(std::string_view target) {
  if (target.starts_with("/rest/stream")) return "timeOffset";
  return target.starts_with("/rest/getTranscodeStream") ? "offset" : "";
}

std::string with_later_start(std::string target, double seconds) {
  const std::string_view name = offset_parameter(target);
  for (const char separator : {'?', '&'}) {
    const std::string key = fmt::format("{}{}=", separator, name);
    const auto at = target.find(key);
    if (at == std::string::npos) continue;
    const auto start = at + key.size();
    const auto end = std::min(target.find('&', start), target.size());
    double given = 0;
    std::from_chars(target.data() + start, target.data() + end, given);
    return target.replace(start, end - start, fmt::format("{:.3f}", given + seconds));
  }
  return fmt::format("{}&{}={:.3f}", target, name, seconds);
}

}  // namespace

ResumableBody::ResumableBody(Failover& nodes, Request request, Response first)
    : nodes_(nodes),
      request_(std::move(request)),
      source_(first.endpoint()),
      etag_(first.header(http::field::etag)),
      watch_(nodes.http()) {
  const bool is_get = request_.repeatable && request_.head.method() == http::verb::get;
  auto extent = extent_of(first);
  if (etag_.starts_with(core::kNodeTagPrefix)) etag_.clear();  // says nothing about another node's bytes
  can_replay_ = is_get && (first.status() == 200 || extent) &&
                first.header(http::field::content_type).starts_with("audio/");
  if (extent) {
    position_ = first_ = extent->first;
    end_ = extent->end;
  }
  const bool is_live = can_replay_ && !offset_parameter(request_.head.target()).empty() &&
                       (!extent || (etag_.empty() && extent->first == 0));
  estimated_ = is_live && extent;
  if (is_live) {
    const std::string_view type = first.header(http::field::content_type);
    if (type == "audio/mpeg" || type == "audio/aac") clock_.emplace();
  }
  if (is_get && extent && !etag_.empty() && extent->has_strong_etag()) {
    stream_.emplace(nodes_, request_, std::move(first), std::move(*extent));
  } else {
    response_ = std::move(first);
  }
}

core::Task<core::Result<std::size_t>> ResumableBody::read_current(std::span<std::uint8_t> into) {
  if (stream_) {
    auto count = co_await stream_->read(into);
    source_ = stream_->source();
    co_return count;
  }
  if (end_) into = into.first(std::min<std::uint64_t>(into.size(), *end_ - position_));
  if (into.empty()) co_return std::size_t{0};
  const auto limit = can_replay_ ? nodes_.stall_limit_at(source_, kReplayAfterSilence) : std::nullopt;
  auto count = co_await watch_.read_some(*response_, into, limit);
  if (count && *count == 0 && estimated_ && replays_ > 0) {
    std::ranges::fill(into, 0);
    count = into.size();
  } else if (count && *count == 0 && end_) {
    count =
        core::fail(core::Errc::kUnavailable, fmt::format("{} ended its response too early.", source_.url()));
  }
  if (!count) nodes_.avoid(source_);
  co_return count;
}

core::Task<core::Result<void>> ResumableBody::replay(std::span<std::uint8_t> scratch) {
  stream_.reset();
  response_.reset();
  for (const auto field : {http::field::range, http::field::if_range, http::field::if_none_match,
                           http::field::if_modified_since}) {
    request_.head.erase(field);
  }
  auto may_be_same = [this](const Response& response) {
    const std::string_view etag = response.header(http::field::etag);
    return response.status() == 200 && response.header(http::field::content_type).starts_with("audio/") &&
           (etag.empty() || etag_.empty() || etag == etag_);
  };
  KADENZA_CO_TRY(Response response, co_await nodes_.send(request_, may_be_same));
  source_ = response.endpoint();
  const core::Error different{core::Errc::kCorrupted,
                              fmt::format("{} does not send the same audio for this song.", source_.url())};
  if (!may_be_same(response)) co_return std::unexpected(different);

  core::Sha256 compared;
  core::Sha256 continued;
  for (std::uint64_t at = 0; at < position_;) {
    const std::uint64_t wanted = (at < first_ ? first_ : position_) - at;
    const auto piece = scratch.first(std::min<std::uint64_t>(scratch.size(), wanted));
    KADENZA_CO_TRY(const std::size_t count, co_await response.read_some(piece));
    if (count == 0) co_return std::unexpected(different);
    if (at >= first_) {
      compared.update(piece.first(count));
      continued.update(piece.first(count));
    }
    at += count;
  }
  if (compared.finish() != sent_.finish()) co_return std::unexpected(different);
  sent_ = std::move(continued);
  response_ = std::move(response);
  co_return core::Result<void>();
}

std::size_t ResumableBody::pad(std::span<std::uint8_t> into) {
  const std::size_t count = std::min(padding_, into.size());
  std::ranges::fill(into.first(count), 0);
  padding_ -= count;
  return count;
}

/// Makes the request one for the rest of the song, of which nothing has been read.
void ResumableBody::move_start_to_position() {
  request_.head.target(with_later_start(std::string(request_.head.target()), clock_->seconds()));
  std::uint64_t missing = clock_->missing();
  if (end_) {
    missing = std::min(missing, *end_ - position_);
    *end_ -= position_ + missing;
  }
  padding_ += missing;
  clock_.emplace();
  sent_ = core::Sha256();
  first_ = position_ = 0;
}

core::Task<core::Result<std::size_t>> ResumableBody::read(std::span<std::uint8_t> into) {
  if (padding_ > 0) co_return pad(into);
  auto count = co_await read_current(into);
  while (!count && can_replay_ && replays_ < kReplaysMax) {
    ++replays_;
    const auto replayed = co_await replay(into);
    if (replayed) {
      if (padding_ > 0) co_return pad(into);
      count = co_await read_current(into);
    } else if (replayed.error().code == core::Errc::kCorrupted && clock_ && position_ > 0) {
      move_start_to_position();
    } else if (replayed.error().code == core::Errc::kUnavailable && nodes_.has_another(source_)) {
      nodes_.avoid(source_);
    } else {
      break;
    }
  }
  if (!count) co_return count;
  if (can_replay_) sent_.update(into.first(*count));
  if (clock_) clock_->feed(into.first(*count));
  position_ += *count;
  co_return count;
}

}  // namespace kadenza::middleware
