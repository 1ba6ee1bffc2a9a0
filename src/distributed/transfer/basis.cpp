// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/basis.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/holds.hpp"

namespace kadenza::distributed::transfer {
namespace {

using services::catalogue::RowQuery;
using services::library::RowStore;
using services::library::SongStore;
using Basis = std::shared_ptr<const core::SongRecord>;

constexpr std::uint64_t kDeltaFileBytesMin = 32U << 10U;
/// Tags may change at both ends of a file, or move a picture within their padding.
constexpr std::int64_t kMarginBytes = 32 << 10;
static_assert(2 * (kSegmentBytesMax + 2 * kMarginBytes) <= kBasisBytesMax);
/// The ids of a song's holds begin with so many bytes of its own.
constexpr std::size_t kSharedIdBytes = 3;
constexpr std::size_t kVersionsMax = 32;
/// The trash has no index by successor, so the search for one reads a row for so many bytes that it may save.
constexpr std::uint64_t kBytesPerTrashRow = 4096, kTrashRowsPerPage = 1000;

std::uint64_t size_gap(const core::Song& a, const core::Song& b) {
  return std::max(a.size, b.size) - std::min(a.size, b.size);
}

core::Task<Basis> other_version(SongStore& songs, core::SongId id, const core::Song& wanted) {
  const auto held = co_await songs.record(id);
  if (!held) co_return nullptr;
  const core::Song& song = (*held)->song;
  if (song.audio == wanted.audio || (song.stream && wanted.stream && song.stream != wanted.stream))
    co_return nullptr;
  co_return *held;
}

/// New names may have made the file another song.
core::Task<Basis> basis_of_song(SongStore& songs, RowStore* rows, const core::Song& wanted) {
  auto basis = co_await other_version(songs, wanted.id, wanted);
  if (basis || rows == nullptr || !wanted.stream) co_return basis;
  const auto query = RowQuery::of(RowQuery::By::kStream, *wanted.stream);
  const auto same_audio = co_await rows->find(query);
  if (!same_audio) co_return nullptr;
  for (const core::Song& row : *same_audio) {
    if (!basis && row.id != wanted.id) basis = co_await other_version(songs, row.id, wanted);
  }
  co_return basis;
}

/// A hold says nothing about its audio, and its song may have files in several formats. The size decides.
core::Task<Basis> nearest_file_of(SongStore& songs, core::SongId song, const core::Song& wanted) {
  core::SongId before{};
  std::copy_n(song.bytes.begin(), kSharedIdBytes, before.bytes.begin());
  auto near = co_await songs.held(before, kVersionsMax);
  if (!near) co_return nullptr;
  std::erase_if(*near, [&](const core::Song& other) {
    const auto hold = core::Hold::of(other);
    return (hold ? hold->song : other.id) != song || other.audio == wanted.audio ||
           size_gap(other, wanted) > std::min(other.size, wanted.size);
  });
  if (near->empty()) co_return nullptr;
  const auto gap = [&wanted](const core::Song& other) { return size_gap(other, wanted); };
  const auto nearest = std::ranges::min_element(*near, {}, gap)->id;
  co_return co_await other_version(songs, nearest, wanted);
}

/// The versions of a file that is no song, such as a CUE image, are linked only by their releases.
core::Task<Basis> later_version(SongStore& songs, RowStore& rows, const core::Song& wanted) {
  std::vector ids{wanted.id};
  const auto row = co_await rows.rows(std::move(ids));
  const auto release = row && !row->empty() ? core::release_of(row->front()) : std::nullopt;
  if (!release || !release->successor) co_return nullptr;
  co_return co_await other_version(songs, *release->successor, wanted);
}

core::Task<Basis> earlier_version(SongStore& songs, RowStore& rows, const core::Song& wanted) {
  const auto budget = wanted.size / kBytesPerTrashRow;
  RowQuery query{.by = RowQuery::By::kTrash,
                 .limit = static_cast<std::uint32_t>(std::min(budget, kTrashRowsPerPage))};
  for (auto successor = wanted.id; query.offset < budget; query.offset += query.limit) {
    const auto page = co_await rows.find(query);
    if (!page) break;
    for (const core::Song& row : *page) {
      const auto release = core::release_of(row);
      if (!release || release->successor != successor) continue;
      auto basis = co_await other_version(songs, row.id, wanted);
      if (basis) co_return basis;
      successor = row.id;  // overwritten before it was copied
    }
    if (page->size() < query.limit) break;
  }
  co_return nullptr;
}

}  // namespace

core::Task<Basis> find_basis(SongStore& songs, RowStore* rows, const core::Song& wanted) {
  if (wanted.size < kDeltaFileBytesMin) co_return nullptr;
  const auto hold = core::Hold::of(wanted);
  if (!hold) co_return co_await basis_of_song(songs, rows, wanted);
  auto basis = co_await nearest_file_of(songs, hold->song, wanted);
  if (!basis && rows != nullptr) basis = co_await later_version(songs, *rows, wanted);
  if (!basis && rows != nullptr) basis = co_await earlier_version(songs, *rows, wanted);
  co_return basis;
}

core::Task<core::Result<Bytes>> read_basis(SongStore& songs, const core::Song& basis,
                                           std::uint64_t wanted_size, core::ByteRange segment) {
  const auto size = static_cast<std::int64_t>(basis.size);
  const auto from_start = static_cast<std::int64_t>(segment.offset);
  const auto from_end = from_start + size - static_cast<std::int64_t>(wanted_size);
  const std::array starts{std::min(from_start, from_end), std::max(from_start, from_end)};
  Bytes bytes;
  std::int64_t end = 0;
  for (const std::int64_t start : starts) {
    const auto begin = std::clamp(start - kMarginBytes, end, size);
    // Never nothing at all: new tags may be larger than the whole basis.
    end = std::clamp(
        std::max<std::int64_t>(start + static_cast<std::int64_t>(segment.length), 0) + kMarginBytes, begin,
        size);
    if (begin == end) continue;
    const core::ByteRange range{static_cast<std::uint64_t>(begin), static_cast<std::uint64_t>(end - begin)};
    KADENZA_CO_TRY(const auto part, co_await songs.read_file(basis.audio, range));
    bytes.reserve(bytes.size() + part.size());
    bytes.insert(bytes.end(), part.begin(), part.end());
  }
  co_return bytes;
}

}  // namespace kadenza::distributed::transfer
