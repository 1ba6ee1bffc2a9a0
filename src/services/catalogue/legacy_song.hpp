// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/song.hpp"

/// The song encoding of library.db up to schema 5 (docs/reference/formats/library.md). It is frozen.
namespace kadenza::services::catalogue {

std::optional<core::Song> decode_legacy_song(std::span<const std::uint8_t> bytes);

/// Bytes that identify and order songs alike on every version: the legacy encoding, followed by the protobuf
/// encoding if the song is extended. For tie-breaks and upload claims; never stored.
std::vector<std::uint8_t> comparison_key(const core::Song& song);

/// Scans a database or WAL file for legacy rows without SQLite, so that damaged pages hide no others. A row
/// counts if its id is the hash of its names; it may be found more than once. Blocks. An unreadable file has
/// no rows.
void salvage_legacy_songs(const std::filesystem::path& file,
                          const std::function<void(const core::Song&)>& found);

}  // namespace kadenza::services::catalogue
