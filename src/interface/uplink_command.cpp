// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/uplink_command.hpp"

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/text.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {
namespace {

/// Bytes per second; 0 if `text` is no rate. "5mb" is none, since it could mean bits or bytes.
std::uint64_t rate_in_bytes(std::string_view text) {
  const bool per_second = text.ends_with("/s") || text.ends_with("ps");
  if (per_second) text.remove_suffix(2);
  std::string size = core::lower_ascii(text);
  const bool in_bits = size.ends_with("bit") || size.ends_with("bits") || (per_second && text.ends_with('b'));
  if (!in_bits) return parse_size(text).value_or(0);
  size.resize(size.rfind('b'));
  if (const auto prefix = size.find_first_of("kmgt"); prefix != std::string::npos)
    size[prefix] = static_cast<char>(size[prefix] - 'a' + 'A');
  return parse_size(size + 'B').value_or(0) / 8;
}

/// Bytes per second, or null for no limit.
core::Result<boost::json::value> parse_uplink_rate(const std::string& given) {
  if (given == "unlimited") return boost::json::value();
  if (given == "0") return boost::json::value(0);
  const auto bytes = rate_in_bytes(core::trimmed(given));
  if (bytes > 0) return boost::json::value(bytes);
  return core::fail(
      core::Errc::kInvalidArgument,
      trf("“{}” is not a rate. Write it like 500kB, 2MB, 10Mbit, 0 or unlimited.", valid_utf8(given)));
}

core::Result<boost::json::object> uplink_changes(const CLI::App& set) {
  const auto text = [&set](const char* name) { return set.get_option(name)->as<std::string>(); };
  boost::json::object changes;
  if (set.count("--rate") > 0) {
    KADENZA_TRY(changes["rate"], parse_uplink_rate(text("--rate")));
  }
  if (set.count("--hours") > 0) {
    changes["hours"] = valid_utf8(text("--hours"));
    KADENZA_TRY(changes["hours_rate"], parse_uplink_rate(text("--hours-rate")));
  }
  if (set.count("--no-hours") > 0) changes["hours"] = nullptr;
  if (changes.empty())
    return core::fail(core::Errc::kInvalidArgument,
                      tr("Give --rate, --hours with --hours-rate, or --no-hours."));
  return changes;
}

void print_uplink(Console& console, const boost::json::value& uplink) {
  const auto rate = [&uplink](const char* name) -> std::string {
    if (core::json_member(uplink, name).is_null()) return tr("unlimited");
    return format_bytes(static_cast<double>(core::json_number(uplink, name))) + "/s";
  };
  if (core::json_flag(uplink, "paused"))
    console.out << trf("Paused since {}. Continue with “kadenza uplink resume”.",
                       text_of(uplink, "paused_since"))
                << '\n';
  console.out << trf("Sending rate: {}", rate("rate")) << '\n';
  if (const auto hours = text_of(uplink, "hours"); !hours.empty()) {
    console.out << trf("During {}: {}", hours, rate("hours_rate")) << '\n'
                << trf("Now ({} on the node): {}", text_of(uplink, "local_time"), rate("current_rate"))
                << '\n';
  }
}

ExitCode run_uplink(const CommandLine& line, const core::Result<boost::json::object>& changes,
                    Console& console) {
  if (!changes) return misused(console, changes.error(), line.client.json);
  const auto uplink = ask_node(line.data_folder(), "uplink", *changes);
  if (!uplink && uplink.error().code == core::Errc::kInvalidArgument)
    return misused(console, uplink.error(), line.client.json);
  if (!uplink) return failed(console, uplink.error(), line.client.json);
  // So that other nodes learn of it now. If this fails, the node's next check tells them.
  if (changes->contains("paused")) (void)ask_node(line.data_folder(), "safety.refresh", {});
  if (line.client.json) {
    console.out << boost::json::serialize(*uplink) << '\n';
  } else {
    print_uplink(console, *uplink);
    print_warnings(*uplink, console.err);
  }
  return ExitCode::kOk;
}

}  // namespace

void add_uplink_command(CommandLine& line) {
  CLI::App* uplink =
      line.app.add_subcommand("uplink", tr("Show, limit or pause this node's background sending"));
  uplink->require_subcommand(0, 1);
  uplink->footer(
      tr("Run this on the node's host, as the user that runs the node. Playback, uploads and restores are "
         "never limited.\n"
         "Examples:\n"
         "  kadenza uplink\n"
         "  kadenza uplink set --rate 5Mbit --hours 23:00-07:00 --hours-rate unlimited\n"
         "  kadenza uplink pause"));

  CLI::App* set = uplink->add_subcommand("set", tr("Set the sending rate, or hours with another rate"));
  const auto option = [set](const char* name, const char* type, const char* help) {
    return set->add_option(name)->description(help)->type_name(type);
  };
  option("--rate", tr("RATE"), tr("Per second, like 500kB or 10Mbit; 0 for nothing; or unlimited"));
  auto* hours = option("--hours", "HH:MM-HH:MM", tr("A part of each day, in the node's local time"));
  hours->needs(option("--hours-rate", tr("RATE"), tr("The rate during those hours"))->needs(hours));
  set->add_flag("--no-hours")->description(tr("Use one rate all day"))->excludes(hours);
  line.add_node_options(*set);
  line.on_run(*set,
              [&line, set](Console& console) { return run_uplink(line, uplink_changes(*set), console); });

  const auto request = [&line](CLI::App* command, const boost::json::object& changes) {
    line.add_node_options(*command);
    line.on_run(*command, [&line, changes](Console& console) { return run_uplink(line, changes, console); });
  };
  request(uplink->add_subcommand("pause", tr("Stop background sending until it is resumed")),
          {{"paused", true}});
  request(uplink->add_subcommand("resume", tr("Continue after a pause")), {{"paused", false}});
  request(uplink, {});  // last, because the first parsed command runs
}

}  // namespace kadenza::interface
