// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/sha256.hpp"
#include "services/library/song_store.hpp"

/// Finds a cover without the network. What is returned has the wanted hash. References outlive the calls.
namespace kadenza::distributed::transfer {

inline constexpr std::uint64_t kCoverBytesMax = 64U << 20U;

/// From the store or a library folder, without a content type.
inline core::Task<std::optional<core::Image>> stored_cover(services::library::SongStore& songs,
                                                           core::Digest cover, std::uint64_t size) {
  if (size == 0 || size > kCoverBytesMax) co_return std::nullopt;
  const core::ByteRange whole{0, size};
  auto bytes = co_await songs.read_file(cover, whole);
  if (!bytes || core::sha256(*bytes) != cover) co_return std::nullopt;
  core::Image image;
  image.bytes = std::move(*bytes);
  co_return image;
}

/// From the tags of `file`, which has all bytes of `song`.
inline core::Task<std::optional<core::Image>> embedded_cover(services::library::IncomingSong& file,
                                                             const core::Song& song,
                                                             const core::Clock& clock) {
  core::TagOverrides names;  // the file may have none
  names.title = song.tags.title;
  names.artist = song.tags.artist;
  const auto deadline = clock.now() + std::chrono::seconds(30);
  auto examined = co_await file.examine(std::move(names), deadline);
  if (!examined || examined->record.song.cover != song.cover) co_return std::nullopt;
  co_return std::move(examined->cover);
}

}  // namespace kadenza::distributed::transfer
