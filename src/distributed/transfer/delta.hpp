// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/error.hpp"

/// librsync's signature, delta and patch, for one segment of a file in memory. Pure and CPU-bound. Signatures
/// and deltas may come from other nodes; the caller verifies what a patch yields.
namespace kadenza::distributed::transfer {

using Bytes = std::vector<std::uint8_t>;
using ByteSpan = std::span<const std::uint8_t>;

inline constexpr std::size_t kSegmentBytesMax = 2U << 20U;
inline constexpr std::size_t kBasisBytesMax = 5U << 20U;
/// A delta may exceed its limit by this much.
inline constexpr std::size_t kDeltaFramingBytes = 256;

/// kInvalidArgument unless `basis` has 1 to kBasisBytesMax bytes.
core::Result<Bytes> make_signature(ByteSpan basis);

/// The delta of the longest prefix of `segment` that fits into `limit` bytes. kInvalidArgument for a
/// signature that make_signature() cannot have made.
core::Result<Bytes> make_delta(ByteSpan signature, ByteSpan segment, std::size_t limit);

/// kCorrupted unless the delta is valid and yields 1 to `length` bytes.
core::Result<Bytes> apply_delta(ByteSpan basis, ByteSpan delta, std::size_t length);

}  // namespace kadenza::distributed::transfer
