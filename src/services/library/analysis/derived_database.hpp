// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>

namespace kadenza::services::catalogue {
class Connection;
}

namespace kadenza::services::library {

/// An SQLite file whose content can be computed again. It is opened at first use, an error is logged, and a
/// corrupt file is deleted. Thread-safe; calls block.
class DerivedDatabase {
 public:
  /// `schema` runs whenever the file is opened.
  DerivedDatabase(std::filesystem::path file, const char* schema);
  ~DerivedDatabase();

  /// False after an error, which also rolls back an open transaction.
  bool with_connection(const std::function<void(catalogue::Connection&)>& work);

 private:
  const std::filesystem::path file_;
  const char* const schema_;
  std::mutex mutex_;  // guards the one below
  std::unique_ptr<catalogue::Connection> connection_;
};

}  // namespace kadenza::services::library
