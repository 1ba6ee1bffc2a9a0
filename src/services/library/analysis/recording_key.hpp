// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/ids.hpp"
#include "services/blobs/disk_file.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::services::library {

/// Equal for files that decode to the same samples because they have the same packets, whatever their tags.
/// None if `probe`, which is of `file`, cannot tell. Blocks.
std::optional<core::Digest> recording_key(const media::Probe& probe, const blobs::DiskFile& file);

}  // namespace kadenza::services::library
