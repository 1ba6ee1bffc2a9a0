// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/object.hpp>

#include "core/error.hpp"

namespace kadenza::interface {

/// The options of an `edit` command. The parser points to this object: do not move it after declare().
class TagOptions {
 public:
  void declare(CLI::App& command, bool of_album);
  /// The body of a PATCH request. kInvalidArgument for an unknown field, a bad value, or no change at all.
  core::Result<boost::json::object> patch() const;

 private:
  std::map<std::string, std::vector<std::string>> values_;  ///< by field
  std::vector<std::string> assignments_;
};

}  // namespace kadenza::interface
