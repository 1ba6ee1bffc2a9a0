// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_command.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

#include "core/base32.hpp"
#include "core/message_json.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/folder/restore_target.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kRestoreWorkers = 4;
constexpr std::uint64_t kRestorePieceBytes = 4U << 20U;
constexpr int kRestoreAttempts = 3;

std::optional<std::vector<std::uint8_t>> base32_member(const boost::json::value& answer,
                                                       std::string_view name) {
  const auto* member = answer.as_object().if_contains(name);
  if (member == nullptr || !member->is_string()) return std::nullopt;
  std::vector<std::uint8_t> bytes(member->get_string().size() * 5 / 8);
  if (!core::base32_decode(member->get_string(), bytes)) return std::nullopt;
  return bytes;
}

/// The song's current file, under the original name with its own extension.
RestoreItem other_rip_item(RestoreItem item, const boost::json::value& rip) {
  item.file = {std::filesystem::path(item.file.path).replace_extension(text_of(rip, "extension")).string(),
               number_at(rip, "/size"), core::Digest::parse(text_of(rip, "hash")).value_or(core::Digest()),
               0};
  return item;
}

class FileRestore {
 public:
  FileRestore(const RestoreOptions& options, const RestoreTarget& target, Console& console)
      : options_(options), target_(target), console_(console) {}

  core::Result<void> restore_folder(const std::string& id, std::uint64_t bytes) {
    progress_.emplace(console_, bytes, 0);
    std::string cursor;
    do {
      KADENZA_TRY(const auto page,
                  ask_node(options_.data, "folder.backup", {{"folder", id}, {"cursor", cursor}}));
      const auto& files = list_of(page, "files");
      in_parallel(files.size(), [&](std::size_t index) { restore(files[index]); });
      if (fatal_) return std::unexpected(*fatal_);
      cursor = text_of(page, "next");
    } while (!cursor.empty());
    progress_.reset();
    return {};
  }

  /// Returns the files that the target has afterwards.
  core::Result<boost::json::array> restore_each(const std::vector<RestoreItem>& items) {
    std::uint64_t bytes = 0;
    for (const auto& item : items) bytes += item.file.size;
    progress_.emplace(console_, bytes, 0);
    boost::json::array files;
    in_parallel(items.size(), [&](std::size_t index) {
      const auto& item = items[index];
      if (const auto done = restore_file(item, nullptr); !done) return note_problem(item, done.error());
      const std::scoped_lock lock(mutex_);
      files.push_back(
          {{"id", item.song}, {"hash", item.file.hash.text()}, {"path", valid_utf8(item.file.path)}});
    });
    progress_.reset();
    if (fatal_) return std::unexpected(*fatal_);
    return files;
  }

  boost::json::object report() const {
    return {{"restored", restored_},      {"bytes", bytes_},
            {"present", present_},        {"other_rips", other_rips_},
            {"failed", problems_.size()}, {"problems", problems_}};
  }

 private:
  void in_parallel(std::size_t count, const std::function<void(std::size_t)>& work) {
    std::atomic<std::size_t> next = 0;
    std::vector<std::jthread> workers;
    workers.reserve(kRestoreWorkers);
    for (std::size_t worker = 0; worker < kRestoreWorkers; ++worker) {
      workers.emplace_back([&] {
        for (auto index = next++; index < count && !stopped_; index = next++) work(index);
      });
    }
  }

  void restore(const boost::json::value& entry) {
    if (options_.skip_deleted && flag_at(entry, "/deleted")) return;
    const RestoreItem item{restored_file(entry), text_of(entry, "song")};
    auto done = restore_file(item, entry.as_object().if_contains("unavailable"));
    const auto* rip = entry.as_object().if_contains("other_rip");
    if (!done && done.error().code == core::Errc::kNotFound && rip != nullptr) {
      if (options_.other_rips) {
        done = restore_file(other_rip_item(item, *rip), nullptr);
        const std::scoped_lock lock(mutex_);
        other_rips_ += done ? 1 : 0;
      } else {
        done = core::fail(core::Errc::kNotFound,
                          tr("Only another rip of this song is stored. --other-rips writes that one."));
      }
    }
    if (!done) note_problem(item, done.error());
  }

  void note_problem(const RestoreItem& item, const core::Error& error) {
    const std::scoped_lock lock(mutex_);
    auto problem = error_json(error);
    problem["path"] = valid_utf8(item.file.path);
    problems_.emplace_back(std::move(problem));
    if (!options_.json) progress_->say(printable(item.file.path + ": " + describe(error)));
    if (error.code == core::Errc::kNoSpace) stop(error);
  }

  /// `unavailable`: the node's reason why no stored file has these bytes, or null.
  core::Result<void> restore_file(const RestoreItem& item, const boost::json::value* unavailable) {
    KADENZA_TRY(const auto state, target_.state_of(item.file));
    if (state == RestoreTarget::State::kDifferent)
      return core::fail(core::Errc::kConflict, tr("A different file has this name. It was left as it is."));
    if (state == RestoreTarget::State::kAbsent) {
      if (unavailable != nullptr) return core::fail(core::Errc::kNotFound, core::message_in(*unavailable));
      const auto source = [&](core::ByteRange range) { return read(item, range); };
      if (!options_.dry_run) KADENZA_TRY_VOID(target_.write(item.file, source));
    }
    const std::scoped_lock lock(mutex_);
    if (state == RestoreTarget::State::kSame) {
      ++present_;
      progress_->skipped(item.file.size);
    } else {
      ++restored_;
      bytes_ += item.file.size;
    }
    return {};
  }

