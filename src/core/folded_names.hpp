// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The forms in which names are compared for grouping (docs/reference/grouping.md). Unlike those of
/// identity.hpp, they are in no id. Pure.
namespace kadenza::core {

/// The words of a name without case, Latin accents and punctuation. "&" and "and" become "n", as in "R&B".
std::vector<std::string> folded_words(std::string_view name);

/// Equal for the spellings of one artist or genre: its words without spaces and without "The". Never empty
/// for a name that has more than white space, so "÷" is not "+", nor "!!!" "…".
std::string fold_name(std::string_view name);

/// The same for the title of a song or album, without notes such as "feat. Ben", "(2011 Remaster)" and
/// "Deluxe Edition". Any other note stays.
std::string fold_title(std::string_view title);

/// One bit for each word such as "live", "mono" or "remix" in the text, which make it another recording or
/// release.
std::uint32_t variant_marks(std::string_view text);

/// Whether a folded name stands for a missing one, as "Unknown Album" and "Track 01" do.
bool is_placeholder(std::string_view folded);

}  // namespace kadenza::core
