// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "core/ids.hpp"
#include "core/sha256.hpp"
#include "interface/upload/folder_groups.hpp"
#include "interface/upload/upload_options.hpp"

namespace kadenza::interface {

/// Remembers which songs the files of an upload became, so that the next one need not read unchanged files.
/// It proves nothing about the library: the caller asks the node for the songs. A lost or damaged cache only
/// costs time. Blocking; one thread.
class UploadCache {
 public:
  using Key = std::array<std::uint8_t, 16>;
  struct Entry {
    Key key{};
    core::SongId song;  ///< zero for a sidecar that was used

    friend auto operator<=>(const Entry&, const Entry&) = default;
  };

  /// There is one cache for each list of paths.
  explicit UploadCache(const UploadOptions& options);

  /// A hash of the options and the group's sidecars. It is part of each key, so changing either is a cache
  /// miss.
  std::string context(const FolderGroup& group);
  Key key(const std::string& context, const UploadFile& file);

  std::span<const Entry> find(const Key& key) const;
  void add(const Key& key, const core::SongId& song) { added_.push_back({key, song}); }
  /// Writes the added entries. Set `keep_others` after a partial run, to keep the entries of the other files.
  void save(bool keep_others);

 private:
  void hash_file(const UploadFile& file);

  std::filesystem::path file_;
  std::string options_;
  core::Sha256 hash_;
  std::vector<Entry> loaded_, added_;  ///< `loaded_` is sorted
};

}  // namespace kadenza::interface
