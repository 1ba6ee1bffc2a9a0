// SPDX-License-Identifier: AGPL-3.0-or-later
// Another node's summary of a folder: what is accepted has the types that the API promises.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/check.hpp"
#include "operations/folders/summary_parser.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto summary =
      kadenza::operations::parse_summary(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!summary) return 0;
  for (const auto& [name, value] : *summary) {
    if (name == "restore_test") {
      for (const auto& time : value.as_object()) KADENZA_CHECK(time.value().is_string());
    } else if (name == "causes" || name == "notices" || name == "backed_up_on") {
      for (const auto& text : value.as_array()) KADENZA_CHECK(text.is_string());
    } else {
      KADENZA_CHECK(name == "updated" || name == "verdict" || name == "restorable_since" ? value.is_string()
                                                                                         : value.is_uint64());
    }
  }
  return 0;
}
