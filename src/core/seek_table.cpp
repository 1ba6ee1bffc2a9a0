// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/seek_table.hpp"

#include <algorithm>
#include <cstdlib>

namespace kadenza::core {
namespace {

constexpr std::uint64_t kSeekTableVersion = 1;
/// Of any number, so that sums and products with a sample rate cannot overflow.
constexpr std::uint64_t kSeekNumberMax = std::uint64_t{1} << 40;
constexpr std::uint64_t kSeekRateMax = 1'000'000, kSeekChannelsMax = 255;

void put_varint(std::vector<std::uint8_t>& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<std::uint8_t>(value | 0x80));
  out.push_back(static_cast<std::uint8_t>(value));
}

/// After a failure every read gives 0.
struct VarintReader {
  std::span<const std::uint8_t> rest;
  bool ok = true;

  std::uint64_t next(std::uint64_t most = kSeekNumberMax) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; ok && !rest.empty() && shift < 49; shift += 7) {
      const std::uint8_t byte = rest.front();
      rest = rest.subspan(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80 && value <= most) return value;
      if (byte < 0x80) break;
    }
    ok = false;
    return 0;
  }
  /// Each element takes at least a byte.
  std::size_t count(std::size_t most) { return next(std::min(most, rest.size())); }
};

}  // namespace

std::size_t SeekTable::point_at(std::chrono::milliseconds time) const {
  const auto milliseconds = std::clamp<std::int64_t>(time.count(), 0, kSeekNumberMax);
  if (milliseconds == 0) return 0;
  const std::uint64_t sample = delay + static_cast<std::uint64_t>(milliseconds) * sample_rate / 1000;
  const auto after = std::ranges::upper_bound(points, sample, {}, &Point::sample);
  return after == points.begin() ? 0 : static_cast<std::size_t>(after - points.begin()) - 1;
}

ByteRange SeekTable::range_from(std::size_t point, std::chrono::milliseconds length,
                                std::uint64_t bytes) const {
  const Point& first = points.at(point);
  const std::uint64_t until = first.sample + static_cast<std::uint64_t>(length.count()) * sample_rate / 1000;
  const auto later = std::span(points).subspan(point + 1);
  const auto last = std::ranges::find_if(
      later, [&](const Point& one) { return one.sample >= until || one.offset - first.offset >= bytes; });
  return {first.offset, (last == later.end() ? end : last->offset) - first.offset};
}

std::span<const std::int32_t> SeekTable::packets_in(ByteRange range) const {
  std::uint64_t offset = points.front().offset;
  auto packet = packets.begin();
  const auto advance_to = [&](std::uint64_t target) {
    for (; packet != packets.end() && offset < target; ++packet) offset += std::abs(*packet);
    return packet;
  };
  const auto first = advance_to(range.offset);
  return {first, advance_to(range.offset + range.length)};
}

std::vector<std::uint8_t> SeekTable::encode() const {
  std::vector<std::uint8_t> out;
  for (const std::uint64_t number :
       {kSeekTableVersion, std::uint64_t{sample_rate}, std::uint64_t{channels}, delay, samples, end,
        std::uint64_t{packet_samples}, std::uint64_t{config.size()}})
    put_varint(out, number);
  out.append_range(config);
  put_varint(out, points.size());
  for (Point previous; const Point& point : points) {
    put_varint(out, point.offset - previous.offset);
    put_varint(out, point.sample - previous.sample);
    previous = point;
  }
  put_varint(out, packets.size());
  for (const std::int32_t size : packets)
    put_varint(out, 2 * static_cast<std::uint64_t>(std::abs(size)) + (size < 0 ? 1 : 0));
  return out;
}

std::optional<SeekTable> SeekTable::decode(std::span<const std::uint8_t> bytes) {
  VarintReader in{bytes};
  if (in.next() != kSeekTableVersion) return std::nullopt;
  SeekTable table;
  table.sample_rate = static_cast<std::uint32_t>(in.next(kSeekRateMax));
  table.channels = static_cast<std::uint32_t>(in.next(kSeekChannelsMax));
  table.delay = in.next();
  table.samples = in.next();
  table.end = in.next();
  table.packet_samples = static_cast<std::uint32_t>(in.next(kSeekRateMax));
  const std::size_t config_bytes = in.count(kConfigBytesMax);
  if (config_bytes > in.rest.size()) return std::nullopt;
  table.config.assign_range(in.rest.first(config_bytes));
  in.rest = in.rest.subspan(config_bytes);
  table.points.resize(in.count(kPointsMax));
  for (Point last; Point & point : table.points) {
    point = {last.offset + in.next(), last.sample + in.next()};
    if (point.offset >= table.end || (&point != table.points.data() && point.offset == last.offset))
      return std::nullopt;
    last = point;
  }
  table.packets.resize(in.count(kPacketsMax));
  for (std::int32_t& size : table.packets) {
    const auto number = static_cast<std::int32_t>(in.next(INT32_MAX));
    size = number % 2 == 0 ? number / 2 : -(number / 2);
  }
  if (!in.ok || !in.rest.empty() || table.points.empty() || table.sample_rate == 0) return std::nullopt;
  return table;
}

}  // namespace kadenza::core
