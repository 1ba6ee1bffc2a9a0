// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "core/listeners.hpp"
#include "core/task.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"
#include "views/response.hpp"
#include "views/subsonic/document.hpp"

namespace kadenza::views::subsonic {

inline constexpr std::uint32_t kListSizeMax = 500;
/// The year 9999 in milliseconds: the limit of times and positions.
inline constexpr std::int64_t kMillisecondsMax = 253'402'300'799'999;

/// One authenticated request and its response. Lives on the connection's loop while the handler runs.
/// A parameter with an empty value counts as absent. The accessors fail with kInvalidArgument.
struct Call {
  Environment& environment;
  Request& request;
  Document out;                    ///< open inside the success envelope
  std::optional<Response> binary;  ///< sent instead of `out`
  bool extended = true;            ///< whether the client tolerates the OpenSubsonic fields
  std::shared_ptr<const core::Annotations> annotations;  ///< of the user; set for Kind::kList
  /// For a list too long for memory: adds the next items to `out`, also while the response is being sent.
  /// False after the last.
  std::function<core::Task<core::Result<bool>>()> next_items = {};

  core::MusicLibrary& library() const { return environment.library; }
  core::Listeners& listeners() const { return *environment.listeners; }
  const core::Principal& who() const { return *request.principal; }
  core::Deadline deadline() const { return request.deadline; }
  std::string client() const { return std::string(text("c").value_or("")); }

  /// Whether the parameter `username` is given and is not the caller.
  bool names_another_user() const;

  std::optional<std::string_view> text(std::string_view name) const;
  core::Result<std::string_view> required(std::string_view name) const;
  /// Required if there is no `otherwise`.
  core::Result<std::int64_t> integer(std::string_view name, std::optional<std::int64_t> otherwise,
                                     std::int64_t largest = std::numeric_limits<std::int32_t>::max()) const;
  /// A list size; one over `largest` is lowered to it.
  core::Result<std::uint32_t> count(std::string_view name, std::uint32_t otherwise,
                                    std::uint32_t largest = kListSizeMax) const;
  /// Given in seconds, which may have a fraction; 0 if absent.
  core::Result<std::chrono::milliseconds> time_offset(std::string_view name) const;
  core::Result<bool> flag(std::string_view name, bool otherwise) const;
};

core::Error missing_parameter(std::string_view name);
/// From 0 to `largest`. A fraction is dropped: JavaScript clients send positions with one.
core::Result<std::int64_t> parse_integer(std::string_view name, std::string_view text, std::int64_t largest);

/// What handlers return. The error's code selects the Subsonic error code.
using Outcome = core::Task<core::Result<void>>;

struct Endpoint {
  enum class Kind : std::uint8_t {
    kPublic,  ///< needs no credentials
    kRead,
    kList,  ///< a read that may be large: it takes a query permit and gets Call::annotations
    kWrite
  };

  std::string_view path;  ///< "/rest/ping"
  Kind kind;
  Outcome (*handler)(Call& call);
};

}  // namespace kadenza::views::subsonic
