// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/folder_options.hpp"

#include <filesystem>
#include <string>
#include <system_error>

#include <boost/json/serialize.hpp>
#include <unistd.h>

#include "core/json_getters.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/folder/restore_selection.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {

std::string folder_selector(const std::string& given) {
  std::error_code ignored;
  const bool is_path = given.find('/') != std::string::npos || std::filesystem::is_directory(given, ignored);
  return valid_utf8(is_path ? absolute_folder(given) : given);
}

ExitCode show_folder_answer(const CommandLine& line, Console& console,
                            const core::Result<boost::json::value>& answer, const FolderPrinter& print) {
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    print(*answer);
  }
  return ExitCode::kOk;
}

bool asks_first(const CommandLine& line, const FolderOptions& options) {
  return !options.confirmed && !options.restore.dry_run && !line.client.json && ::isatty(STDIN_FILENO) != 0;
}

core::Result<FolderPlace> find_place(const CommandLine& line, const std::string& given) {
  KADENZA_TRY(const auto answer, ask_node(line.data_folder(), "folder.progress", {}));
  const auto& folders = list_of(answer, "folders");
  for (const auto& folder : folders) {
    FolderPlace place{text_of(folder, "id"), std::string(folder.at("path").as_string()), {}};
    if (given == place.id || (given.empty() && folders.size() == 1)) return place;
    if (given.empty()) continue;
    if (const auto within = path_within(place.root, absolute_folder(given)))
      return FolderPlace{place.id, place.root, *within};
  }
  return core::fail(core::Errc::kNotFound, tr("Give the whole path of a library folder of this node, or of a "
                                              "file in one. See “kadenza folder list”."));
}

}  // namespace kadenza::interface
