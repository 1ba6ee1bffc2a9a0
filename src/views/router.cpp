// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/router.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace kadenza::views {

namespace {

/// What stands for the pattern's {…}s, empty where there is none; nullopt when the path is another one.
std::optional<std::array<std::string_view, 2>> match(const Pattern& pattern,
                                                     std::span<const std::string> segments) {
  if (pattern.segments() != segments.size()) return std::nullopt;
  std::array<std::string_view, 2> arguments;
  std::string_view rest = pattern.text();
  for (const auto& segment : segments) {
    rest.remove_prefix(1);  // the slash
    const auto part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(part.size());
    if (part.starts_with('{') && !segment.empty())
      arguments[arguments[0].empty() ? 0 : 1] = segment;
    else if (part != segment)
      return std::nullopt;
  }
  return arguments;
}

/// Methods that the path takes, as the field Allow names them; empty when there is no such path.
std::string allowed(std::span<const Route> routes, std::span<const std::string> segments) {
  std::string methods;
  for (const auto& route : routes) {
    if (!match(route.pattern, segments)) continue;
    methods += std::string(http::to_string(route.method)) + ", ";
    if (route.method == http::verb::get) methods += "HEAD, ";
  }
  return methods.empty() ? methods : methods + "OPTIONS";
}

}  // namespace

Found find_route(std::span<const Route> routes, http::verb method, std::span<const std::string> segments) {
  const auto wanted = method == http::verb::head ? http::verb::get : method;
  for (const auto& route : routes) {
    if (route.method != wanted) continue;
    if (const auto found = match(route.pattern, segments)) return {&route, (*found)[0], (*found)[1], {}};
  }
  return {nullptr, {}, {}, allowed(routes, segments)};
}

}  // namespace kadenza::views
