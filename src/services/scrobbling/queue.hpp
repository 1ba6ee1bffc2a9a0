// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "services/scrobbling/protocol.hpp"
#include "services/scrobbling/track.hpp"

namespace kadenza::services::catalogue {
class Connection;
}

namespace kadenza::services::scrobbling {

struct QueueLimits {
  std::size_t per_user = 10'000;  ///< for each service
  std::size_t total = 200'000;
};

/// The plays that this node has yet to send, in a SQLite file that the first play creates
/// (docs/reference/formats/personal-data.md). Thread-safe. All but waiting() block; changes are durable when
/// they return. A corrupt file is renamed, and the queue starts empty. Errors are those of the disk.
class Queue {
 public:
  using Key = std::pair<Service, std::string>;  ///< with an account key
  using Counts = std::map<Key, std::size_t>;
  struct Entry {
    std::int64_t id = 0;
    std::string connection;        ///< Connection::id; empty if it could not be read
    std::optional<Listen> listen;  ///< none if it is damaged
  };

  Queue(std::filesystem::path file, QueueLimits limits);
  ~Queue();

  /// Counts the plays that are still queued from before a restart.
  core::Result<void> load();
  /// Appends plays. Over a limit, it drops the oldest plays of this queue or the longest one, and returns the
  /// number dropped from each.
  core::Result<Counts> push(const Key& key, const std::string& connection, std::span<const Listen> listens);
  /// Oldest first.
  core::Result<std::vector<Entry>> front(const Key& key, std::size_t limit);
  core::Result<void> remove(const Key& key, std::span<const std::int64_t> ids);
  /// Moves the queued plays to `account`, after the account's key has changed.
  core::Result<void> move(const Key& key, const std::string& account);

  /// The length of each queue that is not empty.
  Counts waiting() const;

 private:
  /// Runs `work` in a transaction, with a copy of the counts that takes effect on commit.
  core::Result<void> transact(const std::function<void(catalogue::Connection&, Counts&)>& work);
  void open();
  void publish(Counts counts);

  const std::filesystem::path file_;
  const QueueLimits limits_;
  std::mutex database_mutex_;  ///< taken before `counts_mutex_`
  std::unique_ptr<catalogue::Connection> database_;
  mutable std::mutex counts_mutex_;
  Counts counts_;
};

}  // namespace kadenza::services::scrobbling
