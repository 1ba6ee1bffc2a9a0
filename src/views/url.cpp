// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/url.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include <boost/url/parse.hpp>
#include <boost/url/url_view.hpp>
#include <fmt/format.h>
#include <unicode/utf8.h>

#include "core/percent_encoding.hpp"
#include "core/text.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

bool is_clean_utf8(std::string_view text) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(text.data());
  const auto size = static_cast<std::int32_t>(text.size());
  for (std::int32_t i = 0; i < size;) {
    UChar32 c = 0;
    U8_NEXT(bytes, i, size, c);
    if (c <= 0) return false;
  }
  return true;
}

std::size_t code_points(std::string_view text, std::size_t bytes) {
  const auto part = text.substr(0, bytes);
  return static_cast<std::size_t>(
      std::count_if(part.begin(), part.end(), [](char c) { return !core::is_utf8_continuation(c); }));
}

namespace {

core::Result<Target> decoded(const boost::urls::url_view& url) {
  Target target;
  for (const auto& segment : url.segments()) target.segments.push_back(segment);
  for (const auto& parameter : url.params()) target.query.emplace_back(parameter.key, parameter.value);

  const auto clean = [](const auto& pair) { return is_clean_utf8(pair.first) && is_clean_utf8(pair.second); };
  if (!std::all_of(target.segments.begin(), target.segments.end(), is_clean_utf8) ||
      !std::all_of(target.query.begin(), target.query.end(), clean))
    return fail(Errc::kInvalidArgument, "The URL must be percent-encoded UTF-8 without NUL.");
  return target;
}

/// What RFC 3986 calls unreserved.
constexpr auto kPlain = [] {
  std::array<bool, 256> plain{};
  for (unsigned char c = 'a'; c <= 'z'; ++c) plain[c] = plain[c - 'a' + 'A'] = true;
  for (unsigned char c = '0'; c <= '9'; ++c) plain[c] = true;
  for (const unsigned char c : {'-', '.', '_', '~'}) plain[c] = true;
  return plain;
}();

constexpr std::size_t kUsualSegments = 5;

/// A path that needs no decoding, nearly every one: segments of plain characters, none of them empty or
/// beginning with a dot.
std::optional<Target> split_plain_path(std::string_view raw) {
  if (raw.empty()) return std::nullopt;
  Target target;
  target.segments.reserve(kUsualSegments);
  const auto is_plain = [](char c) { return kPlain[static_cast<unsigned char>(c)]; };
  for (const char *at = raw.begin(), *end = raw.end(); at != end;) {
    if (*at != '/') return std::nullopt;
    const char* const begin = at + 1;
    at = std::find_if_not(begin, end, is_plain);
    if (at == begin || *begin == '.') return std::nullopt;
    target.segments.emplace_back(begin, at);
  }
  return target;
}

std::string form_decoded(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return core::percent_decoded(spaced);
}

}  // namespace

core::Result<void> parse_form(std::string_view text, Target& target) {
  if (static_cast<std::size_t>(std::ranges::count(text, '&')) >= kFormParametersMax)
    return fail(Errc::kTooLarge, fmt::format("A request is limited to {} parameters; split it into several.",
                                             kFormParametersMax));
  while (!text.empty()) {
    const auto part = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    if (part.empty()) continue;
    const auto name = part.substr(0, part.find('='));
    const auto& [key, value] = target.query.emplace_back(
        form_decoded(name), form_decoded(part.substr(std::min(name.size() + 1, part.size()))));
    if (!is_clean_utf8(key) || !is_clean_utf8(value))
      return fail(Errc::kInvalidArgument, "Parameters must be percent-encoded UTF-8 without NUL.");
  }
  return {};
}

core::Result<Target> parse_target(std::string_view raw) {
  if (const auto mark = raw.find('?'); raw.starts_with("/rest/") && mark != std::string_view::npos) {
    KADENZA_TRY(Target target, parse_target(raw.substr(0, mark)));
    KADENZA_TRY_VOID(parse_form(raw.substr(mark + 1), target));
    return target;
  }
  // Each part costs far more memory than its one separator byte.
  constexpr std::ptrdiff_t kPartsMax = 128;
  if (std::ranges::count_if(raw, [](char c) { return c == '/' || c == '&'; }) > kPartsMax)
    return fail(Errc::kInvalidArgument,
                fmt::format("The URL is limited to {} path segments and parameters.", kPartsMax));
  if (auto plain = split_plain_path(raw)) return std::move(*plain);
  const bool origin_form = raw.starts_with('/');
  const auto parsed =
      origin_form ? boost::urls::parse_origin_form(raw) : boost::urls::parse_absolute_uri(raw);
  if (!parsed)
    return fail(Errc::kInvalidArgument,
                "The request URL is malformed; characters outside of RFC 3986 must be percent-encoded.");
  const bool is_http = parsed->scheme() == "http" || parsed->scheme() == "https";
  if (!origin_form && (!is_http || parsed->host().empty()))
    return fail(Errc::kInvalidArgument, "The request target must be a path, or an http or https URL.");
  return decoded(*parsed);
}

}  // namespace kadenza::views
