// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "core/random.hpp"

namespace kadenza::sim {

/// While it lives, libsodium's random bytes follow from the seed, so that salts, tokens and account ids are
/// the same in every run. It affects the whole process, in which no other thread may use libsodium.
class SeededSodium {
 public:
  explicit SeededSodium(std::uint64_t seed);
  ~SeededSodium();
  SeededSodium(const SeededSodium&) = delete;
  SeededSodium& operator=(const SeededSodium&) = delete;

 private:
  core::SeededRandom random_;
  core::Random* const previous_;
};

}  // namespace kadenza::sim
