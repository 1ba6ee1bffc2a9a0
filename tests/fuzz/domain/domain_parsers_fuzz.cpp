// SPDX-License-Identifier: AGPL-3.0-or-later
// What admins, DNS providers, the certificate authority and lego send about the domain.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <boost/json/parse.hpp>

#include "core/check.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/domain/lego_output.hpp"
#include "distributed/domain/provider_apis.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::distributed::domain;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const kadenza::core::WallTime now = std::chrono::sys_days(std::chrono::year(2027) / 1 / 1);
  const kadenza::core::WallTime latest = now + std::chrono::days(8);
  const auto is_one_parameter = [](const std::string& value) {
    return value.find_first_of("&?#/\"\r\n ") == std::string::npos;
  };

  KADENZA_CHECK(parse_retry_after(text, now).value_or(now) <= latest);
  KADENZA_CHECK(parse_lego_failure(text, now).retry_at <= latest);
  KADENZA_CHECK(is_one_parameter(parse_challenge(text, "a.example").value_or("")));
  (void)parse_directory({200, text, text, text}, "https://ca.example", now);
  for (const auto& [label, addresses] : parse_records(text).value_or(AddressRecords())) {
    for (const std::string& address : addresses) KADENZA_CHECK(is_one_parameter(address));
  }
  boost::system::error_code error;
  const auto params = boost::json::parse(text, error);
  if (!params.is_object()) return 0;
  if (const auto config = parse_config(params.get_object(), std::nullopt)) {
    KADENZA_CHECK(is_one_parameter(config->name()) && is_one_parameter(config->token()));
    (void)check_reply(*config, {200, text, text, text}, now);
  }
  return 0;
}
