// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <unicode/regex.h>

namespace kadenza::rules::ingest {

/// A case-insensitive Unicode regular expression, compiled once by ICU. The expression must be a valid
/// literal, because compile errors are not reported. Thread-safe.
class NamePattern {
 public:
  explicit NamePattern(const char16_t* expression) {
    UErrorCode status = U_ZERO_ERROR;
    pattern_.reset(icu::RegexPattern::compile(expression, UREGEX_CASE_INSENSITIVE, status));
  }

  /// The capture groups, if the whole text matches.
  std::optional<std::vector<std::string>> match(std::string_view text) const {
    UErrorCode status = U_ZERO_ERROR;
    const auto wide = icu::UnicodeString::fromUTF8(text);
    const std::unique_ptr<icu::RegexMatcher> matcher(pattern_->matcher(wide, status));
    if (!matcher || matcher->matches(status) == 0) return std::nullopt;
    std::vector<std::string> groups;
    for (int32_t i = 1; i <= matcher->groupCount(); ++i)
      matcher->group(i, status).toUTF8String(groups.emplace_back());
    return groups;
  }

 private:
  std::unique_ptr<icu::RegexPattern> pattern_;
};

}  // namespace kadenza::rules::ingest
