// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "core/song.hpp"

namespace kadenza::v1 {
class Song;
class SongRecord;
}  // namespace kadenza::v1

/// Songs as protobuf, for both the disk and the network (docs/reference/formats/library.md). Unknown fields
/// and audio formats survive a round trip. Pure functions.
namespace kadenza::services::formats {

void to_proto(const core::Song& song, v1::Song& message);
void to_proto(const core::SongRecord& record, v1::SongRecord& message);

/// Empty if a hash has the wrong length or a number does not fit its type. Applies no other limits.
std::optional<core::Song> from_proto(const v1::Song& message);
std::optional<core::SongRecord> from_proto(const v1::SongRecord& message);

std::string serialize(const core::Song& song);

/// Whether the song has anything that release 0.1.0 did not store. Row versions and tie-breaks depend on it,
/// so it must not change.
bool is_extended(const core::Song& song);
/// The fields of release 0.1.0 alone. Qualifiers become part of the names, so that these give the same id.
core::Song without_extensions(const core::Song& song);

/// Whether the record has one hash for each chunk of its audio.
bool has_all_chunks(const core::SongRecord& record);

}  // namespace kadenza::services::formats
