// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/replication_command.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/serialize.hpp>

#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {
namespace {

struct ReplicationOptions {
  std::optional<std::uint32_t> replicas;
  std::optional<std::uint32_t> write_quorum;
  bool confirmed = false;
};

std::string listed_names(const boost::json::value& answer, std::string_view key) {
  std::string names;
  for (const auto& name : list_of(answer, key)) {
    if (name.is_string()) names += (names.empty() ? "" : ", ") + printable(name.get_string());
  }
  return names;
}

void print_replication(const boost::json::value& answer, Console& console) {
  const auto count = [&answer](std::string_view key) { return answer.at(key).to_number<std::uint32_t>(); };
  console.out << trf("Replicas: {}. Write quorum: {}. Nodes that store replicas: {}.", count("replicas"),
                     count("write_quorum"), count("storing_nodes"))
              << '\n';
  if (!answer.at("changing").as_bool()) return;
  console.out << tr("The change is in progress. No copy is dropped until it has finished.") << '\n';
  if (const auto names = listed_names(answer, "not_applied"); !names.empty()) {
    console.out << trf("Waiting for these nodes to apply it: {}.", names) << '\n';
  } else if (const auto repairing = listed_names(answer, "not_repaired"); !repairing.empty()) {
    console.out << trf("Waiting for repair on these nodes: {}.", repairing) << '\n';
  }
}

ExitCode run_replication(const CommandLine& line, const ReplicationOptions& options, Console& console) {
  boost::json::object params{{"confirmed", options.confirmed}};
  if (options.replicas) params["replicas"] = *options.replicas;
  if (options.write_quorum) params["write_quorum"] = *options.write_quorum;
  const auto answer = ask_node(line.data_folder(), "replication", std::move(params));
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    print_replication(*answer, console);
  }
  return ExitCode::kOk;
}

}  // namespace

void add_replication_command(CommandLine& line) {
  const auto options = std::make_shared<ReplicationOptions>();
  CLI::App* command =
      line.cluster->add_subcommand("replication", tr("Show or change the replicas and the write quorum"));
  command->footer(
      tr("Examples:\n  kadenza cluster replication\n  kadenza cluster replication --replicas 4\n  kadenza "
         "cluster replication --write-quorum 1 --yes"));
  command->add_option("--replicas", options->replicas, tr("Copies of each song (1 to 16)"))
      ->type_name(tr("N"));
  command->add_option("--write-quorum", options->write_quorum, tr("Copies that an upload waits for"))
      ->type_name(tr("N"));
  command->add_flag("--yes", options->confirmed, tr("Confirm lowering either number"));
  line.add_node_options(*command);
  line.on_run(*command,
              [&line, options](Console& console) { return run_replication(line, *options, console); });
}

}  // namespace kadenza::interface
