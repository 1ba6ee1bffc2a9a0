// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "rules/ingest/albums.hpp"
#include "rules/ingest/folder_plan.hpp"
#include "views/json_writer.hpp"

// What clients carry from one step of a folder upload to the next. They may send anything, so a member of the
// wrong type counts as absent. Pure.
namespace kadenza::views {

std::string json_text(const boost::json::object& object, std::string_view name);
std::uint64_t json_number(const boost::json::object& object, std::string_view name);
bool json_flag(const boost::json::object& object, std::string_view name);
std::span<const boost::json::value> json_items(const boost::json::object& object, std::string_view name);
/// An empty object unless `value` is one.
const boost::json::object& json_object(const boost::json::value* value);

void write_error(JsonWriter& json, std::string_view name, const core::Error& error);

void write_facts(JsonWriter& json, const rules::ingest::FileFacts& facts);
rules::ingest::FileFacts read_facts(const boost::json::object& object);

/// As members of the open object.
void write_audio(JsonWriter& json, const rules::ingest::AudioTraits& audio);
void write_release(JsonWriter& json, const rules::ingest::Release& release);
rules::ingest::Release read_release(const boost::json::object& object);

}  // namespace kadenza::views
