// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/transcoding.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "views/handlers.hpp"
#include "views/problem.hpp"
#include "views/range.hpp"

namespace kadenza::views {
namespace {

core::Task<core::Result<void>> start_transcode(const Request& request, core::Transcode& transcode,
                                               std::optional<core::ByteRange> range) {
  if (request.method == http::verb::head) co_return core::Result<void>();
  std::string user = request.principal ? request.principal->key() : request.source();
  co_return co_await transcode.start(range, std::move(user));
}

/// Only entity tags validate a transcode: a date cannot tell two encodings apart.
core::Task<core::Result<Response>> ranged_response(const Request& request, const core::Encoding& encoding,
                                                   std::unique_ptr<core::Transcode> transcode,
                                                   core::Transcode::Identity identity) {
  const Validators validators{std::move(identity.etag), {}};
  Conditions conditions;
  conditions.if_match = request.field(http::field::if_match);
  conditions.if_none_match = request.field(http::field::if_none_match);
  const auto precondition = evaluate(conditions, validators);
  if (precondition == Precondition::kFailed) {
    co_return problem(http::status::precondition_failed, "precondition_failed",
                      "The transcode has changed. Resume by time offset.");
  }
  Response response;
  response.add("ETag", validators.etag).add("Cache-Control", "private, no-cache");
  if (precondition == Precondition::kNotModified) {
    response.status = http::status::not_modified;
    co_return response;
  }

  const std::uint64_t size = identity.size;
  RangeAnswer wanted;
  const auto range_field = request.field(http::field::range);
  const bool unchanged = request.field(http::field::if_range).value_or(validators.etag) == validators.etag;
  if (range_field && unchanged && request.method != http::verb::head)
    wanted = select_range(*range_field, size);
  if (wanted.kind == RangeAnswer::Kind::kUnsatisfiable) {
    response = problem(http::status::range_not_satisfiable, "range_not_satisfiable",
                       fmt::format("The range is outside the song's {} bytes.", size));
    response.add("Content-Range", fmt::format("bytes */{}", size));
    co_return response;
  }
  std::optional<core::ByteRange> range;
  if (wanted.kind == RangeAnswer::Kind::kPart) {
    range = wanted.range;
    response.status = http::status::partial_content;
    response.add("Content-Range",
                 fmt::format("bytes {}-{}/{}", range->offset, range->offset + range->length - 1, size));
  }
  response.add("Content-Type", encoding.content_type).add("Accept-Ranges", "bytes");
  KADENZA_CO_TRY_VOID(co_await start_transcode(request, *transcode, range));
  response.body = StreamBody{std::move(transcode), range ? range->length : size};
  co_return response;
}

/// Not less than the real size, since a client stops reading there.
std::uint64_t estimated_size(const core::Song& song, const core::TranscodeRequest& wanted) {
  const std::uint32_t nominal = wanted.encoding->bit_rate(wanted.kbit);
  const std::uint64_t kbit = nominal + nominal / 10 + 6;
  const auto length = std::max(song.properties.duration - wanted.offset, std::chrono::milliseconds(0));
  constexpr std::uint64_t kMarginMs = 500;
  return (static_cast<std::uint64_t>(length.count()) + kMarginMs) * kbit / 8;
}

/// Continues with zeros after the end, which decoders of ADTS and Ogg skip.
class PaddedStream final : public core::AudioStream {
 public:
  explicit PaddedStream(std::unique_ptr<core::AudioStream> audio) : audio_(std::move(audio)) {}

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline deadline) override {
    if (audio_) {
      KADENZA_CO_TRY(const auto count, co_await audio_->read(out, deadline));
      if (count > 0) co_return count;
      audio_.reset();
    }
    std::ranges::fill(out, 0);
    co_return out.size();
  }

 private:
  std::unique_ptr<core::AudioStream> audio_;
};

core::Result<core::TranscodeRequest> transcode_request_of(const Request& request) {
  constexpr std::uint64_t kKbitMax = 100'000;
  core::TranscodeRequest wanted;
  wanted.encoding = core::find_encoding(request.parameter("format").value_or("opus"));
  if (wanted.encoding == nullptr) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("invalid_transcode_format",
                                    "The format must be opus, mp3, aac, flac, opus-mp4 or flac-mp4."));
  }
  KADENZA_TRY(const auto kbit, request.number("bitrate", 0, kKbitMax, 0));
  KADENZA_TRY(const auto offset,
              request.number("offset_ms", 0, std::numeric_limits<std::uint32_t>::max(), 0));
  wanted.kbit = static_cast<std::uint32_t>(kbit);
  wanted.offset = std::chrono::milliseconds(offset);
  return wanted;
}

}  // namespace

core::Task<Response> get_transcode(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto wanted = transcode_request_of(request);
  if (!wanted) co_return problem(wanted.error());
  const auto song = co_await environment.library.song(*id, request.deadline);
  if (!song) co_return problem(song.error());
  auto response = co_await transcoded_response(environment, request, *song, *wanted);
  if (!response) co_return problem(response.error());
  co_return std::move(*response);
}

core::Task<core::Result<Response>> transcoded_response(Environment& environment, Request& request,
                                                       const core::Song& song, core::TranscodeRequest wanted,
                                                       bool estimate_length) {
  if (environment.transcoder == nullptr)
    co_return core::fail(core::Errc::kUnavailable,
                         core::message("transcoding_not_available", "This node cannot transcode."));
  wanted.anonymous = !request.principal;
  KADENZA_CO_TRY(auto transcode, environment.transcoder->open(song, wanted));
  if (auto identity = transcode->identity())
    co_return co_await ranged_response(request, *wanted.encoding, std::move(transcode), std::move(*identity));

  KADENZA_CO_TRY_VOID(co_await start_transcode(request, *transcode, std::nullopt));
  StreamBody body{std::move(transcode), kUnknownLength};
  if (estimate_length && wanted.encoding->kbit_max > 0) {
    body.length = estimated_size(song, wanted);
    body.stream = std::make_unique<PaddedStream>(std::move(body.stream));
  }
  Response response;
  response.add("Content-Type", wanted.encoding->content_type).add("Accept-Ranges", "none");
  response.add("Cache-Control", "no-store");
  response.body = std::move(body);
  co_return response;
}

std::vector<Route> transcoding_routes() {
  return {{http::verb::get,
           "/api/v1/songs/{id}/transcode",
           Access::kLogIn,
           get_transcode,
           {"access_token", "format", "bitrate", "offset_ms"}}};
}

}  // namespace kadenza::views
