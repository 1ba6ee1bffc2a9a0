// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "core/song.hpp"

/// The fields of Tags by name, with values as text. The names are those of the REST API and are stored in
/// amendments: never rename one. Numbers are decimal, flags "1", list items separated by line feeds; the
/// empty text means "not given". Pure functions.
namespace kadenza::core {

using TagValues = std::map<std::string, std::string, std::less<>>;

struct TagField {
  enum class Type : std::uint8_t { kText, kList, kNumber, kReal, kFlag };

  std::string_view name;
  Type type;
  std::string (*get)(const Tags& tags);
  /// False, with `tags` unchanged, if the value does not fit the type.
  bool (*set)(Tags& tags, std::string_view value);
};

std::span<const TagField> tag_fields();
/// Null for an unknown name.
const TagField* find_tag_field(std::string_view name);

/// The fields in which `after` differs from `before`, with their values in `after`.
TagValues changed_tags(const Tags& before, const Tags& after);
/// Unknown names and malformed values are ignored. A new artist drops the credits, sort name and MusicBrainz
/// id of the old one unless they are given too; likewise for the other names.
Tags with_values(Tags tags, const TagValues& values);

}  // namespace kadenza::core
