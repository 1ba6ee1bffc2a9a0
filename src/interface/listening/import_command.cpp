// SPDX-License-Identifier: AGPL-3.0-or-later
#include <filesystem>
#include <memory>
#include <system_error>

#include <boost/json/serialize.hpp>

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/listening/commands.hpp"
#include "interface/listening/personal_export.hpp"
#include "interface/listening/requests.hpp"

namespace kadenza::interface {
namespace {

/// `path` is the file, its folder, or an export that has the data of one user.
core::Result<std::filesystem::path> personal_data_file(const std::filesystem::path& path) {
  std::error_code error;
  if (!is_directory(path, error)) return path;
  if (exists(path / kPersonalDataFile, error)) return path / kPersonalDataFile;
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    if (exists(entry.path() / kPersonalDataFile, error)) files.push_back(entry.path() / kPersonalDataFile);
  }
  if (files.size() == 1) return files.front();
  return core::fail(
      core::Errc::kNotFound,
      files.empty() ? tr("The folder has no personal-data.json. Name a folder that kadenza export wrote.")
                    : tr("The folder has the data of several users. Name one user's personal-data.json."));
}

void print_imported(const boost::json::value& answer, Console& console) {
  console.out
      << trf("Added playlists: {}. Stars: {}. Ratings: {}. Plays: {}. Bookmarks: {}. Radio stations: {}.",
             number_in(answer, "playlists"), number_in(answer, "stars"), number_in(answer, "ratings"),
             number_in(answer, "plays"), number_in(answer, "bookmarks"), number_in(answer, "radio_stations"))
      << '\n';
  const auto unmatched = list_in(answer, "unmatched");
  if (unmatched.empty()) return;
  console.out << trf("Not in the library: {}. Upload them, then run this command again.", unmatched.size())
              << '\n';
  for (const auto& name : unmatched) {
    if (name.is_string()) console.out << "  " << printable(name.get_string()) << '\n';
  }
}

ExitCode run_import(const CommandLine& line, const std::string& path, Console& console) {
  const auto file = personal_data_file(path);
  if (!file) return failed(console, file.error(), line.client.json);
  boost::json::value answer;
  const auto send = [&](middleware::Client& client) -> core::Task<core::Result<void>> {
    KADENZA_CO_TRY(answer, co_await post_file(client, "/api/v1/me/import", *file));
    co_return core::Result<void>();
  };
  const auto ended = run_writing_client(line.client, console, send);
  if (!ended) return failed(console, ended.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(answer) << '\n';
  } else {
    print_imported(answer, console);
  }
  return ExitCode::kOk;
}

}  // namespace

void add_import_command(CommandLine& line) {
  const auto path = std::make_shared<std::string>();
  auto* command = line.app.add_subcommand("import", tr("Restore playlists, stars and plays from an export"));
  command->footer(
      tr("Adds to the data of the user who is logged in, and can be repeated. Upload the songs first.\n"
         "Examples:\n"
         "  kadenza upload backup\n"
         "  kadenza import backup"));
  command->add_option("PATH", *path, tr("The folder of an export, or its personal-data.json"))->required();
  line.add_client_options(*command);
  line.add_unreplicated_flag(*command);
  line.on_run(*command, [&line, path](Console& console) { return run_import(line, *path, console); });
}

}  // namespace kadenza::interface
