// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/lyrics.hpp"

#include <algorithm>
#include <charconv>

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

/// "mm:ss", "mm:ss.xx" or "mm:ss:xx".
std::optional<std::chrono::milliseconds> parse_timestamp(std::string_view text) {
  const auto minutes = take_digits(text, 4);
  if (!minutes || !text.starts_with(':')) return std::nullopt;
  text.remove_prefix(1);
  const auto seconds = take_digits(text, 2);
  if (!seconds) return std::nullopt;
  const std::chrono::milliseconds whole = std::chrono::minutes(*minutes) + std::chrono::seconds(*seconds);
  if (text.empty()) return whole;
  if (text.front() != '.' && text.front() != ':') return std::nullopt;
  const auto padded = std::string(text.substr(1)) + "000";
  if (padded.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  std::string_view fraction = padded;
  return whole + std::chrono::milliseconds(take_digits(fraction, 3).value_or(0));
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

std::string without_word_timestamps(std::string_view text) {
  constexpr std::size_t kTimestampBytesMax = 16;
  std::string plain;
  while (!text.empty()) {
    const auto end =
        text.front() == '<' ? text.substr(0, kTimestampBytesMax).find('>') : std::string_view::npos;
    if (end != std::string_view::npos && parse_timestamp(text.substr(1, end - 1))) {
      text.remove_prefix(end + 1);
    } else {
      plain += text.front();
      text.remove_prefix(1);
    }
  }
  return std::string(without_blanks(plain));
}

void add_timed_lines(std::string_view line, std::vector<Lyrics::Line>& lines) {
  std::vector<std::chrono::milliseconds> starts;
  for (auto end = line.find(']'); line.starts_with('[') && end != std::string_view::npos;
       end = line.find(']')) {
    const auto start = parse_timestamp(line.substr(1, end - 1));
    if (!start) break;
    if (starts.size() < kLineRepeatsMax) starts.push_back(*start);
    line.remove_prefix(end + 1);
  }
  const auto text = without_word_timestamps(line);
  for (const auto start : starts) lines.push_back({start, text});
}

std::chrono::milliseconds parse_offset(std::string_view text) {
  text = without_blanks(text);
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
    const auto line = without_blanks(text.substr(0, end));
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
