// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/message_writer.hpp"

namespace kadenza::views {

JsonWriter& write_message(JsonWriter& json, const core::Message& message) {
  json.member("detail", message);
  if (message.id().empty()) return json;
  json.member("message_id", message.id()).key("message_args").begin_array();
  for (const core::Message& argument : message.arguments()) {
    if (argument.id().empty()) {
      json.value(argument);
    } else {
      write_message(json.begin_object(), argument).end_object();
    }
  }
  return json.end_array();
}

JsonWriter& write_warnings(JsonWriter& json, std::span<const core::Message> warnings) {
  json.key("warnings").begin_array();
  for (const core::Message& warning : warnings) json.value(warning);
  json.end_array().key("warning_messages").begin_array();
  for (const core::Message& warning : warnings) write_message(json.begin_object(), warning).end_object();
  return json.end_array();
}

}  // namespace kadenza::views
