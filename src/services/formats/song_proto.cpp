// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/formats/song_proto.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>
#include <utility>

#include "core/amendments.hpp"
#include "core/check.hpp"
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

bool read_tags(const v1::Song& message, core::Tags& tags) {
  tags.title = message.title();
  tags.artist = message.artist();
  tags.album = message.album();
  tags.album_artist = message.album_artist();
  tags.isrc = message.isrc();
  tags.musicbrainz_recording = message.musicbrainz_recording();
  tags.compilation = message.compilation();
  tags.genres.assign(message.genres().begin(), message.genres().end());
  tags.composers.assign(message.composers().begin(), message.composers().end());
  return narrow(message.track(), tags.track) && narrow(message.track_total(), tags.track_total) &&
         narrow(message.disc(), tags.disc) && narrow(message.disc_total(), tags.disc_total) &&
         narrow(message.year(), tags.year) && narrow(message.bpm(), tags.bpm);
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
  auto& tags = song.tags;
  tags.artists.assign(message.artists().begin(), message.artists().end());
  tags.title_sort = message.title_sort();
  tags.artist_sort = message.artist_sort();
  tags.album_sort = message.album_sort();
  tags.album_artist_sort = message.album_artist_sort();
  tags.disc_subtitle = message.disc_subtitle();
  tags.musicbrainz_release = message.musicbrainz_release();
  tags.musicbrainz_artist = message.musicbrainz_artist();
  tags.musicbrainz_album_artist = message.musicbrainz_album_artist();
  tags.title_qualifier = message.title_qualifier();
  tags.album_qualifier = message.album_qualifier();
  if (message.has_track_gain()) tags.replay_gain.track_gain = message.track_gain();
  if (message.has_track_peak()) tags.replay_gain.track_peak = message.track_peak();
  if (message.has_album_gain()) tags.replay_gain.album_gain = message.album_gain();
  if (message.has_album_peak()) tags.replay_gain.album_peak = message.album_peak();
  song.owner = message.owner();
  song.generation = message.generation();
  song.parser_version = message.parser_version();
  song.attachment = message.attachment();
  song.stamp = message.stamp();
  const auto is_number = [](const std::optional<double>& value) { return std::isfinite(value.value_or(0)); };
  const auto& gain = tags.replay_gain;
  return std::ranges::all_of(std::array{gain.track_gain, gain.track_peak, gain.album_gain, gain.album_peak},
                             is_number) &&
         read_digest(message.lyrics(), song.lyrics) && read_digest(message.stream(), song.stream);
}

void write_extensions(const core::Song& song, v1::Song& message) {
  const auto& tags = song.tags;
  message.mutable_artists()->Assign(tags.artists.begin(), tags.artists.end());
  message.set_title_sort(tags.title_sort);
  message.set_artist_sort(tags.artist_sort);
  message.set_album_sort(tags.album_sort);
  message.set_album_artist_sort(tags.album_artist_sort);
  message.set_disc_subtitle(tags.disc_subtitle);
  message.set_musicbrainz_release(tags.musicbrainz_release);
  message.set_musicbrainz_artist(tags.musicbrainz_artist);
  message.set_musicbrainz_album_artist(tags.musicbrainz_album_artist);
  message.set_title_qualifier(tags.title_qualifier);
  message.set_album_qualifier(tags.album_qualifier);
  if (tags.replay_gain.track_gain) message.set_track_gain(*tags.replay_gain.track_gain);
  if (tags.replay_gain.track_peak) message.set_track_peak(*tags.replay_gain.track_peak);
  if (tags.replay_gain.album_gain) message.set_album_gain(*tags.replay_gain.album_gain);
  if (tags.replay_gain.album_peak) message.set_album_peak(*tags.replay_gain.album_peak);
  message.set_owner(song.owner);
  message.set_generation(song.generation);
  message.set_parser_version(song.parser_version);
  message.set_attachment(song.attachment);
  message.set_stamp(song.stamp);
  if (song.lyrics) message.set_lyrics(bytes_of(*song.lyrics));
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
  const auto& tags = song.tags;
  message.set_id(bytes_of(song.id));
  message.set_title(tags.title);
  message.set_artist(tags.artist);
  message.set_album(tags.album);
  message.set_album_artist(tags.album_artist);
  message.set_track(tags.track);
  message.set_track_total(tags.track_total);
  message.set_disc(tags.disc);
  message.set_disc_total(tags.disc_total);
  message.set_year(tags.year);
  message.mutable_genres()->Assign(tags.genres.begin(), tags.genres.end());
  message.mutable_composers()->Assign(tags.composers.begin(), tags.composers.end());
  message.set_bpm(tags.bpm);
  message.set_isrc(tags.isrc);
  message.set_musicbrainz_recording(tags.musicbrainz_recording);
  message.set_compilation(tags.compilation);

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
  const auto& tags = song.tags;
  return {.id = song.id,
          .tags = {.title = tags.qualified_title(),
                   .artist = tags.artist,
                   .album = tags.qualified_album(),
                   .album_artist = tags.album_artist,
                   .track = tags.track,
                   .track_total = tags.track_total,
                   .disc = tags.disc,
                   .disc_total = tags.disc_total,
                   .year = tags.year,
                   .genres = tags.genres,
                   .composers = tags.composers,
                   .bpm = tags.bpm,
                   .isrc = tags.isrc,
                   .musicbrainz_recording = tags.musicbrainz_recording,
                   .compilation = tags.compilation},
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
