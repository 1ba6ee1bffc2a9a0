// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/formats/song_proto.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/check.hpp"
#include "core/tag_fields.hpp"
#include "song.pb.h"

namespace kadenza::services::formats {
namespace {

template <class Tag>
std::string bytes_of(const core::Id<Tag>& id) {
  return {id.bytes.begin(), id.bytes.end()};
}

template <class Tag>
bool read_id(std::string_view bytes, core::Id<Tag>& id) {
  if (bytes.size() != id.bytes.size()) return false;
  std::memcpy(id.bytes.data(), bytes.data(), bytes.size());
  return true;
}

template <class T>
bool narrow(std::uint64_t value, T& out) {
  out = static_cast<T>(value);
  return value <= std::numeric_limits<T>::max();
}

std::string unknown_fields_of(const google::protobuf::Message& message) {
  std::string bytes;
  const auto& fields = message.GetReflection()->GetUnknownFields(message);
  if (!fields.empty()) fields.SerializeToString(&bytes);
  return bytes;
}

void set_unknown_fields(google::protobuf::Message& message, const std::string& bytes) {
  if (bytes.empty()) return;
  KADENZA_CHECK(message.GetReflection()->MutableUnknownFields(&message)->ParseFromString(bytes));
}

using google::protobuf::FieldDescriptor;
using google::protobuf::Reflection;

struct ProtoTag {
  const core::TagField* tag;
  const FieldDescriptor* field;
};

const std::vector<ProtoTag>& proto_tags() {
  static const auto all = [] {
    std::vector<ProtoTag> found;
    for (const auto& tag : core::tag_fields()) {
      found.push_back({&tag, v1::Song::descriptor()->FindFieldByNumber(tag.number)});
      KADENZA_CHECK(found.back().field != nullptr);
    }
    return found;
  }();
  return all;
}

/// Each call is false for a value out of range.
struct ProtoTagReader {
  const v1::Song& message;
  const Reflection& reflection;
  const FieldDescriptor* field;

  bool operator()(std::string& text) const {
    const auto& value = reflection.GetStringReference(message, field, &text);
    if (!value.empty()) text = value;
    return true;
  }
  bool operator()(std::vector<std::string>& list) const {
    const int size = reflection.FieldSize(message, field);
    for (int i = 0; i < size; ++i) list.push_back(reflection.GetRepeatedString(message, field, i));
    return true;
  }
  bool operator()(std::uint16_t& number) const {
    return narrow(reflection.GetUInt32(message, field), number);
  }
  bool operator()(std::optional<double>& real) const {
    if (reflection.HasField(message, field)) real = reflection.GetDouble(message, field);
    return std::isfinite(real.value_or(0));
  }
  bool operator()(bool& flag) const {
    flag = reflection.GetBool(message, field);
    return true;
  }
};

struct ProtoTagWriter {
  v1::Song& message;
  const Reflection& reflection;
  const FieldDescriptor* field;

