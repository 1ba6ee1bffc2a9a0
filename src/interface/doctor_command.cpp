// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/doctor_command.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <boost/json/serialize.hpp>

#include "core/message_json.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/stopped_node.hpp"

namespace kadenza::interface {
namespace {

void print_findings(Console& console, const boost::json::array& findings) {
  for (const auto& finding : findings) {
    const std::string severity = text_of(finding, "severity");
    const char* label = severity == "ok" ? tr("OK") : severity == "warning" ? tr("Warning") : tr("Error");
    console.out << fitted(label, 9) << printable(translated(core::message_in(finding))) << '\n';
  }
}

ExitCode run_doctor(const CommandLine& line, Console& console) {
  const auto answer = ask_node(line.data_folder(), "doctor", {});
  if (!answer) return explain_failed_check(line, console, answer.error());
  const auto& findings = list_of(*answer, "findings");
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    print_findings(console, findings);
  }
  const auto is_error = [](const auto& finding) { return text_of(finding, "severity") == "error"; };
  return std::ranges::any_of(findings, is_error) ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace

ExitCode explain_failed_check(const CommandLine& line, Console& console, const core::Error& error) {
  if (error.code != core::Errc::kUnavailable) return failed(console, error, line.client.json);
  boost::json::array findings;
  for (const auto& problem : start_problems(line.data_folder()))
    findings.push_back(core::with_message({{"check", "start"}, {"severity", "error"}}, problem));
  if (!line.client.json) {
    print_findings(console, findings);
    return failed(console, error, false);
  }
  console.out << boost::json::object{{"error", error_json(error)}, {"findings", std::move(findings)}} << '\n';
  return exit_code(error.code);
}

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
