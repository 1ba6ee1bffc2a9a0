// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analysis/recording_key.hpp"

#include <string>

#include "core/sha256.hpp"
#include "services/blobs/blob_store.hpp"

namespace kadenza::services::library {

std::optional<core::Digest> recording_key(const media::Probe& probe, const blobs::DiskFile& file) {
  if (probe.packets.hash == core::Digest{}) return std::nullopt;
  core::Sha256 key;
  // A container can trim the same packets to another length.
  key.update(probe.packets.hash.bytes).update(std::to_string(probe.properties.duration.count()));
  if (probe.properties.format == core::AudioFormat::kOpus) {
    // Volume taggers change the output gain in this header, and the decoder applies it.
    constexpr core::ByteRange kHeaderInOgg{28, 19};
    const auto header = blobs::read_range(file, kHeaderInOgg);
    if (!header || !std::string(header->begin(), header->end()).starts_with("OpusHead")) return std::nullopt;
    key.update(*header);
  }
  return key.finish();
}

}  // namespace kadenza::services::library
