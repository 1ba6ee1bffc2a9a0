// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/proxy/subsonic_error.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

namespace kadenza::middleware {
namespace {

constexpr std::string_view kApiVersion = "1.16.1";
constexpr std::size_t kCallbackBytesMax = 128;

/// `prefix` is the name and "=".
std::string_view parameter_value(std::string_view parameters, std::string_view prefix) {
  while (!parameters.empty()) {
    const auto part = parameters.substr(0, parameters.find_first_of("?&"));
    if (part.starts_with(prefix)) return part.substr(prefix.size());
    parameters.remove_prefix(std::min(part.size() + 1, parameters.size()));
  }
  return {};
}

bool is_function_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '$' || c == '.';
  };
  return !name.empty() && name.size() <= kCallbackBytesMax && std::ranges::all_of(name, is_allowed);
}

std::string xml_attribute(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '&' || c == '<' || c == '"') {
      escaped += fmt::format("&#{};", static_cast<int>(c));
    } else {
      escaped += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
  }
  return escaped;
}

}  // namespace

ErrorBody subsonic_error(std::string_view parameters, std::string_view message) {
  const auto format = parameter_value(parameters, "f=");
  if (format != "json" && format != "jsonp") {
    return {"text/xml; charset=utf-8",
            fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?>)"
                        R"(<subsonic-response xmlns="http://subsonic.org/restapi" status="failed" )"
                        R"(version="{}"><error code="0" message="{}"/></subsonic-response>)",
                        kApiVersion, xml_attribute(message))};
  }
  const boost::json::object error{{"code", 0}, {"message", message}};
  const boost::json::object response{{"status", "failed"}, {"version", kApiVersion}, {"error", error}};
  const std::string json = fmt::format(R"({{"subsonic-response":{}}})", boost::json::serialize(response));
  const auto callback = parameter_value(parameters, "callback=");
  if (format == "json" || !is_function_name(callback)) return {"application/json", json};
  return {"application/javascript; charset=utf-8", fmt::format("{}({});", callback, json)};
}

}  // namespace kadenza::middleware
