// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/changes/review.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "rules/ingest/name_rules.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/status/coverage.hpp"

namespace kadenza::services::folders {
namespace {

using core::Release;
using core::Result;
using core::Task;
using file_lists::Version;
using rules::ingest::AudioCheck;
using rules::ingest::KnownFile;

/// Each save rewrites a shard of the list.
constexpr std::size_t kChecksPerSave = 200;

/// Stands in for a version that the list's history has lost. It has no hash of its audio.
Version version_from(const library::FileSong& file, const Release& release) {
  Version version{release.path, {.stamp = {file.size, release.modified_ns}, .until = release.date}};
  if (file.id.bytes == file.audio.bytes) {
    version.file.hash = file.audio;
  } else {
    version.file.songs.push_back({file.id, file.audio});
    version.file.duration = std::chrono::milliseconds(1);
  }
  return version;
}

class OverwriteReview {
 public:
  explicit OverwriteReview(FolderState& folder) : folder_(folder) {}

  Task<Result<void>> run(bool offline) {
    KADENZA_CO_TRY_VOID(co_await find_work());
    if (versions_.empty() && unheld_.empty() && ended_.empty()) co_return Result<void>();
    KADENZA_CO_TRY_VOID(co_await folder_.list.load());
    const auto& known = folder_.list->known();
    for (const Version& original : ended_) {
      const KnownFile* entry = known.find(original.path);
      if (entry != nullptr && entry->until == original.file.until) folder_.list->erase(original.path);
    }
    for (const auto& original : unheld_) {
      const auto held = *held_file(original.second.file);
      if (known.find(original.second.path) != nullptr)
        KADENZA_CO_TRY_VOID(co_await context_.referenced_songs.keep(folder_.settings.id, held));
    }
    // What needs no decoding comes first, and is all that can be done while the folder is offline.
    const auto to_decode = std::ranges::partition(versions_, [&known](const Version& version) {
      const KnownFile* now = known.find(version.path);
      return now == nullptr || !state_same_audio(*now, version.file);
    });
    if (offline) versions_.erase(to_decode.begin(), to_decode.end());  // the guard keeps them until then
    for (const Version& version : versions_)
      KADENZA_CO_TRY_VOID(co_await supersede(folder_, version, version.path));
    const std::map<std::string, std::string> none_moved;
    KADENZA_CO_TRY_VOID(co_await settle_originals(folder_, none_moved, context_.clock.wall_now()));
    co_return co_await folder_.list.save();
  }

 private:
  /// Reads the list before the holds. A command releases before it saves, so it is never undone here.
  Task<Result<void>> find_work() {
    const std::string& id = folder_.settings.id;
    file_lists::FileVisitor entry = [this](const std::string& key, const KnownFile& file) {
      note_entry(key, file);
    };
    KADENZA_CO_TRY_VOID(co_await folder_.list.save());
    KADENZA_CO_TRY(const bool all_files,
                   co_await file_lists::visit_files(context_.documents, id, entry, context_.deadline()));
    if (!all_files) co_return incomplete_list();
    library::HoldVisitor hold = [this](const library::FileSong& file, const core::Song& row) {
      note_hold(file, row);
    };
    KADENZA_CO_TRY_VOID(co_await context_.referenced_songs.visit_holds(id, hold));
    if (unproved_.empty()) co_return Result<void>();
    entry = [this](const std::string& path, const KnownFile& file) { note_version(path, file); };
    KADENZA_CO_TRY(const bool all_versions,
                   co_await file_lists::visit_versions(context_.documents, id, entry, context_.deadline()));
    if (!all_versions) co_return incomplete_list();
    for (; !unproved_.empty(); unproved_.erase(unproved_.begin())) {
      auto& version = unproved_.begin()->second;
      const auto last = last_successor(unproved_.begin()->first);
      if (!version || given_up_.contains(last)) continue;
      if (paths_.contains(last) && !listed_.contains({last, version->path})) version->path = paths_.at(last);
      versions_.push_back(std::move(*version));
    }
    co_return Result<void>();
  }

  void note_entry(const std::string& key, const KnownFile& file) {
    if (!has_hold(key)) return;
    for (const library::FileSong& held : holds_of(file)) {
      const auto hold = hold_id(folder_, held);
      if (!paths_.emplace(hold, path_of_key(key)).second) listed_.emplace(hold, path_of_key(key));
      if (is_original(key)) unheld_[hold] = {key, file};
    }
  }

