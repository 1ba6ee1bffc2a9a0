// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/audio_segment.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/seek_table.hpp"
#include "core/sha256.hpp"
#include "views/json_writer.hpp"

namespace kadenza::views {
namespace {

/// Playing the whole file is quicker than waiting longer.
constexpr std::chrono::seconds kSeekTableTimeout{2};
/// A lossy decoder needs the packets just before a position.
constexpr std::chrono::milliseconds kSegmentPreroll{200};
constexpr std::chrono::seconds kFirstSegmentLength{3}, kLaterSegmentLength{10};
constexpr std::uint64_t kSegmentBytes = 512 << 10;

std::unexpected<core::Error> no_segment() {
  return core::fail(
      core::Errc::kNotFound,
      core::message("audio_segment_missing",
                    "The song cannot be read from that position. Request the whole file instead."));
}

}  // namespace

core::Task<core::Result<AudioSegment>> audio_segment(Environment& environment, const Request& request,
                                                     const core::Song& song) {
  KADENZA_CO_TRY(const auto at_ms, request.number("at_ms", 0, std::numeric_limits<std::uint32_t>::max(), 0));
  KADENZA_CO_TRY(const auto at_byte, request.number("at_byte", 0, song.size, 0));
  if (environment.seek_tables == nullptr) co_return no_segment();
  const core::Deadline deadline = std::min(request.deadline, environment.clock.now() + kSeekTableTimeout);
  const auto found = co_await environment.seek_tables->find(song, deadline);
  if (!found) co_return no_segment();
  const core::SeekTable& table = found->table;

  const bool continues = request.parameter("at_byte").has_value();
  std::chrono::milliseconds time(at_ms);
  if (song.properties.format != core::AudioFormat::kFlac) time -= kSegmentPreroll;
  std::size_t point = table.point_at(time);
  if (continues) {
    const auto exact = std::ranges::find(table.points, at_byte, &core::SeekTable::Point::offset);
    if (exact == table.points.end()) co_return no_segment();
    point = static_cast<std::size_t>(exact - table.points.begin());
  }
  const auto audio =
      table.range_from(point, continues ? kLaterSegmentLength : kFirstSegmentLength, kSegmentBytes);

  JsonWriter json;
  json.begin_object().member("audio_hash", song.audio.text());
  json.member("sample_rate", table.sample_rate).member("channels", table.channels);
  json.member("config", fmt::format("{:02x}", fmt::join(table.config, "")));
  json.member("delay", table.delay).member("samples", table.samples);
  json.member("sample", table.points[point].sample);
  json.member("first", audio.offset).member("next", audio.offset + audio.length).member("end", table.end);
  if (!table.packets.empty()) {
    json.member("packet_samples", table.packet_samples).key("packets").begin_array();
    for (const std::int32_t size : table.packets_in(audio)) json.value(size);
    json.end_array();
  }
  std::string head = json.take();
  std::string etag = '"' + core::sha256(head).text() + '"';
  // A digit, so that the length is the same on every node.
  head += json.member("stored", found->is_stored_here ? 1 : 0).end_object().take() + '\n';
  co_return AudioSegment{std::move(head), audio, std::move(etag)};
}

}  // namespace kadenza::views
