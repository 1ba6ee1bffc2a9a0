// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/legacy_song.hpp"

#include <algorithm>
#include <fstream>

#include "core/identity.hpp"
#include "services/catalogue/varint_codec.hpp"
#include "services/formats/song_proto.hpp"

namespace kadenza::services::catalogue {
namespace {

constexpr std::uint8_t kLegacyVersion = 1;

void write_tags(VarintWriter& out, const core::Tags& tags) {
  for (const auto* text : {&tags.title, &tags.artist, &tags.album, &tags.album_artist}) out.text(*text);
  for (const auto value : {tags.track, tags.track_total, tags.disc, tags.disc_total, tags.year, tags.bpm})
    out.number(value);
  out.texts(tags.genres);
  out.texts(tags.composers);
  out.text(tags.isrc);
  out.text(tags.musicbrainz_recording);
  out.number(tags.compilation ? 1 : 0);
}

void read_tags(VarintReader& in, core::Tags& tags) {
  for (auto* text : {&tags.title, &tags.artist, &tags.album, &tags.album_artist}) in.text(*text);
  for (auto* value : {&tags.track, &tags.track_total, &tags.disc, &tags.disc_total, &tags.year, &tags.bpm})
    in.number(*value);
  in.texts(tags.genres);
  in.texts(tags.composers);
  in.text(tags.isrc);
  in.text(tags.musicbrainz_recording);
  std::uint8_t compilation = 0;
  in.number(compilation);
  tags.compilation = compilation != 0;
}

void read_properties(VarintReader& in, core::AudioProperties& properties) {
  std::uint8_t format = 0;
  in.number(format);
  if (format < static_cast<std::uint8_t>(core::AudioFormat::kMp3) ||
      format > static_cast<std::uint8_t>(core::AudioFormat::kAiff)) {
    return in.fail();
  }
  properties.format = static_cast<core::AudioFormat>(format);
  std::int64_t duration_ms = 0;
  in.number(duration_ms);
  properties.duration = std::chrono::milliseconds(duration_ms);
  in.number(properties.bit_rate);
  in.number(properties.sample_rate);
  in.number(properties.channels);
  in.number(properties.bits_per_sample);
}

std::optional<core::Song> read_legacy_song(VarintReader& in) {
  std::uint8_t version = 0;
  in.number(version);
  if (version != kLegacyVersion) return std::nullopt;
  core::Song song;
  in.id(song.id);
  read_tags(in, song.tags);
  read_properties(in, song.properties);
  in.number(song.size);
  in.id(song.audio);
  std::uint8_t has_cover = 0;
  in.number(has_cover);
  if (has_cover != 0) in.id(song.cover.emplace());
  std::int64_t first_stored_ms = 0;
  in.number(first_stored_ms);
  song.first_stored = core::WallTime(std::chrono::milliseconds(first_stored_ms));
  if (!in.ok()) return std::nullopt;
  return song;
}

}  // namespace

std::optional<core::Song> decode_legacy_song(std::span<const std::uint8_t> bytes) {
  VarintReader in(bytes);
  auto song = read_legacy_song(in);
  if (!in.complete()) return std::nullopt;
  return song;
}

std::vector<std::uint8_t> comparison_key(const core::Song& song) {
  VarintWriter out;
  out.number(kLegacyVersion);
  out.raw(song.id.bytes);
  write_tags(out, song.tags);
  out.number(static_cast<std::uint8_t>(song.properties.format));
  out.number(static_cast<std::uint64_t>(song.properties.duration.count()));
  out.number(song.properties.bit_rate);
  out.number(song.properties.sample_rate);
  out.number(song.properties.channels);
  out.number(song.properties.bits_per_sample);
  out.number(song.size);
  out.raw(song.audio.bytes);
  out.number(song.cover ? 1 : 0);
  if (song.cover) out.raw(song.cover->bytes);
  out.number(static_cast<std::uint64_t>(song.first_stored.time_since_epoch().count()));
  if (formats::is_extended(song)) out.text(formats::serialize(song));
  return out.take();
}

void salvage_legacy_songs(const std::filesystem::path& file,
                          const std::function<void(const core::Song&)>& found) {
  constexpr std::size_t kBlockBytes = 1 << 20;
  constexpr std::size_t kPageBytes = 4096;  // a longer row is not contiguous in the file
  std::vector<std::uint8_t> buffer(kBlockBytes + kPageBytes);
  std::ifstream stream(file, std::ios::binary);
  for (std::size_t offset = 0;; offset += kBlockBytes) {
    stream.clear();
    stream.seekg(static_cast<std::streamoff>(offset));
    stream.read(reinterpret_cast<char*>(buffer.data()), std::ssize(buffer));
    const auto length = static_cast<std::size_t>(stream.gcount());
    if (length == 0) return;
    for (std::size_t at = 0; at < std::min(length, kBlockBytes); ++at) {
      if (buffer[at] != kLegacyVersion) continue;
      VarintReader in(std::span{buffer}.subspan(at, std::min(kPageBytes, length - at)));
      const auto song = read_legacy_song(in);
      if (song && song->id == core::song_id(song->tags.title, song->tags.artist, song->tags.album))
        found(*song);
    }
  }
}

}  // namespace kadenza::services::catalogue
