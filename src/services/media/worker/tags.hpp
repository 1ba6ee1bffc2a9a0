// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/song.hpp"
#include "services/media/worker/audio_file.hpp"
#include "services/media/worker/cover.hpp"
#include "services/media/worker/file_source.hpp"

namespace kadenza::services::media {

/// Text that is not Unicode is read as Latin-1, which keeps its bytes for the node to decode.
struct FileTags {
  core::Tags tags;
  bool legacy_text = false;
  std::string lyrics, cue_sheet;
  EmbeddedCover cover;
};

/// Reads ID3v1 and ID3v2, APE, Vorbis comments, MP4 atoms, ASF and RIFF INFO with TagLib. FFmpeg reads DSF
/// and Matroska, some covers, and the names that TagLib does not find. Without `audio`, the file is opened
/// with FFmpeg only if that is needed. A file with broken tags has none.
FileTags read_tags(FileSource& source, Container container, const AudioFile* audio);

/// Reads less of the file than AudioFile. False for lossless WMA and Matroska, which no ripper writes.
bool looks_lossless(FileSource& source, Container container);

}  // namespace kadenza::services::media
