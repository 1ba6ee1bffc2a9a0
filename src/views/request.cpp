// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/request.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <ranges>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "core/source.hpp"
#include "core/text.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

namespace {

/// The parser turns a number that overflows into infinity, which cannot be written as JSON again.
bool has_only_finite_numbers(const boost::json::value& value) {
  if (value.is_double()) return std::isfinite(value.get_double());
  if (value.is_array()) return std::ranges::all_of(value.get_array(), has_only_finite_numbers);
  const auto is_finite = [](const auto& member) { return has_only_finite_numbers(member.value()); };
  return !value.is_object() || std::ranges::all_of(value.get_object(), is_finite);
}

}  // namespace

boost::asio::ip::address Request::client() const {
  const auto [first, end] = fields.equal_range("X-Forwarded-For");
  std::string_view list;
  if ((from_loopback || from_trusted_proxy) && first != end) list = std::prev(end)->value();
  boost::system::error_code none;
  const auto named = boost::asio::ip::make_address(list.substr(list.find_last_of(", \t") + 1), none);
  return none ? peer : named;
}

std::string Request::source() const {
  return core::source_of(client()).to_string();
}

void join_list_fields(http::fields& fields) {
  for (const http::field name : {http::field::if_match, http::field::if_none_match}) {
    std::string list;
    unsigned lines = 0;
    for (const auto& field : fields) {
      if (field.name() == name) list.append(lines++ > 0 ? ", " : "").append(field.value());
    }
    if (lines > 1) fields.set(name, list);
  }
}

std::string_view Request::forwarded_prefix() const {
  std::string_view prefix = fields["X-Forwarded-Prefix"];
  if (prefix.ends_with('/')) prefix.remove_suffix(1);
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/-_.~%").contains(static_cast<char>(c));
  };
  const bool usable = prefix.starts_with('/') && !prefix.contains("//") && !prefix.contains("..") &&
                      std::ranges::all_of(prefix, is_plain);
  return usable ? prefix : std::string_view();
}

std::string Request::base_url() const {
  const auto forwarded = [this](std::string_view name) {
    const std::string_view list = fields[name];
    return list.substr(0, list.find(','));
  };
  const auto host = forwarded("X-Forwarded-Host");
  return fmt::format("{}://{}{}", over_tls || forwarded("X-Forwarded-Proto") == "https" ? "https" : "http",
                     host.empty() ? field(http::field::host).value_or("localhost") : host,
                     forwarded_prefix());
}

std::optional<std::string_view> Request::field(http::field name) const {
  for (const auto& field : fields)  // they are few: Beast's search by text takes ten times as long
    if (field.name() == name) return std::string_view(field.value());
  return std::nullopt;
}

std::optional<std::string_view> Request::parameter(std::string_view name) const {
  for (const auto& [key, value] : target.query)
    if (key == name) return value;
  return std::nullopt;
}

std::vector<std::string> Request::parameters(std::string_view name) const {
  std::vector<std::string> values;
  for (const auto& [key, value] : target.query)
    if (key == name) values.push_back(value);
  return values;
}

core::Result<std::uint64_t> Request::number(std::string_view name, std::uint64_t smallest,
                                            std::uint64_t largest, std::uint64_t otherwise) const {
  const auto text = parameter(name);
  if (!text) return otherwise;
  return parse_number(name, *text, smallest, largest);
}

core::Result<std::uint64_t> parse_number(std::string_view name, std::string_view text, std::uint64_t smallest,
                                         std::uint64_t largest) {
  const auto value = core::parse_integer<std::uint64_t>(text);
  if (!value || *value < smallest || *value > largest)
    return fail(Errc::kInvalidArgument,
                fmt::format("{} must be a number from {} to {}.", name, smallest, largest));
  return *value;
}

std::string first_language(std::string_view header, std::span<const std::string_view> offered) {
  for (const auto item : std::views::split(header, ',')) {
    const auto tag = core::trimmed(std::string_view(item.begin(), item.end()));
    std::string language = core::lower_ascii(tag.substr(0, tag.find_first_of("-_;")));
    if (std::ranges::count(offered, language) > 0) return language;
  }
  return {};
}

core::Result<boost::json::object> parse_json_object(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  boost::system::error_code error;
  auto value = boost::json::parse(text, error, {}, options);
  if (error) return fail(Errc::kInvalidArgument, "The body is not valid JSON: " + error.message() + ".");
  if (!value.is_object()) return fail(Errc::kInvalidArgument, "The body must be a JSON object.");
  if (!has_only_finite_numbers(value))
    return fail(Errc::kInvalidArgument, "The body has a number that is too large; the limit is 1e308.");
  return std::move(value.as_object());
}

core::Result<std::optional<std::string>> text_member(const boost::json::object& object,
                                                     std::string_view name) {
  const auto* value = object.if_contains(name);
  if (!value || value->is_null()) return std::nullopt;
  if (!value->is_string()) return fail(Errc::kInvalidArgument, fmt::format("\"{}\" must be a string.", name));
  const auto& text = value->as_string();
  return std::string(text.data(), text.size());
}

core::Task<core::Result<boost::json::object>> read_json(RequestBody& body, std::size_t bytes_max) {
  KADENZA_CO_TRY_VOID(body.limit(bytes_max));
  std::string text(std::min<std::uint64_t>(body.length().value_or(bytes_max), bytes_max) + 1, '\0');
  auto got = co_await body.read({reinterpret_cast<std::uint8_t*>(text.data()), text.size()});
  if (!got) co_return std::unexpected(std::move(got).error());
  text.resize(*got);
  co_return parse_json_object(text);
}

}  // namespace kadenza::views