  void note_hold(const library::FileSong& file, const core::Song& row) {
    const auto release = core::release_of(row);
    const bool is_settled = core::is_expired(row) || (release && release->proof != Release::Proof::kNone);
    if (const auto original = unheld_.find(row.id); original != unheld_.end()) {
      const bool has_ended = is_settled && release->date >= original->second.file.until;
      if (has_ended) ended_.push_back(original->second);
      if (has_ended || !release) unheld_.erase(original);
    }
    if (paths_.contains(row.id)) return;
    if (release && release->successor) successors_[row.id] = *release->successor;
    if (release && release->cause != Release::Cause::kOverwritten) {
      if (!row.missing || release->proof != Release::Proof::kNone) given_up_.insert(row.id);
    } else if (!is_settled) {
      auto& version = unproved_[row.id];
      if (release) version = version_from(file, *release);
    }
  }

  void note_version(const std::string& path, const KnownFile& file) {
    for (const library::FileSong& held : holds_of(file)) {
      const auto found = unproved_.find(hold_id(folder_, held));
      if (found != unproved_.end()) found->second = Version{path, file};
    }
  }

  core::SongId last_successor(core::SongId hold) const {
    for (std::set<core::SongId> seen; successors_.contains(hold) && seen.insert(hold).second;)
      hold = successors_.at(hold);
    return hold;
  }

  FolderState& folder_;
  const Context& context_ = folder_.context;
  // By hold.
  std::map<core::SongId, std::string> paths_;              ///< the first path that needs it
  std::set<std::pair<core::SongId, std::string>> listed_;  ///< the others
  std::map<core::SongId, core::SongId> successors_;
  std::set<core::SongId> given_up_;                          ///< pruned or forgotten
  std::map<core::SongId, std::optional<Version>> unproved_;  ///< none: held, but never listed
  std::map<core::SongId, Version> unheld_;                   ///< originals without an active hold
  std::vector<Version> ended_;                               ///< originals that have been released
  std::vector<Version> versions_;                            ///< of `unproved_`, at their present paths
};

struct DueCheck {
  std::string path;
  core::Digest hash;
  bool decode = false;
  AudioCheck result = {};
};

Task<Result<void>> save_checks(FolderState& folder, std::vector<DueCheck>& done) {
  if (done.empty()) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await folder.list.load());
  for (const DueCheck& file : done) note_audio_check(folder, file.path, file.hash, file.result);
  done.clear();
  co_return co_await folder.list.save();
}

}  // namespace

Task<Result<void>> review_overwritten(FolderState& folder, bool offline) {
  OverwriteReview review(folder);
  co_return co_await review.run(offline);
}

Task<Result<void>> review_audio(FolderState& folder) {
  const Context& context = folder.context;
  std::deque<DueCheck> due;
  file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    const auto held = held_file(file);
    // 0.6.0 took the retag of a corrupt FLAC for new damage.
    if (!file.deleted && file.suspect && file.suspect->kind == rules::ingest::Damage::Kind::kUndecodable &&
        file.audio.state == AudioCheck::State::kNotRead)
      folder.reread.insert(path);
    if (!held || file.deleted || file.suspect || file.gap != KnownFile::Gap::kNone ||
        !is_parsed_as_audio(path))
      return;
    const auto extension = rules::ingest::lower_extension(path);
    const bool decode = extension == ".ape" || extension == ".wv";
    const bool is_unread = file.audio.state == AudioCheck::State::kNotRead;
    if (is_unread && (file.songs.empty() || is_cue_image(file))) {
      due.push_front({path, held->audio, decode});  // these have the weakest proof, or none
    } else if (is_unread || (decode && file.audio.state == AudioCheck::State::kRead &&
                             file.audio.packets != core::Digest{})) {
      due.push_back({path, held->audio, decode});
    }
  };
  KADENZA_CO_TRY_VOID(co_await file_lists::visit_files(context.documents, folder.settings.id, std::move(note),
                                                       context.deadline()));
  std::vector<DueCheck> done;
  for (DueCheck& file : due) {
    const auto began = context.clock.now();
    const auto check = co_await check_listed_audio(folder, file.path, file.hash, file.decode);
    if (!check && check.error().code == core::Errc::kUnavailable) break;  // the next files would fail too
    if (check) done.emplace_back(std::move(file)).result = *check;
    if (done.size() >= kChecksPerSave) KADENZA_CO_TRY_VOID(co_await save_checks(folder, done));
    co_await context.timers.sleep_until(context.clock.now() + (context.clock.now() - began));
  }
  co_return co_await save_checks(folder, done);
}

}  // namespace kadenza::services::folders
