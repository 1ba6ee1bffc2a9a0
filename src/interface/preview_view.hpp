// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <ostream>

#include <boost/json/value.hpp>

#include "core/loss_preview.hpp"

namespace kadenza::interface {

/// `preview` is the JSON of a core::LossPreview. Prints nothing for an empty one. Unless `whole`, the albums
/// that lose no recording are cut short.
void print_preview(const boost::json::value& preview, std::ostream& out, bool whole = false);

std::uint64_t files_with(const boost::json::value& preview, core::Loss loss);

}  // namespace kadenza::interface
