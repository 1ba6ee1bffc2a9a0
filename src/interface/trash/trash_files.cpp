// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/trash/trash_files.hpp"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/song.hpp"
#include "core/text.hpp"
#include "interface/export/file_names.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/node_socket.hpp"
#include "interface/song_file.hpp"
#include "interface/trash/trash_view.hpp"

namespace kadenza::interface {
namespace {

RestoreItem trash_item(const boost::json::value& entry) {
  RestoreItem item{restored_file(entry), text_of(entry, "id")};
  if (item.file.path.empty()) {
    const auto format = core::parse_audio_format(text_of(entry, "format"));
    item.file.path = fmt::format("{}.{}", portable_name(trash_entry_name(entry)),
                                 format ? core::file_extension(*format) : "audio");
  }
  return item;
}

/// The same in every run, so that a second run finds the file.
std::string versioned_path(const RestoredFile& file) {
  constexpr std::size_t kNameBytesMax = 255;
  std::filesystem::path path(file.path);
  const auto suffix = fmt::format(" [{:.8}]{}", file.hash.text(), path.extension().string());
  const auto stem = std::string(
      core::utf8_prefix(path.stem().string(), kNameBytesMax - std::min(suffix.size(), kNameBytesMax)));
  return path.replace_filename(stem + suffix).string();
}

/// Greater for a later version of a path. A file's own date says little, since a repair restores the old one.
auto version_rank(const boost::json::value* entry) {
  return std::tuple(text_of(*entry, "cause") != "overwritten", text_of(*entry, "released"),
                    core::json_number(*entry, "modified_ns"));
}

/// The last version of a path keeps its name. Entries with the same name and bytes become one file.
std::vector<RestoreItem> named_items(const boost::json::array& entries, const RestoreTarget& target) {
  std::vector<const boost::json::value*> ranked;
  for (const auto& entry : entries) ranked.push_back(&entry);
  std::ranges::stable_sort(ranked, std::greater(), version_rank);
  std::vector<RestoreItem> named;
  std::map<std::string, core::Digest> taken;
  for (const auto* entry : ranked) {
    auto item = trash_item(*entry);
    const auto other = taken.find(item.file.path);
    const bool collides = other != taken.end()
                              ? other->second != item.file.hash
                              : target.state_of(item.file) == RestoreTarget::State::kDifferent;
    if (collides) item.file.path = versioned_path(item.file);
    const auto [claim, is_new] = taken.emplace(item.file.path, item.file.hash);
    if (is_new || claim->second != item.file.hash) named.push_back(std::move(item));
  }
  return named;
}

}  // namespace

ExitCode write_trash_files(const RestoreOptions& options, const boost::json::array& entries,
                           Console& console) {
  const auto target = RestoreTarget::open(options.to, true);
  if (!target) return failed(console, target.error(), options.json);
  const auto report = restore_items(options, *target, named_items(entries, *target), console);
  if (!report) return failed(console, report.error(), options.json);
  if (options.json) {
    console.out << boost::json::serialize(*report) << '\n';
  } else {
    for (const auto& file : list_of(*report, "files")) console.out << text_of(file, "path") << '\n';
    print_restore_report(*report, console);
  }
  return core::json_number(*report, "failed") > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace kadenza::interface
