// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "core/json_getters.hpp"
#include "core/message.hpp"

/// A message as the members `detail`, `message_id` and `message_args` of a JSON object. Inline, so that the
/// media process links no JSON library.
namespace kadenza::core {

inline boost::json::object with_message(boost::json::object object, const Message& message) {
  object["detail"] = std::string_view(message);
  if (message.id().empty()) return object;
  object["message_id"] = message.id();
  auto& arguments = object["message_args"].emplace_array();
  for (const Message& argument : message.arguments()) {
    if (argument.id().empty()) {
      arguments.emplace_back(std::string_view(argument));
    } else {
      arguments.emplace_back(with_message({}, argument));
    }
  }
  return object;
}

/// Reads a message from a string or an object written by with_message(). Omits parts that are missing or over
/// the limits.
inline Message message_in(const boost::json::value& value, int depth = 1) {
  if (const auto* text = value.if_string()) return std::string(*text);
  const auto* object = value.if_object();
  if (object == nullptr) return {};
  const auto* list = json_member(*object, "message_args").if_array();
  if (list == nullptr || list->size() > kMessageArgumentsMax || depth >= kMessageDepthMax)
    return json_text(*object, "detail");
  std::vector<Message> arguments;
  for (const auto& argument : *list) arguments.push_back(message_in(argument, depth + 1));
  return {json_text(*object, "detail"), json_text(*object, "message_id"), std::move(arguments)};
}

}  // namespace kadenza::core
