// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/amendments.hpp"

/// A scan stores the tracks of a CUE image like uploads, so their records have no source. An amendment tells
/// a prune which of them nobody has uploaded.
namespace kadenza::services::library {

/// The hash of the track that a scan has cut; empty once its audio has also been uploaded.
inline constexpr std::string_view kScannedTrackField = "scanned_track";

inline bool is_scanned_track(const core::Song& row) {
  const auto* amendment = core::find_amendment(row, kScannedTrackField);
  return amendment != nullptr && amendment->value == row.audio.text();
}

}  // namespace kadenza::services::library
