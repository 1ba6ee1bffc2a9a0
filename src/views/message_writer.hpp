// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>

#include "core/message.hpp"
#include "views/json_writer.hpp"

/// Writes a core::Message into a JSON response as English text, with the id and arguments from which clients
/// translate it. The caller opens and closes the enclosing object.
namespace kadenza::views {

/// `detail`, and `message_id` and `message_args` if it has an id, as members of the open object.
JsonWriter& write_message(JsonWriter& json, const core::Message& message);

/// The members `warnings` (texts) and `warning_messages` (the same with ids) of the open object.
JsonWriter& write_warnings(JsonWriter& json, std::span<const core::Message> warnings);

}  // namespace kadenza::views
