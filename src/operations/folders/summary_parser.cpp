// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/summary_parser.hpp"

#include <cstddef>
#include <system_error>

#include <boost/json/parse.hpp>

#include "core/json_getters.hpp"

namespace kadenza::operations {

std::optional<boost::json::object> parse_summary(std::string_view text) {
  constexpr std::size_t kSummaryBytesMax = 4096;
  if (text.size() > kSummaryBytesMax) return std::nullopt;
  std::error_code malformed;
  const auto given = boost::json::parse(text, malformed);
  if (!given.is_object()) return std::nullopt;
  boost::json::object summary;
  const auto copy = [](const boost::json::value& from, boost::json::object& to, const char* name) {
    if (core::json_member(from, name).is_string()) to[name] = core::json_text(from, name);
  };
  for (const char* name : {"updated", "verdict", "restorable_since"}) copy(given, summary, name);
  for (const char* name : {"passed", "failed"}) {
    auto& test = summary["restore_test"];
    copy(core::json_member(given, "restore_test"),
         test.is_object() ? test.get_object() : test.emplace_object(), name);
  }
  for (const char* name : {"files", "bytes", "bytes_left", "seconds_left", "damaged", "changed", "deleted"}) {
    if (core::json_member(given, name).is_number()) summary[name] = core::json_number(given, name);
  }
  for (const char* name : {"causes", "notices", "backed_up_on"}) {
    const auto texts = core::json_texts(given, name);
    summary[name] = boost::json::array(texts.begin(), texts.end());
  }
  return summary;
}

}  // namespace kadenza::operations
