// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/verify_command.hpp"

#include <algorithm>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {
namespace {

void print_restore_test(Console& console, const boost::json::value& folder) {
  const std::string result = text_of(folder, "result");
  const char* label = tr("Not tested");
  if (result == "passed") label = tr("Restore test passed");
  if (result == "failed") label = tr("Restore test failed");
  if (result == "incomplete") label = tr("Backup incomplete");
  console.out << styled(console, Style::kBold, text_of(folder, "path")) << "  " << label << '\n';
  for (const auto& warning : list_of(folder, "warnings"))
    console.out << "  " << printable(translated(core::message_in(warning))) << '\n';
  if (const auto& reason = core::json_member(folder, "reason"); reason.is_object()) {
    console.out << "  " << printable(translated(core::message_in(reason))) << '\n';
    return;
  }
  console.out << "  "
              << trf("Files in the other nodes' list: {}. Restored from them and compared: {} ({}).",
                     core::json_number(folder, "listed"), core::json_number(folder, "restored"),
                     format_bytes(static_cast<double>(core::json_number(folder, "restored_bytes"))))
              << '\n';
  if (const auto pending = core::json_number(folder, "pending"); pending > 0)
    console.out << "  " << trf("Files that are not backed up yet: {}. See “kadenza folder status”.", pending)
                << '\n';
}

}  // namespace

ExitCode run_folder_verify(const CommandLine& line, const std::string& selector, Console& console) {
  const auto answer = ask_node(line.data_folder(), "folder.verify", {{"folder", selector}});
  if (!answer) return failed(console, answer.error(), line.client.json);
  const auto& folders = list_of(*answer, "folders");
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    if (folders.empty()) print_folder_list(console, *answer);
    for (const auto& folder : folders) print_restore_test(console, folder);
  }
  const auto has_passed = [](const boost::json::value& folder) {
    return text_of(folder, "result") == "passed";
  };
  return !folders.empty() && std::ranges::all_of(folders, has_passed) ? ExitCode::kOk : ExitCode::kFailed;
}

}  // namespace kadenza::interface
