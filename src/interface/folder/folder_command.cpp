// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/folder_command.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

#include "interface/command_line.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/folder/restore_command.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"
#include "middleware/user_folders.hpp"

namespace kadenza::interface {
namespace {

struct FolderOptions {
  std::string folder, owner, id, encoding;
  std::vector<std::string> exclude;
  bool guess = false, release_copies = false, full = false, no_wait = false, files = false, all = false;
  bool no_guess = false, forget = false;
  RestoreOptions restore;
};

std::string absolute_folder(const std::string& path) {
  std::error_code ignored;
  auto whole = std::filesystem::absolute(middleware::expand_home(path), ignored).lexically_normal().string();
  if (whole.size() > 1 && whole.ends_with('/')) whole.pop_back();
  return whole;
}

/// A word that is no directory here is an id.
std::string folder_selector(const std::string& given) {
  std::error_code ignored;
  const bool is_path = given.find('/') != std::string::npos || std::filesystem::is_directory(given, ignored);
  return valid_utf8(is_path ? absolute_folder(given) : given);
}

using FolderPrinter = std::function<void(const boost::json::value&)>;

ExitCode show_folder_answer(const CommandLine& line, Console& console,
                            const core::Result<boost::json::value>& answer, const FolderPrinter& print) {
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*answer) << '\n';
  } else {
    print(*answer);
  }
  return ExitCode::kOk;
}

/// Follows the scan that `folder` was asked for, and returns the folder as it is afterwards.
core::Result<boost::json::value> await_folder_scan(const CommandLine& line, Console& console,
                                                   const boost::json::value& folder) {
  const boost::json::object params{{"folder", text_of(folder, "id")},
                                   {"scan", number_at(folder, "/requested")}};
  Progress progress(console, 0, 0);
  for (std::int64_t shown = 0;;) {
    KADENZA_TRY(const auto answer, ask_node(line.data_folder(), "folder.progress", params));
    const auto& now = list_of(answer, "folders").at(0);
    // The count starts again if the folder's options are changed meanwhile.
    if (number_at(now, "/completed") >=
        std::min(number_at(folder, "/requested"), number_at(now, "/requested")))
      return now;
    progress.set_total(number_at(now, "/scan/bytes"));
    const auto done = static_cast<std::int64_t>(number_at(now, "/scan/bytes_done"));
    progress.moved(done - std::exchange(shown, done));
  }
}

bool has_folder_problem(const boost::json::value& folder) {
  return folder.as_object().contains("problem");
}

ExitCode run_folder_add(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto path = absolute_folder(options.folder);
  if (valid_utf8(path) != path) {
    return misused(console,
                   {core::Errc::kInvalidArgument, tr("The folder's path is not UTF-8. Add a link to it.")},
                   line.client.json);
  }
  std::error_code ignored;
  boost::json::object params{{"path", path},
                             {"owner", valid_utf8(options.owner)},
                             {"id", valid_utf8(options.id)},
                             {"release_copies", options.release_copies},
                             {"visible", std::filesystem::is_directory(path, ignored)}};
  if (options.guess || options.no_guess) params["guess"] = options.guess;
  if (!options.encoding.empty()) params["encoding"] = valid_utf8(options.encoding);
  boost::json::array exclude;
  for (const auto& pattern : options.exclude) exclude.emplace_back(valid_utf8(pattern));
  if (!exclude.empty()) params["exclude"] = std::move(exclude);
  auto folder = ask_node(line.data_folder(), "folder.add", std::move(params));
  if (folder && !options.no_wait) folder = await_folder_scan(line, console, *folder);
  return show_folder_answer(line, console, folder, [&](const boost::json::value& added) {
    if (!options.no_wait) print_scan_result(console, added);
    if (has_folder_problem(added)) {
      console.out << tr("The folder is added, and will be scanned as soon as that is solved.") << '\n';
      return;
    }
    console.out << trf("The node reads {} in place. “kadenza folder status” shows its scan and backup.",
                       text_of(added, "path"))
                << '\n';
  });
}

