// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/row_version.hpp"

#include <span>
#include <tuple>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/legacy_song.hpp"
#include "services/formats/song_proto.hpp"

namespace kadenza::services::catalogue {
namespace {

std::array<std::uint8_t, 8> big_endian(std::uint64_t value) {
  std::array<std::uint8_t, 8> bytes{};
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte, value >>= 8)
    *byte = static_cast<std::uint8_t>(value);
  return bytes;
}

}  // namespace

std::uint8_t shard_of(const core::Song& song) {
  const auto& tags = core::as_stored(song).tags;
  if (tags.album.empty()) return core::shard_of(core::unfolded_artist_id(tags.listed_artist()));
  return core::shard_of(core::unfolded_album_id(tags.listed_artist(), tags.qualified_album()));
}

core::Song merged_row(const core::Song& a, const core::Song& b) {
  const bool b_wins = wins_over(b, a);
  return core::amended(b_wins ? b : a, core::amendments_of(b_wins ? a : b));
}

bool replaces(const core::Song& a, const core::Song& b) {
  return std::tie(a.stamp, a.generation) > std::tie(b.stamp, b.generation);
}

bool wins_over(const core::Song& a, const core::Song& b) {
  if (a.overlay || b.overlay) return wins_over(core::as_stored(a), core::as_stored(b));
  if (replaces(a, b) || replaces(b, a)) return replaces(a, b);
  if (core::planted(core::PlantedBug::kLastWriterWins)) return a.first_stored > b.first_stored;
  const auto order = std::tie(a.first_stored, a.audio) <=> std::tie(b.first_stored, b.audio);
  if (order != 0 || a == b) return order < 0;
  if (formats::is_extended(a) != formats::is_extended(b)) return formats::is_extended(a);
  return comparison_key(a) < comparison_key(b);
}

std::uint64_t short_hash(const core::Digest& hash) {
  std::uint64_t number = 0;
  for (const auto byte : std::span(hash.bytes).first<8>()) number = number << 8 | byte;
  return number;
}

RowVersion version_of(const core::Song& song) {
  const auto time = big_endian(static_cast<std::uint64_t>(song.first_stored.time_since_epoch().count()));
  core::Sha256 hash;
  hash.update(time).update(song.audio.bytes);
  if (formats::is_extended(song)) hash.update(formats::serialize(song));
  return {song.id, short_hash(hash.finish())};
}

void RowsDigest::add(const RowVersion& row) {
  toggle(row);
  ++count;
}

void RowsDigest::remove(const RowVersion& row) {
  toggle(row);
  --count;
}

void RowsDigest::add(const RowsDigest& others) {
  for (std::size_t i = 0; i < sum.size(); ++i) sum[i] ^= others.sum[i];
  count += others.count;
}

void RowsDigest::toggle(const RowVersion& row) {
  const auto hash = core::Sha256().update(row.id.bytes).update(big_endian(row.version)).finish();
  for (std::size_t i = 0; i < sum.size(); ++i) sum[i] ^= hash.bytes[i];
}

}  // namespace kadenza::services::catalogue
