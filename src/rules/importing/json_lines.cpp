// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/json_lines.hpp"

#include <string>

#include <boost/json/parse.hpp>

#include "core/text.hpp"
#include "rules/importing/history.hpp"

namespace kadenza::rules::importing {

core::Result<void> read_json_lines(Input& file,
                                   const std::function<core::Result<void>(const boost::json::value&)>& take) {
  constexpr std::size_t kLineBytesMax = 4U << 20U;
  std::string pending;
  std::size_t number = 0;
  const auto bad_line = [&](const std::string& why) {
    return file.damaged(core::message("import_line_problem", "line {}: {}", number, why));
  };
  for (bool more = true; more;) {
    KADENZA_TRY(const auto block, file.next());
    more = !block.empty();
    pending += more ? block : "\n";
    std::size_t begin = 0;
    for (auto end = pending.find('\n'); end != std::string::npos; end = pending.find('\n', begin)) {
      auto text = std::string_view(pending).substr(begin, end - begin);
      begin = end + 1;
      ++number;
      if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
      if (core::trimmed(text, core::kWhitespace).empty()) continue;
      boost::system::error_code error;
      const auto line = boost::json::parse(text, error);
      if (error) return bad_line(error.message());
      KADENZA_TRY_VOID(take(line));
    }
    pending.erase(0, begin);
    if (pending.size() > kLineBytesMax) return too_much_history();
  }
  return {};
}

}  // namespace kadenza::rules::importing
