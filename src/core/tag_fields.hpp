// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/song.hpp"

/// The table of the fields of Tags. It drives the tag reader, the codecs, the REST API, corrections, export,
/// search and smart playlists; CONTRIBUTING.md has the steps for adding a field. Pure functions.
namespace kadenza::core {

using TagValues = std::map<std::string, std::string, std::less<>>;

struct TagField {
  /// In the order of Member.
  enum class Type : std::uint8_t { kText, kList, kNumber, kReal, kFlag };
  using Member = std::variant<std::string Tags::*, std::vector<std::string> Tags::*, std::uint16_t Tags::*,
                              std::optional<double> ReplayGain::*, bool Tags::*>;
  /// Stored data depends on a field's group, so never move one. New fields are kCredits.
  enum class Group : std::uint8_t {
    kPlain,     ///< a song with only these is not formats::is_extended(), which decides its row's version
    kExtended,  ///< parser version 2 added them
    kCredits,   ///< later versions did; they share kCreditBytesMax, and are written to cut CUE tracks
  };
  using Traits = unsigned;
  static constexpr Traits kName = 1U;  ///< natural-language text, which may be in a legacy encoding
  static constexpr Traits kSingle =
      2U;  ///< of several values in a file the first counts; else they are joined
  static constexpr Traits kSearched = 4U;    ///< found by search, besides title, artist and album
  static constexpr Traits kArtists = 8U;     ///< a list of artists, each of whom has an id
  static constexpr Traits kDate = 16U;       ///< a text for which is_tag_date() holds
  static constexpr Traits kPerTrack = 32U;   ///< cannot be edited for a whole album
  static constexpr Traits kInherited = 64U;  ///< the tracks of a CUE image inherit it from the image

  constexpr TagField(std::string_view field_name, std::string_view name_in_rules, Member tags_member,
                     int proto_number, Group field_group, Traits field_traits = 0, std::string_view keys = {})
      : name(field_name),
        rule_name(name_in_rules),
        member(tags_member),
        type(static_cast<Type>(tags_member.index())),
        number(proto_number),
        group(field_group),
        traits(field_traits),
        file_keys(keys) {}

  std::string_view name;  ///< in the REST API and in stored amendments: never rename one
  /// In smart playlists: Navidrome's name, in lower case. Also stored. Empty if rules cannot test the field.
  std::string_view rule_name;
  Member member;
  Type type;
  int number;  ///< in the protobuf message Song
  Group group;
  Traits traits;
  /// The names under which files have it, separated by '|', the Vorbis comment first. Empty if the tag reader
  /// has a rule of its own for it.
  std::string_view file_keys;

  bool is(Traits trait) const { return (traits & trait) != 0; }

  /// Calls `visitor` with a reference to the field in `tags`.
  template <class MaybeConstTags, class Visitor>
  decltype(auto) visit(MaybeConstTags& tags, Visitor&& visitor) const {
    return std::visit(
        [&]<class Value, class Owner>(Value Owner::*pointer) -> decltype(auto) {
          if constexpr (std::is_same_v<Owner, ReplayGain>) {
            return std::forward<Visitor>(visitor)(tags.replay_gain.*pointer);
          } else {
            return std::forward<Visitor>(visitor)(tags.*pointer);
          }
        },
        member);
  }

  /// The value as text. Numbers are decimal, flags "1", list items separated by line feeds; the empty text
  /// means "not given".
  std::string get(const Tags& tags) const;
  /// False, with `tags` unchanged, if the value does not fit the type.
  bool set(Tags& tags, std::string_view value) const;
};

/// Empty, "1987", "1987-05" or "1987-05-03". Such texts sort by time.
bool is_tag_date(std::string_view text);
/// The year of such a text; 0 for the empty one.
std::uint16_t year_of_tag_date(std::string_view text);

std::span<const TagField> tag_fields();
/// Null for an unknown name.
const TagField* find_tag_field(std::string_view name);

/// The fields in which `after` differs from `before`, with their values in `after`.
TagValues changed_tags(const Tags& before, const Tags& after);
/// Unknown names and malformed values are ignored. A new artist drops the credits, sort name and MusicBrainz
/// id of the old one unless they are given too; likewise for the other names.
Tags with_values(Tags tags, const TagValues& values);

}  // namespace kadenza::core
