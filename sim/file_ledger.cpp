// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/file_ledger.hpp"

#include <chrono>

#include <fmt/format.h>

namespace kadenza::sim {
namespace {

/// Not taken from the code under test.
constexpr std::chrono::days kTimeInTheTrash{30};

}  // namespace

void FileLedger::acknowledge(const std::string& holder, const core::Digest& file) {
  entries_[{file, holder}].acknowledged = true;
}

void FileLedger::renew(const std::string& holder, const core::Digest& file) {
  entries_[{file, holder}] = {.acknowledged = true};
}

void FileLedger::release(const std::string& holder, const core::Digest& file, core::Instant now) {
  auto& released = entries_[{file, holder}].released;
  if (!released) released = now;
}

std::optional<std::string> FileLedger::find_lost(core::Instant now, const IsKept& is_kept) const {
  for (const auto& [key, entry] : entries_) {
    if (!entry.acknowledged || (entry.released && now >= *entry.released + kTimeInTheTrash)) continue;
    if (!is_kept(key.first, entry.released.has_value()))
      return fmt::format("file {:.8} of {}", key.first.text(), key.second);
  }
  return std::nullopt;
}

}  // namespace kadenza::sim
