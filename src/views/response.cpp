// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/response.hpp"

#include <algorithm>
#include <utility>

namespace kadenza::views {

namespace {
constexpr std::size_t kUsualFieldsBytes = 512;
}

Response& Response::add(std::string_view name, std::string_view value) {
  const auto is_control = [](unsigned char c) -> unsigned char { return (c < 0x20) | (c == 0x7F); };
  unsigned char controls = 0;  // without a branch, the compiler takes many characters at once
  for (const char c : value) controls |= is_control(static_cast<unsigned char>(c));
  if (fields.empty()) fields.reserve(kUsualFieldsBytes);
  fields.append(name).append(": ").append(value);
  if (controls) std::replace_if(fields.end() - std::ssize(value), fields.end(), is_control, ' ');
  fields += "\r\n";
  return *this;
}

Response& Response::replace(std::string_view name, std::string_view value) {
  const auto start = ("\n" + fields).find(std::string("\n").append(name).append(": "));
  if (start == std::string::npos) return *this;
  fields.erase(start, fields.find('\n', start) + 1 - start);
  return add(name, value);
}

void Response::hold(std::shared_ptr<const void> more) {
  if (held) more = std::make_shared<std::pair<decltype(held), decltype(held)>>(held, std::move(more));
  held = std::move(more);
}

std::uint64_t Response::length() const {
  if (const auto* stream = std::get_if<StreamBody>(&body)) return stream->length;
  return text().size();
}

std::string_view Response::text() const {
  if (const auto* view = std::get_if<std::string_view>(&body)) return *view;
  return std::get<std::string>(body);
}

Response text_response(http::status status, std::string_view content_type, std::string body) {
  Response response{status, {}, {}};
  response.add("Content-Type", content_type);
  response.body = std::move(body);
  return response;
}

Response json_response(std::string body, http::status status) {
  auto response = text_response(status, "application/json", std::move(body));
  response.add("Cache-Control", "private, no-cache");
  return response;
}

Response empty_response(http::status status) {
  return {status, {}, {}};
}

}  // namespace kadenza::views
