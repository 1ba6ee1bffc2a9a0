// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/receipt.hpp"
#include "core/task.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::listeners {

using documents::Document;
using documents::NextStamp;

/// Reads and edits documents by name, and hides from its callers whether they are replicated. A standalone
/// node uses LocalStore and a cluster member ReplicatedStore. Thread-safe; calls resume on their caller's
/// executor.
class Store {
 public:
  struct Read {
    Document document;     ///< empty if it was never written
    bool complete = true;  ///< false: acknowledged changes may be missing
    bool partial = false;  ///< no earlier state is known; it holds at most the writes made without one
  };
  /// What an edit uses when too few replicas answer.
  struct Fallback {
    core::Receipt receipt;
    /// The state that the caller remembers, to be merged before the change. Runs like a Change; may be empty.
    std::function<std::optional<Document>()> remembered;
    /// Merges it after a complete read too, which in an even network partition can come from old copies.
    bool always_merge = false;
  };
  /// Runs at most once, on any thread, while the caller waits. Must not block.
  using Change = std::function<core::Result<void>(Document&, const NextStamp&)>;

  virtual ~Store() = default;

  virtual core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) = 0;
  /// Applies all of `change` durably or nothing, and returns the result. Errors: those of `change`, kNotFound
  /// (removed), kTooLarge, and kUnavailable, after which the change may still take effect.
  virtual core::Task<core::Result<Document>> edit(std::string name, Change change,
                                                  core::Deadline deadline) = 0;
  /// The same, but it succeeds on this node alone if the receipt accepts that. A kNotFound of `change`
  /// becomes kUnavailable unless the document was read completely.
  virtual core::Task<core::Result<Read>> edit_available(std::string name, Change change,
                                                        Fallback /*fallback*/, core::Deadline deadline) {
    Read result;
    KADENZA_CO_TRY(result.document, co_await edit(std::move(name), std::move(change), deadline));
    co_return result;
  }
  /// Whether another online node has all that this one wrote to the document. Sends it if none has.
  virtual core::Task<bool> back_up(std::string /*name*/, core::Deadline /*deadline*/) { co_return false; }
};

/// The error to return instead of kNotFound or an empty list when too few replicas answered to be sure that
/// the data does not exist.
inline std::unexpected<core::Error> unproven() {
  return core::fail(core::Errc::kUnavailable,
                    core::message("personal_data_unavailable",
                                  "Too few nodes are online to read all of your data. Try again later."));
}

}  // namespace kadenza::services::listeners
