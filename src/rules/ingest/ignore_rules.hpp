// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string_view>

namespace kadenza::rules::ingest {

inline constexpr std::array<std::string_view, 2> kIgnoreFileNames{".ndignore", ".kadenzaignore"};
inline constexpr std::size_t kIgnoreFileBytesMax = 256U << 10U;

/// The exclusions in effect in one folder (docs/reference/music-files.md#excluding-files). Paths are relative
/// to the root of the scan, which is the empty path. A walk asks about each entry and does not enter an
/// ignored folder. Immutable, cheap to copy, and free of I/O. web/src/upload/ignore.ts has the same rules.
class IgnoreRules {
 public:
  /// These rules, and then those of an ignore file in `folder`. A file without patterns ignores everything.
  IgnoreRules with_file(std::string_view folder, std::string_view bytes) const;
  /// These rules and an --exclude pattern, which no ignore file can override.
  IgnoreRules with_exclusion(std::string_view pattern) const;

  /// Whether an ignore file without patterns has been added.
  bool ignores_everything() const { return everything_; }
  bool ignores(std::string_view path, bool is_folder) const;

 private:
  struct Layer;
  std::shared_ptr<const Layer> files_, exclusions_;
  bool everything_ = false;
};

}  // namespace kadenza::rules::ingest
