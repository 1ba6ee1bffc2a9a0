// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/time_zone.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "core/text.hpp"

namespace kadenza::core {
namespace {

/// A name and an offset, as in "CET-1CEST" or "<+03>-3".
bool is_posix_zone_rule(std::string_view zone) {
  const auto name_end = zone.starts_with('<')
                            ? zone.find('>') + 1
                            : lower_ascii(zone).find_first_not_of("abcdefghijklmnopqrstuvwxyz");
  const auto digit = zone.find_first_not_of("+-", name_end);
  return name_end >= 3 && digit != std::string_view::npos && zone[digit] >= '0' && zone[digit] <= '9';
}

bool has_zone_file(std::string_view zone) {
  const char* folder = std::getenv("TZDIR");
  const std::filesystem::path zones = folder != nullptr && *folder != '\0' ? folder : "/usr/share/zoneinfo";
  std::error_code ignored;
  return std::filesystem::is_regular_file(zones / zone, ignored);
}

}  // namespace

std::optional<Message> time_zone_warning() {
  const char* variable = std::getenv("TZ");
  std::string zone = variable != nullptr ? variable : "";
  if (zone.starts_with(':')) zone.erase(0, 1);
  const bool means_utc = zone.empty() || zone == "UTC" || zone == "Etc/UTC" || zone == "GMT";
  if (means_utc || is_posix_zone_rule(zone) || has_zone_file(zone)) return std::nullopt;
  std::ranges::replace_if(
      zone, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return core::message(
      "time_zone_unknown",
      "The time zone “{}” is unknown, so times are in UTC. Set TZ to a name like Europe/Madrid, and "
      "check that the package tzdata is installed.",
      zone);
}

}  // namespace kadenza::core
