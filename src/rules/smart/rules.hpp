// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/listeners/playlists.hpp"
#include "rules/smart/fields.hpp"

/// The rules of a smart playlist as checked values (docs/reference/smart-playlist-rules.md).
/// parse_nsp() builds them from JSON, and services/listeners evaluates them. They can be copied freely.
namespace kadenza::rules::smart {

inline constexpr std::size_t kNspBytesMax = 100U << 10U;
inline constexpr std::size_t kRulesBytesMax = 64U << 10U;  ///< as canonical JSON
inline constexpr std::size_t kRulesMax = 1'000;            ///< groups count too
inline constexpr std::size_t kGroupDepthMax = 6;           ///< what fits the nesting limit of a request body
inline constexpr std::size_t kSortKeysMax = 8;
inline constexpr std::size_t kPlaylistDepthMax = 4;        ///< of playlists that refer to playlists
inline constexpr std::size_t kPlaylistReferencesMax = 32;  ///< direct and indirect ones together

enum class Operator : std::uint8_t {
  kAll,
  kAny,
  kInPlaylist,
  kNotInPlaylist,
  kIs,
  kIsNot,
  kGreater,
  kLess,
  kContains,
  kNotContains,
  kStartsWith,
  kEndsWith,
  kInTheRange,
  kBefore,
  kAfter,
  kInTheLast,
  kNotInTheLast,
  kIsMissing,
  kIsPresent,
};

struct Rule {
  Operator op = Operator::kAll;
  std::vector<Rule> rules;       ///< of kAll and kAny
  core::PlaylistId playlist;     ///< of kInPlaylist and kNotInPlaylist
  const Field* field = nullptr;  ///< of all other operators
  std::string text;              ///< the argument for a text field, as written
  double number = 0;             ///< the argument for any other; days for kInTheLast
  double upper = 0;              ///< of kInTheRange

  /// Visits this rule and all below it, in order.
  template <class Visitor>
  void visit(const Visitor& visitor) const {
    visitor(*this);
    for (const auto& rule : rules) rule.visit(visitor);
  }
};

struct SortKey {
  const Field* field = nullptr;  ///< null: random
  bool descending = false;
};

struct Rules {
  Rule root;                  ///< a group
  std::vector<SortKey> sort;  ///< never empty
  std::uint32_t limit = 0;    ///< 0: none
  std::uint32_t limit_percent = 0;
  std::uint32_t offset = 0;
  std::chrono::seconds refresh_delay{0};  ///< how long a random order lasts; 0: a day
};

}  // namespace kadenza::rules::smart
