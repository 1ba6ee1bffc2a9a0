// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/node_command.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"

namespace kadenza::interface {
namespace {

namespace json = boost::json;

constexpr auto kReportedPause = std::chrono::seconds(30);

bool is_done(const json::value& answer) {
  return core::json_flag(answer, "done");
}

/// All that is left are songs that too few others can take, or the last copies outside one zone.
bool is_stuck(const json::value& answer) {
  if (core::json_flag(answer, "leaves_one_zone")) return true;
  const auto homeless = core::json_number(answer, "homeless_songs");
  return homeless > 0 &&
         core::json_number(answer, "safe_songs") + homeless == core::json_number(answer, "songs");
}

std::string waiting_text(const json::value& answer) {
  return trf(
      "Still waiting for other nodes, which have confirmed {} of {} files. One may be slow or offline, or "
      "unable to read its copy; see “kadenza health”.",
      core::json_number(answer, "safe_songs"), core::json_number(answer, "songs"));
}

/// Begins, then asks the node how far it is, until it is done or stuck.
core::Result<json::value> drain(const CommandLine& line, Console& console) {
  Progress progress(console, 0, 0);
  json::object params;
  if (line.drain_options.allow_one_zone) params["allow_one_zone"] = true;
  KADENZA_TRY(json::value answer, ask_node(line.data_folder(), "drain", std::move(params)));
  // What was safe when this command began says nothing of the speed.
  const auto safe_before = core::json_number(answer, "safe_bytes");
  auto shown = static_cast<std::int64_t>(safe_before);
  std::optional<Progress::Clock::time_point> advanced =
      Progress::Clock::now();  // none: the pause is reported
  while (!is_done(answer) && !is_stuck(answer)) {
    KADENZA_TRY(answer, ask_node(line.data_folder(), "drain.progress", {}));
    const auto safe = static_cast<std::int64_t>(core::json_number(answer, "safe_bytes"));
    progress.set_total(core::json_number(answer, "bytes") - safe_before);
    progress.moved(safe - shown);
    if (std::exchange(shown, safe) != safe) advanced = Progress::Clock::now();
    if (advanced && Progress::Clock::now() - *advanced >= kReportedPause) {
      advanced.reset();
      if (!line.client.json) progress.say(waiting_text(answer));
    }
  }
  return answer;
}

void print_outcome(Console& console, const json::value& answer) {
  const auto songs = core::json_number(answer, "songs");
  const std::string text = core::json_flag(answer, "leaves_one_zone")
                               ? trn("{} file is stored on other nodes now. The node is stopping.",
                                     "{} files are stored on other nodes now. The node is stopping.", songs)
                               : trn("{} file is stored on other nodes now. The node is stopping; "
                                     "its data folder is no longer needed.",
                                     "{} files are stored on other nodes now. The node is stopping; "
                                     "its data folder is no longer needed.",
                                     songs);
  console.out << fmt::format(fmt::runtime(text), songs) << '\n'
              << tr("To finish, run kadenza cluster remove with this node's name on another node.") << '\n';
}

core::Error no_room(const json::value& answer) {
  const auto homeless = core::json_number(answer, "homeless_songs");
  return {core::Errc::kNoSpace,
          fmt::format(
              fmt::runtime(trn(
                  "for {} song too few other nodes have free space. Add nodes or capacity (kadenza serve "
                  "--capacity). This node keeps retrying; kadenza node drain --cancel cancels the drain",
                  "for {} songs too few other nodes have free space. Add nodes or capacity (kadenza serve "
                  "--capacity). This node keeps retrying; kadenza node drain --cancel cancels the drain",
                  homeless)),
              homeless)};
}

core::Error waits_for_zone(const json::value& answer) {
  const auto files = core::json_number(answer, "songs_in_one_zone");
  const std::string cause = files > 0
                                ? trf("this node has the only copies outside one place (files: {})", files)
                                : tr("this node has the only copy of personal data outside one place");
  return {
      core::Errc::kNoSpace,
      trf("{}, so the drain waits. Add a node in another place, or start, upgrade or enlarge one there. "
          "To accept that a fire or theft could take every copy, run kadenza node drain --allow-one-zone; "
          "kadenza node drain --cancel cancels the drain",
          cause)};
}

ExitCode cancel(const CommandLine& line, Console& console) {
  const auto answer = ask_node(line.data_folder(), "drain.cancel", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  console.out << (line.client.json ? json::serialize(*answer) : tr("The drain is cancelled.")) << '\n';
  return ExitCode::kOk;
}

}  // namespace

ExitCode run_drain(const CommandLine& line, Console& console) {
  if (line.drain_options.cancel) return cancel(line, console);
  const auto answer = drain(line, console);
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) console.out << json::serialize(*answer) << '\n';
  if (!is_done(*answer)) {
    const bool is_zone = core::json_flag(*answer, "leaves_one_zone");
    if (!line.client.json) print_error(console, is_zone ? waits_for_zone(*answer) : no_room(*answer), false);
    return exit_code(core::Errc::kNoSpace);
  }
  if (!line.client.json) print_outcome(console, *answer);
  if (core::json_flag(*answer, "leaves_one_zone") && !line.client.json)
    console.out
        << tr("But all remaining nodes with free space are in one place, so a fire or theft there "
              "could take every copy. Keep this node's data until a new node elsewhere has the songs.")
        << '\n';
  if (const auto kept = core::json_number(*answer, "attic_bytes"); kept > 0 && !line.client.json)
    console.out << trf("But it also has {} of files that other nodes' folders have deleted, which were not "
                       "handed off. If their owners may want them, keep its disk for “kadenza rescue”.",
                       format_bytes(static_cast<double>(kept)))
                << '\n';
  return ExitCode::kOk;
}

}  // namespace kadenza::interface
