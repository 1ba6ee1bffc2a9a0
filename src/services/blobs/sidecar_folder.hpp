// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/error.hpp"

namespace kadenza::services::blobs {

class Disk;

/// Small checksummed files that duplicate rows of library.db (docs/reference/formats/library.md). They are
/// replaced atomically but not fsynced: the database is the durable copy, from which files lost in a power
/// cut are rewritten. Calls block; the caller serialises the writes of one name. Names come from this
/// program, never from users.
class SidecarFolder {
 public:
  /// With a `disk`, calls go through it and fail while it is down.
  explicit SidecarFolder(std::filesystem::path folder, std::shared_ptr<Disk> disk = nullptr)
      : folder_(std::move(folder)), disk_(std::move(disk)) {}

  core::Result<void> write(const std::string& name, std::string_view payload) const;
  /// Empty if the file is missing, unreadable or corrupt.
  std::optional<std::string> read(const std::string& name) const;
  /// A missing file is no error.
  core::Result<void> remove(const std::string& name) const;

  /// The names that are ids, in no order.
  template <class Id>
  core::Result<std::vector<Id>> ids() const {
    KADENZA_TRY(const auto all, names());
    std::vector<Id> found;
    for (const auto& name : all) {
      if (const auto id = Id::parse(name)) found.push_back(*id);
    }
    return found;
  }

 private:
  core::Result<std::vector<std::string>> names() const;
  std::filesystem::path path_of(const std::string& name) const;

  std::filesystem::path folder_;
  std::shared_ptr<Disk> disk_;
};

}  // namespace kadenza::services::blobs
