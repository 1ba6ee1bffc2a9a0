// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/notify_command.hpp"

#include <algorithm>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {
namespace {

bool was_sent(const boost::json::value& result) {
  return core::json_flag(result, "sent");
}

ExitCode run_notify_test(const CommandLine& line, Console& console) {
  const auto answer = ask_node(line.data_folder(), "notify.test", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  const auto& results = list_of(*answer, "results");
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    for (const auto& result : results) {
      const auto error = printable(translated(core::message_in(core::json_member(result, "error"))));
      console.out << (was_sent(result)
                          ? trf("URL {}: sent. Check that it has arrived.", text_of(result, "url"))
                          : trf("URL {}: not sent. {}", text_of(result, "url"), error))
                  << '\n';
    }
  }
  return std::ranges::all_of(results, was_sent) ? ExitCode::kOk : ExitCode::kFailed;
}

}  // namespace

void add_notify_command(CommandLine& line) {
  CLI::App* notify =
      line.app.add_subcommand("notify", tr("Test the messages that say when music is at risk"));
  notify->require_subcommand(1);
  notify->footer(
      tr("The node sends its messages through the program apprise, to mail, ntfy, Gotify, Telegram or a "
         "webhook.\n"
         "Put Apprise URLs under [serve] in its config.toml, and restart it:\n"
         "  notify = [\"ntfys://ntfy.example/my-topic\"]\n"
         "With the package, that file is /etc/kadenza/config.toml.\n"
         "Examples:\n"
         "  kadenza notify test"));
  CLI::App* test = notify->add_subcommand("test", tr("Have the node send a test message to each URL"));
  line.add_node_options(*test);
  line.on_run(*test, [&line](Console& console) { return run_notify_test(line, console); });
}

}  // namespace kadenza::interface
