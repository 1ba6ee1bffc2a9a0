// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/trash/trash_view.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/i18n.hpp"
#include "interface/id_prefix.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

std::string trash_cause_label(const std::string& cause) {
  if (cause == "removed") return tr("Song removed");
  if (cause == "replaced") return tr("Audio replaced");
  if (cause == "alternate_removed") return tr("Alternate removed");
  if (cause == "overwritten") return tr("Overwritten");
  if (cause == "pruned") return tr("Pruned");
  if (cause == "forgotten") return tr("Folder forgotten");
  if (cause == "unlisted") return tr("Unlisted");
  return cause;
}

std::string releaser_of(const boost::json::value& entry) {
  const auto user = text_of(entry, "released_by"), node = text_of(entry, "released_on");
  if (node.empty()) return user.empty() ? "–" : user;
  return user + "@" + node;
}

std::string files_and_size(std::uint64_t files, std::uint64_t bytes) {
  return fmt::format(fmt::runtime(trn("{} file ({})", "{} files ({})", files)), files,
                     format_bytes(static_cast<double>(bytes)));
}

}  // namespace

std::string trash_entry_name(const boost::json::value& entry) {
  if (auto path = text_of(entry, "path"); !path.empty()) return path;
  const auto* song = entry.is_object() ? entry.get_object().if_contains("song") : nullptr;
  return song != nullptr ? text_of(*song, "artist") + " - " + text_of(*song, "title")
                         : text_of(entry, "hash");
}

std::map<std::string, const boost::json::value*> trash_files_of(const boost::json::array& entries) {
  std::map<std::string, const boost::json::value*> files;
  for (const auto& entry : entries) {
    auto& best = files[text_of(entry, "hash")];
    if (best == nullptr || !text_of(entry, "path").empty()) best = &entry;
  }
  return files;
}

void print_trash_entries(Console& console, const boost::json::array& entries, std::size_t id_length) {
  Table table({false, false, false, false, false, false});
  table.add({{"ID"}, {tr("CAUSE")}, {tr("BY")}, {tr("SIZE")}, {tr("KEPT UNTIL")}, {tr("FILE")}});
  for (const auto& entry : entries) {
    const auto size = core::json_number(entry, "size");
    const auto day = text_of(entry, "expires").substr(0, 10);
    table.add({{text_of(entry, "id").substr(0, id_length)},
               {trash_cause_label(text_of(entry, "cause"))},
               {releaser_of(entry)},
               {format_bytes(static_cast<double>(size))},
               {day.empty() ? tr("no limit") : day},
               {trash_entry_name(entry)}});
  }
  table.print(console, 0);
  const auto files = trash_files_of(entries);
  std::uint64_t bytes = 0;
  for (const auto& [hash, entry] : files) bytes += core::json_number(*entry, "size");
  console.out << trf("Total: {}.", files_and_size(files.size(), bytes)) << '\n';
}

void print_trash(Console& console, const boost::json::value& trash) {
  const auto& entries = list_of(trash, "items");
  if (entries.empty()) {
    console.out << tr("The trash is empty.") << '\n';
  } else {
    print_trash_entries(console, entries, unique_prefix_length(entries, "id"));
  }
  std::set<std::string> folders;
  for (const auto& entry : entries) {
    const auto folder = text_of(entry, "folder");
    if (folder.empty() || !folders.insert(folder).second) continue;
    console.out
        << trf("To restore all files from the folder of {}: kadenza trash restore --folder {} --to FOLDER",
               trash_entry_name(entry), folder)
        << '\n';
  }
  if (const auto* paused = trash.as_object().if_contains("paused"))
    console.out << printable(translated(core::message_in(*paused))) << '\n';
}

void print_emptied(Console& console, const boost::json::value& emptied, const boost::json::array& entries) {
  console.out << trf("Deleted: {}.",
                     files_and_size(core::json_number(emptied, "files"), core::json_number(emptied, "bytes")))
              << '\n';
  print_skipped(console, emptied, entries);
}

void print_skipped(Console& console, const boost::json::value& emptied, const boost::json::array& entries) {
  std::map<std::string, std::string> names;
  for (const auto& entry : entries) names[text_of(entry, "id")] = trash_entry_name(entry);
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& skipped : list_of(emptied, "skipped"))
    by_reason[printable(translated(core::message_in(skipped)))].push_back(text_of(skipped, "id"));
  const auto id_length = unique_prefix_length(entries, "id");
  for (const auto& [reason, ids] : by_reason) {
    console.out << trf("Skipped: {}", reason) << '\n';
    for (const auto& id : ids) console.out << "  " << id.substr(0, id_length) << "  " << names[id] << '\n';
  }
}

}  // namespace kadenza::interface
