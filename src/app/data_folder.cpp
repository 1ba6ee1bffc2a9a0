// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/data_folder.hpp"

#include <fmt/format.h>

namespace kadenza::app {

core::Result<void> prepare_data_folder(const std::filesystem::path& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    return core::fail(core::Errc::kInternal,
                      fmt::format("Cannot create the folder {}: {}.", folder.string(), error.message()));
  }
  if (std::filesystem::is_empty(folder, error) && !error) {
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  }
  return {};
}

core::Result<void> check_has_node(const std::filesystem::path& folder) {
  std::error_code unknown;
  for (const char* name : {"membership", "cluster-document", "accounts"}) {
    if (std::filesystem::exists(folder / name, unknown)) return {};
  }
  return core::fail(core::Errc::kNotFound,
                    fmt::format("The data folder {} holds no node, and --require-data is set. Check that its "
                                "disk is mounted. To create a node there, start once without that setting.",
                                folder.string()));
}

bool has_audio_files(const std::filesystem::path& folder) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder / "blobs" / "objects", error);
  for (; !error && entry != end(entry); entry.increment(error)) {
    if (entry->is_regular_file(error)) return true;
  }
  return false;
}

}  // namespace kadenza::app
