// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <boost/json/serialize.hpp>

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/importing/import_files.hpp"
#include "interface/importing/import_view.hpp"
#include "interface/importing/navidrome_import.hpp"
#include "interface/importing/subsonic_server.hpp"
#include "interface/listening/commands.hpp"
#include "interface/secret_input.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kChoicesMax = 500;  ///< what fits in a URL

struct ImportOptions : HistorySender::Options {
  std::vector<std::string> sources, mappings;
  std::string user;
  bool password_from_stdin = false, server_play_counts = false;
};

bool is_server_url(const std::string& source) {
  return source.starts_with("http://") || source.starts_with("https://");
}

core::Result<std::optional<SubsonicLogin>> subsonic_login(const ImportOptions& options, Console& console) {
  const bool remote = std::ranges::any_of(options.sources, is_server_url);
  if (remote == options.user.empty() || (remote && options.sources.size() > 1)) {
    return core::fail(
        core::Errc::kInvalidArgument,
        tr("For a Subsonic server, give one URL and --user. For the users of a navidrome.db, use --map."));
  }
  if (!remote) return std::nullopt;
  SubsonicLogin login{options.sources.front(), options.user, {}};
  if (options.password_from_stdin) {
    login.password = secret_from_stdin();
  } else {
    KADENZA_TRY(login.password, ask_secret(console, tr("Password on that server: "),
                                           tr("Give the password for that server with --password-stdin.")));
  }
  return login;
}

core::Task<core::Result<boost::json::value>> import_source(middleware::Client& client,
                                                           const ImportOptions& options,
                                                           const std::optional<SubsonicLogin>& login,
                                                           ImportFiles& files) {
  HistorySender sender(client, options);
  if (files.backup) co_return co_await sender.send_backup(std::move(*files.backup));
  if (files.navidrome)
    co_return co_await import_navidrome(client, sender, *files.navidrome, options.mappings);
  if (login) {
    // Reading the server can take minutes, which a missing login would waste.
    KADENZA_CO_TRY_VOID(co_await client.fetch("/api/v1/session"));
    KADENZA_CO_TRY(files.history, co_await fetch_subsonic(*login, options.server_play_counts));
    files.skipped = files.history->skipped;
  }
  co_return co_await sender.send(std::move(*files.history), "", true);
}

ExitCode run_import(const CommandLine& line, const ImportOptions& options, Console& console) {
  const auto login = subsonic_login(options, console);
  if (!login) return misused(console, login.error(), line.client.json);
  if (options.accepted.size() + options.refused.size() > kChoicesMax) {
    const core::Error error{core::Errc::kInvalidArgument,
                            trf("Give at most {} codes at a time, or “all”.", kChoicesMax)};
    return misused(console, error, line.client.json);
  }
  ImportFiles files;
  if (!*login) {
    if (const auto read = files.read(options.sources); !read)
      return failed(console, read.error(), line.client.json);
  }
  if (!options.mappings.empty() && !files.navidrome) {
    const core::Error error{core::Errc::kInvalidArgument, tr("--map applies only to a navidrome.db.")};
    return misused(console, error, line.client.json);
  }
  boost::json::value result;
  const auto send = [&](middleware::Client& client) -> core::Task<core::Result<void>> {
    KADENZA_CO_TRY(result, co_await import_source(client, options, *login, files));
    co_return core::Result<void>();
  };
  const auto ended = run_writing_client(line.client, console, send);
  if (!ended) return failed(console, ended.error(), line.client.json);
  add_skipped(result, files.skipped);
  if (line.client.json) {
    console.out << boost::json::serialize(result) << '\n';
  } else {
    print_import(result, options.dry_run, console);
  }
  return ExitCode::kOk;
}

}  // namespace

void add_import_command(CommandLine& line) {
  const auto options = std::make_shared<ImportOptions>();
  auto* command = line.app.add_subcommand(
      "import", tr("Import playlists, stars and plays from an export or another program"));
  command->footer(
      tr("Adds to the data of the user who is logged in, and can be repeated. Upload the songs first.\n"
         "An admin's import of a navidrome.db covers all users who have an account.\n"
         "Examples:\n"
         "  kadenza import backup\n"
         "  kadenza import navidrome.db --map anna=ana --dry-run\n"
         "  kadenza import https://music.example --user ana\n"
         "  kadenza import Library.xml\n"
         "  kadenza import my_spotify_data.zip"));
  command
      ->add_option("PATH", options->sources,
                   tr("An export of Kadenza, iTunes, Spotify or ListenBrainz, a CSV file, a navidrome.db, or "
                      "the URL of a "
                      "Subsonic server"))
      ->required();
  command->add_flag("--dry-run", options->dry_run, tr("Show what would be added and what is not found"));
  command->add_flag("--restore", options->restore, tr("Also add what was removed after an earlier import"));
  const auto add_choice = [command](const char* name, std::vector<std::string>& codes, const char* help) {
    command->add_option(name, codes, help)->type_name(tr("CODE"))->delimiter(',')->allow_extra_args(false);
  };
  add_choice("--accept", options->accepted,
             tr("Accept an uncertain match; “all” takes the first candidate of each"));
  add_choice("--refuse", options->refused, tr("Refuse an uncertain match, or “all” of them"));
  command
      ->add_option("--map", options->mappings,
                   tr("Import Navidrome's user OLD into the account NEW; OLD= skips the user"))
      ->type_name(tr("OLD=NEW"))
      ->allow_extra_args(false);
  command->add_option("-u,--user", options->user, tr("Your name on the Subsonic server"))
      ->type_name(tr("NAME"));
  command->add_flag("--password-stdin", options->password_from_stdin,
                    tr("Read the password from standard input"));
  command->add_flag("--server-play-counts", options->server_play_counts,
                    tr("Import play counts that the server keeps for all users together"));
  line.add_client_options(*command);
  line.add_unreplicated_flag(*command);
  line.on_run(*command, [&line, options](Console& console) { return run_import(line, *options, console); });
}

}  // namespace kadenza::interface
