// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <utility>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/unique_fd.hpp"
#include "services/blobs/folder_file.hpp"

namespace kadenza::services::blobs {

/// The append-only file of references (docs/reference/formats/folders.md). An entry is named by its offset.
/// Calls block. The caller serialises add(), remove() and sync(); read() may run beside them.
class ReferenceLog {
 public:
  using Visit = std::function<void(std::uint64_t offset, const Reference&)>;

  explicit ReferenceLog(std::filesystem::path path) : path_(std::move(path)) {}

  /// Visits the live entries, after compacting the file if most are dead. Skips corrupt ones. Call it first.
  core::Result<void> load(const Visit& visit);

  core::Result<std::uint64_t> add(const Reference& reference);
  core::Result<void> remove(std::uint64_t offset);
  core::Result<void> sync();
  core::Result<Reference> read(std::uint64_t offset) const;

 private:
  core::Result<void> open_file(int flags);
  core::Result<std::uint64_t> append(const Reference& entry);
  /// Visits removals too, which have no path. Sets `end_`.
  core::Result<void> walk(const Visit& visit);

  const std::filesystem::path path_;
  core::UniqueFd file_;  ///< none until there is a reference
  std::uint64_t end_ = 0;
  bool dirty_ = false;
};

}  // namespace kadenza::services::blobs
