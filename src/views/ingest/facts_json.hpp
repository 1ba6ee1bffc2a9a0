// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "rules/ingest/albums.hpp"
#include "rules/ingest/folder_plan.hpp"
#include "views/json_writer.hpp"

// What clients carry from one step of a folder upload to the next. They may send anything, so a member of the
// wrong type counts as absent. Pure.
namespace kadenza::views {

/// 0 unless it is a positive integer below 2^63, which is safe to use as a signed duration or offset.
std::uint64_t fact_number(const boost::json::object& object, std::string_view name);

void write_error(JsonWriter& json, std::string_view name, const core::Error& error);

void write_facts(JsonWriter& json, const rules::ingest::FileFacts& facts);
rules::ingest::FileFacts read_facts(const boost::json::object& object);

/// As members of the open object.
void write_audio(JsonWriter& json, const rules::ingest::AudioTraits& audio);
void write_release(JsonWriter& json, const rules::ingest::Release& release);
rules::ingest::Release read_release(const boost::json::object& object);

}  // namespace kadenza::views
