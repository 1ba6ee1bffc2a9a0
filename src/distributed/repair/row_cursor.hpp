// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/song.hpp"
#include "core/task.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::repair {

/// A position in the catalogue's changes. For one coroutine.
class RowCursor {
 public:
  using Visitor = std::function<void(const core::Song&)>;

  /// Visits the rows that changed since the last call; the first call visits none. If a read fails, the next
  /// call continues from there. `rows` outlives the call.
  core::Task<void> advance(services::library::RowStore& rows, Visitor visit);
  /// Skips all changes up to the next advance().
  void reset() { last_change_.reset(); }

 private:
  std::optional<std::uint64_t> last_change_;
};

}  // namespace kadenza::distributed::repair
