// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "views/url.hpp"

namespace kadenza::views::subsonic {

inline constexpr std::uint32_t kListSizeMax = 500;
/// The year 9999 in milliseconds: the limit of times and positions.
inline constexpr std::int64_t kMillisecondsMax = 253'402'300'799'999;

/// Typed access to the parameters of a request, from its URL and its form. A parameter with an empty value
/// counts as absent. The accessors fail with kInvalidArgument. `target` must outlive this object.
struct Parameters {
  const Target& target;

  std::optional<std::string_view> text(std::string_view name) const;
  core::Result<std::string_view> required(std::string_view name) const;
  /// Required if there is no `otherwise`.
  core::Result<std::int64_t> integer(std::string_view name, std::optional<std::int64_t> otherwise,
                                     std::int64_t largest = std::numeric_limits<std::int32_t>::max()) const;
  /// Reads a list size and clamps it to `largest`.
  core::Result<std::uint32_t> count(std::string_view name, std::uint32_t otherwise,
                                    std::uint32_t largest = kListSizeMax) const;
  /// Given in seconds, which may have a fraction; 0 if absent.
  core::Result<std::chrono::milliseconds> time_offset(std::string_view name) const;
  core::Result<bool> flag(std::string_view name, bool otherwise) const;
};

core::Error missing_parameter(std::string_view name);
/// Parses a number from 0 to `largest`. Drops any fraction, since JavaScript clients send fractional
/// positions.
core::Result<std::int64_t> parse_integer(std::string_view name, std::string_view text, std::int64_t largest);

/// How the client wants its response.
struct Format {
  bool json = false;
  std::string callback;  ///< for JSONP
};

bool is_callback_name(std::string_view name);
/// An invalid JSONP callback gives plain JSON.
Format requested_format(const Parameters& parameters);
/// Adds `f` and `callback` from a URL or form that is refused or incomplete, so that the client can read the
/// error.
void salvage_format(std::string_view text, Target& target);

}  // namespace kadenza::views::subsonic
