// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "services/folders/folder_state.hpp"

/// Proves that two versions of a file have the same audio. Only what was really read counts: equal bytes,
/// equal packets, or a full decode that matches the other version's MD5. Coroutines run on the context's
/// strand.
namespace kadenza::services::folders {

/// The stream hash of FLAC is the MD5 in its header, padded with zeros, which damaged frames do not change.
inline bool is_only_stated(const core::Digest& stream) {
  return stream != core::Digest{} && stream.bytes.back() == 0;
}

/// Whether `later` is proved to have all the audio of `earlier`.
bool has_audio_of(const rules::ingest::KnownFile& later, const rules::ingest::KnownFile& earlier);
/// Whether both are FLAC files that state the same MD5, so that decoding one would settle it.
bool state_same_audio(const rules::ingest::KnownFile& a, const rules::ingest::KnownFile& b);

/// Hashes the file's packets. Decodes it if `decode` is set or a frame's checksum is wrong. Fails only if the
/// media process or the disk does, not for what the file contains.
core::Task<core::Result<rules::ingest::AudioCheck>> check_audio(const Context& context,
                                                                library::ReferencedFile& opened, bool decode);
/// The same for a listed file. kConflict if it no longer has this hash.
core::Task<core::Result<rules::ingest::AudioCheck>> check_listed_audio(FolderState& folder, std::string path,
                                                                       core::Digest hash, bool decode);
/// Stores the result in the path's entry, unless that describes other bytes by now. The list must be loaded.
void note_audio_check(FolderState& folder, const std::string& path, const core::Digest& hash,
                      const rules::ingest::AudioCheck& check);

/// As has_audio_of() for the entry at `key`, but decodes a present FLAC that only claims to have the audio.
core::Task<bool> prove_same_audio(FolderState& folder, std::string key,
                                  const rules::ingest::KnownFile& earlier);

/// Whether `later` has lost all the names that `earlier` had, which is no ordinary retag.
bool is_stripped_of_tags(const rules::ingest::KnownFile& later, const rules::ingest::KnownFile& earlier);

}  // namespace kadenza::services::folders
