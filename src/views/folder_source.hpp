// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/accounts.hpp"
#include "core/collections.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"

namespace kadenza::core {
class FolderTrees;
}

namespace kadenza::views {

/// Of each kind in FolderSource::changes(), and in one accept_changed().
inline constexpr std::size_t kChangedFilesMax = 1000;

/// What monitoring needs to know of one folder.
struct FolderGauges {
  std::string id;
  bool offline = false, stuck = false;
  std::uint64_t pending_bytes = 0, suspect_files = 0, unreadable = 0;
};

/// What a folder's owner may ask for over HTTP.
struct FolderActions {
  std::optional<bool> browsable = {};
  std::optional<bool> paused = {};  ///< all background sending of this node
  bool verify = false;              ///< start a restore test

  bool empty() const { return !browsable.has_value() && !paused.has_value() && !verify; }
};

/// The HTTP server's interface to this node's library folders. It can report on them, rescan them and act
/// for their owners, but cannot add one. Thread-safe.
class FolderSource {
 public:
  virtual ~FolderSource() = default;

  /// The JSON of GET /api/v1/folders.
  virtual core::Task<core::Result<std::string>> report() = 0;
  /// Starts a scan of every folder. Requests that arrive during a scan share the next one.
  virtual core::Task<void> start_scan() = 0;
  virtual core::Task<bool> is_scanning() = 0;
  /// Returns the cached gauges without waiting for other nodes, and starts a refresh if they are stale.
  virtual core::Task<std::vector<FolderGauges>> gauges() = 0;
  /// The JSON of GET /api/v1/folders/{id}/changes. kNotFound unless this node reads the folder.
  virtual core::Task<core::Result<std::string>> changes(std::string id, core::Principal by) = 0;
  /// Does `actions`, and returns the JSON of GET /api/v1/folders/{id}/controls. kNotFound as above.
  /// kForbidden if there are any, unless `by` owns the folder.
  virtual core::Task<core::Result<std::string>> controls(std::string id, FolderActions actions,
                                                         core::Principal by) = 0;
  /// Never null. It may be a minute old.
  virtual core::Task<std::shared_ptr<const core::Collections>> collections() = 0;
  /// Moves the earlier audio of these changed files to the trash, and returns their number. kForbidden unless
  /// `by` owns the folder. Unless `versions` is empty, it skips files whose version in changes() is not among
  /// them.
  virtual core::Task<core::Result<std::uint64_t>> accept_changed(std::string id,
                                                                 std::vector<std::string> paths,
                                                                 std::vector<std::string> versions,
                                                                 core::Principal by) = 0;

  /// Of the browsable folders of all nodes.
  virtual core::FolderTrees& trees() = 0;

  using SongFiles = std::vector<std::pair<std::string, core::SongId>>;
  /// The relative path of each song in the folders of all nodes, as far as their lists can be read.
  virtual core::Task<SongFiles> song_files() = 0;
};

}  // namespace kadenza::views
