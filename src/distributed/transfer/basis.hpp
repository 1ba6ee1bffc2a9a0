// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>

#include "distributed/transfer/delta.hpp"
#include "services/library/row_store.hpp"
#include "services/library/song_store.hpp"

/// The basis of a delta is a file on this node that is probably another version of a wanted one. A wrong
/// guess costs only time. Thread-safe; references outlive the calls.
namespace kadenza::distributed::transfer {

/// Null if there is none, or the file is too small to gain from it. `rows` may be null.
core::Task<std::shared_ptr<const core::SongRecord>> find_basis(services::library::SongStore& songs,
                                                               services::library::RowStore* rows,
                                                               const core::Song& wanted);

/// The parts of the basis where `segment` of the wanted file may be: as far from the start, and as far from
/// the end. Not verified. Fails as SongStore::read_file() does.
core::Task<core::Result<Bytes>> read_basis(services::library::SongStore& songs, const core::Song& basis,
                                           std::uint64_t wanted_size, core::ByteRange segment);

}  // namespace kadenza::distributed::transfer
