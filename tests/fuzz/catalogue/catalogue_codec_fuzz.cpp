// SPDX-License-Identifier: AGPL-3.0-or-later
// Bytes from another node or a damaged disk: songs, analyses and texts survive a round trip.
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/check.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/catalogue/varint_codec.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::services::catalogue;
  const std::span bytes(data, size);
  // Encodings are compared, because a NaN differs from itself.
  if (const auto facts = decode_facts(bytes)) {
    const auto encoded = encode_facts(*facts);
    const auto again = decode_facts(encoded);
    KADENZA_CHECK(facts->waveform.size() <= size && again && encode_facts(*again) == encoded);
  }
  if (const auto texts = decode_texts(bytes)) KADENZA_CHECK(decode_texts(encode_texts(*texts)) == texts);
  (void)decode_song(bytes);
  // No mutation keeps a checksum valid, so the input is also tried as the message of an intact row.
  VarintWriter row;
  row.number(encode_song({}).front());  // the version
  row.number(checksum(bytes));
  row.number(size);
  row.raw(bytes);
  const auto intact = row.take();
  KADENZA_CHECK(verified_song_message(intact).has_value());
  if (const auto song = decode_song(intact)) {
    const auto again = decode_song(encode_song(*song));
    KADENZA_CHECK(again && again->id == song->id && again->tags.title == song->tags.title);
  }
  return 0;
}
