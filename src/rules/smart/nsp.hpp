// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "core/listeners/playlists.hpp"
#include "rules/smart/rules.hpp"

/// Rules as JSON, in the format of Navidrome's .nsp files and of its database. Pure.
namespace kadenza::rules::smart {

struct Nsp {
  std::string name;  ///< empty if it has none
  std::string comment;
  bool is_public = false;
  Rules rules;
  std::string unknown_setting = {};  ///< an unknown key, if any; ignored, as in Navidrome
};

/// kInvalidArgument names the first unknown field or operator, since dropping it would change the
/// playlist; kTooLarge beyond the limits of rules.hpp. A reference to a playlist by name or path is looked up
/// in `playlists`; one by id needs only the form of a PlaylistId.
core::Result<Nsp> parse_nsp(std::string_view text, std::span<const core::PlaylistInfo> playlists = {});

/// Canonical: equal rules give equal text, and parse_nsp() reads it back unchanged.
std::string to_json(const Rules& rules);
/// parse_nsp(), then to_json(): the form of PlaylistEdit::rules and Playlist::rules. Refuses unknown
/// settings.
core::Result<std::string> canonical_rules(std::string_view text,
                                          std::span<const core::PlaylistInfo> playlists = {});

/// A file for people to read, with one rule a line.
std::string write_nsp(const Nsp& file);

}  // namespace kadenza::rules::smart
