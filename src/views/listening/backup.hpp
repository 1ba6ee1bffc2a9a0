// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "views/listening/handler.hpp"

/// One user's data as a JSON file (docs/formats/personal-data.md).
namespace kadenza::views::listening {

inline constexpr std::string_view kBackupFormat = "kadenza-personal-data";
inline constexpr unsigned kBackupVersion = 1;

Reply export_backup(Environment& environment, Request& request);
/// Adds to what the user has and removes nothing, so it can be repeated.
Reply import_backup(Environment& environment, Request& request);

}  // namespace kadenza::views::listening
