// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <bit>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Primitives for the catalogue's binary encodings. Neither class is thread-safe. A reader does not copy its
/// input, which must outlive it.
namespace kadenza::services::catalogue {

/// Appends varints (LEB128), raw bytes and length-prefixed texts.
class VarintWriter {
 public:
  void number(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) bytes_.push_back(static_cast<std::uint8_t>(value | 0x80));
    bytes_.push_back(static_cast<std::uint8_t>(value));
  }
  void raw(std::span<const std::uint8_t> value) { bytes_.insert(bytes_.end(), value.begin(), value.end()); }
  void text(std::string_view value) {
    number(value.size());
    bytes_.insert(bytes_.end(), value.begin(), value.end());
  }
  void texts(const std::vector<std::string>& values) {
    number(values.size());
    for (const auto& value : values) text(value);
  }
  void real(double value) {
    const auto bits = std::bit_cast<std::uint64_t>(value);
    for (int shift = 0; shift < 64; shift += 8) bytes_.push_back(static_cast<std::uint8_t>(bits >> shift));
  }
  std::vector<std::uint8_t> take() { return std::move(bytes_); }

 private:
  std::vector<std::uint8_t> bytes_;
};

/// Reads what VarintWriter wrote. After the first fault everything reads as zero and ok() is false.
class VarintReader {
 public:
  explicit VarintReader(std::span<const std::uint8_t> bytes) : rest_(bytes) {}

  template <class T>
  void number(T& value) {
    std::uint64_t wide = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto piece = raw(1);
      if (piece.empty() || shift > 63) return fail();
      wide |= std::uint64_t{piece[0] & 0x7fU} << shift;
      if ((piece[0] & 0x80U) == 0) break;
    }
    value = static_cast<T>(wide);
    if (static_cast<std::uint64_t>(value) != wide) fail();
  }
  std::span<const std::uint8_t> raw(std::size_t count) {
    if (count > rest_.size()) {
      fail();
      return {};
    }
    const auto taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }
  void text(std::string& value) {
    std::size_t length = 0;
    number(length);
    const auto bytes = raw(length);
    value.assign(bytes.begin(), bytes.end());
  }
  void texts(std::vector<std::string>& values) {
    std::size_t count = 0;
    number(count);
    if (count > rest_.size()) return fail();
    values.resize(count);
    for (auto& value : values) text(value);
  }
  template <class Id>
  void id(Id& value) {
    if (const auto found = Id::from_bytes(raw(Id::kBytes))) value = *found;
  }
  void real(double& value) {
    std::uint64_t bits = 0;
    int shift = 0;
    for (const auto byte : raw(8)) bits |= std::uint64_t{byte} << std::exchange(shift, shift + 8);
    value = std::bit_cast<double>(bits);
  }
  void fail() {
    ok_ = false;
    rest_ = {};
  }
  bool ok() const { return ok_; }
  bool complete() const { return ok_ && rest_.empty(); }

 private:
  std::span<const std::uint8_t> rest_;
  bool ok_ = true;
};

}  // namespace kadenza::services::catalogue
