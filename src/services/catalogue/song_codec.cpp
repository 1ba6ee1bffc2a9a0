// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/song_codec.hpp"

#include <zlib.h>

#include "services/catalogue/varint_codec.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::services::catalogue {
namespace {

constexpr std::uint8_t kSongVersion = 2;
constexpr std::uint8_t kFactsVersion = 1;

}  // namespace

std::uint32_t checksum(std::span<const std::uint8_t> bytes, std::uint32_t previous) {
  // zlib takes a null pointer as a request for the initial value.
  return bytes.empty() ? previous
                       : static_cast<std::uint32_t>(::crc32_z(previous, bytes.data(), bytes.size()));
}

std::vector<std::uint8_t> encode_song(const core::Song& song) {
  const auto text = formats::serialize(song);
  const std::span message(reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
  VarintWriter out;
  out.number(kSongVersion);
  out.number(checksum(message));
  out.text(text);
  return out.take();
}

std::optional<std::span<const std::uint8_t>> verified_song_message(std::span<const std::uint8_t> bytes) {
  VarintReader in(bytes);
  std::uint8_t version = 0;
  std::uint32_t expected = 0;
  std::size_t length = 0;
  in.number(version);
  in.number(expected);
  in.number(length);
  const auto body = in.raw(length);
  if (version != kSongVersion || !in.complete() || checksum(body) != expected) return std::nullopt;
  return body;
}

std::optional<core::Song> decode_song(std::span<const std::uint8_t> bytes) {
  const auto body = verified_song_message(bytes);
  static thread_local v1::Song message;  // reuses its strings from row to row
  if (!body || !message.ParseFromArray(body->data(), static_cast<int>(body->size()))) return std::nullopt;
  return formats::from_proto(message);
}

std::vector<std::uint8_t> encode_facts(const core::DerivedFacts& facts) {
  VarintWriter out;
  out.number(kFactsVersion);
  out.number(facts.loudness ? 1 : 0);
  if (facts.loudness) {
    out.real(facts.loudness->integrated_lufs);
    out.real(facts.loudness->true_peak);
    out.real(facts.loudness->range_lu);
  }
  out.number(facts.waveform.size());
  out.raw(facts.waveform);
  out.number(facts.damaged ? 1 : 0);
  if (facts.damaged) out.text(*facts.damaged);
  return out.take();
}

std::optional<core::DerivedFacts> decode_facts(std::span<const std::uint8_t> bytes) {
  VarintReader in(bytes);
  std::uint8_t version = 0;
  in.number(version);
  if (version != kFactsVersion) return std::nullopt;
  core::DerivedFacts facts;
  std::uint8_t given = 0;
  in.number(given);
  if (given != 0) {
    auto& loudness = facts.loudness.emplace();
    in.real(loudness.integrated_lufs);
    in.real(loudness.true_peak);
    in.real(loudness.range_lu);
  }
  std::size_t points = 0;
  in.number(points);
  const auto waveform = in.raw(points);
  facts.waveform.assign(waveform.begin(), waveform.end());
  in.number(given);
  if (given != 0) in.text(facts.damaged.emplace());
  if (!in.complete()) return std::nullopt;
  return facts;
}

std::vector<std::uint8_t> encode_texts(const std::vector<std::string>& texts) {
  VarintWriter out;
  out.texts(texts);
  return out.take();
}

std::optional<std::vector<std::string>> decode_texts(std::span<const std::uint8_t> bytes) {
  VarintReader in(bytes);
  std::vector<std::string> texts;
  in.texts(texts);
  if (!in.complete()) return std::nullopt;
  return texts;
}

}  // namespace kadenza::services::catalogue
