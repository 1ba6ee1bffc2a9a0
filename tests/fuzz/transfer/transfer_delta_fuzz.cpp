// SPDX-License-Identifier: AGPL-3.0-or-later
// Signatures and deltas from other nodes stay within their limits, and any bytes survive a round trip.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/check.hpp"
#include "distributed/transfer/delta.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::distributed::transfer;
  constexpr std::size_t kLimit = 1000, kLength = 20'000;
  static const Bytes basis(10'000, 'b');
  const ByteSpan input(data, std::min(size, kSegmentBytesMax));
  if (const auto bytes = apply_delta(basis, input, kLength)) KADENZA_CHECK(bytes->size() <= kLength);
  if (const auto delta = make_delta(input, basis, kLimit))
    KADENZA_CHECK(delta->size() <= kLimit + kDeltaFramingBytes);
  if (input.empty()) return 0;
  const auto old = input.subspan(input.size() / 3);
  const auto delta = make_delta(make_signature(old).value(), input, kLimit).value();
  const auto rebuilt = apply_delta(old, delta, input.size()).value();
  KADENZA_CHECK(rebuilt.size() >= std::min(kLimit, input.size()));
  KADENZA_CHECK(std::ranges::equal(rebuilt, input.first(rebuilt.size())));
  return 0;
}
