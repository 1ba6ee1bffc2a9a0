// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <unicode/unistr.h>

/// The language models behind encoding detection. The detector decodes a text with each profile's encoding
/// and prefers the result with the lowest cost. The profiles are constant and live as long as the program.
namespace kadenza::rules::ingest {

enum class Writing : std::uint8_t { kLatin, kAlphabet, kIdeographic };

/// A language in one of its legacy encodings. Costs are in bits: lower is more likely.
struct LanguageProfile {
  const char* encoding;
  Writing writing;
  double prior;
  /// Lower-case letters outside ASCII, the most frequent first. For kIdeographic, the locale's name.
  std::u16string_view letters;
};

std::span<const LanguageProfile> language_profiles();

/// How unlikely `text` is as a name or title in the profile's language. Thread-safe.
double text_cost(const icu::UnicodeString& text, const LanguageProfile& profile);

}  // namespace kadenza::rules::ingest
