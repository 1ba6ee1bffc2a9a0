// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/http_date.hpp"

#include <algorithm>
#include <array>
#include <concepts>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "core/parse_time.hpp"

namespace kadenza::views {

namespace {

constexpr std::array<std::string_view, 7> kDays{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
constexpr std::array<std::string_view, 12> kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                   "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};

/// "00" to "99": fmt takes several times as long to pad a number.
constexpr auto kTwoDigits = [] {
  std::array<char, 200> digits{};
  for (std::size_t i = 0; i < 100; ++i) {
    digits[2 * i] = static_cast<char>('0' + i / 10);
    digits[2 * i + 1] = static_cast<char>('0' + i % 10);
  }
  return digits;
}();

std::string_view two_digits(std::integral auto number) {
  return {&kTwoDigits[2 * static_cast<std::size_t>(number)], 2};
}

constexpr core::WallTime kEarliest = std::chrono::sys_days(std::chrono::year(0) / 1 / 1);
constexpr core::WallTime kLatest =
    std::chrono::sys_days(std::chrono::year(10000) / 1 / 1) - std::chrono::milliseconds(1);

/// A moment in pieces of two digits; what lies before the year 0 or after 9999 is shown as its beginning or
/// end.
struct Digits {
  explicit Digits(core::WallTime time)
      : shown(std::clamp(time, kEarliest, kLatest)),
        day(std::chrono::floor<std::chrono::days>(shown)),
        date(day),
        clock(shown - day) {}

  std::string_view century() const { return two_digits(static_cast<int>(date.year()) / 100); }
  std::string_view year() const { return two_digits(static_cast<int>(date.year()) % 100); }
  std::string_view month() const { return two_digits(static_cast<unsigned>(date.month())); }
  std::string_view day_of_month() const { return two_digits(static_cast<unsigned>(date.day())); }
  std::string_view hour() const { return two_digits(clock.hours().count()); }
  std::string_view minute() const { return two_digits(clock.minutes().count()); }
  std::string_view second() const { return two_digits(clock.seconds().count()); }

  core::WallTime shown;
  std::chrono::sys_days day;
  std::chrono::year_month_day date;
  std::chrono::hh_mm_ss<core::WallTime::duration> clock;
};

}  // namespace

std::string http_date(core::WallTime time) {
  const Digits at(time);
  std::string text = "ddd, dd mmm yyyy hh:mm:ss GMT";
  char* out = text.data();
  const auto put = [&out](std::string_view part) { out = std::ranges::copy(part, out).out + 1; };
  put(kDays[std::chrono::weekday(at.day).c_encoding()]);
  ++out;  // after the comma
  put(at.day_of_month());
  put(kMonths[static_cast<unsigned>(at.date.month()) - 1]);
  out = std::ranges::copy(at.century(), out).out;
  for (const auto part : {at.year(), at.hour(), at.minute(), at.second()}) put(part);
  return text;
}

std::optional<std::chrono::sys_seconds> parse_http_date(std::string_view text) {
  // The second is that of RFC 850, and the third that of asctime().
  for (const char* format : {"%a, %d %b %Y %T GMT", "%a, %d-%b-%y %T GMT", "%a %b %d %T %Y"}) {
    if (const auto time = core::parse_time(text, format); time >= kEarliest && time <= kLatest)
      return std::chrono::floor<std::chrono::seconds>(*time);
  }
  return std::nullopt;
}

std::string rfc3339(core::WallTime time) {
  const Digits at(time);
  const auto milliseconds = at.clock.subseconds().count();
  return fmt::format(FMT_COMPILE("{}{}-{}-{}T{}:{}:{}.{}{}Z"), at.century(), at.year(), at.month(),
                     at.day_of_month(), at.hour(), at.minute(), at.second(), milliseconds / 100,
                     two_digits(milliseconds % 100));
}

}  // namespace kadenza::views
