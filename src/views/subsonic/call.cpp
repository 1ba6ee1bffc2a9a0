// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/call.hpp"

#include <algorithm>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>

namespace kadenza::views::subsonic {

core::Error missing_parameter(std::string_view name) {
  return {core::Errc::kInvalidArgument, fmt::format("The required parameter '{}' is missing.", name)};
}

core::Result<std::int64_t> parse_integer(std::string_view name, std::string_view text, std::int64_t largest) {
  const auto point = text.find('.');
  if (point != std::string_view::npos &&
      text.find_first_not_of("0123456789", point + 1) == std::string_view::npos)
    text = text.substr(0, point);
  KADENZA_TRY(const auto number, parse_number(name, text, 0, static_cast<std::uint64_t>(largest)));
  return static_cast<std::int64_t>(number);
}

bool Call::names_another_user() const {
  const auto name = text("username");
  return name && !boost::beast::iequals(*name, who().user) && !boost::beast::iequals(*name, who().login());
}

std::optional<std::string_view> Call::text(std::string_view name) const {
  const auto value = request.parameter(name);
  return value && !value->empty() ? value : std::nullopt;
}

core::Result<std::string_view> Call::required(std::string_view name) const {
  if (const auto value = text(name)) return *value;
  return std::unexpected(missing_parameter(name));
}

core::Result<std::int64_t> Call::integer(std::string_view name, std::optional<std::int64_t> otherwise,
                                         std::int64_t largest) const {
  if (const auto value = text(name)) return parse_integer(name, *value, largest);
  if (otherwise) return *otherwise;
  return std::unexpected(missing_parameter(name));
}

core::Result<std::uint32_t> Call::count(std::string_view name, std::uint32_t otherwise,
                                        std::uint32_t largest) const {
  KADENZA_TRY(const auto number, integer(name, otherwise, std::numeric_limits<std::int64_t>::max()));
  return static_cast<std::uint32_t>(std::min<std::int64_t>(number, largest));
}

core::Result<std::chrono::milliseconds> Call::time_offset(std::string_view name) const {
  KADENZA_TRY(const auto seconds, integer(name, 0));
  const auto given = text(name).value_or("");
  std::string fraction(given.contains('.') ? given.substr(given.find('.') + 1) : "");
  fraction.resize(3, '0');
  KADENZA_TRY(const auto milliseconds, parse_integer(name, fraction, 999));
  return std::chrono::seconds(seconds) + std::chrono::milliseconds(milliseconds);
}

core::Result<bool> Call::flag(std::string_view name, bool otherwise) const {
  const auto value = text(name);
  if (!value) return otherwise;
  if (*value == "1" || boost::beast::iequals(*value, "true")) return true;
  if (*value == "0" || boost::beast::iequals(*value, "false")) return false;
  return core::fail(core::Errc::kInvalidArgument, fmt::format("{} must be true or false.", name));
}

}  // namespace kadenza::views::subsonic
