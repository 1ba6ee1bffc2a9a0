// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::listeners {

using documents::Document;
using documents::NextStamp;

/// Documents by name, on this node alone or replicated. Thread-safe; calls resume on their caller's executor.
class Store {
 public:
  struct Read {
    Document document;     ///< empty if it was never written
    bool complete = true;  ///< false: read below quorum, acknowledged changes may be missing
  };
  /// Runs at most once, on any thread, while the caller waits. Must not block.
  using Change = std::function<core::Result<void>(Document&, const NextStamp&)>;

  virtual ~Store() = default;

  /// kUnavailable if no replica answers.
  virtual core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) = 0;
  /// Applies all of `change` durably or nothing, and returns the result. Errors: those of `change`, kNotFound
  /// (removed), kTooLarge, and kUnavailable, after which the change may still take effect.
  virtual core::Task<core::Result<Document>> edit(std::string name, Change change,
                                                  core::Deadline deadline) = 0;
};

}  // namespace kadenza::services::listeners