  void operator()(const std::string& text) const {
    if (!text.empty()) reflection.SetString(&message, field, text);
  }
  void operator()(const std::vector<std::string>& list) const {
    for (const auto& text : list) reflection.AddString(&message, field, text);
  }
  void operator()(std::uint16_t number) const { reflection.SetUInt32(&message, field, number); }
  void operator()(const std::optional<double>& real) const {
    if (real) reflection.SetDouble(&message, field, *real);
  }
  void operator()(bool flag) const { reflection.SetBool(&message, field, flag); }
};

bool read_tags(const v1::Song& message, core::Tags& tags) {
  const auto& reflection = *v1::Song::GetReflection();
  return std::ranges::all_of(proto_tags(), [&](const ProtoTag& entry) {
    return entry.tag->visit(tags, ProtoTagReader{message, reflection, entry.field});
  });
}

void write_tags(const core::Tags& tags, v1::Song& message) {
  const auto& reflection = *v1::Song::GetReflection();
  for (const auto& [tag, field] : proto_tags()) tag->visit(tags, ProtoTagWriter{message, reflection, field});
}

bool read_properties(const v1::Song& message, core::AudioProperties& properties) {
  std::uint8_t format = 0;
  if (!narrow(message.format(), format) || format == 0) return false;
  properties.format = static_cast<core::AudioFormat>(format);
  properties.duration = std::chrono::milliseconds(message.duration_ms());
  properties.bit_rate = message.bit_rate();
  properties.sample_rate = message.sample_rate();
  return narrow(message.channels(), properties.channels) &&
         narrow(message.bits_per_sample(), properties.bits_per_sample);
}

bool read_digest(const std::string& bytes, std::optional<core::Digest>& digest) {
  return bytes.empty() || read_id(bytes, digest.emplace());
}

bool read_extensions(const v1::Song& message, core::Song& song) {
  song.owner = message.owner();
  song.generation = message.generation();
  song.parser_version = message.parser_version();
  song.attachment = message.attachment();
  song.stamp = message.stamp();
  if (!message.source().empty() && !read_id(message.source(), song.source.emplace())) return false;
  return read_digest(message.lyrics(), song.lyrics) && read_digest(message.stream(), song.stream);
}

void write_extensions(const core::Song& song, v1::Song& message) {
  message.set_owner(song.owner);
  message.set_generation(song.generation);
  message.set_parser_version(song.parser_version);
  message.set_attachment(song.attachment);
  message.set_stamp(song.stamp);
  if (song.lyrics) message.set_lyrics(bytes_of(*song.lyrics));
  if (song.source) message.set_source(bytes_of(*song.source));
  if (song.stream) message.set_stream(bytes_of(*song.stream));
}

std::optional<core::Song> with_amendments(core::Song song, const v1::Song& message) {
  if (message.amendments().empty()) return song;
  std::vector<core::Amendment> amendments;
  for (const auto& entry : message.amendments()) {
    auto& amendment =
        amendments.emplace_back(core::Amendment{entry.field(), {}, entry.stamp(), entry.value()});
    const auto& origin = entry.origin();
    amendment.origin = {origin.first_stored_ms(), origin.release(), origin.audio(), origin.duration_ms()};
    if (!narrow(entry.disc(), amendment.recording.disc) || !narrow(entry.track(), amendment.recording.track))
      return std::nullopt;
  }
  return core::amended(song, amendments);
}

}  // namespace

void to_proto(const core::Song& row, v1::Song& message) {
  message.Clear();
  for (const auto& amendment : core::amendments_of(row)) {
    auto& entry = *message.add_amendments();
    entry.set_field(amendment.field);
    entry.set_disc(amendment.recording.disc);
    entry.set_track(amendment.recording.track);
    entry.set_stamp(amendment.stamp);
    entry.set_value(amendment.value);
    if (!amendment.origin.known()) continue;
    auto& origin = *entry.mutable_origin();
    origin.set_first_stored_ms(amendment.origin.first_stored);
    origin.set_release(amendment.origin.release);
    origin.set_audio(amendment.origin.audio);
    origin.set_duration_ms(amendment.origin.duration);
  }
  const auto& song = core::as_stored(row);
  write_extensions(song, message);
  message.set_id(bytes_of(song.id));
  write_tags(song.tags, message);

  const auto& properties = song.properties;
  message.set_format(static_cast<std::uint32_t>(properties.format));
  message.set_duration_ms(static_cast<std::uint64_t>(properties.duration.count()));
  message.set_bit_rate(properties.bit_rate);
  message.set_sample_rate(properties.sample_rate);
  message.set_channels(properties.channels);
  message.set_bits_per_sample(properties.bits_per_sample);

  message.set_size(song.size);
  message.set_audio(bytes_of(song.audio));
  if (song.cover) message.set_cover(bytes_of(*song.cover));
  message.set_first_stored_ms(static_cast<std::uint64_t>(song.first_stored.time_since_epoch().count()));
  set_unknown_fields(message, song.unknown_fields);
}

void to_proto(const core::SongRecord& record, v1::SongRecord& message) {
  to_proto(record.song, *message.mutable_song());
  auto& chunks = *message.mutable_chunks();
  chunks.reserve(record.chunks.size() * core::Digest::kBytes);
  for (const auto& chunk : record.chunks) chunks += bytes_of(chunk);
  set_unknown_fields(message, record.unknown_fields);
}

std::optional<core::Song> from_proto(const v1::Song& message) {
  core::Song song;
  if (!read_id(message.id(), song.id) || !read_id(message.audio(), song.audio)) return std::nullopt;
  if (!message.cover().empty() && !read_id(message.cover(), song.cover.emplace())) return std::nullopt;
  if (!read_tags(message, song.tags) || !read_properties(message, song.properties)) return std::nullopt;
  song.size = message.size();
  song.first_stored =
      core::WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(message.first_stored_ms())));
  song.unknown_fields = unknown_fields_of(message);
  if (!read_extensions(message, song)) return std::nullopt;
  return with_amendments(std::move(song), message);
}

std::optional<core::SongRecord> from_proto(const v1::SongRecord& message) {
  auto song = from_proto(message.song());
  if (!song) return std::nullopt;
  core::SongRecord record{std::move(*song), {}, unknown_fields_of(message)};
  record.chunks.reserve(message.chunks().size() / core::Digest::kBytes);
  for (std::string_view rest = message.chunks(); !rest.empty(); rest.remove_prefix(core::Digest::kBytes)) {
    if (!read_id(rest.substr(0, core::Digest::kBytes), record.chunks.emplace_back())) return std::nullopt;
  }
  return record;
}

std::string serialize(const core::Song& song) {
  v1::Song message;
  to_proto(song, message);
  return message.SerializeAsString();
}

bool is_extended(const core::Song& song) {
  if (song.overlay || song.parser_version != 0 || song.properties.format > core::AudioFormat::kAiff)
    return true;
  return song != without_extensions(song);
}

core::Song without_extensions(const core::Song& song) {
  auto tags = song.tags;
  tags.title = song.tags.qualified_title();
  tags.album = song.tags.qualified_album();
  for (const auto& field : core::tag_fields()) {
    if (field.group != core::TagField::Group::kPlain) field.set(tags, "");
  }
  return {.id = song.id,
          .tags = std::move(tags),
          .properties = song.properties,
          .size = song.size,
          .audio = song.audio,
          .cover = song.cover,
          .first_stored = song.first_stored};
}

bool has_all_chunks(const core::SongRecord& record) {
  return record.chunks.size() == (record.song.size + core::kChunkBytes - 1) / core::kChunkBytes;
}

}  // namespace kadenza::services::formats
