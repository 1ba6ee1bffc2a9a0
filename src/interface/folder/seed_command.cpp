// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/seed_command.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fcntl.h>

#include "core/json_getters.hpp"
#include "core/unique_fd.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"
#include "middleware/user_folders.hpp"
#include "rules/ingest/file_roles.hpp"

namespace kadenza::interface {
namespace {

/// One run of the command.
class Seeding {
 public:
  Seeding(std::filesystem::path data, Console& console) : data_(std::move(data)), progress_(console, 0, 0) {}

  core::Result<boost::json::value> run(const std::filesystem::path& root) {
    KADENZA_TRY(const auto wanted, ask_node(data_, "seed.wanted", {}));
    for (const auto& size : list_of(wanted, "sizes")) sizes_.insert(core::json_number(size));
    for (directories_ = {root}; !directories_.empty();) {
      const auto directory = std::move(directories_.back());
      directories_.pop_back();
      list(directory);
    }
    // Covers before the songs that need them.
    std::ranges::stable_partition(files_, [](const auto& file) {
      return rules::ingest::role_of(file.second) == rules::ingest::FileRole::kPicture;
    });
    for (const auto& [size, path] : files_) {
      KADENZA_TRY_VOID(offer(path, size));
      progress_.moved(static_cast<std::int64_t>(size));
    }
    KADENZA_TRY(auto report, ask_node(data_, "seed.wanted", {}));
    auto& members = report.as_object();
    members.erase("sizes");
    members["files_taken"] = files_taken_;
    members["bytes_taken"] = bytes_taken_;
    members["failed"] = failed_;
    return report;
  }

 private:
  /// Only files of a wanted size are read. Links to directories are not followed, since they may form a loop.
  void list(const std::filesystem::path& directory) {
    std::error_code error, gone;
    for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
         at.increment(error)) {
      if (at->is_directory(gone) && !at->is_symlink(gone) && at->path().filename() != "lost+found")
        directories_.push_back(at->path());
      const auto size = at->file_size(gone);
      if (gone || !sizes_.contains(size)) continue;
      files_.emplace_back(size, at->path().string());
      progress_.set_total(bytes_ += size);
    }
    if (error) note_failure(directory, error.message());
  }

  /// Fails only if the other files would fail too.
  core::Result<void> offer(const std::string& path, std::uint64_t size) {
    const core::UniqueFd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (!file) {
      note_failure(path, std::generic_category().message(errno));
      return {};
    }
    const auto answer = pass_to_node(data_, "seed.file", file.get());
    if (!answer) {
      if (answer.error().code == core::Errc::kNoSpace) {
        return core::fail(
            core::Errc::kNoSpace,
            trf("Files taken until this node was full: {} ({}). Free some space or raise --capacity, "
                "and run this again. The node says: {}",
                files_taken_, format_bytes(static_cast<double>(bytes_taken_)), describe(answer.error())));
      }
      if (!ask_node(data_, "members", {})) return std::unexpected(answer.error());
      note_failure(path, describe(answer.error()));
    } else if (core::json_flag(*answer, "taken")) {
      ++files_taken_;
      bytes_taken_ += size;
    }
    return {};
  }

  void note_failure(const std::string& path, const std::string& reason) {
    ++failed_;
    progress_.say(printable(valid_utf8(path) + ": " + reason));
  }

  const std::filesystem::path data_;
  Progress progress_;
  std::set<std::uint64_t> sizes_;
  std::vector<std::filesystem::path> directories_;
  std::vector<std::pair<std::uint64_t, std::string>> files_;
  std::uint64_t bytes_ = 0, files_taken_ = 0, bytes_taken_ = 0, failed_ = 0;
};

void print_seeded(Console& console, const boost::json::value& report) {
  const auto count = [&report](const char* name) { return core::json_number(report, name); };
  const auto size = [&count](const char* name) { return format_bytes(static_cast<double>(count(name))); };
  console.out << trf("Files taken: {} ({}). Left to copy from other nodes: {} ({}).", count("files_taken"),
                     size("bytes_taken"), count("files_left"), size("bytes_left"))
              << '\n';
  if (count("files_taken") == 0 && count("failed") == 0)
    console.out << tr("This node needs none of these files. If their owner's node is still scanning them, "
                      "run this again afterwards.")
                << '\n';
  if (count("files_left") > 0)
    console.out << tr("The rest is not on this disk with the same bytes. If its owner has paused the backup, "
                      "it follows after “kadenza uplink resume” there.")
                << '\n';
}

ExitCode run_seed(const CommandLine& line, const std::string& path, Console& console) {
  const std::filesystem::path root = middleware::expand_home(path);
  if (std::error_code ignored; !std::filesystem::is_directory(root, ignored)) {
    return misused(
        console,
        {core::Errc::kInvalidArgument,
         trf("{} is not a folder that you can read. Mount the disk, and give the folder with the copy.",
             valid_utf8(path))},
        line.client.json);
  }
  const auto report = Seeding(line.data_folder(), console).run(root);
  if (!report) return failed(console, report.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(*report) << '\n';
  } else {
    print_seeded(console, *report);
  }
  return core::json_number(*report, "failed") > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace

void add_seed_command(CommandLine& line, CLI::App& folder) {
  const auto path = std::make_shared<std::string>();
  CLI::App* seed =
      folder.add_subcommand("seed", tr("Take a friend's backup from a disk instead of downloading it"));
  seed->add_option("PATH", *path, tr("A folder with copies of the files, under any names"))->required();
  line.add_node_options(*seed);
  line.on_run(*seed, [&line, path](Console& console) { return run_seed(line, *path, console); });
}

}  // namespace kadenza::interface
