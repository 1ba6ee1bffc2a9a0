// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>

#include "distributed/domain/records.hpp"

namespace kadenza::distributed::domain {

inline constexpr core::WallTime kStart = std::chrono::sys_days(std::chrono::year(2027) / 1 / 1);

inline core::NodeId node(std::uint8_t number) {
  core::NodeId id;
  id.bytes.fill(number);
  return id;
}

inline Config attic() {
  Config config;
  config.set_name("attic.dedyn.io");
  config.set_provider("desec");
  config.set_token("secret-token");
  return config;
}

inline Certificate certificate_from(core::WallTime start, std::uint64_t removals = 0) {
  Certificate certificate;
  certificate.set_name(attic().name());
  certificate.set_chain(time_text(start));
  certificate.set_not_before_ms(to_ms(start));
  certificate.set_not_after_ms(to_ms(start + std::chrono::days(45)));
  certificate.set_removals(removals);
  return certificate;
}

}  // namespace kadenza::distributed::domain
