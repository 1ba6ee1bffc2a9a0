// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <system_error>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "services/listeners/store.hpp"

/// A folder's options, as the index of its file list has them (docs/reference/formats/folders.md).
namespace kadenza::services::file_lists {

inline constexpr const char* kOptionsField = "options";
inline constexpr std::size_t kLabelBytesMax = 200;

/// Empty if there are none.
inline std::string encoded_options_in(const listeners::Document& index) {
  const auto& fields = index.fields.entries();
  const auto field = fields.find(std::string(kOptionsField));
  return field == fields.end() ? std::string() : field->second.value.value_or("");
}

/// Null if they are missing or malformed.
inline boost::json::value options_in(const listeners::Document& index) {
  std::error_code malformed;
  return boost::json::parse(encoded_options_in(index), malformed);
}

}  // namespace kadenza::services::file_lists