ExitCode run_folder_scan(const CommandLine& line, const FolderOptions& options, Console& console) {
  auto answer = ask_node(line.data_folder(), "folder.scan",
                         {{"folder", folder_selector(options.folder)},
                          {"full", options.full},
                          {"release_copies", options.release_copies}});
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (options.no_wait) {
    return show_folder_answer(line, console, answer,
                              [&](const boost::json::value& begun) { print_folder_list(console, begun); });
  }
  for (auto& folder : answer->at("folders").as_array()) {
    auto scanned = await_folder_scan(line, console, folder);
    if (!scanned) return failed(console, scanned.error(), line.client.json);
    folder = std::move(*scanned);
  }
  show_folder_answer(line, console, answer, [&](const boost::json::value& done) {
    if (list_of(done, "folders").empty()) print_folder_list(console, done);
    for (const auto& folder : list_of(done, "folders")) print_scan_result(console, folder);
  });
  return std::ranges::any_of(list_of(*answer, "folders"), has_folder_problem) ? ExitCode::kFailed
                                                                              : ExitCode::kOk;
}

core::Result<void> add_folder_files(const CommandLine& line, boost::json::value& folder) {
  boost::json::array files;
  std::string cursor;
  do {
    KADENZA_TRY(const auto page, ask_node(line.data_folder(), "folder.files",
                                          {{"folder", text_of(folder, "id")}, {"cursor", cursor}}));
    for (const auto& file : list_of(page, "files")) files.push_back(file);
    cursor = text_of(page, "next");
  } while (!cursor.empty());
  folder.as_object()["files"] = std::move(files);
  return {};
}

ExitCode run_folder_status(const CommandLine& line, const FolderOptions& options, Console& console) {
  auto answer = ask_node(line.data_folder(), "folder.status", {{"folder", folder_selector(options.folder)}});
  if (answer && options.files) {
    for (auto& folder : answer->at("folders").as_array()) {
      if (const auto listed = add_folder_files(line, folder); !listed)
        return failed(console, listed.error(), line.client.json);
    }
  }
  return show_folder_answer(line, console, answer, [&](const boost::json::value& status) {
    if (list_of(status, "folders").empty()) print_folder_list(console, status);
    for (const auto& folder : list_of(status, "folders")) {
      print_folder_status(console, folder);
      for (const auto& file : list_of(folder, "files")) print_folder_file(console, file);
    }
  });
}

ExitCode run_folder_remove(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto answer = ask_node(line.data_folder(), "folder.remove",
                               {{"folder", folder_selector(options.folder)}, {"forget", options.forget}});
  return show_folder_answer(line, console, answer, [&](const boost::json::value& folder) {
    if (options.forget) {
      console.out << trf(
          "{} is forgotten; its files and songs were not changed. “kadenza trash list” shows what is left of "
          "its backup.",
          text_of(folder, "path"));
    } else {
      console.out << trf(
          "The node no longer reads {}; its files were not changed. Songs without another copy "
          "are missing until you add it again, or remove them with “kadenza folder prune {}”.",
          text_of(folder, "path"), text_of(folder, "id"));
    }
    console.out << '\n';
  });
}

ExitCode run_folder_prune(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto answer = ask_node(line.data_folder(), "folder.prune",
                               {{"folder", folder_selector(options.folder)},
                                {"all", options.all},
                                {"dry_run", options.restore.dry_run}});
  return show_folder_answer(line, console, answer, [&](const boost::json::value& pruned) {
    for (const auto& song : list_of(pruned, "songs"))
      console.out << text_of(song, "artist") << " – " << text_of(song, "title") << '\n';
    const auto removed = number_at(pruned, "/removed"), kept = number_at(pruned, "/kept");
    console.out << (options.restore.dry_run ? trf("Songs to remove: {}.", removed)
                                            : trf("Songs removed: {}.", removed))
                << '\n';
    if (const auto released = number_at(pruned, "/released"); released > 0) {
      console.out << (options.restore.dry_run ? trf("Files to move to the trash: {}.", released)
                                              : trf("Files moved to the trash: {}.", released))
                  << '\n';
    }
    if (kept > 0)
      console.out << trf("Songs of deleted files that may have another copy: {}. --all removes them too.",
                         kept)
                  << '\n';
    print_warnings(pruned, console.err);
  });
}

using FolderRunner = ExitCode (*)(const CommandLine&, const FolderOptions&, Console&);

ExitCode run_folder_list(const CommandLine& line, const FolderOptions&, Console& console) {
  return show_folder_answer(line, console, ask_node(line.data_folder(), "folder.list", {}),
                            [&](const boost::json::value& answer) {
                              print_folder_list(console, answer);
                              print_warnings(answer, console.err);
                            });
}

