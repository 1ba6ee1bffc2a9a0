// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/restore/restore_state.hpp"

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/replace_file.hpp"

namespace kadenza::services::folders {
namespace {

constexpr std::string_view kRestoresFile = "restores.json";
/// The command reports after each large file, so a longer silence means that it may have ended.
constexpr auto kEstimateLifetime = std::chrono::minutes(15);

}  // namespace

bool has_restores(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::exists(directory / kSuccessorMarker, ignored) ||
         !load_restores(directory).value_or(RestoresById()).empty();
}

core::Result<RestoresById> load_restores(const std::filesystem::path& directory) {
  const auto file = directory / kRestoresFile;
  RestoresById restores;
  std::error_code error;
  if (!std::filesystem::exists(file, error) && !error) return restores;
  std::ifstream input(file);
  const auto saved = boost::json::parse(std::string(std::istreambuf_iterator<char>(input), {}), error);
  if (error) {
    return core::fail(core::Errc::kCorrupted,
                      core::message("folder_restores_corrupt",
                                    "{} cannot be read. Delete it. If a restore was unfinished, run it "
                                    "again without --skip-deleted.",
                                    file.string()));
  }
  for (const auto& entry : core::json_items(saved, "restores")) {
    const auto* phase = std::ranges::find(Restore::kPhaseNames, core::json_text(entry, "phase"));
    if (phase == Restore::kPhaseNames.end()) continue;
    const auto* origin = std::ranges::find(Restore::kOriginNames, core::json_text(entry, "origin"));
    restores[core::json_text(entry, "id")] = {
        .phase = static_cast<Restore::Phase>(phase - Restore::kPhaseNames.begin()),
        .path = core::json_text(entry, "path"),
        .advanced = core::WallTime(std::chrono::milliseconds(core::json_number(entry, "advanced_ms"))),
        .bytes_left = core::json_number(entry, "bytes_left"),
        .unwritten = core::json_number(entry, "unwritten"),
        .origin = origin == Restore::kOriginNames.end()
                      ? Restore::Origin::kNewDisk
                      : static_cast<Restore::Origin>(origin - Restore::kOriginNames.begin()),
        .conflicts = core::json_number(entry, "conflicts"),
        .offline = core::json_text(entry, "offline")};
  }
  return restores;
}

core::Result<void> save_restores(const std::filesystem::path& directory, const RestoresById& restores) {
  boost::json::array entries;
  for (const auto& [id, restore] : restores) {
    entries.push_back({{"id", id},
                       {"phase", Restore::kPhaseNames[static_cast<std::size_t>(restore.phase)]},
                       {"path", restore.path},
                       {"advanced_ms", restore.advanced.time_since_epoch().count()},
                       {"bytes_left", restore.bytes_left},
                       {"unwritten", restore.unwritten},
                       {"origin", Restore::kOriginNames[static_cast<std::size_t>(restore.origin)]},
                       {"conflicts", restore.conflicts},
                       {"offline", restore.offline}});
  }
  const boost::json::object saved{{"version", 1}, {"restores", std::move(entries)}};
  std::error_code reported_below;
  std::filesystem::create_directory(directory, reported_below);
  return core::replace_file(directory / kRestoresFile, boost::json::serialize(saved) + '\n', 0600);
}

core::Message describe_restore(const std::string& id, const Restore& restore, core::WallTime now) {
  if (restore.phase == Restore::Phase::kInherited) {
    return core::message("folder_restore_inherited",
                         "The replaced machine read this folder, and this one has no copy yet. Run “kadenza "
                         "folder restore {}”. To store its files in the data folder instead, add --cancel.",
                         id);
  }
  if (!restore.offline.empty()) {
    return core::message(
        "folder_restore_nodes_offline",
        "The restore may be incomplete, because {} may have newer files. When all nodes are "
        "online, run “kadenza folder restore {}”, or add --cancel to take the folder as it is. "
        "Until then, changes to its files are not backed up.",
        restore.offline, id);
  }
  if (restore.unwritten > 0) {
    return core::message(
        "folder_restore_unwritten",
        "The restore is incomplete. Files that the folder lacks: {}. Run “kadenza folder "
        "restore {}”, or add --cancel to take the folder as it is. Until then, changes to its "
        "files are not backed up.",
        restore.unwritten, id);
  }
  const auto megabytes = (restore.bytes_left + 999'999) / 1'000'000;
  if (restore.seconds_left == 0 || now - restore.advanced > kEstimateLifetime) {
    return core::message("folder_restore_unfinished",
                         "A restore has {} MB left. If its command has ended, run it again, or give the "
                         "rest up with “kadenza folder restore {} --cancel”.",
                         megabytes, id);
  }
  const auto minutes = (restore.seconds_left + 59) / 60;
  return core::message("folder_restore_running",
                       "A restore has {} MB left, about {} h {} min. If its command has ended, run it again.",
                       megabytes, minutes / 60, minutes % 60);
}

}  // namespace kadenza::services::folders
