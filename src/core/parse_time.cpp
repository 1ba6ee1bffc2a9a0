// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/parse_time.hpp"

#include <chrono>
#include <locale>
#include <spanstream>

namespace kadenza::core {

std::optional<WallTime> parse_time(std::string_view text, const char* format) {
  if (text.contains(":60")) return std::nullopt;  // libstdc++ accepts it as a minute
  std::ispanstream input(text);
  input.imbue(std::locale::classic());
  WallTime time;
  if (!(input >> std::chrono::parse(format, time)) || input.rdbuf()->in_avail() > 0) return std::nullopt;
  return time;
}

}  // namespace kadenza::core
