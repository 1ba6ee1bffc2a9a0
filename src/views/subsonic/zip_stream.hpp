// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/music_library.hpp"

namespace kadenza::views::subsonic {

struct ZipMember {
  std::string path;  ///< UTF-8
  core::SongId song;
  core::Digest audio;
  std::uint64_t size = 0;
  core::WallTime modified{};
};

/// Opens an uncompressed ZIP file that is generated as it is read, with one song open at a time. The first
/// song is opened immediately. Errors, including those of read(), come from `library`. It and `clock` must
/// outlive the stream.
core::Task<core::Result<std::unique_ptr<core::AudioStream>>> open_zip(core::MusicLibrary& library,
                                                                      const core::Clock& clock,
                                                                      std::vector<ZipMember> members,
                                                                      core::Deadline deadline);

}  // namespace kadenza::views::subsonic
