// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <clocale>

namespace kadenza::core {

/// Makes UTF-8 the encoding of this thread's locale while it lives. libarchive needs that for names in ZIP
/// files.
class Utf8Locale {
 public:
  Utf8Locale() : previous_(::uselocale(utf8())) {}
  Utf8Locale(const Utf8Locale&) = delete;
  Utf8Locale& operator=(const Utf8Locale&) = delete;
  ~Utf8Locale() { ::uselocale(previous_); }

 private:
  static locale_t utf8() {
    static const auto locale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    return locale;
  }

  locale_t previous_;
};

}  // namespace kadenza::core
