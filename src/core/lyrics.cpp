// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/lyrics.hpp"

#include <algorithm>
#include <charconv>

#include "core/text.hpp"

namespace kadenza::core {
namespace {

/// A line may have many timestamps, each of which repeats its text.
constexpr std::size_t kLineRepeatsMax = 32;

/// Consumes up to `most` digits.
std::optional<int> take_digits(std::string_view& text, std::size_t most) {
  const auto digits = text.substr(0, std::min(most, text.find_first_not_of("0123456789")));
  int number = 0;
  if (std::from_chars(digits.begin(), digits.end(), number).ec != std::errc()) return std::nullopt;
  text.remove_prefix(digits.size());
  return number;
}

/// "mm:ss", "mm:ss.xx", "mm:ss,xx", "mm:ss:xx" or "hh:mm:ss.xx".
std::optional<std::chrono::milliseconds> parse_timestamp(std::string_view text) {
  const bool has_hours =
      std::ranges::count(text, ':') == 2 && text.find_first_of(".,") != std::string_view::npos;
  const auto first = take_digits(text, 4);
  if (!first) return std::nullopt;
  std::chrono::seconds whole(*first);
  for (int part = has_hours ? 2 : 1; part > 0; --part) {
    if (!text.starts_with(':')) return std::nullopt;
    text.remove_prefix(1);
    const auto sixtieths = take_digits(text, 2);
    if (!sixtieths) return std::nullopt;
    whole = 60 * whole + std::chrono::seconds(*sixtieths);
  }
  if (text.empty()) return whole;
  if (text.find_first_of(".,:") != 0) return std::nullopt;
  const auto padded = std::string(text.substr(1)) + "000";
  if (padded.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  std::string_view fraction = padded;
  return whole + std::chrono::milliseconds(take_digits(fraction, 3).value_or(0));
}

std::string without_word_timestamps(std::string_view text) {
  constexpr std::size_t kTimestampBytesMax = 16;
  std::string plain;
  while (!text.empty()) {
    const bool opens = text.front() == '<' || text.front() == '[';
    const char close = text.front() == '<' ? '>' : ']';
    const auto end = opens ? text.substr(0, kTimestampBytesMax).find(close) : std::string_view::npos;
    if (end != std::string_view::npos && parse_timestamp(text.substr(1, end - 1))) {
      text.remove_prefix(end + 1);
      if (plain.ends_with(' ') && text.starts_with(' ')) text.remove_prefix(1);
    } else {
      plain += text.front();
      text.remove_prefix(1);
    }
  }
  return std::string(trimmed(plain));
}

void add_timed_lines(std::string_view line, std::vector<Lyrics::Line>& lines) {
  std::vector<std::chrono::milliseconds> starts;
  for (auto end = line.find(']'); line.starts_with('[') && end != std::string_view::npos;
       end = line.find(']')) {
    const auto start = parse_timestamp(line.substr(1, end - 1));
    if (!start) break;
    if (starts.size() < kLineRepeatsMax && !std::ranges::contains(starts, *start)) starts.push_back(*start);
    line = trimmed(line.substr(end + 1));
  }
  const auto text = without_word_timestamps(line);
  for (const auto start : starts) lines.push_back({start, text});
}

std::chrono::milliseconds parse_offset(std::string_view text) {
  text = trimmed(text);
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  return std::chrono::milliseconds(take_digits(text, 7).value_or(0) * (negative ? -1 : 1));
}

}  // namespace

Lyrics parse_lyrics(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF", kOffset = "[offset:";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<Lyrics::Line> plain, timed;
  std::chrono::milliseconds offset{0};
  while (!text.empty()) {
    const auto end = std::min(text.size(), text.find_first_of("\r\n"));
    const auto line = trimmed(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
    if (line.starts_with(kOffset)) offset = parse_offset(line.substr(kOffset.size()));
    add_timed_lines(line, timed);
    plain.push_back({std::nullopt, std::string(line)});
  }
  if (timed.empty()) return {false, std::move(plain)};
  std::ranges::stable_sort(timed, {}, &Lyrics::Line::start);
  for (auto& line : timed) {
    line.start = std::max(line.start.value_or(offset) - offset, std::chrono::milliseconds(0));
  }
  return {true, std::move(timed)};
}

}  // namespace kadenza::core
