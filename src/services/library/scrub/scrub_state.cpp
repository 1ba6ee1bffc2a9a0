// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/scrub/scrub_state.hpp"

#include <chrono>
#include <fstream>
#include <iomanip>
#include <string>

#include <fmt/format.h>

#include "core/replace_file.hpp"

namespace kadenza::services::library {

ScrubState load_scrub_state(const std::filesystem::path& file) {
  constexpr std::chrono::milliseconds kLatest = std::chrono::years(250);
  constexpr int kIdCharactersMax = 64;
  std::ifstream in(file);
  ScrubState state;
  in >> state.next >> state.slices_due >> state.skipped >> state.last_skipped;
  for (auto* time : {&state.scheduled, &state.pass_began, &state.verified_since}) {
    std::int64_t count = 0;
    if (!(in >> count) || count < 0 || count > kLatest.count()) return {};
    *time += std::chrono::milliseconds(count);
  }
  if (state.next >= ScrubState::kPrefixes) return {};
  for (std::string text;
       state.corrupt.size() < ScrubState::kCorruptMax && in >> std::setw(kIdCharactersMax) >> text;) {
    if (const auto id = core::SongId::parse(text)) state.corrupt.insert(*id);
  }
  return state;
}

core::Result<void> save_scrub_state(const std::filesystem::path& file, const ScrubState& state) {
  auto text =
      fmt::format("{} {} {} {}\n{} {} {}\n", state.next, state.slices_due, state.skipped, state.last_skipped,
                  state.scheduled.time_since_epoch().count(), state.pass_began.time_since_epoch().count(),
                  state.verified_since.time_since_epoch().count());
  for (const auto& id : state.corrupt) text += id.text() + '\n';
  return core::replace_file(file, text, 0600);
}

}  // namespace kadenza::services::library
