// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "services/media/worker/container.hpp"
#include "services/media/worker/file_source.hpp"

/// Detects truncated files by comparing their size with the length that the container declares. A read error
/// is treated as the end of the file. Runs in the sandboxed worker.
namespace kadenza::services::media {

/// The file's size without the ID3v1 and APEv2 tags that taggers append to any format.
std::uint64_t content_end(FileSource& source);

/// Whether this is a WAV file whose recorder could not go back and fill in the length.
bool is_streamed_wav(FileSource& source);

/// Whether the outermost structure of the container is longer than the file: it is truncated.
bool promises_more(FileSource& source, Container container);

}  // namespace kadenza::services::media
