// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/document.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>
#include <unicode/utf8.h>

#include "views/http_date.hpp"
#include "views/url.hpp"

namespace kadenza::views::subsonic {
namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";

/// Removes the first code point from `text` and returns it; negative for malformed UTF-8.
UChar32 take_code_point(std::string_view& text) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(text.data());
  const auto size = static_cast<std::int32_t>(std::min<std::size_t>(text.size(), U8_MAX_LENGTH));
  std::int32_t used = 0;
  UChar32 code_point = 0;
  U8_NEXT(bytes, used, size, code_point);  // NOLINT(bugprone-inc-dec-in-conditions)
  text.remove_prefix(static_cast<std::size_t>(used));
  return code_point;
}

/// Empty if the character stands for itself. White space is escaped because parsers normalize it.
std::string_view xml_escape(UChar32 c) {
  switch (c) {
    case '&':
      return "&amp;";
    case '<':
      return "&lt;";
    case '>':
      return "&gt;";
    case '"':
      return "&quot;";
    case '\t':
      return "&#9;";
    case '\n':
      return "&#10;";
    case '\r':
      return "&#13;";
    default:
      return c < 0x20 || c == 0xFFFE || c == 0xFFFF ? kReplacement : std::string_view();
  }
}

void append_xml(std::string& out, std::string_view text) {
  const auto is_plain = [](unsigned char c) {
    return c >= 0x20 && c < 0x80 && c != '&' && c != '<' && c != '>' && c != '"';
  };
  while (true) {
    const auto plain = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) return;
    const auto before = text;
    const auto escape = xml_escape(take_code_point(text));
    out += escape.empty() ? before.substr(0, before.size() - text.size()) : escape;
  }
}

void add_json_text(JsonWriter& json, std::string_view text) {
  if (is_clean_utf8(text)) {
    json.value(text);
    return;
  }
  std::string valid;
  while (!text.empty()) {
    const auto before = text;
    const bool is_valid = take_code_point(text) > 0;
    valid += is_valid ? before.substr(0, before.size() - text.size()) : kReplacement;
  }
  json.value(valid);
}

}  // namespace

Document::Document(Syntax syntax, std::string_view root, std::string_view xml_namespace)
    : is_xml_(syntax == Syntax::kXml) {
  if (is_xml_) {
    xml_ = R"(<?xml version="1.0" encoding="UTF-8"?>)";
    open_element(root);
    add_attribute("xmlns", xml_namespace);
  } else {
    json_.begin_object();
    object(root);
  }
}

void Document::close_start_tag() {
  const auto element = std::find_if(open_.rbegin(), open_.rend(), [](const Frame& f) { return !f.is_list; });
  if (element == open_.rend() || element->attributes_end != 0) return;
  element->attributes_end = xml_.size();
  xml_ += '>';
}

void Document::open_element(std::string_view name) {
  close_start_tag();
  xml_.append("<").append(name);
  open_.push_back({name, false, 0});
}

void Document::add_attribute(std::string_view name, std::string_view text) {
  const std::size_t start = xml_.size();
  xml_.append(" ").append(name).append("=\"");
  append_xml(xml_, text);
  xml_ += '"';
  // An attribute that is set after a child moves back into the start tag.
  std::size_t& attributes_end = open_.back().attributes_end;
  if (attributes_end == 0) return;
  const auto at = [this](std::size_t offset) { return xml_.begin() + static_cast<std::ptrdiff_t>(offset); };
  std::rotate(at(attributes_end), at(start), xml_.end());
  attributes_end += xml_.size() - start;
}

Document& Document::object(std::string_view name) {
  if (is_xml_) {
    open_element(name);
  } else {
    json_.key(name).begin_object();
    open_.push_back({name, false, 0});
  }
  return *this;
}

Document& Document::list(std::string_view name) {
  if (!is_xml_) json_.key(name).begin_array();
  open_.push_back({name, true, 0});
  return *this;
}

Document& Document::item() {
  if (is_xml_) {
    open_element(open_.back().name);
  } else {
    json_.begin_object();
    open_.emplace_back();
  }
  return *this;
}

Document& Document::end() {
  const Frame frame = open_.back();
  open_.pop_back();
  if (!is_xml_) {
    frame.is_list ? json_.end_array() : json_.end_object();
  } else if (frame.attributes_end != 0) {
    xml_.append("</").append(frame.name).append(">");
  } else if (!frame.is_list) {
    xml_ += "/>";
  }
  return *this;
}

Document& Document::set(std::string_view name, std::string_view text) {
  is_xml_ ? add_attribute(name, text) : add_json_text(json_.key(name), text);
  return *this;
}

Document& Document::set(std::string_view name, bool truth) {
  if (is_xml_) return set(name, truth ? "true" : "false");
  json_.member(name, truth);
  return *this;
}

Document& Document::set(std::string_view name, core::WallTime time) {
  return set(name, rfc3339(time));
}

Document& Document::set(std::string_view name, double number) {
  if (!std::isfinite(number)) return *this;
  if (is_xml_) return set(name, fmt::to_string(number));
  json_.member(name, number);
  return *this;
}

Document& Document::set_integer(std::string_view name, std::int64_t number) {
  if (is_xml_) return set(name, fmt::format_int(number).c_str());
  json_.member(name, number);
  return *this;
}

Document& Document::value(std::string_view text) {
  if (is_xml_) return item().content(text).end();
  add_json_text(json_, text);
  return *this;
}

Document& Document::value(int number) {
  if (is_xml_) return value(std::to_string(number));
  json_.value(number);
  return *this;
}

Document& Document::element(std::string_view name, std::string_view text) {
  return is_xml_ ? object(name).content(text).end() : set(name, text);
}

Document& Document::content(std::string_view text) {
  if (!is_xml_) return set("value", text);
  close_start_tag();
  append_xml(xml_, text);
  return *this;
}

std::string Document::take_written() {
  if (!is_xml_) return json_.take();
  close_start_tag();
  return std::exchange(xml_, {});
}

std::string Document::finish() {
  while (!open_.empty()) end();
  return is_xml_ ? std::move(xml_) : json_.end_object().take();
}

}  // namespace kadenza::views::subsonic
