// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/json/value.hpp>

#include "core/task.hpp"

namespace kadenza::operations {

/// A private file with state that the node can work without. Failures are logged. On one strand.
class JsonFile {
 public:
  JsonFile(std::filesystem::path path, boost::asio::any_io_executor blocking)
      : path_(std::move(path)), blocking_(std::move(blocking)) {}

  /// Null if it is missing or malformed. Blocking.
  boost::json::value load();
  /// Writes nothing if the file has this content. Of overlapping calls, the last one wins.
  core::Task<void> save(boost::json::value content);

 private:
  const std::filesystem::path path_;
  const boost::asio::any_io_executor blocking_;
  std::string written_, wanted_;
  bool writing_ = false, failing_ = false;
};

}  // namespace kadenza::operations
