// SPDX-License-Identifier: AGPL-3.0-or-later
// A journal from a failing disk or another node: an accepted path stays inside, and what is read can be
// written.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/check.hpp"
#include "core/sha256.hpp"
#include "rules/journal/journal.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace journal = kadenza::rules::journal;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto about = journal::parse_about("id", text);
  KADENZA_CHECK(journal::parse_about("id", journal::format_about(about)) == about);
  (void)journal::parse_line(text);
  // The fuzzer would never guess a line's check.
  for (const auto& rest : {text, "5 0 " + kadenza::core::Digest().text() + " 1 2 3 " + text}) {
    const auto check = kadenza::core::sha256(rest).bytes;
    const auto version =
        journal::parse_line(fmt::format("{:02x} {}", fmt::join(check.begin(), check.begin() + 4, ""), rest));
    if (!version) continue;
    KADENZA_CHECK(!version->path.starts_with('/') && !('/' + version->path + '/').contains("/../"));
    const auto line = journal::format_line(*version);
    KADENZA_CHECK(!line.contains('\n') && journal::parse_line(line) == version);
  }
  return 0;
}
