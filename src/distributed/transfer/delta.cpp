// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/delta.hpp"

#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include <librsync.h>

namespace kadenza::distributed::transfer {
namespace {

/// A signature takes 0.25 % of its basis, and a segment loses one block, 0.2 %, at its ends. A false match
/// only fails the SHA-256 check, so short sums are enough.
constexpr std::size_t kBlockBytes = 4096, kStrongSumBytes = 6;
constexpr std::size_t kSignatureHeaderBytes = 12, kSumBytes = sizeof(rs_weak_sum_t) + kStrongSumBytes;

constexpr std::size_t signature_bytes(std::size_t basis) {
  return kSignatureHeaderBytes + (basis + kBlockBytes - 1) / kBlockBytes * kSumBytes;
}

/// Runs and frees the job. None if it fails or writes more than `capacity`.
std::optional<Bytes> run_job(rs_job_t* begun, ByteSpan input, std::size_t capacity) {
  static std::once_flag silenced;
  std::call_once(silenced, [] { rs_trace_to([](rs_loglevel, const char*) {}); });
  const std::unique_ptr<rs_job_t, decltype(&rs_job_free)> job(begun, rs_job_free);
  Bytes output(capacity + 1);
  rs_buffers_t buffers{.next_in = const_cast<char*>(reinterpret_cast<const char*>(input.data())),
                       .avail_in = input.size(),
                       .eof_in = 1,
                       .next_out = reinterpret_cast<char*>(output.data()),
                       .avail_out = output.size()};
  for (rs_result result = RS_BLOCKED; result != RS_DONE;) {
    const auto before = buffers.avail_in + buffers.avail_out;
    result = rs_job_iter(job.get(), &buffers);
    const bool continues = result == RS_BLOCKED && buffers.avail_in + buffers.avail_out < before;
    if (buffers.avail_out == 0 || (result != RS_DONE && !continues)) return std::nullopt;
  }
  output.resize(output.size() - buffers.avail_out);
  return output;
}

std::optional<Bytes> sign(ByteSpan basis) {
  return run_job(rs_sig_begin(kBlockBytes, kStrongSumBytes, RS_RK_BLAKE2_SIG_MAGIC), basis,
                 signature_bytes(basis.size()));
}

/// Keeps other nodes from choosing librsync's parameters, and with them its use of memory.
bool has_our_format(ByteSpan signature) {
  static const Bytes sample = sign(Bytes(1)).value();
  return signature.size() >= sample.size() && signature.size() <= signature_bytes(kBasisBytesMax) &&
         (signature.size() - kSignatureHeaderBytes) % kSumBytes == 0 &&
         std::ranges::equal(signature.first(kSignatureHeaderBytes),
                            ByteSpan(sample).first(kSignatureHeaderBytes));
}

rs_result copy_from_basis(void* opaque, rs_long_t position, std::size_t* length, void** out) {
  const ByteSpan basis = *static_cast<const ByteSpan*>(opaque);
  const auto offset = static_cast<std::uint64_t>(position);
  if (offset >= basis.size() || *length > basis.size() - offset) return RS_CORRUPT;
  std::ranges::copy(basis.subspan(offset, *length), static_cast<std::uint8_t*>(*out));
  return RS_DONE;
}

}  // namespace

core::Result<Bytes> make_signature(ByteSpan basis) {
  auto signature = basis.empty() || basis.size() > kBasisBytesMax ? std::nullopt : sign(basis);
  if (!signature)
    return core::fail(core::Errc::kInvalidArgument, "the basis of a delta is empty or too large");
  return std::move(*signature);
}

core::Result<Bytes> make_delta(ByteSpan signature, ByteSpan segment, std::size_t limit) {
  rs_signature_t* loaded = nullptr;
  const bool valid = has_our_format(signature) && run_job(rs_loadsig_begin(&loaded), signature, 0);
  const std::unique_ptr<rs_signature_t, decltype(&rs_free_sumset)> sums(loaded, rs_free_sumset);
  if (!valid || rs_build_hash_table(sums.get()) != RS_DONE)
    return core::fail(core::Errc::kInvalidArgument, "the signature is malformed");
  const auto of_prefix = [&](std::size_t length) {
    return run_job(rs_delta_begin(sums.get()), segment.first(length), limit + kDeltaFramingBytes);
  };
  if (auto whole = of_prefix(segment.size())) return std::move(*whole);
  std::size_t fits = std::min(limit, segment.size());
  auto delta = of_prefix(fits);
  for (auto too_long = segment.size(); too_long - fits > kBlockBytes;) {
    const auto middle = fits + (too_long - fits) / 2;
    auto longer = of_prefix(middle);
    (longer ? fits : too_long) = middle;
    if (longer) delta = std::move(longer);
  }
  if (!delta) return core::fail(core::Errc::kInternal, "librsync cannot compute the delta");
  return std::move(*delta);
}

core::Result<Bytes> apply_delta(ByteSpan basis, ByteSpan delta, std::size_t length) {
  auto bytes = delta.empty() ? std::nullopt : run_job(rs_patch_begin(copy_from_basis, &basis), delta, length);
  if (!bytes || bytes->empty()) return core::fail(core::Errc::kCorrupted, "the source's delta is malformed");
  return std::move(*bytes);
}

}  // namespace kadenza::distributed::transfer
