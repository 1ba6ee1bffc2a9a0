// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/error.hpp"

namespace kadenza::views {

/// A request target taken apart and percent-decoded; every text is valid UTF-8 without NUL.
struct Target {
  std::vector<std::string> segments;                       ///< "/a/b%2Fc" → "a", "b/c"
  std::vector<std::pair<std::string, std::string>> query;  ///< in order; "+" means a space
};

/// Origin-form ("/path?query") or absolute-form ("http://host/path?query") of RFC 9112, section 3.2, strictly
/// by RFC 3986 except for the query of /rest, which parse_form() reads. kInvalidArgument says what is wrong.
/// Pure.
core::Result<Target> parse_target(std::string_view raw);

/// A Subsonic request may have this many bytes in its head and again in its form body, and this many
/// parameters in each: apps send whole playlists and queues that way.
inline constexpr std::size_t kSubsonicRequestBytesMax = 1024 * 1024;
inline constexpr std::size_t kFormParametersMax = 20'000;

/// Appends the parameters of an application/x-www-form-urlencoded text to `target.query`. Like a browser it
/// accepts characters that should have been escaped. kInvalidArgument, kTooLarge. Pure.
core::Result<void> parse_form(std::string_view text, Target& target);

/// Whether the text is well-formed UTF-8 without NUL.
bool is_clean_utf8(std::string_view text);

/// Unicode code points in the first `bytes` bytes of a UTF-8 text.
std::size_t code_points(std::string_view text, std::size_t bytes);

/// The target as it may be logged: credentials are replaced, however they are encoded and whether or not the
/// target is valid. `hide_searches` also replaces what people search for.
std::string redacted(std::string_view raw_target, bool hide_searches = false);

}  // namespace kadenza::views
