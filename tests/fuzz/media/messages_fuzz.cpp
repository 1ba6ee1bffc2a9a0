// SPDX-License-Identifier: AGPL-3.0-or-later
// What a worker that a file has taken over may write to the node, and the tiles that a worker is sent.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "services/media/messages.hpp"

namespace media = kadenza::services::media;

namespace {

/// What was accepted survives another trip unchanged.
void check_round_trip(const media::Probe& probe) {
  const auto again = media::decode_probe(media::encode_reply(probe));
  if (!again || again->tags != probe.tags || again->properties != probe.properties) std::abort();
}

void check_round_trip(const kadenza::core::Analysis& facts) {
  const auto again = media::decode_facts(media::encode_reply(facts));
  if (!again || *again != facts || again->sound != facts.sound) std::abort();
  if (!facts.sound.empty() && facts.sound.size() != kadenza::core::kSoundBytes) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::span bytes(data, size);
  if (size >= media::kReplyHeaderBytes) {
    const auto length = media::decode_header(bytes.first<media::kReplyHeaderBytes>());
    if (length && *length > media::kReplyBytesMax) std::abort();
  }
  if (const auto probe = media::decode_probe(bytes)) check_round_trip(*probe);
  if (const auto facts = media::decode_facts(bytes)) check_round_trip(*facts);
  static_cast<void>(media::decode_image(bytes));
  if (const auto table = kadenza::core::SeekTable::decode(bytes)) {
    const std::chrono::seconds time(size);
    static_cast<void>(table->packets_in(table->range_from(table->point_at(time), time, size)));
    if (kadenza::core::SeekTable::decode(table->encode()) != table) std::abort();
  }
  const auto tiles = media::encode_tiles(media::decode_tiles(bytes));
  if (media::encode_tiles(media::decode_tiles(tiles)) != tiles) std::abort();
  return 0;
}
