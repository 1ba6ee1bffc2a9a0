// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/blocking.hpp"
#include "core/timers.hpp"
#include "services/blobs/store_state.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::services::attic {

/// What a Keeper and its followers use. All that it refers to outlives them.
struct Parts {
  const blobs::BlobStore& blobs;
  library::RowStore& rows;
  listeners::Store& documents;
  /// Returns a document unless it still has `version`, which it updates; zero stands for none. Without `ask`,
  /// it looks only at this node's copy.
  std::function<core::Task<std::optional<listeners::Document>>(std::string name, std::uint64_t& version,
                                                               bool ask)>
      read_changed;
  /// Whether this node backs that folder up for another one.
  std::function<bool(const file_lists::ListedFolder&)> backs_up;
  std::uint32_t lifetime_days = 0;
  const core::Clock& clock;
  core::Timers& timers;
  boost::asio::any_io_executor strand, blocking;

  /// Calls `work` with the open store, as blobs::Disk::run() does, so it must own what it uses.
  template <class Work>
  auto on_disk(Work work) const {
    using Outcome = std::invoke_result_t<Work&, blobs::StoreState&>;
    std::function<Outcome()> call = [this, work = std::move(work)]() mutable -> Outcome {
      KADENZA_TRY(auto store, blobs.open_state());
      std::function<Outcome()> bound = [store, work = std::move(work)]() mutable { return work(*store); };
      return blobs.disk()->run(blobs::Disk::Access::kRead, std::move(bound));
    };
    return core::run_on(blocking, std::move(call));
  }
};

}  // namespace kadenza::services::attic
