// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>

#include <boost/json/value.hpp>

#include "rules/importing/input.hpp"

namespace kadenza::rules::importing {

/// Streams a file with one JSON value of at most 4 MiB on each line. Stops at the first error, which is that
/// of `take`, kInvalidArgument or kTooLarge.
core::Result<void> read_json_lines(Input& file,
                                   const std::function<core::Result<void>(const boost::json::value&)>& take);

}  // namespace kadenza::rules::importing
