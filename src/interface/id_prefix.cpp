// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/id_prefix.hpp"

#include <algorithm>
#include <set>

#include "core/json_getters.hpp"
#include "core/text.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {

core::Result<void> check_id_prefix(std::string_view prefix) {
  const auto valid = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  if (prefix.size() >= 4 && prefix.size() <= 52 && std::ranges::all_of(core::lower_ascii(prefix), valid))
    return {};
  return core::fail(
      core::Errc::kInvalidArgument,
      trf("“{}” is not an id or hash. Give its first 4 to 52 letters and digits.", printable(prefix)));
}

std::size_t unique_prefix_length(const boost::json::array& items, std::string_view key) {
  std::set<std::string> values;
  for (const auto& item : items) values.insert(text_of(item, key));
  std::size_t length = 10;
  std::string_view previous;
  for (const auto& value : values) {
    const auto shared = std::ranges::mismatch(value, previous).in1 - value.begin();
    length = std::max(length, static_cast<std::size_t>(shared) + 1);
    previous = value;
  }
  return length;
}

core::Result<std::string> expand_prefix(const boost::json::array& items, std::string_view key,
                                        std::string_view prefix, const std::string& if_none) {
  const auto lower = core::lower_ascii(prefix);
  std::string_view found;
  for (const auto& item : items) {
    const auto* member = core::json_member(item, key).if_string();
    if (member == nullptr) continue;
    const std::string_view value = *member;
    if (!value.starts_with(lower)) continue;
    if (!found.empty() && found != value)
      return core::fail(core::Errc::kConflict,
                        trf("“{}” is ambiguous. Give more of its characters.", prefix));
    found = value;
  }
  if (found.empty()) return core::fail(core::Errc::kNotFound, if_none);
  return printable(found);
}

}  // namespace kadenza::interface
