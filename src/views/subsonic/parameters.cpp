// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/parameters.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>

#include "views/request.hpp"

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

std::optional<std::string_view> Parameters::text(std::string_view name) const {
  const auto found =
      std::ranges::find_if(target.query, [name](const auto& one) { return one.first == name; });
  if (found == target.query.end() || found->second.empty()) return std::nullopt;
  return found->second;
}

core::Result<std::string_view> Parameters::required(std::string_view name) const {
  if (const auto value = text(name)) return *value;
  return std::unexpected(missing_parameter(name));
}

core::Result<std::int64_t> Parameters::integer(std::string_view name, std::optional<std::int64_t> otherwise,
                                               std::int64_t largest) const {
  if (const auto value = text(name)) return parse_integer(name, *value, largest);
  if (otherwise) return *otherwise;
  return std::unexpected(missing_parameter(name));
}

core::Result<std::uint32_t> Parameters::count(std::string_view name, std::uint32_t otherwise,
                                              std::uint32_t largest) const {
  KADENZA_TRY(const auto number, integer(name, otherwise, std::numeric_limits<std::int64_t>::max()));
  return static_cast<std::uint32_t>(std::min<std::int64_t>(number, largest));
}

core::Result<std::chrono::milliseconds> Parameters::time_offset(std::string_view name) const {
  KADENZA_TRY(const auto seconds, integer(name, 0));
  const auto given = text(name).value_or("");
  std::string fraction(given.contains('.') ? given.substr(given.find('.') + 1) : "");
  fraction.resize(3, '0');
  KADENZA_TRY(const auto milliseconds, parse_integer(name, fraction, 999));
  return std::chrono::seconds(seconds) + std::chrono::milliseconds(milliseconds);
}

core::Result<bool> Parameters::flag(std::string_view name, bool otherwise) const {
  const auto value = text(name);
  if (!value) return otherwise;
  if (*value == "1" || boost::beast::iequals(*value, "true")) return true;
  if (*value == "0" || boost::beast::iequals(*value, "false")) return false;
  return core::fail(core::Errc::kInvalidArgument, fmt::format("{} must be true or false.", name));
}

bool is_callback_name(std::string_view name) {
  constexpr std::size_t kCallbackBytesMax = 128;
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '$' || c == '.';
  };
  return !name.empty() && name.size() <= kCallbackBytesMax && std::ranges::all_of(name, is_allowed) &&
         !std::string_view("0123456789.").contains(name.front());
}

Format requested_format(const Parameters& parameters) {
  const auto name = parameters.text("f").value_or("xml");
  if (name != "json" && name != "jsonp") return {};
  const auto callback = parameters.text("callback").value_or("");
  return {true, std::string(name == "jsonp" && is_callback_name(callback) ? callback : "")};
}

void salvage_format(std::string_view text, Target& target) {
  for (const std::string_view name : {"f=", "callback="}) {
    for (auto rest = text; !rest.empty();) {
      const auto part = rest.substr(0, rest.find_first_of("?&"));
      rest.remove_prefix(std::min(part.size() + 1, rest.size()));
      if (!part.starts_with(name)) continue;
      target.query.emplace_back(name.substr(0, name.size() - 1), part.substr(name.size()));
      break;
    }
  }
}

}  // namespace kadenza::views::subsonic