ExitCode run_restore_with(const CommandLine& line, const FolderOptions& options, Console& console) {
  auto restore = options.restore;
  restore.data = line.data_folder();
  restore.folder = folder_selector(options.folder);
  if (!restore.to.empty()) restore.to = absolute_folder(restore.to);
  restore.json = line.client.json;
  return run_folder_restore(restore, console);
}

}  // namespace

void add_folder_command(CommandLine& line) {
  const auto options = std::make_shared<FolderOptions>();
  CLI::App* folder = line.app.add_subcommand("folder", tr("Read music in place, back it up and restore it"));
  folder->require_subcommand(1);
  folder->footer(
      tr("Run this on the node's host, as the user that runs the node.\n"
         "Examples:\n"
         "  kadenza folder add ~/Music\n"
         "  kadenza folder status --files\n"
         "  kadenza folder restore /home/ana/Music --to /mnt/new/Music"));
  std::vector<CLI::App*> commands;
  const auto command = [&](const char* name, const char* help, FolderRunner run) {
    CLI::App* added = commands.emplace_back(folder->add_subcommand(name, help));
    line.on_run(*added, [&line, options, run](Console& console) { return run(line, *options, console); });
    return added;
  };
  const auto selector = [&options](CLI::App* of) {
    return of->add_option("FOLDER", options->folder, tr("The folder's path or id"));
  };
  const auto scan_flags = [&options](CLI::App* of) {
    of->add_flag("--release-copies", options->release_copies,
                 tr("Delete this node's stored copies of files that are in the folder"));
    of->add_flag("--no-wait", options->no_wait, tr("Do not wait for the scan"));
  };
  const auto dry_run = [&options](CLI::App* of) {
    of->add_flag("--dry-run", options->restore.dry_run, tr("Only say what would happen"));
  };

  auto* add = command("add", tr("Add a folder to the library without copying it"), run_folder_add);
  add->add_option("PATH", options->folder, tr("A folder on this host"))->required();
  add->add_option("--owner", options->owner, tr("Account that owns its songs (default: the first admin)"))
      ->type_name(tr("NAME"));
  add->add_option("--exclude", options->exclude, tr("Leave out paths that match; may be repeated"))
      ->type_name(tr("PATTERN"))
      ->take_all()
      ->expected(1)
      ->allow_extra_args(false);
  add->add_flag("--guess", options->guess, tr("Take missing names from the paths (default)"));
  add->add_flag("--no-guess", options->no_guess, tr("Refuse files without a title or artist"))
      ->excludes("--guess");
  add->add_option("--encoding", options->encoding, tr("Encoding of legacy tags (default: detect)"))
      ->type_name(tr("NAME"));
  add->add_option("--id", options->id, tr("Continue this folder, which was restored or moved to PATH"))
      ->type_name("ID");
  scan_flags(add);

  command("list", tr("List this node's folders, and those that can be restored"), run_folder_list);

  auto* status =
      command("status", tr("Show the scan, the backup and what could be restored"), run_folder_status);
  selector(status);
  status->add_flag("--files", options->files, tr("List every file"));

  auto* scan = command("scan", tr("Look for changes now"), run_folder_scan);
  selector(scan);
  scan->add_flag("--full", options->full, tr("Read unchanged files too"));
  scan_flags(scan);

  auto* remove = command("remove", tr("Stop reading a folder; its files and songs stay"), run_folder_remove);
  selector(remove)->required();
  remove->add_flag("--forget", options->forget,
                   tr("Also delete its file list and move its backup to the trash"));

  auto* restore = command("restore", tr("Write a folder's files back; overwrites nothing"), run_restore_with);
  selector(restore);
  restore->add_option("--to", options->restore.to, tr("Where to write (default: the original path)"))
      ->type_name(tr("FOLDER"));
  restore->add_flag("--skip-deleted", options->restore.skip_deleted,
                    tr("Leave out files that were deleted from the folder"));
  restore->add_flag("--other-rips", options->restore.other_rips,
                    tr("Write another rip of the song if the original file is not stored"));
  dry_run(restore);

  auto* prune =
      command("prune", tr("Move backups of deleted files to the trash, and remove songs that have no copy"),
              run_folder_prune);
  selector(prune);
  prune->add_flag("--all", options->all, tr("Also remove the songs that have a copy"));
  dry_run(prune);
  for (CLI::App* added : commands) line.add_node_options(*added);
}

}  // namespace kadenza::interface
