// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "services/library/editing/editing.hpp"

/// Prepares the rows of an independently created library for their first exchange with a cluster.
///
/// The ordinary merge assumes that two rows with the same id share a history, so a removal on either side
/// would hide or expire what the other side has. Here the row that keeps more prevails instead: listed or
/// held, then missing, then in the trash, then expired. Where it would lose, its record gets the next stamp,
/// which no earlier removal, release or expiry names. Other audio under that id keeps its own state, as a
/// hold. Threading as in editing.hpp.
namespace kadenza::services::library {

/// A member of the cluster. Each call has at most 100 rows.
struct ClusterRows {
  /// Ids without a row are left out.
  std::function<core::Task<core::Result<std::vector<core::Song>>>(std::vector<core::SongId>)> read;
  std::function<core::Task<core::Result<void>>(std::vector<core::Song>)> write;
};

/// Prepares all local rows, and maps each song's owner through `new_key`. No other node may read or write
/// these rows before it has succeeded. Errors come from the stores or from `cluster`; the call is safe to
/// retry.
core::Task<core::Result<void>> prepare_joined_rows(const Editing& editing, ClusterRows cluster,
                                                   std::function<std::string(const std::string&)> new_key);

}  // namespace kadenza::services::library
