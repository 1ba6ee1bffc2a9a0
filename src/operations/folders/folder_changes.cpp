// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/folder_changes.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/message_json.hpp"
#include "core/shell_word.hpp"
#include "operations/folders/path_json.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/backup_rules.hpp"
#include "services/folders/file_reader.hpp"
#include "views/folder_source.hpp"

namespace kadenza::operations {
namespace {

using CoveredFile = services::folders::FolderCoverage::File;

/// Bytes that cannot be shown or pasted are written as escapes, which bash and zsh understand.
std::string path_argument(const std::string& path) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7F; };
  if (services::folders::display_path(path) == path && std::ranges::none_of(path, is_control))
    return core::shell_word(path);
  std::string word = "$'";
  for (const unsigned char c : path) {
    const bool is_plain = !is_control(c) && c < 0x80 && c != '\'' && c != '\\';
    word += is_plain ? std::string(1, static_cast<char>(c)) : fmt::format("\\x{:02x}", c);
  }
  return word + "'";
}

boost::json::object album_files_json(const std::string& directory,
                                     const std::vector<const CoveredFile*>& files) {
  boost::json::object album{{"directory", services::folders::display_path(directory)}};
  auto& named = album["files"].emplace_array();
  for (const CoveredFile* file : files) {
    const auto name = std::string_view(file->path).substr(directory.empty() ? 0 : directory.size() + 1);
    boost::json::object shown{{"name", services::folders::display_path(name)},
                              {"path_base32", path_in_base32(file->path)}};
    if (!file->state.reason.empty()) shown["reason"] = core::with_message({}, file->state.reason);
    named.emplace_back(std::move(shown));
  }
  return album;
}

}  // namespace

boost::json::object folder_changes_json(const std::string& root,
                                        const services::folders::FolderCoverage& coverage,
                                        const HostCommand& host) {
  const auto by_album = [&](bool CoveredFile::*flag, const char* command) {
    std::map<std::string, std::vector<const CoveredFile*>> albums;
    std::uint64_t count = 0;
    for (const CoveredFile& file : coverage.files) {
      // Nobody can listen to the new audio of these.
      if (flag == &CoveredFile::changed && (file.suspect || file.deleted)) continue;
      if (file.*flag && count++ < views::kChangedFilesMax)
        albums[services::folders::album_directory(rules::ingest::folder_of(file.path))].push_back(&file);
    }
    boost::json::object json{{"count", count}};
    auto& all = json["albums"].emplace_array();
    for (const auto& [directory, files] : albums) {
      auto album = album_files_json(directory, files);
      const auto command_for = [&](const std::string& path) {
        return host.with(command + path_argument(fmt::format("{}/{}", root, path)));
      };
      // A command for the root would also take in the other albums.
      std::vector<std::string> commands;
      if (files.size() > 1 && !directory.empty()) {
        commands.push_back(command_for(directory));
      } else {
        std::ranges::transform(files, std::back_inserter(commands), command_for, &CoveredFile::path);
      }
      album["command"] = fmt::format("{}", fmt::join(commands, "; "));
      all.emplace_back(std::move(album));
    }
    return json;
  };
  boost::json::object changes;
  changes["damaged"] = by_album(&CoveredFile::suspect, "folder repair ");
  changes["changed"] = by_album(&CoveredFile::changed, "folder repair --changed ");
  changes["deleted"] = by_album(&CoveredFile::deleted, "folder restore ");
  return changes;
}

}  // namespace kadenza::operations
