// SPDX-License-Identifier: AGPL-3.0-or-later
// One song: its data, audio, cover and waveform.
#include <fmt/compile.h>
#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/artist_picture.hpp"
#include "core/date_added.hpp"
#include "core/grouped_search.hpp"
#include "views/answer.hpp"
#include "views/attachment.hpp"
#include "views/audio_segment.hpp"
#include "views/fetched_metadata.hpp"
#include "views/handlers.hpp"
#include "views/http_date.hpp"
#include "views/playlist_cover.hpp"
#include "views/range.hpp"

namespace kadenza::views {

namespace {

constexpr std::uint64_t kCoverPixelsMax = 4096;

Conditions conditions_of(const Request& request) {
  return {.if_match = request.field(http::field::if_match),
          .if_none_match = request.field(http::field::if_none_match),
          .if_modified_since = request.field(http::field::if_modified_since),
          .if_unmodified_since = request.field(http::field::if_unmodified_since),
          .if_range = request.field(http::field::if_range)};
}

/// Audio and covers can be replaced, so only a URL that names their hash in `v` is immutable.
void add_cache_control(Response& response, const Request& request, std::string_view hash) {
  const bool immutable = request.parameter("v") == hash;
  response.add("Cache-Control", immutable ? "private, max-age=31536000, immutable" : "private, no-cache");
}

void add_validators(Response& response, const Request& request, const Validators& validators) {
  response.add("ETag", validators.etag).add("Last-Modified", http_date(validators.last_modified));
  add_cache_control(response, request,
                    std::string_view(validators.etag).substr(1, core::Digest::kTextLength));
}

/// An old copy must not pass for current after a correction.
core::WallTime last_modified(const core::Song& song) {
  auto time = song.first_stored;
  for (const auto& amendment : core::amendments_of(song)) {
    if (amendment.field == core::kAddedField) continue;
    time =
        std::max(time, core::WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(amendment.stamp))));
  }
  return time;
}

/// The answer when the request's conditions settle it: 304 or 412.
std::optional<Response> settled(const Request& request, const Validators& validators) {
  const auto outcome = evaluate(conditions_of(request), validators);
  if (outcome == Precondition::kProceed) return std::nullopt;
  auto response = outcome == Precondition::kNotModified
                      ? empty_response(http::status::not_modified)
                      : problem(http::status::precondition_failed, "precondition_failed",
                                "The song's audio does not match the request's preconditions.");
  if (outcome == Precondition::kNotModified) add_validators(response, request, validators);
  return response;
}

std::string content_disposition(const core::Song& song) {
  return attachment(fmt::format("{} - {}.{}", song.tags.artist, song.tags.title,
                                core::file_extension(song.properties.format)));
}

Response audio_head(const Request& request, const core::Song& song, const Validators& validators) {
  Response response;
  response.add("Content-Type", core::content_type(song.properties.format)).add("Accept-Ranges", "bytes");
  add_validators(response, request, validators);
  if (request.parameter("download").value_or("0") == "1")
    response.add("Content-Disposition", content_disposition(song));
  return response;
}

Response unsatisfiable(std::uint64_t size) {
  auto response = problem(http::status::range_not_satisfiable, "range_not_satisfiable",
                          fmt::format("The range is outside the song's {} bytes.", size));
  return std::move(
      response.add("Content-Range", fmt::format("bytes */{}", size)).add("Accept-Ranges", "bytes"));
}

/// The answer to a request for a song's audio, and what part of the audio belongs to it, if any.
struct AudioAnswer {
  Response response;
  std::optional<core::ByteRange> range;
  std::string prefix = {};  ///< precedes the audio
};

/// Applies the request's Range to a body of `prefix` and then `audio`.
AudioAnswer with_range(const Request& request, const Validators& validators, Response response,
                       std::string_view prefix, core::ByteRange audio) {
  const std::uint64_t size = prefix.size() + audio.length;
  RangeAnswer wanted;
  const auto range_field = request.field(http::field::range);
  if (range_field && request.method == http::verb::get && range_applies(conditions_of(request), validators))
    wanted = select_range(*range_field, size);
  if (wanted.kind == RangeAnswer::Kind::kUnsatisfiable) return {unsatisfiable(size), {}};

  core::ByteRange part{0, size};
  if (wanted.kind == RangeAnswer::Kind::kPart) {
    part = wanted.range;
    response.status = http::status::partial_content;
    response.add("Content-Range", fmt::format(FMT_COMPILE("bytes {}-{}/{}"), part.offset,
                                              part.offset + part.length - 1, size));
  }
  if (request.method == http::verb::head) {
    response.body = StreamBody{nullptr, part.length};
    return {std::move(response), {}};
  }
  const std::uint64_t skipped = std::min<std::uint64_t>(part.offset, prefix.size());
  std::string text(prefix.substr(skipped, part.length));
  if (!text.empty() && text.size() == part.length) {
    response.body = std::move(text);
    return {std::move(response), {}};
  }
  const core::ByteRange rest{audio.offset + part.offset - skipped, part.length - text.size()};
  return {std::move(response), rest, std::move(text)};
}

AudioAnswer without_audio(const Request& request, const core::Song& song) {
  const Validators validators{'"' + song.audio.text() + '"', last_modified(song)};
  if (auto response = settled(request, validators)) return {std::move(*response), {}};
  return with_range(request, validators, audio_head(request, song, validators), {}, {0, song.size});
}

