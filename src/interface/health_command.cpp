// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/health_command.hpp"

#include <string>
#include <string_view>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "core/json_getters.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

const char* node_condition(const boost::json::value& node) {
  const std::string status = text_of(node, "status");
  if (status == "offline") return tr("Offline");
  return online_node_condition(text_of(node, "disk"));
}

void print_copy_counts(Console& console, const boost::json::value& health) {
  console.out << trf("Songs: {}. Copies wanted of each: {}.", core::json_number(health, "songs"),
                     core::json_number(health, "replicas"))
              << "\n\n";
  Table table({false, false});
  table.add({{tr("Copies")}, {tr("Songs")}});
  for (const auto& row : list_of(health, "copies"))
    table.add({{std::to_string(core::json_number(row, "copies"))},
               {std::to_string(core::json_number(row, "songs"))}});
  table.print(console, 0);
}

void print_node_health(Console& console, const boost::json::value& health) {
  console.out << '\n';
  Table table({true, false, false, false, false});
  table.add({{tr("Node")}, {tr("Status")}, {tr("Songs")}, {tr("Only here")}, {tr("Free")}});
  for (const auto& node : list_of(health, "nodes")) {
    const bool counted = node.as_object().contains("songs");
    const auto free = static_cast<double>(core::json_number(node, "free_bytes"));
    table.add({{text_of(node, "name")},
               {node_condition(node)},
               {counted ? std::to_string(core::json_number(node, "songs")) : "?"},
               {counted ? std::to_string(core::json_number(core::json_at(node, "/only_here/count"))) : "?"},
               {counted ? format_bytes(free) : "?"}});
  }
  table.print(console, 0);
}

void print_scrub(Console& console, const boost::json::value& scrub) {
  const std::string since = core::json_text(scrub, "verified_since");
  const auto percent =
      static_cast<int>(100 * core::json_number_as<double>(core::json_member(scrub, "progress")).value_or(0));
  console.out
      << '\n'
      << (since.empty()
              ? trf("Not all files of this node have been checked for corruption yet. The scrub is at {} %.",
                    percent)
              : trf("All files of this node have been checked for corruption since {}. The scrub is at {} %.",
                    since.substr(0, since.find('T')), percent))
      << '\n';
  if (const auto skipped = core::json_number(scrub, "skipped"); skipped > 0)
    console.out
        << trf("Files that the last scrub could not read: {}. The next one tries them again. If their "
               "folder or disk is still offline, “kadenza doctor” names it.",
               skipped)
        << '\n';
}

void print_song_set(Console& console, const boost::json::value& set, const std::string& heading) {
  const auto count = core::json_number(set, "count");
  if (count == 0) return;
  console.out << '\n' << heading << '\n';
  const auto& songs = list_of(set, "songs");
  Table table({false, true, true, true});
  for (const auto& song : songs) {
    table.add({{text_of(song, "id")},
               {text_of(song, "title")},
               {text_of(song, "artist")},
               {text_of(song, "album")}});
  }
  table.print(console, 2);
  if (count > songs.size()) console.out << "  " << trf("Not listed: {}", count - songs.size()) << '\n';
}

void print_held_files(Console& console, const boost::json::value& health, const std::string& name,
                      const std::string& heading) {
  const auto count = core::json_number(core::json_at(health, "/" + name + "/count"));
  if (count == 0) return;
  console.out << '\n' << heading << '\n';
  const auto& files = list_of(health.at(name), "files");
  for (const auto& file : files) {
    const std::string folder = text_of(file, "folder");
    const std::string holder = folder.empty() ? trf("alternate of song {}", text_of(file, "song"))
                                              : trf("in library folder {}", folder);
    console.out << "  " << printable(text_of(file, "hash") + "  " + holder) << '\n';
  }
  if (count > files.size()) console.out << "  " << trf("Not listed: {}", count - files.size()) << '\n';
}

ExitCode run_health(const CommandLine& line, Console& console) {
  const auto health = ask_node(line.data_folder(), "health", {});
  if (!health) return failed(console, health.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*health) << '\n';
  } else {
    print_copy_counts(console, *health);
    print_node_health(console, *health);
    print_scrub(console, core::json_member(*health, "scrub"));
    print_song_set(console, health->at("lost"),
                   tr("Lost songs. If you still have their disk, mount it and restart its node. If they were "
                      "retagged in a library folder, “kadenza folder restore PATH --other-rips” with their "
                      "album's directory may find an earlier version. Otherwise "
                      "upload them again with “kadenza upload --verify FILE”, give them another copy's audio "
                      "with “kadenza song replace ID FILE”, or remove them with "
                      "“kadenza song remove ID”:"));
    print_song_set(console, health->at("unavailable"),
                   tr("Unavailable songs. The nodes marked ? or an offline library folder may have them:"));
    print_held_files(console, *health, "lost_files",
                     tr("Other lost files. “kadenza doctor” says what to do:"));
    print_held_files(console, *health, "unavailable_files", tr("Other unavailable files:"));
  }
  return core::json_number(core::json_at(*health, "/copies/0/songs")) > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace

const char* online_node_condition(std::string_view disk) {
  if (disk == "full") return tr("Disk full");
  if (disk == "read_only") return tr("Disk read-only");
  if (disk == "missing") return tr("Disk missing");
  if (disk == "not_responding") return tr("Disk not responding");
  return tr("Online");
}

void add_health_command(CommandLine& line) {
  CLI::App* health =
      line.app.add_subcommand("health", tr("Count the copies of every song, and list lost songs"));
  health->footer(
      tr("Run this on the node's host, as the user that runs the node. Exits with 1 if a song has no copy.\n"
         "Examples:\n"
         "  kadenza health\n"
         "  kadenza health --data /srv/music --json"));
  line.add_node_options(*health);
  line.on_run(*health, [&line](Console& console) { return run_health(line, console); });
}

}  // namespace kadenza::interface
