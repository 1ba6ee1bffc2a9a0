// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "rules/ingest/albums.hpp"
#include "rules/ingest/folder_plan.hpp"
#include "views/json_writer.hpp"

/// Reads and writes the JSON that clients pass from one step of a folder upload to the next. The input is
/// untrusted: a member of the wrong type counts as absent. The functions keep no state.
namespace kadenza::views {

/// Returns the member if it is a positive integer below 2^63, and otherwise 0. The result is safe to use as a
/// signed duration or offset.
std::uint64_t fact_number(const boost::json::object& object, std::string_view name);

void write_error(JsonWriter& json, std::string_view name, const core::Error& error);

void write_facts(JsonWriter& json, const rules::ingest::FileFacts& facts);
rules::ingest::FileFacts read_facts(const boost::json::object& object);

/// Writes `audio` as members of the open object.
void write_audio(JsonWriter& json, const rules::ingest::AudioTraits& audio);
void write_release(JsonWriter& json, const rules::ingest::Release& release);
rules::ingest::Release read_release(const boost::json::object& object);

}  // namespace kadenza::views
