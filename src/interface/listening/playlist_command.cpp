// SPDX-License-Identifier: AGPL-3.0-or-later
#include <filesystem>
#include <memory>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/listening/commands.hpp"
#include "interface/listening/requests.hpp"
#include "interface/table.hpp"
#include "interface/upload/playlists.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/playlist_files.hpp"

namespace kadenza::interface {
namespace {

struct PlaylistOptions {
  std::vector<std::string> files;
  std::string name;
  std::string visibility;  ///< empty: private, or what an .nsp file says
  std::string encoding;
  bool replace = false;
  bool nsp = false;
};

/// One run of a playlist command.
std::string printable_lines(std::string_view text) {
  std::string lines;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find('\n'));
    lines.append(printable(line)).append("\n");
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return lines;
}

/// JSON allows U+0080 to U+009F unescaped, but they command a terminal.
std::string with_escaped_controls(std::string_view json) {
  std::string escaped;
  for (const char c : json) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 && byte < 0xA0 && escaped.ends_with('\xC2')) {
      escaped.pop_back();
      escaped += fmt::format("\\u{:04x}", byte);
    } else {
      escaped += c;
    }
  }
  return escaped;
}

class PlaylistCommand {
 public:
  using Step = core::Task<core::Result<void>> (PlaylistCommand::*)(middleware::Client&);

  PlaylistCommand(const CommandLine& line, const PlaylistOptions& options, Console& console)
      : line_(line), options_(options), console_(console) {}

  ExitCode run(Step step) {
    const auto ended = run_writing_client(
        line_.client, console_, [this, step](middleware::Client& client) { return (this->*step)(client); });
    return ended ? exit_ : failed(console_, ended.error(), line_.client.json);
  }

