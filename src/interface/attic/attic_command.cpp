// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/attic/attic_command.hpp"

#include <string>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "core/json_getters.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/secret_input.hpp"

namespace kadenza::interface {
namespace {

std::string attic_size(const boost::json::value& answer) {
  return format_bytes(static_cast<double>(core::json_number(answer, "bytes")));
}

ExitCode show_attic(const CommandLine& line, Console& console) {
  const auto attic = ask_node(line.data_folder(), "attic", {});
  if (!attic) return failed(console, attic.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*attic) << '\n';
    return ExitCode::kOk;
  }
  console.out << trf("The attic holds {}, which count as free space. Files stay for up to {} days.",
                     attic_size(*attic), core::json_number(*attic, "days"))
              << '\n';
  for (const auto& folder : list_of(*attic, "folders"))
    console.out << fmt::format("  {}  {:>9}  {}: {}\n", text_of(folder, "id"), attic_size(folder),
                               text_of(folder, "node"), text_of(folder, "path"));
  return ExitCode::kOk;
}

const char* journal_warning() {
  return tr(
      "If the folder is forgotten and its node has left the cluster, this also deletes the record of its "
      "paths. It can then no longer be restored with --at or rescued with its names.");
}

core::Result<boost::json::value> confirm_and_purge(const CommandLine& line, const CLI::App& purge,
                                                   Console& console) {
  const auto id = valid_utf8(purge.get_option("ID")->as<std::string>());
  if (purge.count("--yes") == 0) {
    KADENZA_TRY(const auto plan,
                ask_node(line.data_folder(), "attic.purge", {{"folder", id}, {"dry_run", true}}));
    const auto question =
        std::string(journal_warning()) + '\n' +
        trf("Files to delete: {} ({}). They may be their owner's last copies. Delete them? [y/N] ",
            core::json_number(plan, "files"), attic_size(plan));
    if (line.client.json || ::isatty(STDIN_FILENO) == 0 || !confirms(console, question))
      return core::fail(core::Errc::kConflict,
                        tr("Nothing was deleted. To purge without a question, add --yes."));
  }
  return ask_node(line.data_folder(), "attic.purge", {{"folder", id}});
}

}  // namespace

void add_attic_command(CommandLine& line) {
  CLI::App* attic = line.app.add_subcommand(
      "attic", tr("Show the deleted files that this node keeps for other nodes' folders"));
  attic->require_subcommand(0, 1);
  attic->footer(
      tr("Files in the attic are deleted when the node needs the space. “kadenza folder restore ID --at DATE "
         "--to FOLDER” "
         "writes them."));
  CLI::App* purge = attic->add_subcommand("purge", tr("Delete what this node's attic keeps for one folder"));
  purge->footer(journal_warning());
  purge->add_option("ID")->description(tr("The folder's id, from “kadenza attic”"))->required();
  purge->add_flag("--yes")->description(tr("Do not ask for confirmation"));
  line.add_node_options(*purge);
  line.on_run(*purge, [&line, purge](Console& console) {
    const auto freed = confirm_and_purge(line, *purge, console);
    if (!freed) return failed(console, freed.error(), line.client.json);
    console.out << (line.client.json ? boost::json::serialize(*freed)
                                     : trf("Files deleted from the attic: {} ({}).",
                                           core::json_number(*freed, "files"), attic_size(*freed)))
                << '\n';
    return ExitCode::kOk;
  });
  line.add_node_options(*attic);
  line.on_run(*attic, [&line](Console& console) { return show_attic(line, console); });
}

}  // namespace kadenza::interface
