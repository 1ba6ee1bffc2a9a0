// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/give_up_commands.hpp"

#include <expected>
#include <ostream>
#include <utility>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/preview_view.hpp"
#include "interface/progress.hpp"
#include "interface/secret_input.hpp"

namespace kadenza::interface {
namespace {

using NodeAnswer = core::Result<boost::json::value>;

std::unexpected<core::Error> not_confirmed() {
  return core::fail(core::Errc::kConflict, tr("Nothing was deleted. Confirm at a terminal, or add --yes."));
}

const boost::json::value& preview_in(const boost::json::value& answer) {
  return core::json_member(answer, "preview");
}

NodeAnswer ask_for_preview(const CommandLine& line, const char* command, boost::json::object params) {
  params["command"] = command;
  return ask_node(line.data_folder(), "folder.preview", std::move(params));
}

/// For a command that has not shown it with a question.
void print_unseen_preview(const CommandLine& line, const FolderOptions& options,
                          const boost::json::value& answer, Console& console) {
  if (!asks_first(line, options)) print_preview(preview_in(answer), console.out, options.restore.dry_run);
}

void print_songs_in_use(const boost::json::value& pruned, std::ostream& out) {
  for (const auto& song : list_of(pruned, "in_use")) {
    out << trf("In use: {} – {} (stars: {}, playlist entries: {})", text_of(song, "artist"),
               text_of(song, "title"), core::json_number(song, "stars"),
               core::json_number(song, "playlist_entries"))
        << '\n';
  }
}

/// Runs `folder.prune` with these parameters, and at a terminal only as it was shown.
NodeAnswer confirm_and_prune(const CommandLine& line, const FolderOptions& options,
                             boost::json::object params, Console& console) {
  params["dry_run"] = options.restore.dry_run;
  // A node that has not been restarted since an upgrade may ignore the path, but then has no previews either.
  if (params.contains("path_base32") && !asks_first(line, options)) {
    if (auto planned = ask_for_preview(line, "prune", params); !planned) return planned;
  }
  if (asks_first(line, options)) {
    KADENZA_TRY(auto planned, ask_for_preview(line, "prune", params));
    print_preview(preview_in(planned), console.err);
    print_songs_in_use(planned, console.err);
    const bool loses_recordings = files_with(preview_in(planned), core::Loss::kLastCopy) > 0;
    if ((loses_recordings || !list_of(planned, "in_use").empty()) &&
        !confirms(console, loses_recordings ? tr("Give up the recordings that exist nowhere else? [y/N] ")
                                            : tr("Remove these songs too? [y/N] ")))
      return not_confirmed();
    params["shown"] = text_of(preview_in(planned), "token");
  }
  return ask_node(line.data_folder(), "folder.prune", std::move(params));
}

/// Says what the attic has of a folder whose node has left, and asks at a terminal. Returns its `files` and
/// `bytes`.
NodeAnswer confirm_purge(const CommandLine& line, const FolderOptions& options, const std::string& id,
                         Console& console) {
  auto attic =
      ask_node(line.data_folder(), "attic.purge", {{"folder", id}, {"if_node_left", true}, {"dry_run", true}})
          .value_or(nullptr);
  if (core::json_number(attic, "files") == 0) return attic;
  console.err << trf("Deleted files and earlier versions that this node still keeps for that folder: {} "
                     "({}). They may be last copies, and --songs deletes them at once.",
                     core::json_number(attic, "files"),
                     format_bytes(static_cast<double>(core::json_number(attic, "bytes"))))
              << '\n';
  if (asks_first(line, options) && !confirms(console, tr("Delete them for good? [y/N] ")))
    return not_confirmed();
  return attic;
}

/// The songs go first: once the folder is forgotten, `folder list` no longer shows the id for a retry.
NodeAnswer forget_with_songs(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto id = folder_selector(options.folder);
  KADENZA_TRY(const auto attic, confirm_purge(line, options, id, console));
  KADENZA_TRY(auto pruned, confirm_and_prune(line, options, {{"folder", id}, {"songs", true}}, console));
  if (core::json_number(attic, "files") > 0) pruned.as_object()["attic"] = attic;
  if (options.restore.dry_run) return pruned;
  auto forgotten = ask_node(line.data_folder(), "folder.remove", {{"folder", id}, {"forget", true}});
  if (!forgotten && forgotten.error().code != core::Errc::kNotFound) return forgotten;
  auto purged = ask_node(line.data_folder(), "attic.purge", {{"folder", id}, {"if_node_left", true}});
  // A standalone node does not know the method.
  if (!purged && purged.error().code != core::Errc::kNotFound) return purged;
  return pruned;
}

/// Returns the plan, if there is one.
NodeAnswer confirm_forgetting(const CommandLine& line, const FolderOptions& options, Console& console) {
  if (!options.forget) return boost::json::value();
  auto planned = ask_for_preview(line, "forget", {{"folder", folder_selector(options.folder)}});
  // With --songs, it may be forgotten already. A script gets the command's own error.
  if (!planned && (options.songs || (!asks_first(line, options) && !options.restore.dry_run)))
    return boost::json::value();
  if (!planned || !asks_first(line, options)) return planned;
  if (!options.songs) print_preview(preview_in(*planned), console.err);
  if (core::json_flag(*planned, "other_member"))
    console.err << tr("This folder belongs to another member of the cluster, whose owner will be told.")
                << '\n';
  const auto question =
      trf("This gives up the backup of {} on {}, which may be its only copy if that disk or machine "
          "is gone. Forget it? [y/N] ",
          text_of(*planned, "path"), text_of(*planned, "node"));
  if (!confirms(console, question)) return not_confirmed();
  return planned;
}

NodeAnswer confirm_and_accept(const CommandLine& line, const FolderOptions& options, Console& console) {
  KADENZA_TRY(const auto place, find_place(line, options.folder));
  auto params = place.params();
  if (options.restore.dry_run) return ask_for_preview(line, "accept", params);
  if (asks_first(line, options)) {
    KADENZA_TRY(const auto planned, ask_for_preview(line, "accept", params));
    const auto& preview = preview_in(planned);
    print_preview(preview, console.err);
    const bool has_changed = files_with(preview, core::Loss::kLastCopy) +
                                 files_with(preview, core::Loss::kEarlierAudio) +
                                 files_with(preview, core::Loss::kNone) >
                             0;
    const bool has_damaged = files_with(preview, core::Loss::kDamaged) > 0;
    const bool changed =
        has_changed && confirms(console, tr("Give up the earlier versions of the changed files? [y/N] "));
    const bool damaged =
        has_damaged &&
        confirms(console, tr("Keep the damaged files, and give up their good versions? [y/N] "));
    if ((has_changed || has_damaged) && !changed && !damaged) return not_confirmed();
    params["changed"] = changed;
    params["damaged"] = damaged;
    params["shown"] = text_of(preview, "token");
  }
  return ask_node(line.data_folder(), "folder.accept", std::move(params));
}

ExitCode show_dry_run(const CommandLine& line, Console& console, const NodeAnswer& planned) {
  return show_folder_answer(line, console, planned, [&](const boost::json::value& plan) {
    print_preview(preview_in(plan), console.out, true);
    print_warnings(plan, console.err);
    console.out << tr("This was a dry run. Nothing was changed.") << '\n';
  });
}

void print_erased(const boost::json::value& answer, std::ostream& out) {
  const auto count = core::json_number(answer, "erased");
  const auto size = format_bytes(static_cast<double>(core::json_number(answer, "bytes")));
  out << (core::json_flag(answer, "dry_run") || !core::json_flag(answer, "complete")
              ? trf("Files and versions to erase from the backup: {} ({}).", count, size)
              : trf("Files and versions erased from the backup: {} ({}). The path is now excluded; nothing "
                    "in the folder was changed.",
                    count, size))
      << '\n';
  for (const auto& holder : list_of(answer, "still_held"))
    out << printable(translated(core::message_in(holder))) << '\n';
  print_warnings(answer, out);
}

core::Result<boost::json::value> erase_place(const CommandLine& line, const FolderOptions& options,
                                             Console& console) {
  KADENZA_TRY(const auto place, find_place(line, options.folder));
  auto confirmed = place.params();
  if (options.restore.dry_run || !options.confirmed) {
    auto params = place.params();
    params["dry_run"] = true;
    auto planned = ask_node(line.data_folder(), "folder.erase", std::move(params));
    if (!planned || options.restore.dry_run) return planned;
    print_preview(preview_in(*planned), console.err);
    print_erased(*planned, console.err);
    confirmed["shown"] = core::json_text(preview_in(*planned), "token");
    if (!confirms(console, tr("Delete these files from every node? This cannot be undone. [y/N] ")))
      return not_confirmed();
  }
  return ask_node(line.data_folder(), "folder.erase", std::move(confirmed));
}

}  // namespace

ExitCode run_folder_prune(const CommandLine& line, const FolderOptions& options, Console& console) {
  boost::json::object params{{"folder", folder_selector(options.folder)}};
  if (const auto place = find_place(line, options.folder); place && !place->path.empty())
    params = place->params();
  params["all"] = options.all;
  const auto answer = confirm_and_prune(line, options, std::move(params), console);
  return show_folder_answer(line, console, answer, [&](const boost::json::value& pruned) {
    print_unseen_preview(line, options, pruned, console);
    print_songs_in_use(pruned, console.out);
    for (const auto& song : list_of(pruned, "songs"))
      console.out << text_of(song, "artist") << " – " << text_of(song, "title") << '\n';
    const auto removed = core::json_number(pruned, "removed"), kept = core::json_number(pruned, "kept");
    console.out << (options.restore.dry_run ? trf("Songs to remove: {}.", removed)
                                            : trf("Songs removed: {}.", removed))
                << '\n';
    if (const auto released = core::json_number(pruned, "released"); released > 0) {
      console.out << (options.restore.dry_run ? trf("Files to move to the trash: {}.", released)
                                              : trf("Files moved to the trash: {}.", released))
                  << '\n';
    }
    if (kept > 0)
      console.out << trf("Songs of deleted files that may have another copy: {}. They stay in the backup; "
                         "--all --dry-run lists them.",
                         kept)
                  << '\n';
    print_warnings(pruned, console.err);
  });
}

ExitCode run_folder_remove(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto planned = confirm_forgetting(line, options, console);
  if (!planned) return failed(console, planned.error(), line.client.json);
  if (options.restore.dry_run)
    return show_dry_run(line, console, options.songs ? forget_with_songs(line, options, console) : planned);
  if (options.songs) {
    return show_folder_answer(line, console, forget_with_songs(line, options, console),
                              [&](const boost::json::value& pruned) {
                                print_unseen_preview(line, options, pruned, console);
                                console.out << trf("The folder is forgotten. Songs moved to the trash: {}. "
                                                   "Their space is freed after 30 days.",
                                                   core::json_number(pruned, "removed"))
                                            << '\n';
                                print_warnings(pruned, console.err);
                              });
  }
  auto answer = ask_node(line.data_folder(), "folder.remove",
                         {{"folder", folder_selector(options.folder)}, {"forget", options.forget}});
  if (answer && planned->is_object()) answer->as_object()["preview"] = preview_in(*planned);
  return show_folder_answer(line, console, answer, [&](const boost::json::value& folder) {
    print_unseen_preview(line, options, folder, console);
    if (const auto node = text_of(folder, "returned_to"); !node.empty()) {
      console.out << trf(
          "This node has given up its files. The folder stays with the node {}, with the files that only "
          "that one had.",
          node);
    } else if (options.forget) {
      console.out << trf(
          "{} is forgotten; its files and songs were not changed. “kadenza trash list” shows what is left of "
          "its backup.",
          text_of(folder, "path"));
      if (core::json_flag(folder, "node_left"))
        console.out << '\n'
                    << trf("To move the songs that only it had to the trash, run “kadenza folder remove {} "
                           "--forget --songs”.",
                           text_of(folder, "id"));
    } else {
      console.out << trf(
          "The node no longer reads {}; its files were not changed. If another node has taken it over, you "
          "are done. Otherwise, songs without another copy are missing until you add it again, or remove "
          "them with “kadenza folder prune {}”.",
          text_of(folder, "path"), text_of(folder, "id"));
    }
    console.out << '\n';
  });
}

ExitCode run_folder_accept(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto answer = confirm_and_accept(line, options, console);
  if (options.restore.dry_run) return show_dry_run(line, console, answer);
  return show_folder_answer(line, console, answer, [&](const boost::json::value& done) {
    print_unseen_preview(line, options, done, console);
    console.out << trf("Changes accepted: {}.", core::json_number(done, "accepted")) << '\n';
    if (const auto left = core::json_number(done, "damaged_left"); left > 0)
      console.out << trf("Damaged files that were not accepted: {}. “kadenza folder repair” writes their "
                         "good versions back. To keep one as it is, accept that file.",
                         left)
                  << '\n';
    print_warnings(done, console.err);
  });
}

ExitCode run_drop_old_tags(const CommandLine& line, const FolderOptions& options, Console& console) {
  NodeAnswer planned;
  if (!options.keep_old_tags)
    planned = ask_for_preview(line, "drop_old_tags", {{"folder", folder_selector(options.folder)}});
  if (options.restore.dry_run) return show_dry_run(line, console, planned);
  if (planned && !line.client.json)
    print_preview(preview_in(*planned), options.confirmed ? console.out : console.err);
  if (!options.keep_old_tags && !options.confirmed &&
      !confirms(console, tr("Delete the earlier tags and embedded covers of retagged files from the backup? "
                            "This cannot be undone. [y/N] ")))
    return failed(console, not_confirmed().error(), line.client.json);
  auto answer = ask_node(line.data_folder(), "folder.drop_old_tags",
                         {{"folder", folder_selector(options.folder)}, {"cancel", options.keep_old_tags}});
  if (answer && planned && planned->is_object()) answer->as_object()["preview"] = preview_in(*planned);
  return show_folder_answer(line, console, answer, [&](const boost::json::value&) {
    console.out
        << (options.keep_old_tags
                ? tr("The remaining old versions stay in the trash for their 30 days.")
                : tr("Each old version is deleted once its new one is verified. That includes "
                     "further retags, until none has come for one to ten minutes. See “kadenza folder "
                     "status”, or stop it with --cancel."))
        << '\n';
  });
}

ExitCode run_folder_erase(const CommandLine& line, const FolderOptions& options, Console& console) {
  const auto answer = erase_place(line, options, console);
  const auto shown = show_folder_answer(line, console, answer, [&](const boost::json::value& erased) {
    print_unseen_preview(line, options, erased, console);
    print_erased(erased, console.out);
  });
  if (!answer || core::json_flag(*answer, "complete")) return shown;
  console.err << tr("A node that is offline may still have a copy. Run this again when it is back.") << '\n';
  return ExitCode::kFailed;
}

core::Result<boost::json::value> preview_released_copies(const CommandLine& line,
                                                         const FolderOptions& options, Console& console) {
  KADENZA_TRY(const auto selected,
              ask_node(line.data_folder(), "folder.progress", {{"folder", folder_selector(options.folder)}}));
  boost::json::object previews;
  for (const auto& folder : list_of(selected, "folders")) {
    KADENZA_TRY(const auto planned,
                ask_for_preview(line, "release_copies", {{"folder", text_of(folder, "id")}}));
    if (!line.client.json) print_preview(preview_in(planned), console.out, options.restore.dry_run);
    previews[text_of(folder, "id")] = preview_in(planned);
  }
  return boost::json::value(std::move(previews));
}

}  // namespace kadenza::interface
