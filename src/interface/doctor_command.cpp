// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/doctor_command.hpp"

#include <algorithm>
#include <string>

#include <boost/json/serialize.hpp>

#include "core/message_json.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {
namespace {

ExitCode run_doctor(const CommandLine& line, Console& console) {
  const auto answer = ask_node(line.data_folder(), "doctor", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  const auto& findings = list_of(*answer, "findings");
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    for (const auto& finding : findings) {
      const std::string severity = text_of(finding, "severity");
      const char* label = severity == "ok" ? tr("OK") : severity == "warning" ? tr("Warning") : tr("Error");
      console.out << fitted(label, 9) << printable(translated(core::message_in(finding))) << '\n';
    }
  }
  const auto is_error = [](const auto& finding) { return text_of(finding, "severity") == "error"; };
  return std::ranges::any_of(findings, is_error) ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace

void add_doctor_command(CommandLine& line) {
  CLI::App* doctor = line.app.add_subcommand("doctor", tr("Check this node and its cluster for problems"));
  doctor->footer(
      tr("Run this on the node's host, as the user that runs the node. Exits with 1 if it finds an error.\n"
         "Examples:\n"
         "  kadenza doctor\n"
         "  kadenza doctor --data /srv/music --json"));
  line.add_node_options(*doctor);
  line.on_run(*doctor, [&line](Console& console) { return run_doctor(line, console); });
}

}  // namespace kadenza::interface
