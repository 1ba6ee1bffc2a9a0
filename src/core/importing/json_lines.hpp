// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>

#include <boost/json/value.hpp>

#include "core/importing/input.hpp"

namespace kadenza::core::importing {

/// Streams a file with one JSON value of at most 4 MiB on each line. Stops at the first error, which is that
/// of `take`, kInvalidArgument or kTooLarge.
Result<void> read_json_lines(Input& file, const std::function<Result<void>(const boost::json::value&)>& take);

}  // namespace kadenza::core::importing
