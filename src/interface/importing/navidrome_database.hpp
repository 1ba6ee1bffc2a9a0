// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "rules/importing/history.hpp"

namespace kadenza::interface {

/// Reads a navidrome.db of any version and changes nothing in it; SQLite itself refuses to read its
/// passwords. It is in this layer so that no node can open a database that a user sends. Blocking; one
/// thread. Errors: kInvalidArgument, kTooLarge.
class NavidromeDatabase {
 public:
  struct User {
    std::string id, name;
  };

  static core::Result<std::unique_ptr<NavidromeDatabase>> open(const std::filesystem::path& file);
  ~NavidromeDatabase();

  /// Sorted by name.
  const std::vector<User>& users() const { return users_; }
  /// What belongs to no user: every song with its date added, and the radio stations.
  core::Result<rules::importing::History> library();
  core::Result<rules::importing::History> history_of(const User& user);

 private:
  class Tables;
  class UserReader;
  NavidromeDatabase() = default;

  std::unique_ptr<Tables> tables_;
  std::vector<User> users_;
};

}  // namespace kadenza::interface
