// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/delta.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>

#include <gtest/gtest.h>

namespace kadenza::distributed::transfer {
namespace {

Bytes noise(std::size_t size, unsigned seed) {
  std::minstd_rand random(seed);
  Bytes bytes(size);
  for (auto& byte : bytes) byte = static_cast<std::uint8_t>(random() >> 8U);
  return bytes;
}

TEST(Delta, FindsShiftedBytes) {
  const auto old = noise(500'000, 1);
  auto wanted = noise(777, 2);
  wanted.insert(wanted.end(), old.begin(), old.end());
  const auto delta = make_delta(make_signature(old).value(), wanted, 16'000).value();
  EXPECT_LT(delta.size(), 1000U);
  EXPECT_EQ(apply_delta(old, delta, wanted.size()).value(), wanted);
  EXPECT_FALSE(apply_delta(old, delta, wanted.size() - 1));
  EXPECT_FALSE(apply_delta(ByteSpan(old).first(1000), delta, wanted.size()));
  EXPECT_FALSE(apply_delta(old, ByteSpan(delta).first(delta.size() - 1), wanted.size()));
}

TEST(Delta, CoversAsMuchAsItsLimitAllows) {
  const auto wanted = noise(600'000, 1);
  for (const std::size_t shared : {1U, 200'000U}) {
    for (const std::size_t limit : {16U << 10U, 256U << 10U}) {
      const auto old = ByteSpan(wanted).first(shared);
      const auto delta = make_delta(make_signature(old).value(), wanted, limit).value();
      EXPECT_LE(delta.size(), limit + kDeltaFramingBytes);
      const auto got = apply_delta(old, delta, wanted.size()).value();
      EXPECT_GE(got.size(), std::max(limit, shared + limit - 8192));
      EXPECT_TRUE(std::equal(got.begin(), got.end(), wanted.begin()));
    }
  }
}

TEST(Delta, RefusesSignaturesWithOtherParameters) {
  const auto bytes = noise(10'000, 1), signature = make_signature(bytes).value();
  for (std::size_t at = 0; at < 12; ++at) {
    auto wrong = signature;
    wrong[at] ^= 1U;
    EXPECT_FALSE(make_delta(wrong, bytes, 100));
    EXPECT_FALSE(make_delta(ByteSpan(signature).first(at), bytes, 100));
  }
  auto oversized = signature;
  oversized.resize(signature.size() + 100'000);
  EXPECT_FALSE(make_delta(oversized, bytes, 100));
}

}  // namespace
}  // namespace kadenza::distributed::transfer