  core::Task<core::Result<void>> list(middleware::Client& client) {
    KADENZA_CO_TRY(const auto text, co_await fetch_text(client, "/api/v1/playlists"));
    KADENZA_CO_TRY(const auto answer, parse_response_json(text));
    print_list(answer);
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> write_playlist(middleware::Client& client) {
    KADENZA_CO_TRY(const auto text, co_await fetch_text(client, "/api/v1/playlists"));
    KADENZA_CO_TRY(const auto answer, parse_response_json(text));
    KADENZA_CO_TRY(const auto id, find_playlist(answer));
    const bool json = options_.nsp || line_.client.json;
    auto target = fmt::format("/api/v1/playlists/{}{}", core::percent_encoded(id),
                              options_.nsp ? "/nsp"
                              : json       ? ""
                                           : "/m3u");
    KADENZA_CO_TRY(const auto playlist, co_await fetch_text(client, std::move(target)));
    console_.out << (json ? with_escaped_controls(playlist) : printable_lines(playlist));
    if (json && !options_.nsp) console_.out << '\n';
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> import_files(middleware::Client& client) {
    boost::json::array reports;
    FileMemory memory;
    for (const auto& file : options_.files) {
      auto answer = co_await import_file(client, memory, file);
      if (!answer && exit_code(answer.error().code) != ExitCode::kFailed && reports.empty())
        co_return std::unexpected(std::move(answer).error());
      reports.push_back(report(file, answer));
    }
    if (line_.client.json)
      console_.out << boost::json::serialize(boost::json::object{{"files", reports}}) << '\n';
    co_return core::Result<void>();
  }

 private:
  void print_list(const boost::json::value& answer) {
    if (line_.client.json) {
      console_.out << boost::json::serialize(answer) << '\n';
      return;
    }
    if (core::json_items(answer, "items").empty()) {
      console_.out << tr("No playlists yet. Import one with: kadenza playlist import FILE") << '\n';
      return;
    }
    Table table({true, false, false, false, false, false, false});
    table.add({{tr("Name")},
               {tr("Songs")},
               {tr("Length")},
               {tr("Owner")},
               {tr("Visibility")},
               {tr("Smart")},
               {tr("Id")}});
    for (const auto& item : core::json_items(answer, "items")) {
      table.add({{printable(core::json_text(item, "name"))},
                 {std::to_string(core::json_number(item, "song_count"))},
                 {format_duration(core::json_number(item, "duration_ms") / 1000)},
                 {printable(core::json_text(item, "owner"))},
                 {printable(core::json_text(item, "visibility"))},
                 {core::json_flag(item, "smart") ? tr("yes") : ""},
                 {printable(core::json_text(item, "id").substr(0, kShortId))}});
    }
    table.print(console_, 0);
  }

  core::Result<std::string> find_playlist(const boost::json::value& answer) const {
    std::vector<std::string> ids;
    for (const auto& item : core::json_items(answer, "items")) {
      auto id = core::json_text(item, "id");
      if (options_.name.size() >= kShortId && id.starts_with(options_.name)) return id;
      if (core::normalise(core::json_text(item, "name")) == core::normalise(options_.name))
        ids.push_back(std::move(id));
    }
    if (ids.size() == 1) return ids.front();
    if (ids.empty())
      return core::fail(core::Errc::kNotFound,
                        tr("No playlist has this name or id. See: kadenza playlist list"));
    return core::fail(core::Errc::kConflict,
                      tr("Several playlists have this name. Use an id from: kadenza playlist list"));
  }

  core::Task<core::Result<boost::json::value>> import_file(middleware::Client& client, FileMemory& memory,
                                                           std::string file) const {
    KADENZA_CO_TRY(auto text, co_await resolved_playlist(client, memory, file));
    middleware::TextBody body(std::move(text));
    const auto source = core::percent_encoded(rules::ingest::utf8_name(memory.key(file), ""));
    if (rules::ingest::is_nsp_name(file)) co_return co_await post_body(client, nsp_target(source), body);
    co_return co_await post_body(client, import_target(file) + "&source=" + source, body);
  }

  std::string import_target(const std::filesystem::path& file) const {
    const auto name = options_.name.empty() ? valid_utf8(file.stem().string()) : options_.name;
    return fmt::format("/api/v1/playlists/import?name={}&visibility={}&encoding={}",
                       core::percent_encoded(name),
                       options_.visibility.empty() ? "private" : options_.visibility,
                       core::percent_encoded(options_.encoding));
  }

  std::string nsp_target(const std::string& source) const {
    auto target = fmt::format("/api/v1/playlists/nsp?source={}&replace={:d}", source, options_.replace);
    if (!options_.name.empty()) target += "&name=" + core::percent_encoded(options_.name);
    if (!options_.visibility.empty()) target += "&visibility=" + options_.visibility;
    return target;
  }

  /// Prints the outcome for people, and returns it for programs.
  boost::json::value report(const std::string& file, const core::Result<boost::json::value>& answer) {
    boost::json::object entry =
        answer ? answer->get_object() : boost::json::object{{"error", error_json(answer.error())}};
    entry["file"] = valid_utf8(file);
    if (!answer) exit_ = exit_code(answer.error().code);
    if (line_.client.json) return entry;
    if (!answer) {
      console_.err << trf("Cannot import {}: {}", printable(file), describe(answer.error())) << '\n';
      return entry;
    }
    const auto unmatched = core::json_items(*answer, "unmatched");
    console_.out << trf("Imported “{}”. Songs found: {}. Not found: {}.",
                        printable(core::json_text(entry["playlist"], "name")),
                        core::json_number(*answer, "matched"), unmatched.size())
                 << '\n';
    for (const auto& line : unmatched) {
      console_.out << "  "
                   << trf("line {}: {}", core::json_number(line, "line"),
                          printable(core::json_text(line, "text")))
                   << '\n';
    }
    return entry;
  }

  static constexpr std::size_t kShortId = 8;

  const CommandLine& line_;
  const PlaylistOptions& options_;
  Console& console_;
  ExitCode exit_ = ExitCode::kOk;
};

}  // namespace

void add_playlist_command(CommandLine& line) {
  const auto options = std::make_shared<PlaylistOptions>();
  auto* playlist = line.app.add_subcommand("playlist", tr("List, import and export playlists"));
  playlist->require_subcommand(1);
  playlist->footer(
      tr("Examples:\n"
         "  kadenza playlist import ~/Music/*.m3u\n"
         "  kadenza playlist export \"Road trip\" > road-trip.m3u8"));
  const auto add = [&](const char* name, const char* help, PlaylistCommand::Step step) {
    auto* command = playlist->add_subcommand(name, help);
    line.add_client_options(*command);
    line.on_run(*command, [&line, options, step](Console& console) {
      return PlaylistCommand(line, *options, console).run(step);
    });
    return command;
  };
  add("list", tr("List your playlists and those that others share"), &PlaylistCommand::list);

  auto* read = add("import", tr("Create playlists from M3U files, or smart playlists from .nsp files"),
                   &PlaylistCommand::import_files);
  read->footer(
      tr("Songs are found by their paths, or else by their names, so upload them first. Lines that match no "
         "song are listed."));
  read->add_option("FILE", options->files, tr("M3U, M3U8 or .nsp files"))->required();
  read->add_option("--name", options->name, tr("Name of the playlist, instead of the file's"))
      ->type_name(tr("TEXT"));
  read->add_option("--visibility", options->visibility, tr("Who can see and edit it (default: private)"))
      ->check(CLI::IsMember({"private", "shared", "collaborative"}));
  read->add_option("--encoding", options->encoding,
                   tr("Encoding of the files, such as windows-1251 (default: detect)"))
      ->type_name(tr("NAME"));
  read->add_flag("--replace", options->replace,
                 tr("Replace the rules of your smart playlist of the same name"));
  line.add_unreplicated_flag(*read);

  auto* write = add("export", tr("Print a playlist as M3U8"), &PlaylistCommand::write_playlist);
  write->add_option("PLAYLIST", options->name, tr("Its name or id"))->required();
  write->add_flag("--nsp", options->nsp, tr("Print the rules of a smart playlist as an .nsp file"));
}

}  // namespace kadenza::interface
