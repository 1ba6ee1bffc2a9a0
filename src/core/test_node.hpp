// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <string_view>

/// What the test suite changes in the processes that it starts (tests/system/README.md). These are no
/// settings: they have no flag and no configuration key.
namespace kadenza::core {

/// Only this exact sentence turns it on, so that nobody does so by accident.
inline bool is_test_node() {
  const char* value = std::getenv("KADENZA_TEST_WEAK_PASSWORD_HASHES");
  return value != nullptr && std::string_view(value) == "this-node-has-no-real-users";
}

/// For the short timeouts after which a node counts as slow or failed. They also expire when dozens of test
/// nodes share two cores, so tests multiply them, by 1 to 10.
template <class Duration>
Duration scaled_timeout(Duration timeout) {
  const char* value = std::getenv("KADENZA_TEST_TIMEOUT_SCALE");
  if (value == nullptr || !is_test_node()) return timeout;
  int scale = 1;
  (void)std::from_chars(value, value + std::string_view(value).size(), scale);
  return timeout * std::clamp(scale, 1, 10);
}

}  // namespace kadenza::core
