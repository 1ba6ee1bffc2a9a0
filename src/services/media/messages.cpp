// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/messages.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <concepts>
#include <utility>

#include "core/tag_fields.hpp"

namespace kadenza::services::media {
namespace {

using core::Errc;

/// The failures that a worker may report. Values travel between processes of one build only.
constexpr std::array kReportable{Errc::kUnsupportedMedia, Errc::kDamagedMedia, Errc::kTooLarge,
                                 Errc::kDeadlineExceeded, Errc::kUnavailable,  kParserFailed,
                                 Errc::kInternal};
constexpr std::uint8_t kSuccess = 0;  // otherwise 1 + the place in kReportable

class Writer {
 public:
  template <std::unsigned_integral T>
  void number(T value) {
    for (std::size_t i = 0; i < sizeof(T); ++i) bytes_.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
  }
  void real(double value) { number(std::bit_cast<std::uint64_t>(value)); }
  void flag(bool value) { number<std::uint8_t>(value ? 1 : 0); }
  void blob(std::span<const std::uint8_t> bytes) {
    number(static_cast<std::uint32_t>(bytes.size()));
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
  }
  void text(std::string_view text, std::size_t bytes_max = kTextBytesMax) {
    text = text.substr(0, bytes_max);
    blob({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
  }
  void texts(const std::vector<std::string>& texts) {
    const auto count = std::min(texts.size(), kListMax);
    number(static_cast<std::uint32_t>(count));
    for (std::size_t i = 0; i < count; ++i) text(texts[i]);
  }
  /// One that does not fit with its arguments goes as plain text, truncated.
  void message(const core::Message& message) {
    constexpr std::size_t kPackingBytes = 16;
    const std::string packed = core::pack(message);
    text(packed.size() <= kTextBytesMax ? packed
                                        : core::pack(message.substr(0, kTextBytesMax - kPackingBytes)));
  }
  void messages(const std::vector<core::Message>& messages) {
    const auto count = std::min(messages.size(), kListMax);
    number(static_cast<std::uint32_t>(count));
    for (std::size_t i = 0; i < count; ++i) message(messages[i]);
  }
  std::vector<std::uint8_t> take() { return std::move(bytes_); }

 private:
  std::vector<std::uint8_t> bytes_;
};

/// Reads what Writer wrote. Once something is malformed, every read gives an empty value and ok() is false.
class Reader {
 public:
  explicit Reader(std::span<const std::uint8_t> bytes) : rest_(bytes) {}

  template <std::unsigned_integral T>
  T number() {
    const auto raw = take(sizeof(T));
    T value = 0;
    for (std::size_t i = 0; i < raw.size(); ++i)
      value = static_cast<T>(value | static_cast<T>(raw[i]) << (8 * i));
    return value;
  }
  double real() {
    const auto value = std::bit_cast<double>(number<std::uint64_t>());
    if (!std::isfinite(value)) ok_ = false;
    return ok_ ? value : 0;
  }
  bool flag() { return number<std::uint8_t>() != 0; }
  std::span<const std::uint8_t> blob(std::size_t bytes_max) {
    const auto length = number<std::uint32_t>();
    if (length > bytes_max) ok_ = false;
    return take(ok_ ? length : 0);
  }
  std::string text(std::size_t bytes_max = kTextBytesMax) {
    const auto raw = blob(bytes_max);
    return {reinterpret_cast<const char*>(raw.data()), raw.size()};
  }
  std::vector<std::string> texts() {
    const auto count = number<std::uint32_t>();
    if (count > kListMax) ok_ = false;
    std::vector<std::string> texts;
    for (std::uint32_t i = 0; ok_ && i < count; ++i) texts.push_back(text());
    return texts;
  }
  core::Message message() {
    auto message = core::unpack_message(text());
    if (!message) ok_ = false;
    return std::move(message).value_or(core::Message());
  }
  std::vector<core::Message> messages() {
    const auto count = number<std::uint32_t>();
    if (count > kListMax) ok_ = false;
    std::vector<core::Message> messages;
    for (std::uint32_t i = 0; ok_ && i < count; ++i) messages.push_back(message());
    return messages;
  }
  void refuse() { ok_ = false; }
  bool finished() const { return ok_ && rest_.empty(); }

 private:
  std::span<const std::uint8_t> take(std::size_t count) {
    if (!ok_ || count > rest_.size()) {
      ok_ = false;
      return {};
    }
    const auto taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }

  std::span<const std::uint8_t> rest_;
  bool ok_ = true;
};

std::unexpected<core::Error> malformed() {
  return core::fail(
      Errc::kDamagedMedia,
      core::message("parser_response_invalid",
                    "the parser returned an invalid response; the file is corrupt or malicious"));
}

using core::Tags;

struct TagWriter {
  Writer& out;

  void operator()(const std::string& text) const { out.text(text); }
  void operator()(const std::vector<std::string>& list) const { out.texts(list); }
  void operator()(std::uint16_t number) const { out.number(number); }
  void operator()(bool flag) const { out.flag(flag); }
  void operator()(const std::optional<double>& real) const {
    out.flag(real.has_value());
    if (real) out.real(*real);
  }
};

struct TagReader {
  Reader& in;

  void operator()(std::string& text) const { text = in.text(); }
  void operator()(std::vector<std::string>& list) const { list = in.texts(); }
  void operator()(std::uint16_t& number) const { number = in.number<std::uint16_t>(); }
  void operator()(bool& flag) const { flag = in.flag(); }
  void operator()(std::optional<double>& real) const {
    if (in.flag()) real = in.real();
  }
};

void write(Writer& out, const Tags& tags) {
  for (const auto& field : core::tag_fields()) field.visit(tags, TagWriter{out});
}

Tags read_tags(Reader& in) {
  Tags tags;
  for (const auto& field : core::tag_fields()) field.visit(tags, TagReader{in});
  return tags;
}

void write(Writer& out, const core::AudioProperties& properties) {
  out.number(static_cast<std::uint8_t>(properties.format));
  out.number(static_cast<std::uint64_t>(properties.duration.count()));
  out.number(properties.bit_rate);
  out.number(properties.sample_rate);
  out.number(properties.channels);
  out.number(properties.bits_per_sample);
}

core::AudioProperties read_properties(Reader& in) {
  core::AudioProperties properties;
  const auto format = in.number<std::uint8_t>();
  if (format < static_cast<std::uint8_t>(core::AudioFormat::kMp3) ||
      format > static_cast<std::uint8_t>(core::AudioFormat::kMp4)) {
    in.refuse();
  } else {
    properties.format = static_cast<core::AudioFormat>(format);
  }
  const auto duration = in.number<std::uint64_t>();
  // A year of music in one file is nonsense, and sums of durations must not overflow.
  if (duration > 366ull * 24 * 3600 * 1000) in.refuse();
  properties.duration = std::chrono::milliseconds(duration);
  properties.bit_rate = in.number<std::uint32_t>();
  properties.sample_rate = in.number<std::uint32_t>();
  properties.channels = in.number<std::uint8_t>();
  properties.bits_per_sample = in.number<std::uint8_t>();
  return properties;
}

void write(Writer& out, const core::Image& image) {
  out.text(image.content_type);
  out.blob(image.bytes);
}

core::Image read_image(Reader& in) {
  core::Image image;
  image.content_type = in.text();
  // It becomes an HTTP header: only what the worker has reason to say.
  constexpr std::array kTypes{"image/jpeg", "image/png", "image/gif", "image/bmp", "image/webp"};
  if (std::ranges::find(kTypes, image.content_type) == kTypes.end()) in.refuse();
  const auto bytes = in.blob(kPictureBytesMax);
  image.bytes.assign(bytes.begin(), bytes.end());
  return image;
}

/// Reads the outcome; calls `read_body` for a success.
template <class T, class F>
core::Result<T> decode(std::span<const std::uint8_t> body, F read_body) {
  Reader in(body);
  if (const auto outcome = in.number<std::uint8_t>(); outcome != kSuccess) {
    auto detail = in.message();
    if (!in.finished() || outcome > kReportable.size()) return malformed();
    return core::fail(kReportable[outcome - 1u], std::move(detail));
  }
  T value = read_body(in);
  if (!in.finished()) return malformed();
  return value;
}

}  // namespace

std::array<std::uint8_t, kReplyHeaderBytes> encode_header(std::size_t body_bytes) {
  std::array<std::uint8_t, kReplyHeaderBytes> header{};
  for (std::size_t i = 0; i < header.size(); ++i)
    header[i] = static_cast<std::uint8_t>(body_bytes >> (8 * i));
  return header;
}

core::Result<std::size_t> decode_header(std::span<const std::uint8_t, kReplyHeaderBytes> header) {
  const auto length = Reader(header).number<std::uint32_t>();
  if (length > kReplyBytesMax) return malformed();
  return length;
}

std::vector<std::uint8_t> encode_failure(const core::Error& error) {
  Writer out;
  const auto* const known = std::ranges::find(kReportable, error.code);
  const auto place = known == kReportable.end() ? kReportable.size() - 1
                                                : static_cast<std::size_t>(known - kReportable.begin());
  out.number(static_cast<std::uint8_t>(place + 1));
  out.message(error.detail);
  return out.take();
}

std::vector<std::uint8_t> encode_reply(const Probe& probe) {
  Writer out;
  out.number(kSuccess);
  write(out, probe.tags);
  write(out, probe.properties);
  out.flag(probe.cover.has_value());
  if (probe.cover) write(out, *probe.cover);
  out.flag(probe.legacy_text);
  out.text(probe.lyrics.value_or(""), kLongTextBytesMax);
  out.messages(probe.warnings);
  for (const auto byte : probe.stream.value_or(core::Digest{}).bytes) out.number(byte);
  for (const auto byte : probe.packets.hash.bytes) out.number(byte);
  out.number(probe.packets.bytes);
  out.flag(probe.packets.has_bad_checksum);
  return out.take();
}

std::vector<std::uint8_t> encode_reply(const rules::ingest::Inspection& inspection) {
  Writer out;
  out.number(kSuccess);
  const auto missing = inspection.missing.value_or(core::ByteRange{});
  out.number(missing.offset);
  out.number(missing.length);
  write(out, inspection.tags);
  for (const bool flag : {inspection.legacy_text, inspection.lossless, inspection.has_cover}) out.flag(flag);
  out.text(inspection.cue_sheet, kLongTextBytesMax);
  out.number(static_cast<std::uint32_t>(inspection.duration.count()));
  out.number(inspection.channels);
  return out.take();
}

std::vector<std::uint8_t> encode_reply(const CutPiece& piece) {
  Writer out;
  out.number(kSuccess);
  out.flag(piece.last);
  out.blob(piece.bytes);
  return out.take();
}

std::vector<std::uint8_t> encode_excerpts(const rules::ingest::Excerpts& excerpts) {
  Writer out;
  out.number(excerpts.file_size);
  out.number(static_cast<std::uint8_t>(excerpts.parts.size()));
  for (const auto& part : excerpts.parts) {
    out.number(part.offset);
    out.blob(part.bytes);
  }
  return out.take();
}

rules::ingest::Excerpts decode_excerpts(std::span<const std::uint8_t> bytes) {
  Reader in(bytes);
  rules::ingest::Excerpts excerpts;
  excerpts.file_size = in.number<std::uint64_t>();
  excerpts.parts.resize(in.number<std::uint8_t>());
  for (auto& part : excerpts.parts) {
    part.offset = in.number<std::uint64_t>();
    const auto content = in.blob(rules::ingest::kExcerptBytesMax);
    part.bytes.assign(content.begin(), content.end());
  }
  return excerpts;
}

std::vector<std::uint8_t> encode_tiles(const CollageTiles& tiles) {
  Writer out;
  for (const auto& tile : tiles) out.blob(tile.bytes);
  return out.take();
}

CollageTiles decode_tiles(std::span<const std::uint8_t> bytes) {
  Reader in(bytes);
  CollageTiles tiles;
  for (auto& tile : tiles) {
    const auto content = in.blob(kPictureBytesMax);
    tile.bytes.assign(content.begin(), content.end());
  }
  return tiles;
}

std::vector<std::uint8_t> encode_reply(const core::Analysis& facts) {
  Writer out;
  out.number(kSuccess);
  out.flag(facts.loudness.has_value());
  if (facts.loudness) {
    out.real(facts.loudness->integrated_lufs);
    out.real(facts.loudness->true_peak);
    out.real(facts.loudness->range_lu);
  }
  out.blob(facts.waveform);
  out.flag(facts.damaged.has_value());
  if (facts.damaged) out.text(*facts.damaged);
  out.blob(facts.sound);
  return out.take();
}

std::vector<std::uint8_t> encode_reply(const core::Image& image) {
  Writer out;
  out.number(kSuccess);
  write(out, image);
  return out.take();
}

core::Result<Probe> decode_probe(std::span<const std::uint8_t> body) {
  return decode<Probe>(body, [](Reader& in) {
    Probe probe;
    probe.tags = read_tags(in);
    probe.properties = read_properties(in);
    if (in.flag()) probe.cover = read_image(in);
    probe.legacy_text = in.flag();
    if (auto lyrics = in.text(kLongTextBytesMax); !lyrics.empty()) probe.lyrics = std::move(lyrics);
    probe.warnings = in.messages();
    core::Digest stream;
    for (auto& byte : stream.bytes) byte = in.number<std::uint8_t>();
    if (stream != core::Digest{}) probe.stream = stream;
    for (auto& byte : probe.packets.hash.bytes) byte = in.number<std::uint8_t>();
    probe.packets.bytes = in.number<std::uint64_t>();
    probe.packets.has_bad_checksum = in.flag();
    return probe;
  });
}

core::Result<rules::ingest::Inspection> decode_inspection(std::span<const std::uint8_t> body) {
  return decode<rules::ingest::Inspection>(body, [](Reader& in) {
    rules::ingest::Inspection inspection;
    const core::ByteRange missing{in.number<std::uint64_t>(), in.number<std::uint64_t>()};
    if (missing.length > 0) inspection.missing = missing;
    inspection.tags = read_tags(in);
    for (bool* flag : {&inspection.legacy_text, &inspection.lossless, &inspection.has_cover})
      *flag = in.flag();
    inspection.cue_sheet = in.text(kLongTextBytesMax);
    inspection.duration = std::chrono::milliseconds(in.number<std::uint32_t>());
    inspection.channels = in.number<std::uint8_t>();
    return inspection;
  });
}

core::Result<CutPiece> decode_cut_piece(std::span<const std::uint8_t> body) {
  return decode<CutPiece>(body, [](Reader& in) {
    constexpr std::size_t kStreamInfoBytes = 34;
    const bool last = in.flag();
    const auto bytes = in.blob(kReplyBytesMax);
    if (last && bytes.size() != kStreamInfoBytes) in.refuse();
    return CutPiece{{bytes.begin(), bytes.end()}, last};
  });
}

core::Result<core::Analysis> decode_facts(std::span<const std::uint8_t> body) {
  return decode<core::Analysis>(body, [](Reader& in) {
    core::Analysis facts;
    if (in.flag()) {
      core::Loudness loudness;
      loudness.integrated_lufs = in.real();
      loudness.true_peak = in.real();
      loudness.range_lu = in.real();
      facts.loudness = loudness;
    }
    const auto waveform = in.blob(core::kWaveformPoints);
    if (!waveform.empty() && waveform.size() != core::kWaveformPoints) in.refuse();
    facts.waveform.assign(waveform.begin(), waveform.end());
    if (in.flag()) facts.damaged = in.text();
    const auto sound = in.blob(core::kSoundBytes);
    if (!sound.empty() && sound.size() != core::kSoundBytes) in.refuse();
    facts.sound.assign(sound.begin(), sound.end());
    return facts;
  });
}

std::vector<std::uint8_t> encode_reply(const core::SeekTable& table) {
  Writer out;
  out.number(kSuccess);
  out.blob(table.encode());
  return out.take();
}

core::Result<core::SeekTable> decode_seek_table(std::span<const std::uint8_t> body) {
  return decode<core::SeekTable>(body, [](Reader& in) {
    auto table = core::SeekTable::decode(in.blob(kReplyBytesMax));
    if (!table) in.refuse();
    return std::move(table).value_or(core::SeekTable());
  });
}

core::Result<core::Image> decode_image(std::span<const std::uint8_t> body) {
  return decode<core::Image>(body, [](Reader& in) { return read_image(in); });
}

}  // namespace kadenza::services::media
