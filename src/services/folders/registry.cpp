// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/registry.hpp"

#include <exception>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include <boost/algorithm/hex.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/replace_file.hpp"

namespace kadenza::services::folders {

core::Result<std::vector<FolderSettings>> load_registry(const std::filesystem::path& file) {
  std::vector<FolderSettings> folders;
  std::error_code error;
  if (!std::filesystem::exists(file, error) && !error) return folders;
  try {
    std::ifstream input(file);
    const auto registry = boost::json::parse(std::string(std::istreambuf_iterator<char>(input), {}));
    for (const auto& entry : registry.at("folders").as_array()) {
      FolderSettings& folder = folders.emplace_back();
      folder.id = entry.at("id").as_string();
      folder.path = entry.at("path").as_string();
      folder.owner = entry.at("owner").as_string();
      for (const auto& pattern : entry.at("exclude").as_array())
        folder.exclude.emplace_back(pattern.as_string());
      folder.encoding = entry.at("encoding").as_string();
      if (const auto* epoch = entry.as_object().if_contains("epoch"))
        folder.epoch = epoch->to_number<std::uint64_t>();
      const auto* companions = entry.as_object().if_contains("companions");
      folder.companions = companions != nullptr && companions->as_bool();
      folder.disc_images = core::json_flag(entry, "disc_images");
      const auto* all_files = entry.as_object().if_contains("all_files");
      folder.all_files = all_files != nullptr && all_files->as_bool();
      if (const auto* erased = entry.as_object().if_contains("erased")) {
        for (const auto& path : erased->as_array())
          folder.erased.push_back(boost::algorithm::unhex(std::string(path.as_string())));
      }
      folder.erased_hashes = core::json_texts(entry, "erased_hashes");
      folder.shares_exclusions = core::json_flag(entry, "shares_exclusions");
      folder.browsable = core::json_flag(entry, "browsable");
      folder.label = core::json_text(entry, "label");
      folder.guess = entry.at("guess").as_bool();
      folder.configured = entry.at("configured").as_bool();
      folder.removed = entry.at("removed").as_bool();
    }
  } catch (const std::exception&) {
    return core::fail(
        core::Errc::kCorrupted,
        core::message("folder_registry_corrupt",
                      "{} cannot be read. Delete it, then add each folder again with its options "
                      "and with --id from “kadenza folder list”.",
                      file.string()));
  }
  return folders;
}

core::Result<void> save_registry(const std::filesystem::path& file,
                                 const std::vector<FolderSettings>& folders) {
  boost::json::array entries;
  for (const FolderSettings& folder : folders) {
    boost::json::object entry{{"id", folder.id},          {"path", folder.path},
                              {"owner", folder.owner},    {"encoding", folder.encoding},
                              {"guess", folder.guess},    {"configured", folder.configured},
                              {"removed", folder.removed}};
    entry["companions"] = folder.companions;
    entry["disc_images"] = folder.disc_images;
    entry["all_files"] = folder.all_files;
    auto& erased = entry["erased"].emplace_array();
    for (const std::string& path : folder.erased) erased.emplace_back(boost::algorithm::hex(path));
    entry["erased_hashes"] = boost::json::array(folder.erased_hashes.begin(), folder.erased_hashes.end());
    entry["shares_exclusions"] = folder.shares_exclusions;
    entry["browsable"] = folder.browsable;
    entry["label"] = folder.label;
    entry["epoch"] = folder.epoch;
    entry["exclude"] = boost::json::array(folder.exclude.begin(), folder.exclude.end());
    entries.emplace_back(std::move(entry));
  }
  boost::json::object registry{{"version", 1}};
  registry["folders"] = std::move(entries);
  std::error_code reported_below;
  std::filesystem::create_directory(file.parent_path(), reported_below);
  return core::replace_file(file, boost::json::serialize(registry) + '\n', 0600);
}

}  // namespace kadenza::services::folders
