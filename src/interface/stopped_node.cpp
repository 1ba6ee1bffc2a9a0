// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/stopped_node.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <future>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include "core/clock.hpp"
#include "core/message_ids.hpp"
#include "core/message_json.hpp"
#include "core/plausible_time.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

constexpr const char* kStartErrorFile = "last-start-error";
constexpr std::uintmax_t kStartBytesMin = 1 << 20;
constexpr std::chrono::seconds kAudioDiskTimeout{5};

std::optional<core::Message> audio_problem(const std::filesystem::path& data) {
  std::error_code error;
  const auto link = data / "blobs";
  const auto audio = read_symlink(link, error);
  if (error) return std::nullopt;
  std::packaged_task<bool()> look(
      [link] { return ::access((link / "objects").c_str(), F_OK) == 0 || errno == EACCES; });
  auto present = look.get_future();
  std::thread(std::move(look)).detach();  // a hung mount may never answer
  if (present.wait_for(kAudioDiskTimeout) == std::future_status::timeout) {
    return core::message("audio_folder_hung",
                         "The audio folder {} does not respond. Check the NAS or the cable.", audio.string());
  }
  if (present.get()) return std::nullopt;
  return core::message("audio_folder_missing",
                       "The audio folder {} is empty or missing. Check that its disk is "
                       "mounted. To start without that audio, delete the link {}.",
                       audio.string(), link.string());
}

std::optional<core::Message> data_disk_problem(const std::filesystem::path& data) {
  if (::access(data.c_str(), W_OK) != 0 && errno == EROFS) {
    return core::message("data_disk_read_only",
                         "The data folder {} is read-only. Check its disk, and mount it read-write.",
                         data.string());
  }
  std::error_code error;
  const auto space = std::filesystem::space(data, error);
  if (error || space.available >= kStartBytesMin) return std::nullopt;
  return core::message("data_disk_full", "The disk of the data folder {} is full. Free some space.",
                       data.string());
}

/// Older releases let root run the service's node, which left files that the service cannot read.
std::optional<core::Message> ownership_problem(const std::filesystem::path& data) {
  if (!is_service_folder(data)) return std::nullopt;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(data, error); !error && entry != end(entry);
       entry.increment(error)) {
    struct stat status {};
    if (::lstat(entry->path().c_str(), &status) != 0 || status.st_uid != 0 || !S_ISREG(status.st_mode))
      continue;
    return core::message("data_owned_by_root", "{} belongs to root. Run “sudo chown -R kadenza: {}”.",
                         entry->path().string(), data.string());
  }
  return std::nullopt;
}

std::optional<core::Message> last_start_error(const std::filesystem::path& data) {
  std::string line;
  std::getline(std::ifstream(data / kStartErrorFile), line);
  boost::system::error_code malformed;
  const auto recorded = boost::json::parse(line, malformed);
  if (malformed) return std::nullopt;
  return core::message_in(recorded);
}

}  // namespace

bool is_service_folder(const std::filesystem::path& data) {
  std::error_code unknown;
  const auto own = std::filesystem::path(kServiceHome) / "node";
  // The package's unit, or that of the tarball's installer.
  return ((data / "").lexically_normal() == own / "" || equivalent(data, own, unknown)) &&
         (std::filesystem::exists("/lib/systemd/system/kadenza.service", unknown) ||
          std::filesystem::exists("/etc/systemd/system/kadenza.service", unknown)) &&
         std::filesystem::exists("/run/systemd/system", unknown);
}

std::string service_advice(const std::filesystem::path& data) {
  std::error_code unknown;
  const auto own = std::filesystem::path(kServiceHome) / "node";
  const bool unused_default = data.native().ends_with("/.local/share/kadenza") && !exists(data, unknown);
  if (!is_service_folder(unused_default ? own : data)) return {};
  if (::access(kServiceHome, X_OK) != 0)
    return tr("Kadenza is installed as a service. Run this command with sudo.");
  if (!exists(own / "membership", unknown) && !std::filesystem::exists("/etc/kadenza/configured", unknown))
    return tr("The kadenza service is not set up. Run “sudo kadenza-setup”.");
  return tr(
      "The kadenza service is not running. Start it with “sudo systemctl start kadenza”; “sudo journalctl -u "
      "kadenza” shows its log.");
}

void record_start(const std::filesystem::path& data, const core::Result<void>& started) {
  std::error_code ignored;
  if (started) {
    remove(data / kStartErrorFile, ignored);
  } else if (!started.error().detail.is(core::message_ids::kStorageFolderLocked)) {  // the folder's node runs
    std::ofstream(data / kStartErrorFile) << core::with_message({}, started.error().detail) << '\n';
  }
}

std::vector<core::Message> start_problems(const std::filesystem::path& data) {
  std::vector<core::Message> problems;
  std::error_code unknown;
  if (!exists(symlink_status(data / "blobs", unknown)) && !exists(data / "library.db", unknown))
    return problems;
  for (auto problem : {data_disk_problem(data), ownership_problem(data), audio_problem(data)}) {
    if (problem) problems.push_back(std::move(*problem));
  }
  if (!core::is_plausible(core::SystemClock().wall_now()))
    problems.push_back(core::message("clock_not_set", "This machine's clock is not set. Enable NTP."));
  const auto last = last_start_error(data);
  if (last && !std::ranges::contains(problems, *last))
    problems.push_back(core::message("last_start_failed", "The last start failed: {}", *last));
  return problems;
}

}  // namespace kadenza::interface
