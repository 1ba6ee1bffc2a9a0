// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/seeded_sodium.hpp"

#include <cstddef>
#include <span>
#include <utility>

#include <sodium.h>

#include "core/check.hpp"

namespace kadenza::sim {
namespace {

core::Random* sodium_source = nullptr;

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): it is constinit
constinit randombytes_implementation seeded_generator{
    .implementation_name = [] { return "simulated"; },
    .random = [] { return static_cast<std::uint32_t>(sodium_source->next()); },
    .stir = nullptr,
    .uniform = nullptr,
    .buf =
        [](void* bytes, std::size_t size) {
          for (auto& byte : std::span(static_cast<std::uint8_t*>(bytes), size))
            byte = static_cast<std::uint8_t>(sodium_source->next());
        },
    .close = nullptr};

}  // namespace

SeededSodium::SeededSodium(std::uint64_t seed)
    : random_(seed), previous_(std::exchange(sodium_source, &random_)) {
  KADENZA_CHECK(sodium_init() >= 0);  // first, because its first call draws random bytes
  randombytes_set_implementation(&seeded_generator);
}

SeededSodium::~SeededSodium() {
  sodium_source = previous_;
  if (previous_ == nullptr) randombytes_set_implementation(&randombytes_sysrandom_implementation);
}

}  // namespace kadenza::sim