  core::Result<std::vector<std::uint8_t>> read(const RestoreItem& item, core::ByteRange range) {
    const boost::json::object params{{"song", item.song},
                                     {"hash", item.file.hash.text()},
                                     {"offset", range.offset},
                                     {"length", std::min(range.length, kRestorePieceBytes)}};
    for (int attempt = 1;; ++attempt) {
      const auto answer = ask_node(options_.data, "folder.read", params);
      if (answer) {
        auto bytes = base32_member(*answer, "bytes").value_or(std::vector<std::uint8_t>());
        const std::scoped_lock lock(mutex_);
        progress_->moved(static_cast<std::int64_t>(bytes.size()));
        return bytes;
      }
      if (answer.error().code == core::Errc::kNotFound) return std::unexpected(answer.error());
      if (attempt < kRestoreAttempts) {
        std::this_thread::sleep_for(std::chrono::milliseconds(300) * attempt);
        continue;
      }
      if (const auto alive = ask_node(options_.data, "folder.progress", {}); !alive) {
        const std::scoped_lock lock(mutex_);
        stop(alive.error());
      }
      return std::unexpected(answer.error());
    }
  }

  /// With the mutex held.
  void stop(const core::Error& error) {
    fatal_ = error;
    stopped_ = true;
  }

  const RestoreOptions& options_;
  const RestoreTarget& target_;
  Console& console_;
  std::atomic<bool> stopped_ = false;
  std::mutex mutex_;  // guards all below
  std::optional<Progress> progress_;
  std::optional<core::Error> fatal_;
  std::uint64_t restored_ = 0, bytes_ = 0, present_ = 0, other_rips_ = 0;
  boost::json::array problems_;
};

}  // namespace

RestoredFile restored_file(const boost::json::value& entry) {
  const auto path = base32_member(entry, "path_base32").value_or(std::vector<std::uint8_t>());
  return {std::string(path.begin(), path.end()), number_at(entry, "/size"),
          core::Digest::parse(text_of(entry, "hash")).value_or(core::Digest()),
          static_cast<std::int64_t>(number_at(entry, "/modified_ns"))};
}

core::Result<boost::json::value> restore_items(const RestoreOptions& options, const RestoreTarget& target,
                                               const std::vector<RestoreItem>& items, Console& console) {
  FileRestore restore(options, target, console);
  KADENZA_TRY(auto files, restore.restore_each(items));
  auto report = restore.report();
  report["to"] = valid_utf8(options.to);
  report["files"] = std::move(files);
  return boost::json::value(std::move(report));
}

void print_restore_report(const boost::json::value& report, Console& console) {
  const char* text = flag_at(report, "/dry_run")
                         ? tr("{}: {} to restore ({}), {} already there, {} not restorable")
                         : tr("{}: {} restored ({}), {} already there, {} not restored");
  console.out << fmt::format(fmt::runtime(text), text_of(report, "to"), number_at(report, "/restored"),
                             format_bytes(static_cast<double>(number_at(report, "/bytes"))),
                             number_at(report, "/present"), number_at(report, "/failed"))
              << '\n';
}

ExitCode run_folder_restore(const RestoreOptions& options, Console& console) {
  const auto folder = ask_node(options.data, "folder.find", {{"folder", options.folder}});
  if (!folder) return failed(console, folder.error(), options.json);
  // A new machine may read the lost folder's path already, as a new and empty folder.
  if (flag_at(*folder, "/local") && number_at(*folder, "/bytes") == 0) {
    const auto advice =
        trf("This node's folder {} has no known files. To restore a lost folder, give its id from “kadenza "
            "folder list”.",
            text_of(*folder, "path"));
    return failed(console, {core::Errc::kNotFound, advice}, options.json);
  }
  const std::filesystem::path to =
      options.to.empty() ? std::string(folder->at("path").as_string()) : options.to;
  const auto target = RestoreTarget::open(to, !options.dry_run);
  if (!target) return failed(console, target.error(), options.json);
  FileRestore restore(options, *target, console);
  if (const auto ran = restore.restore_folder(text_of(*folder, "id"), number_at(*folder, "/bytes")); !ran)
    return failed(console, ran.error(), options.json);
  auto summary = restore.report();
  summary["id"] = text_of(*folder, "id");
  summary["to"] = valid_utf8(to.string());
  summary["dry_run"] = options.dry_run;
  summary["complete"] = flag_at(*folder, "/complete");
  const boost::json::value report = std::move(summary);
  if (options.json) {
    console.out << boost::json::serialize(report) << '\n';
  } else {
    print_restore_report(report, console);
    if (!options.dry_run && !flag_at(*folder, "/local")) {
      console.out << trf("To read it in place on this node, run: kadenza folder add \"{}\" --id {}",
                         text_of(report, "to"), text_of(report, "id"))
                  << '\n';
    }
  }
  if (!flag_at(report, "/complete")) {
    console.err << tr("Too few nodes are online to be sure that these are all files. Run this again later.")
                << '\n';
    return ExitCode::kFailed;
  }
  return number_at(report, "/failed") > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace kadenza::interface
