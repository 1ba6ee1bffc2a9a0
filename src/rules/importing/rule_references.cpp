// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/rule_references.hpp"

#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/text.hpp"

namespace kadenza::rules::importing {

std::string replace_playlist_ids(const std::string& rules,
                                 const std::function<std::string(const std::string&)>& replace) {
  boost::system::error_code error;
  auto tree = boost::json::parse(rules, error);
  if (error) return rules;
  for (std::vector<boost::json::value*> open{&tree}; !open.empty();) {
    boost::json::value& value = *open.back();
    open.pop_back();
    if (value.is_array()) {
      for (auto& rule : value.get_array()) open.push_back(&rule);
    }
    if (!value.is_object()) continue;
    for (auto& member : value.get_object()) {
      const auto name = core::lower_ascii(member.key());
      if ((name != "inplaylist" && name != "notinplaylist") || !member.value().is_object()) {
        open.push_back(&member.value());
        continue;
      }
      for (auto& reference : member.value().get_object()) {
        if (core::lower_ascii(reference.key()) == "id" && reference.value().is_string())
          reference.value() = replace(std::string(reference.value().get_string()));
      }
    }
  }
  return boost::json::serialize(tree);
}

}  // namespace kadenza::rules::importing
