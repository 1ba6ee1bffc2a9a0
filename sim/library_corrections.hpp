// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kadenza::sim {

struct CorrectionsReport {
  std::vector<std::string> violations;
  std::map<std::string, std::uint64_t> happened;
};

/// Uploads albums with repeated titles and corrects, removes, restores and replaces their songs, under
/// partitions and crashes; then lets the retention period pass. Checks that the latest correction wins on all
/// nodes, that every track survives, that a removed song never returns and is freed, and that a restored one
/// is whole.
CorrectionsReport run_corrections(std::uint64_t seed);

}  // namespace kadenza::sim
