// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_selection.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/json_getters.hpp"
#include "interface/node_socket.hpp"
#include "middleware/user_folders.hpp"

namespace kadenza::interface {
namespace {

/// The inode number is not enough: over NFS, all Btrfs subvolumes have the same one.
bool is_same_directory(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::error_code ignored;
  return equivalent(one, other, ignored) && last_write_time(one, ignored) == last_write_time(other, ignored);
}

}  // namespace

std::string absolute_folder(const std::string& path) {
  std::error_code ignored;
  auto whole = std::filesystem::absolute(middleware::expand_home(path), ignored).lexically_normal().string();
  if (whole.size() > 1 && whole.ends_with('/')) whole.pop_back();
  return whole;
}

std::optional<std::string> path_within(const std::string& root, const std::string& path) {
  const std::filesystem::path whole = path;
  // By name first, which cannot be wrong and does not touch a mount that hangs.
  for (const bool by_name : {true, false}) {
    std::filesystem::path above;
    for (const auto& name : whole) {
      above /= name;
      if (by_name ? above == root : is_same_directory(above, root))
        return above == whole ? std::string() : whole.lexically_relative(above).string();
    }
  }
  return std::nullopt;
}

core::Result<boost::json::value> restorable_folders(const RestoreOptions& options) {
  KADENZA_TRY(auto own, ask_node(options.data, "folder.progress", {}));
  KADENZA_TRY(auto all, ask_node(options.data, "restore.list", {{"forgotten", options.at.has_value()}}));
  all.as_object()["folders"] = std::move(own.at("folders"));
  return all;
}

std::vector<RestoreOptions> select_restores(RestoreOptions options, const boost::json::value& restorable) {
  const auto given = options.folder;
  std::vector<RestoreOptions> selected;
  if (given.empty()) {
    for (const auto& restore : list_of(restorable, "restores"))
      selected.emplace_back(options).folder = text_of(restore, "id");
    const bool is_new_node = selected.empty() && list_of(restorable, "folders").empty();
    for (const auto& other : list_of(restorable, "others")) {
      if (is_new_node && core::json_flag(other, "predecessor"))
        selected.emplace_back(options).folder = text_of(other, "id");
    }
    // Several folders must not be mixed in one directory.
    if (selected.size() == 1 || (!selected.empty() && options.to.empty())) return selected;
    return {options};
  }
  const auto is_predecessors = [](const boost::json::value& folder) {
    return core::json_flag(folder, "predecessor");
  };
  std::vector<boost::json::value> folders(list_of(restorable, "folders").begin(),
                                          list_of(restorable, "folders").end());
  for (const auto& other : list_of(restorable, "others"))
    folders.insert(is_predecessors(other) ? folders.begin() : folders.end(), other);
  if (std::ranges::any_of(folders, [&given](const auto& folder) { return text_of(folder, "id") == given; }))
    return {options};
  const auto path = absolute_folder(given);
  options.folder = valid_utf8(given.contains('/') ? path : given);
  for (const auto& folder : folders) {
    const auto within = path_within(core::json_text(folder, "path"), path);
    if (!within) continue;
    // Friends often use the same path, which the node reports as ambiguous.
    options.folder = core::json_text(folder, is_predecessors(folder) ? "id" : "path");
    options.within = *within + (within->empty() || options.within.empty() ? "" : "/") + options.within;
    break;
  }
  return {options};
}

}  // namespace kadenza::interface
