// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/trash/trash_command.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "core/music_library.hpp"
#include "core/percent_encoding.hpp"
#include "core/trash_reasons.hpp"
#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/i18n.hpp"
#include "interface/id_prefix.hpp"
#include "interface/node_socket.hpp"
#include "interface/preview_view.hpp"
#include "interface/secret_input.hpp"
#include "interface/trash/trash_files.hpp"
#include "interface/trash/trash_view.hpp"
#include "middleware/user_folders.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::interface {
namespace {

using TrashStep = core::Task<core::Result<void>>;

/// The node asks the replicas about each file in turn, and must answer within the client's timeout.
constexpr std::size_t kEmptyBatch = 100;
/// For an overwritten file, a replica also reads the whole newer version.
constexpr std::uint64_t kEmptyBatchBytes = 200U << 20U;

struct TrashOptions {
  std::vector<std::string> ids;
  std::optional<std::string> folder, to;
  bool confirmed = false, dry_run = false;
};

/// Collects the pages of the trash.
struct TrashListing {
  boost::json::array entries;
  std::optional<core::Message> paused;
  bool partial = false;
  std::string cursor;          ///< of the next page
  std::set<std::string> seen;  ///< pages overlap if the trash grows meanwhile

  void add(const boost::json::value& page) {
    for (const auto& entry : list_of(page, "items")) {
      if (seen.insert(text_of(entry, "id")).second) entries.push_back(entry);
    }
    if (const auto* reason = page.as_object().if_contains("paused")) paused = core::message_in(*reason);
    partial = partial || core::json_flag(page, "partial");
    cursor = text_of(page, "next");
  }
};

TrashStep fetch_trash_pages(middleware::Client& client, TrashListing& trash) {
  do {
    auto target = fmt::format("/api/v1/trash?limit={}", core::kPageLimitMax);
    if (!trash.cursor.empty()) target += "&cursor=" + core::percent_encoded(trash.cursor);
    KADENZA_CO_TRY(auto page, co_await client.call(boost::beast::http::verb::get, std::move(target)));
    trash.add(std::move(page));
  } while (!trash.cursor.empty());
  co_return core::Result<void>();
}

core::Result<void> read_trash_pages(const CommandLine& line, TrashListing& trash) {
  do {
    KADENZA_TRY(const auto page, ask_node(line.data_folder(), "trash.list", {{"cursor", trash.cursor}}));
    trash.add(page);
  } while (!trash.cursor.empty());
  return {};
}

/// With --to it comes from the control socket, like the bytes, so that no login is needed.
core::Result<TrashListing> load_trash(const CommandLine& line, const TrashOptions& options) {
  TrashListing trash;
  const auto fetch = [&trash](middleware::Client& client) { return fetch_trash_pages(client, trash); };
  const auto loaded = options.to ? read_trash_pages(line, trash)
                                 : run_client(line.client, middleware::TokenStore::of_user(), fetch);
  if (!loaded) return std::unexpected(loaded.error());
  return trash;
}

/// The entries that the command names; all if it names none.
core::Result<boost::json::array> select_trash(const boost::json::array& entries,
                                              const TrashOptions& options) {
  const char* key = options.folder ? "folder" : "id";
  std::set<std::string> wanted;
  for (const auto& prefix : options.folder ? std::vector{*options.folder} : options.ids) {
    const auto if_none = trf("Nothing in the trash has the id {}. See “kadenza trash list”.", prefix);
    KADENZA_TRY(auto id, expand_prefix(entries, key, prefix, if_none));
    wanted.insert(std::move(id));
  }
  boost::json::array selected;
  for (const auto& entry : entries) {
    if (wanted.empty() || wanted.contains(text_of(entry, key))) selected.push_back(entry);
  }
  return selected;
}

/// What a subcommand works with.
struct TrashRun {
  const CommandLine& line;
  const TrashOptions& options;
  const TrashListing& trash;
  const boost::json::array& selected;
  Console& console;
  bool json = false;
};

ExitCode run_trash_list(const TrashRun& run) {
  boost::json::object answer;
  answer["items"] = run.trash.entries;
  answer["partial"] = run.trash.partial;
  if (run.trash.paused) answer["paused"] = core::with_message({}, *run.trash.paused);
  if (run.json) {
    run.console.out << boost::json::serialize(answer) << '\n';
  } else {
    print_trash(run.console, std::move(answer));
  }
  return ExitCode::kOk;
}

void print_restored_song(Console& console, const boost::json::value& entry, const boost::json::value& song) {
  const auto name = trash_entry_name(entry), hash = text_of(entry, "hash");
  if (text_of(song, "audio_hash") == hash) {
    console.out << trf("Restored: {}", name) << '\n';
    return;
  }
  console.out << trf("Restored as an alternate: {}. To play it: kadenza song alternate {} {} --choose", name,
                     text_of(song, "id"), hash.substr(0, 10))
              << '\n';
}

TrashStep restore_to_library(middleware::Client& client, const TrashRun& run, boost::json::array& songs,
                             boost::json::array& problems) {
  for (const auto& entry : run.selected) {
    const auto id = text_of(entry, "id");
    auto target = "/api/v1/trash/" + core::percent_encoded(id) + "/restore";
    auto song = co_await client.call(boost::beast::http::verb::post, std::move(target));
    if (song) {
      songs.emplace_back(std::move(*song));
      if (!run.json) print_restored_song(run.console, entry, songs.back());
      continue;
    }
    problems.emplace_back(error_json(song.error())).as_object()["id"] = id;
    if (!run.json)
      run.console.err << trash_entry_name(entry) << ": " << printable(describe(song.error())) << '\n';
  }
  co_return core::Result<void>();
}

ExitCode run_trash_restore(const TrashRun& run) {
  if (run.options.to) {
    RestoreOptions restore;
    restore.data = run.line.data_folder();
    restore.to = middleware::expand_home(*run.options.to).string();
    restore.json = run.json;
    return write_trash_files(restore, run.selected, run.console);
  }
  boost::json::array songs, problems;
  const auto ended = run_writing_client(run.line.client, run.console, [&](middleware::Client& client) {
    client.nodes().accept_unreplicated();
    return restore_to_library(client, run, songs, problems);
  });
  if (!ended) return failed(run.console, ended.error(), run.json);
  if (run.json)
    run.console.out << boost::json::serialize(boost::json::object{{"songs", songs}, {"problems", problems}})
                    << '\n';
  return problems.empty() ? ExitCode::kOk : ExitCode::kFailed;
}

struct TrashEmptied {
  std::uint64_t files = 0, bytes = 0;  ///< `files` counts entries
  boost::json::array deleted, skipped;
};

std::optional<core::Message> reason_to_keep(const boost::json::value& entry, bool named) {
  if (core::json_flag(entry, "foreign")) return core::trash_entry_is_foreign();
  if (!named && core::json_flag(entry, "forgotten_by_other"))
    return core::trash_entry_is_forgotten(text_of(entry, "released_on"), text_of(entry, "id"));
  if (named || text_of(entry, "cause") != "unlisted") return std::nullopt;
  return core::message("trash_kept_unlisted",
                       "Its song was removed without knowledge of this file. To delete it, give its id.");
}

TrashStep expire_entries(middleware::Client& client, const boost::json::array& entries, bool named,
                         TrashEmptied& emptied) {
  for (std::size_t next = 0; next < entries.size();) {
    std::map<std::string, const boost::json::value*> sent;  // by id
    boost::json::object body;
    if (named) body["force"] = true;
    auto& ids = body["ids"].emplace_array();
    for (std::uint64_t bytes = 0;
         next < entries.size() && ids.size() < kEmptyBatch && bytes < kEmptyBatchBytes; ++next) {
      ids.emplace_back(text_of(entries[next], "id"));
      sent.emplace(text_of(entries[next], "id"), &entries[next]);
      bytes += core::json_number(entries[next], "size");
    }
    std::string target = "/api/v1/trash/empty";
    KADENZA_CO_TRY(const auto answer, co_await client.call_json(boost::beast::http::verb::post,
                                                                std::move(target), std::move(body)));
    emptied.files += core::json_number(answer, "files");
    emptied.bytes += core::json_number(answer, "bytes");
    for (const auto& skipped : core::json_items(answer, "skipped")) {
      emptied.skipped.push_back(skipped);
      sent.erase(text_of(skipped, "id"));
    }
    for (const auto& deleted : sent) emptied.deleted.push_back(*deleted.second);
  }
  co_return core::Result<void>();
}

/// Without those whose file stays because another of its entries is skipped.
boost::json::array freeing(const TrashRun& run, const boost::json::array& entries,
                           const TrashEmptied& emptied) {
  std::set<std::string> skipped, staying;
  for (const auto& one : emptied.skipped) skipped.insert(text_of(one, "id"));
  for (const auto& entry : run.selected) {
    if (skipped.contains(text_of(entry, "id"))) staying.insert(text_of(entry, "hash"));
  }
  boost::json::array found;
  for (const auto& entry : entries) {
    if (!staying.contains(text_of(entry, "hash"))) found.push_back(entry);
  }
  return found;
}

/// The list's `last_copy` comes from the catalogue. Unless it is named, an overwritten file needs no check
/// here, because the node verifies the newer version before it deletes one.
TrashStep verify_last_copies(middleware::Client& client, boost::json::array& entries, bool named) {
  for (auto& entry : entries) {
    if (core::json_flag(entry, "last_copy", true) || (!named && text_of(entry, "cause") == "overwritten"))
      continue;
    auto target = "/api/v1/trash/" + core::percent_encoded(text_of(entry, "id"));
    const auto verified = co_await client.call(boost::beast::http::verb::get, std::move(target));
    if (!verified && verified.error().code == core::Errc::kNotFound) continue;  // it is gone
    entry.as_object()["last_copy"] = !verified || core::json_flag(*verified, "last_copy", true);
  }
  co_return core::Result<void>();
}

boost::json::value trash_preview(const boost::json::array& entries) {
  std::set<std::string> kept, of_songs;
  for (const auto& entry : entries) {
    const auto hash = text_of(entry, "hash");
    if (!core::json_flag(entry, "last_copy", true)) kept.insert(hash);
    if (entry.as_object().contains("song")) of_songs.insert(hash);
  }
  core::LossPreview preview;
  for (const auto& [hash, entry] : trash_files_of(entries)) {
    const auto path = text_of(*entry, "path");
    const auto& song = core::json_member(*entry, "song");
    const std::string name(rules::ingest::name_of(path));
    const bool is_audio = path.empty() || of_songs.contains(hash) ||
                          rules::ingest::file_kind(name) != rules::ingest::FileKind::kOther;
    const auto loss = !is_audio             ? core::Loss::kNoAudio
                      : kept.contains(hash) ? core::Loss::kNone
                                            : core::Loss::kLastCopy;
    const std::string album(path.empty() ? core::json_text(song, "album") : rules::ingest::folder_of(path));
    preview.add(loss, album.empty() ? "." : album, path.empty() ? trash_entry_name(*entry) : name,
                core::json_number(*entry, "size"), hash);
  }
  return preview.json();
}

core::Result<void> confirm_and_expire(const TrashRun& run, const boost::json::array& entries,
                                      TrashEmptied& emptied) {
  if (run.trash.paused) return core::fail(core::Errc::kConflict, *run.trash.paused);
  const auto id_length = unique_prefix_length(run.trash.entries, "id");
  if (!run.options.confirmed) {
    // The list belongs to the question, so it must not vanish into a redirected standard output.
    Console prompt{run.console.err, run.console.err};
    print_trash_entries(prompt, entries, id_length);
    print_preview(trash_preview(freeing(run, entries, emptied)), prompt.out);
    if (!confirms(prompt, tr("Delete these files from every node? This cannot be undone. [y/N] "))) {
      return core::fail(core::Errc::kConflict,
                        tr("Nothing was deleted. Confirm at a terminal, or add --yes."));
    }
  } else if (!run.json) {
    print_trash_entries(run.console, entries, id_length);
    print_preview(trash_preview(freeing(run, entries, emptied)), run.console.out);
  }
  return run_writing_client(run.line.client, run.console, [&](middleware::Client& client) {
    return expire_entries(client, entries, !run.options.ids.empty(), emptied);
  });
}

ExitCode run_trash_empty(const TrashRun& run) {
  const bool named = !run.options.ids.empty();
  TrashEmptied emptied;
  boost::json::array entries;
  for (const auto& entry : run.selected) {
    if (const auto reason = reason_to_keep(entry, named)) {
      emptied.skipped.emplace_back(core::with_message({{"id", text_of(entry, "id")}}, *reason));
    } else {
      entries.push_back(entry);
    }
  }
  const auto verified =
      run_client(run.line.client, middleware::TokenStore::of_user(),
                 [&](middleware::Client& client) { return verify_last_copies(client, entries, named); });
  if (!verified) return failed(run.console, verified.error(), run.json);
  if (run.options.dry_run) {
    const boost::json::value plan{{"dry_run", true},
                                  {"skipped", emptied.skipped},
                                  {"preview", trash_preview(freeing(run, entries, emptied))}};
    if (!run.json) {
      print_preview(plan.at("preview"), run.console.out, true);
      print_skipped(run.console, plan, run.trash.entries);
    }
    run.console.out << (run.json ? boost::json::serialize(plan)
                                 : tr("This was a dry run. Nothing was changed."))
                    << '\n';
    return ExitCode::kOk;
  }
  const auto ended = entries.empty() ? core::Result<void>() : confirm_and_expire(run, entries, emptied);
  if (!ended && emptied.files == 0) return failed(run.console, ended.error(), run.json);
  boost::json::object report{
      {"files", emptied.files}, {"bytes", emptied.bytes}, {"skipped", emptied.skipped}};
  report["preview"] = trash_preview(freeing(run, entries, emptied));
  if (!ended) report["error"] = error_json(ended.error());
  if (run.json) {
    run.console.out << boost::json::serialize(report) << '\n';
  } else {
    report["files"] = trash_files_of(freeing(run, emptied.deleted, emptied)).size();
    print_emptied(run.console, std::move(report), run.trash.entries);
  }
  if (!ended) return failed(run.console, ended.error(), false);
  return named && !emptied.skipped.empty() ? ExitCode::kFailed : ExitCode::kOk;
}

core::Result<void> check_trash_options(const TrashOptions& options, bool restores) {
  if (restores && options.ids.empty() != options.folder.has_value())
    return core::fail(core::Errc::kInvalidArgument,
                      tr("Give either ids from “kadenza trash list” or --folder."));
  if (options.to ? options.to->empty() : options.folder.has_value())
    return core::fail(core::Errc::kInvalidArgument, tr("Say where to write the files: --to FOLDER."));
  for (const auto& id : options.ids) KADENZA_TRY_VOID(check_id_prefix(id));
  return options.folder ? check_id_prefix(*options.folder) : core::Result<void>();
}

using TrashRunner = ExitCode (*)(const TrashRun&);

ExitCode run_trash(const CommandLine& line, const TrashOptions& options, Console& console, TrashRunner run) {
  const bool json = line.client.json;
  if (const auto checked = check_trash_options(options, run == run_trash_restore); !checked)
    return misused(console, checked.error(), json);
  const auto trash = load_trash(line, options);
  if (!trash) return failed(console, trash.error(), json);
  if (trash->partial)
    console.err << tr("The node is not up to date, so the trash may have more files.") << '\n';
  const auto selected = select_trash(trash->entries, options);
  if (!selected) return failed(console, selected.error(), json);
  return run({line, options, *trash, *selected, console, json});
}

}  // namespace

