// SPDX-License-Identifier: AGPL-3.0-or-later
// An uplink policy that is accepted can be saved, read again and applied at any time of day.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <system_error>

#include <boost/json/parse.hpp>

#include "core/check.hpp"
#include "distributed/transfer/uplink_json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::distributed::transfer;
  std::error_code malformed;
  const auto changes =
      boost::json::parse(std::string_view(reinterpret_cast<const char*>(data), size), malformed);
  if (!changes.is_object()) return 0;
  const auto policy = changed_policy({}, changes.get_object());
  if (!policy) return 0;
  const auto saved = policy_json(*policy);
  KADENZA_CHECK(policy_json(changed_policy({}, saved).value()) == saved);
  if (policy->paused_since) (void)local_time_text(*policy->paused_since);
  for (int hour = 0; hour < 24; ++hour) {
    const UplinkState state(*policy, std::chrono::hours(hour));
    KADENZA_CHECK(state.elapsed.count() >= 0 && state.elapsed + state.remaining < std::chrono::days(1));
    (void)state.expected_rate(std::uint64_t{1} << (size % 64), size % 3 * size);
  }
  return 0;
}
