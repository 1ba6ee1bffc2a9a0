// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <span>

#include "core/error.hpp"
#include "core/music_library.hpp"
#include "core/seek_table.hpp"
#include "core/song.hpp"
#include "core/sound.hpp"
#include "services/media/media_service.hpp"
#include "services/media/messages.hpp"
#include "services/media/worker/file_source.hpp"

/// The work of a worker; see MediaService for what each does. They run confined, in a process of their own.
namespace kadenza::services::media {

core::Result<Probe> probe(FileSource& source);
core::Result<rules::ingest::Inspection> inspect(const rules::ingest::Excerpts& excerpts);
/// Takes output that precedes a job's result.
using Emit = std::function<void(std::span<const std::uint8_t>)>;
/// Emits the FLAC frames and returns the last piece.
core::Result<CutPiece> cut(FileSource& source, rules::ingest::CueRange range, const Emit& emit);
core::Result<core::Analysis> analyse(FileSource& source);
core::Result<core::SeekTable> seek_table(FileSource& source);
/// The facts are empty.
core::Result<core::Analysis> verify(FileSource& source);
core::Result<core::Image> resize(FileSource& source, std::uint32_t pixels);
core::Result<core::Image> resize(std::span<const std::uint8_t> picture, std::uint32_t pixels);
core::Result<core::Image> collage(const CollageTiles& tiles, std::uint32_t pixels);

}  // namespace kadenza::services::media
