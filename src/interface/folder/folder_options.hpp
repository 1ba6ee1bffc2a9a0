// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "interface/command_line.hpp"
#include "interface/folder/restore_command.hpp"

/// What the subcommands of `kadenza folder` share. Blocking.
namespace kadenza::interface {

struct FolderOptions {
  std::string folder, owner, id, encoding;
  std::optional<std::string> at, label;
  std::vector<std::string> exclude;
  bool guess = false, release_copies = false, full = false, no_wait = false, files = false, all = false;
  bool no_guess = false, forget = false, all_files = false, no_all_files = false, check = false,
       confirmed = false, songs = false;
  bool keep_old_tags = false, browsable = false, no_browsable = false;
  RestoreOptions restore;
};

/// A word that is no directory here is an id.
std::string folder_selector(const std::string& given);

using FolderPrinter = std::function<void(const boost::json::value&)>;

ExitCode show_folder_answer(const CommandLine& line, Console& console,
                            const core::Result<boost::json::value>& answer, const FolderPrinter& print);

/// Only at a terminal, so that scripts keep working: what they give up goes to the trash.
bool asks_first(const CommandLine& line, const FolderOptions& options);

/// A file or directory in one of this node's folders.
struct FolderPlace {
  std::string id, root;
  std::string path;  ///< relative; empty for the whole folder

  boost::json::object params() const { return {{"folder", id}, {"path_base32", path_base32(path)}}; }
};

/// `given` is a folder's id or a path, which need not exist; empty means the only folder.
core::Result<FolderPlace> find_place(const CommandLine& line, const std::string& given);

}  // namespace kadenza::interface