core::Task<AudioAnswer> segment_without_audio(Environment& environment, const Request& request,
                                              const core::Song& song) {
  const auto segment = co_await audio_segment(environment, request, song);
  if (!segment) co_return AudioAnswer{problem(segment.error()), {}};
  Response response;
  response.add("Content-Type", AudioSegment::kContentType)
      .add("Accept-Ranges", "bytes")
      .add("ETag", segment->etag);
  add_cache_control(response, request, song.audio.text());
  co_return with_range(request, {segment->etag, {}}, std::move(response), segment->head, segment->audio);
}

core::Task<Response> picture_response(Environment& environment, Request& request,
                                      CoverLoader::Subject subject, core::Digest picture,
                                      std::uint64_t pixels, core::WallTime modified) {
  const Validators validators{fmt::format("\"{}-{}\"", picture.text(), pixels), modified};
  if (auto response = settled(request, validators)) co_return std::move(*response);
  const auto loaded = co_await environment.covers.load(subject, picture, static_cast<std::uint32_t>(pixels),
                                                       request.deadline);
  if (!loaded) co_return problem(loaded.error());
  const core::Image& image = **loaded;
  Response response;
  response.add("Content-Type", image.content_type);
  response.body = std::string_view(reinterpret_cast<const char*>(image.bytes.data()), image.bytes.size());
  response.held = *loaded;
  add_validators(response, request, validators);
  co_return response;
}

}  // namespace

core::Task<Response> get_song(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto song = co_await environment.library.song(*id, request.deadline);
  co_return answer(song);
}

core::Task<Response> get_audio(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto song = co_await environment.library.song(*id, request.deadline);
  if (!song) co_return problem(song.error());
  AudioAnswer answer;
  if (request.parameter("at_ms") || request.parameter("at_byte")) {
    answer = co_await segment_without_audio(environment, request, *song);
  } else {
    answer = without_audio(request, *song);
  }
  auto& [response, range, prefix] = answer;
  if (!range) co_return std::move(response);
  auto stream = co_await environment.library.open(*id, song->audio, *range, request.deadline);
  if (!stream) co_return problem(stream.error());
  StreamBody body{std::move(*stream), prefix.size() + range->length};
  if (!body.stream->file()) {
    // Once the head is sent, an error can only break the connection and names no cause.
    constexpr std::uint64_t kFirstBytes = 4096;
    body.first.resize(std::min(range->length, kFirstBytes));
    const core::Deadline deadline = environment.clock.now() + environment.options.timeouts.call;
    const auto got = co_await body.stream->read(body.first, deadline);
    if (!got) co_return problem(got.error());
    body.first.resize(*got);
  }
  body.first.insert(body.first.begin(), prefix.begin(), prefix.end());
  response.body = std::move(body);
  co_return std::move(response);
}

core::Task<Response> get_cover(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto pixels = request.number("size", 0, kCoverPixelsMax, 0);
  if (!pixels) co_return problem(pixels.error());
  const auto song = co_await core::copy_with(&core::Song::cover, environment.library, *id, request.deadline);
  if (!song) co_return problem(song.error());
  if (!song->cover) co_return problem({core::Errc::kNotFound, "The song has no cover."});

  const CoverLoader::Subject subject = song->id;
  co_return co_await picture_response(environment, request, subject, *song->cover, *pixels,
                                      last_modified(*song));
}

core::Task<Response> get_artist_picture(Environment& environment, Request& request) {
  const auto id = id_argument<core::ArtistId>(request, "artist");
  if (!id) co_return problem(id.error());
  const auto pixels = request.number("size", 0, kCoverPixelsMax, 0);
  if (!pixels) co_return problem(pixels.error());
  const auto picture = co_await core::find_artist_picture(environment.library, *id, request.deadline);
  if (!picture) co_return problem(picture.error());
  // An older picture may return when a song is removed, so only the ETag can validate a copy.
  const CoverLoader::Subject subject = *id;
  co_return co_await picture_response(environment, request, subject, *picture, *pixels,
                                      environment.clock.wall_now());
}

core::Task<Response> get_fetched_picture(Environment& environment, Request& request) {
  const auto id = id_argument<core::ArtistId>(request, "artist");
  if (!id) co_return problem(id.error());
  const auto pixels = request.number("size", 0, kCoverPixelsMax, 0);
  if (!pixels) co_return problem(pixels.error());
  const auto artist = co_await fetched_artist(environment, request, *id, false);
  if (!artist) co_return problem(artist.error());
  if (!artist->picture)
    co_return problem(
        {core::Errc::kNotFound, core::message("artist_picture_missing", "this artist has no picture")});
  const CoverLoader::Subject subject = CoverLoader::Source(
      std::bind_front(&core::FetchedMetadata::picture, environment.metadata, *artist->picture));
  co_return co_await picture_response(environment, request, subject, artist->picture->hash, *pixels,
                                      environment.clock.wall_now());
}

core::Task<Response> get_playlist_cover(Environment& environment, Request& request) {
  const auto id = id_argument<core::PlaylistId>(request, "playlist");
  if (!id) co_return problem(id.error());
  const auto pixels = request.number("size", 0, kCoverPixelsMax, 0);
  if (!pixels) co_return problem(pixels.error());
  const auto cover = co_await playlist_cover(environment, *request.principal, *id,
                                             static_cast<std::uint32_t>(*pixels), request.deadline);
  if (!cover) co_return problem(cover.error());
  co_return co_await picture_response(environment, request, cover->subject, cover->hash, cover->pixels,
                                      environment.clock.wall_now());
}

core::Task<Response> get_waveform(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto facts = co_await environment.library.derived_facts(*id, request.deadline);
  co_return answer(facts);
}

}  // namespace kadenza::views
