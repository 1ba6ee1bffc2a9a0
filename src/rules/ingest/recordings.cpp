// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/recordings.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/file_identity.hpp"

namespace kadenza::rules::ingest {
namespace {

constexpr std::size_t kFlacChecksumAt = 26, kFlacChecksumBytes = 16;
constexpr std::size_t kSketchHashes = 16, kSketchHashDigits = 6;

std::string checksum_print(std::span<const std::uint8_t> checksum) {
  if (std::ranges::all_of(checksum, [](std::uint8_t byte) { return byte == 0; })) return {};
  return fmt::format("m{:02x}", fmt::join(checksum, ""));
}

/// A short tag at the end of a file displaces a few hashes of its sketch.
bool prints_match(std::string_view a, std::string_view b) {
  if (!a.starts_with('s')) return a == b;
  std::size_t common = 0;
  for (std::size_t at = 1; at + kSketchHashDigits <= a.size(); at += kSketchHashDigits)
    common += b.contains(a.substr(at, kSketchHashDigits)) ? 1U : 0U;
  return common * 4 >= kSketchHashes * 3;
}

/// Files in these formats may end in their tags, which a retag changes and the tracks of an album share.
bool may_end_in_tags(std::string_view format) {
  constexpr std::array<std::string_view, 8> kEndInAudio{"mp3",  "mp2", "ogg", "oga",
                                                        "opus", "wma", "aac", "flac"};
  return !std::ranges::contains(kEndInAudio, format);
}

/// A sketch that may be of tags counts only if the lengths say the same.
Likeness compare_prints(const AudioTraits& a, const AudioTraits& b) {
  if (a.print.empty() || !b.print.starts_with(a.print.front())) return Likeness::kUnknown;
  const bool match = prints_match(a.print, b.print);
  if (!a.has_checksum() && may_end_in_tags(a.format)) {
    if (a.duration.count() == 0 || b.duration.count() == 0) return Likeness::kUnknown;
    const auto gap = std::chrono::abs(a.duration - b.duration);
    if (match ? gap > kTranscodingTolerance : gap <= core::kSameAudioTolerance) return Likeness::kUnknown;
  }
  return match ? Likeness::kSameAudio : Likeness::kDifferent;
}

}  // namespace

AudioTraits AudioTraits::of(const core::Song& song) {
  const core::AudioProperties& audio = song.properties;
  AudioTraits traits{audio.duration, audio.channels, core::is_lossless(audio),
                     std::string(core::file_extension(audio.format)), audio.bit_rate};
  // Other streams have a hash of their packets, which ends in 1.
  if (audio.format == core::AudioFormat::kFlac && song.stream && song.stream->bytes.back() == 0)
    traits.print = checksum_print(std::span(song.stream->bytes).first(kFlacChecksumBytes));
  return traits;
}

/// The least hashes of all runs of 8 bytes that occur once (a bottom-k sketch), so offsets do not matter.
std::string tail_sketch(std::span<const std::uint8_t> tail) {
  constexpr std::uint64_t kMultiplier = 0x9E3779B97F4A7C15U, kSampledBelow = UINT64_MAX / 32;
  std::vector<std::uint64_t> hashes;
  std::uint64_t run = 0;
  for (const std::uint8_t byte : tail.last(std::min(tail.size(), kSketchedBytes))) {
    run = run << 8U | byte;
    if (run * kMultiplier < kSampledBelow) hashes.push_back(run * kMultiplier);
  }
  std::ranges::sort(hashes);
  std::string sketch = "s";
  for (auto at = hashes.begin(); at != hashes.end();) {
    const auto next = std::upper_bound(at, hashes.end(), *at);
    if (next - at == 1) sketch += fmt::format("{:06x}", *at >> 32U & 0xFFFFFFU);
    if (sketch.size() > kSketchHashes * kSketchHashDigits) return sketch;
    at = next;
  }
  return {};
}

std::string audio_print(const Excerpts& excerpts) {
  std::span<const std::uint8_t> tail;
  for (const Excerpts::Part& part : excerpts.parts) {
    const std::span<const std::uint8_t> bytes = part.bytes;
    if (part.offset == 0 && bytes.size() >= kFlacChecksumAt + kFlacChecksumBytes &&
        std::ranges::equal(bytes.first(4), std::string_view("fLaC")))
      return checksum_print(bytes.subspan(kFlacChecksumAt, kFlacChecksumBytes));
    if (part.offset + bytes.size() == excerpts.file_size && bytes.size() > tail.size()) tail = bytes;
  }
  return tail_sketch(tail);
}

Likeness compare_audio(const AudioTraits& a, const AudioTraits& b) {
  const Likeness by_prints = compare_prints(a, b);
  if (by_prints == Likeness::kSameAudio) return by_prints;
  if (a.format.empty() || b.format.empty()) return Likeness::kUnknown;
  if (a.duration.count() > 0 && b.duration.count() > 0) {
    if (std::chrono::abs(a.duration - b.duration) > kTranscodingTolerance) return Likeness::kDifferent;
    // The usual bit rates are a quarter apart, and those of one encoder setting are closer.
    const std::uint64_t lower = std::min(a.bit_rate, b.bit_rate), higher = std::max(a.bit_rate, b.bit_rate);
    if (a.format != b.format || a.lossless != b.lossless ||
        (!a.lossless && lower > 0 && higher * 6 > lower * 7))
      return Likeness::kOtherEncoding;
  }
  return by_prints;
}

}  // namespace kadenza::rules::ingest
