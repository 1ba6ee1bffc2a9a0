// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/sha256.hpp"

namespace kadenza::services::listening {

/// Hashes a sequence of values to 64 bits, the same on every node. The result is never 0.
class Fingerprint {
 public:
  template <class... Values>
  void add(const Values&... values) {
    (append(values), ...);
  }

  std::uint64_t value() const {
    const auto digest = core::sha256(text_);
    std::uint64_t hash = 0;
    for (unsigned i = 0; i < sizeof hash; ++i) hash = hash << 8U | digest.bytes[i];
    return hash | 1U;
  }

 private:
  void append(std::integral auto number) { text_.append(std::to_string(number)).push_back(' '); }
  void append(std::string_view text) {
    append(text.size());
    text_ += text;
  }

  std::string text_;
};

}  // namespace kadenza::services::listening