void add_trash_command(CommandLine& line) {
  const auto options = std::make_shared<TrashOptions>();
  CLI::App* trash =
      line.app.add_subcommand("trash", tr("List, restore or delete removed and replaced files"));
  trash->require_subcommand(1);
  trash->footer(
      tr("For admins. A file stays in the trash for at least 30 days, unless you empty it.\n"
         "Examples:\n"
         "  kadenza trash list\n"
         "  kadenza trash restore ID\n"
         "  kadenza trash restore ID --to ~/Restored\n"
         "  kadenza trash empty"));
  const auto command = [&](const char* name, const char* help, TrashRunner run) {
    CLI::App* added = trash->add_subcommand(name, help);
    line.on_run(*added, [&line, added, options, run](Console& console) {
      // Each node has its own cursors, and may empty only its own folders' files.
      line.client.fails_over = false;
      // CLI11 reads "[]" as an empty list. From a script that found nothing, it must not mean every file.
      if (options->ids.empty() && std::ranges::any_of(added->parse_order(), &CLI::Option::get_positional))
        options->ids.emplace_back("[]");
      return run_trash(line, *options, console, run);
    });
    return added;
  };
  line.add_client_options(*command("list", tr("List the files in the trash"), run_trash_list));

  auto* restore =
      command("restore", tr("Return files to the library, or write them to a folder"), run_trash_restore);
  restore->footer(tr(
      "Files from a library folder need --to. With --to, run this on a node's host, as the user that runs\n"
      "the node; the library and the trash do not change."));
  restore->add_option("ID", options->ids, tr("Ids from kadenza trash list"));
  restore->add_option("--folder", options->folder, tr("All files from this library folder"))->type_name("ID");
  restore->add_option("--to", options->to, tr("Write the files here; overwrites nothing"))
      ->type_name(tr("FOLDER"));
  line.add_data_option(*restore).description(tr("With --to: data folder of the running node"));
  line.add_client_options(*restore);

  auto* empty = command("empty", tr("Delete files from every node now; asks first"), run_trash_empty);
  empty->footer(
      tr("Without ids, it skips an old version whose newer one has no backup yet,\nand the files of your "
         "folder if another member has forgotten it.\nA file that you name "
         "is deleted without that check."));
  empty->add_option("ID", options->ids, tr("Ids from kadenza trash list (default: all)"));
  empty->add_flag("--dry-run", options->dry_run, tr("Only say what would happen"));
  empty->add_flag("--yes", options->confirmed, tr("Do not ask"));
  line.add_client_options(*empty);
}

}  // namespace kadenza::interface
