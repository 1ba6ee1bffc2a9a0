// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/song.hpp"
#include "views/response.hpp"

namespace kadenza::views {

/// The one mapping of error codes to HTTP.
http::status to_status(core::Errc code) noexcept;

/// An answer as application/problem+json (RFC 9457).
Response problem(const core::Error& error);

/// Which of "title" and "artist" an upload lacks, by the error kMissingTags.
std::vector<std::string_view> missing_tags(const core::Error& error);
/// The same as problem(), with what is missing and, when the file's path is known, what it tells.
Response missing_tags_problem(core::Error error, const std::optional<core::Tags>& from_path);

/// problem() for what only HTTP knows (method_not_allowed, header_too_large…).
Response problem(http::status status, std::string_view code, const core::Message& detail);

/// What a write gets instead of "not found" from a node without a quorum, which may not have heard of the
/// target.
core::Error unproven_absence();

}  // namespace kadenza::views
