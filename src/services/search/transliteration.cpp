// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/transliteration.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <mutex>
#include <utility>

#include <unicode/translit.h>
#include <unicode/uscript.h>

#include "core/log.hpp"
#include "core/lru_cache.hpp"
#include "services/search/text.hpp"

namespace kadenza::services::search {
namespace {

/// An ICU transliterator, which is slow and not thread-safe, behind a cache and a lock.
class CachedTransliterator {
 public:
  explicit CachedTransliterator(const char* rules) {
    UErrorCode status = U_ZERO_ERROR;
    UParseError where{};
    icu_.reset(icu::Transliterator::createFromRules("search", icu::UnicodeString::fromUTF8(rules),
                                                    UTRANS_FORWARD, where, status));
    if (!icu_)
      core::log::warn("search cannot load the ICU transliteration {}: {}", rules, u_errorName(status));
  }

  std::string operator()(std::string_view utf8) {
    const std::string key(utf8);
    if (auto cached = cache_.get(key)) return std::move(*cached);
    auto text = icu::UnicodeString::fromUTF8(key);
    if (icu_) {
      const std::lock_guard lock(mutex_);
      icu_->transliterate(text);
    }
    std::string result;
    text.toUTF8String(result);
    cache_.put(key, result);
    return result;
  }

 private:
  std::mutex mutex_;
  std::unique_ptr<icu::Transliterator> icu_;
  core::LruCache<std::string, std::string> cache_{4096};
};

/// Any-Latin follows reversible standards ("metelica", "salang", "toukyou"). This is the spelling on record
/// sleeves ("metelitsa", "sarang", "tokyo"), or empty for scripts that have no second one.
std::string popular_spelling(std::string_view word) {
  switch (script_of(word)) {
    case USCRIPT_CYRILLIC: {
      static CachedTransliterator cyrillic(
          "::Lower; ::NFC; ё > yo; є > ye; ї > yi; ::Russian-Latin/BGN; ::Cyrillic-Latin;");
      return cyrillic(word);
    }
    case USCRIPT_GREEK: {
      static CachedTransliterator greek("::Greek-Latin/UNGEGN;");
      return greek(word);
    }
    case USCRIPT_HANGUL: {
      static CachedTransliterator hangul("::Hangul-Latin; ll > ll; l } [aeiouwy] > r;");
      return hangul(word);
    }
    case USCRIPT_HIRAGANA: {
      static CachedTransliterator hiragana("::Hiragana-Latin; ou > o; uu > u;");
      return hiragana(word);
    }
    default:
      return {};
  }
}

std::string ascii_letters(std::string_view latin) {
  std::string letters;
  for (const auto& token : tokenize(latin)) {
    if (token.joined) continue;
    std::ranges::copy_if(token.text, std::back_inserter(letters),
                         [](char c) { return (c >= 'a' && c <= 'z') || is_digit(c); });
  }
  return letters.substr(0, kTokenBytesMax);
}

}  // namespace

std::string simplified_chinese(std::string_view folded) {
  std::string result;
  // One character at a time, so that a pair converts the same way in any context.
  while (!folded.empty()) {
    const auto character = first_characters(folded, 1);
    folded.remove_prefix(character.size());
    if (script_of(character) == USCRIPT_HAN) {
      static CachedTransliterator simplify("::Traditional-Simplified;");
      result += simplify(character);
    } else {
      result += character;
    }
  }
  return result;
}

std::vector<std::string> romanizations(std::string_view word) {
  static CachedTransliterator standard("::NFKC; ::Any-Latin;");
  word = first_characters(word, kTokenBytesMax);
  std::vector<std::string> spellings{ascii_letters(standard(word)), ascii_letters(popular_spelling(word))};
  if (spellings.front() == spellings.back()) spellings.pop_back();
  std::erase(spellings, std::string());
  return spellings;
}

}  // namespace kadenza::services::search
