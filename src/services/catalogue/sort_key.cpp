// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/sort_key.hpp"

#include <algorithm>
#include <array>
#include <memory>

#include <unicode/coll.h>
#include <unicode/unistr.h>

#include "core/check.hpp"

namespace kadenza::services::catalogue {
namespace {

constexpr std::size_t kNameBytesMax = 96;

std::unique_ptr<icu::Collator> root_collator() {
  UErrorCode status = U_ZERO_ERROR;
  std::unique_ptr<icu::Collator> collator(icu::Collator::createInstance(icu::Locale::getRoot(), status));
  KADENZA_CHECK(U_SUCCESS(status));
  return collator;
}

}  // namespace

std::string_view sort_name(std::string_view name, std::string_view tagged) {
  if (!tagged.empty()) return tagged;
  for (const std::string_view article : {"the ", "el ", "la ", "los ", "las ", "le ", "les "}) {
    const auto lower = [](unsigned char c) { return static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c); };
    if (name.size() > article.size() &&
        std::ranges::equal(name.substr(0, article.size()), article, {}, lower)) {
      return name.substr(article.size());
    }
  }
  return name;
}

std::vector<std::uint8_t> sort_key(std::string_view name) {
  static const auto collator = root_collator();
  // A name cut inside a character ends in U+FFFD, which orders as well as anything.
  const auto length = static_cast<int32_t>(std::min(name.size(), kNameBytesMax));
  const auto text = icu::UnicodeString::fromUTF8(icu::StringPiece(name.data(), length));
  std::array<std::uint8_t, 4 * kNameBytesMax> key;
  const auto needed = collator->getSortKey(text, key.data(), static_cast<int32_t>(key.size()));
  const auto kept = std::min({static_cast<std::size_t>(needed), kSortKeyBytesMax, key.size()});
  return {key.begin(), key.begin() + static_cast<std::ptrdiff_t>(kept)};
}

std::vector<std::uint8_t> start_key(std::string_view name) {
  constexpr std::uint8_t kLevelSeparator = 1;  // the weights of accents and case follow it
  auto key = sort_key(name);
  key.erase(std::ranges::find(key, kLevelSeparator), key.end());
  return key;
}

}  // namespace kadenza::services::catalogue
