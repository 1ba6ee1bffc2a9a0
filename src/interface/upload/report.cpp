// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/report.hpp"

#include <algorithm>
#include <filesystem>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 6> kUploadOutcomes{"added",   "already_there", "other_audio",
                                                          "refused", "updated",       "removed"};
constexpr std::size_t kJsonBufferBytes = 4U << 20U;

/// "12 .jpg, 3 .cue, …", the most frequent first.
std::string most_frequent(const std::map<std::string, std::size_t>& counts, std::size_t shown) {
  std::vector<std::pair<std::string, std::size_t>> kinds(counts.begin(), counts.end());
  std::ranges::stable_sort(kinds, std::greater{}, &std::pair<std::string, std::size_t>::second);
  std::string text;
  for (std::size_t i = 0; i < std::min(kinds.size(), shown); ++i) {
    const auto& [name, count] = kinds[i];
    text += fmt::format("{}{} {}", i > 0 ? ", " : "", count,
                        name.empty() ? tr("without an extension") : printable(name));
  }
  return kinds.size() > shown ? text + ", …" : text;
}

json::array path_array(const std::set<std::string>& paths) {
  json::array array;
  for (const std::string& path : paths) array.emplace_back(valid_utf8(path));
  return array;
}

}  // namespace

void UploadReport::add(const std::string& path, const core::Result<middleware::UploadAnswer>& answer) {
  const Outcome outcome = !answer              ? kRefused
                          : answer->added      ? kAdded
                          : answer->updated    ? kUpdated
                          : answer->removed    ? kRemoved
                          : answer->same_audio ? kAlreadyThere
                                               : kOtherAudio;
  ++counts_[outcome];
  ++total_;
  if (outcome == kAlreadyThere && !answer->differences.empty()) ++differing_;
  if (answer) {
    // The first upload has shown the tag reader's warnings.
    for (const core::Message& warning : answer->warnings) {
      if (outcome != kAlreadyThere || warning.id() == "upload_kept_as_alternate") warn(path, warning);
    }
  }
  if (json_) return add_json(path, outcome, answer);
  if (answer) return add_text(path, outcome, *answer);
  if (answer.error().code == core::Errc::kMissingTags) tags_missing_ = true;
  messages_.push_back(trf("refused: {}: {}", printable(path), describe(answer.error())));
}

void UploadReport::add_text(const std::string& path, Outcome outcome,
                            const middleware::UploadAnswer& answer) {
  if (!answer.searchable) ++unsearchable_;
  if (outcome == kOtherAudio && std::ranges::count(answer.differences, "audio") > 0) {
    ++upgradable_;
    messages_.push_back(trf("skipped: {}: the song is stored in a lossy format", printable(path)));
  } else if (outcome == kOtherAudio) {
    messages_.push_back(trf("skipped: {}: the song is stored from another file", printable(path)));
  }
  if (outcome == kRemoved) messages_.push_back(trf("skipped: {}: the song was removed", printable(path)));
  if (outcome == kAlreadyThere && !answer.differences.empty()) {
    messages_.push_back(trf("unchanged: {}: the audio is the same, but the tags differ: {}", printable(path),
                            printable(fmt::format("{}", fmt::join(answer.differences, ", ")))));
  }
  if (answer.guessed && outcome != kAlreadyThere) {
    messages_.push_back(trf("guessed: {}: “{}” by {}", printable(path), printable(answer.song.title),
                            printable(answer.song.artist)));
  }
}

void UploadReport::add_playlist(const std::string& path, const json::object& answer) {
  const auto* playlist = answer.if_contains("playlist");
  if (json_) {
    playlists_.emplace_back(answer).get_object()["path"] = valid_utf8(path);
  } else if (core::json_text(answer, "change") != "unchanged" && playlist != nullptr &&
             playlist->is_object()) {
    messages_.push_back(trf("playlist: {}: imported as “{}”. Songs found: {}. Not found: {}.",
                            printable(path), printable(core::json_text(playlist->get_object(), "name")),
                            core::json_number(answer, "matched"),
                            core::json_items(answer, "unmatched").size()));
  }
}

void UploadReport::warn(const std::string& path, const core::Message& warning) {
  if (json_) {
    warnings_.push_back(json::object{{"path", valid_utf8(path)}, {"detail", valid_utf8(warning)}});
  } else {
    messages_.push_back(
        trf("warning: {}: {}", printable(path), describe({core::Errc::kInvalidArgument, warning})));
  }
}

void UploadReport::add_json(const std::string& path, Outcome outcome,
                            const core::Result<middleware::UploadAnswer>& answer) {
  json::object object;
  object["path"] = valid_utf8(path);
  object["outcome"] = kUploadOutcomes[outcome];
  if (answer) {
    object["song"] = answer->song.json;
    object["searchable"] = answer->searchable;
    object["guessed"] = answer->guessed;
    object["differences"] = json::value_from(answer->differences);
  } else {
    object["error"] = error_json(answer.error());
  }
  if (total_ > 1) json_buffer_ += ',';
  json_buffer_ += json::serialize(object);
  if (json_buffer_.size() < kJsonBufferBytes) return;
  console_.out << json_buffer_;
  json_buffer_.clear();
}

void UploadReport::exclude(Exclusions excluded) {
  for (const auto& [path, error] : excluded.refused) add(path, std::unexpected(error));
  for (const auto& [extension, count] : excluded.other_files) excluded_.other_files[extension] += count;
  excluded_.hidden_folders.merge(excluded.hidden_folders);
  excluded_.hidden_files.merge(excluded.hidden_files);
  excluded_.ignored.merge(excluded.ignored);
}

bool UploadReport::empty() const {
  return total_ == 0 && messages_.empty() && warnings_.empty() && playlists_.empty() &&
         excluded_.ignored.empty() && excluded_.hidden_folders.empty() && excluded_.hidden_files.empty() &&
         excluded_.other_files.empty();
}

ExitCode UploadReport::exit_code() const {
  if (stopped) return interface::exit_code(stopped->code);
  return counts_[kRefused] > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

void UploadReport::print() const {
  json_ ? print_json() : print_text();
  console_.out.flush();
}

void UploadReport::print_advice() const {
  if (tags_missing_ && verifying) {
    console_.err << tr("To bring back a lost song, upload its file alone, and set --title, --artist and "
                       "--album to the names that “kadenza health” lists. Other names add a new song.")
                 << '\n';
  } else if (tags_missing_) {
    console_.err << tr("Set the title and artist with --title and --artist, or take them from file and "
                       "folder names with --guess.")
                 << '\n';
  }
  if (differing_ > 0)
    console_.err << tr("To apply the changed tags, run the command again with --update.") << '\n';
  if (upgradable_ > 0)
    console_.err << tr("To replace the lossy audio, run the command again with --update.") << '\n';
  if (verifying && counts_[kOtherAudio] > upgradable_) {
    console_.err << tr("If “kadenza health” lists a skipped song as lost, give it this audio with "
                       "“kadenza song replace ID FILE”.")
                 << '\n';
  }
  if (counts_[kRemoved] > 0)
    console_.err << tr("To bring removed songs back, run the command again with --restore.") << '\n';
}

void UploadReport::print_counts() const {
  console_.out << trf("{} added, {} already there, {} refused", counts_[kAdded], counts_[kAlreadyThere],
                      counts_[kRefused]);
  const auto append = [this](const char* text, std::size_t count) {
    if (count > 0) console_.out << ", " << fmt::format(fmt::runtime(text), count);
  };
  const std::size_t skipped = counts_[kOtherAudio], updated = counts_[kUpdated], removed = counts_[kRemoved];
  append(trn("{} song updated", "{} songs updated", updated), updated);
  append(trn("{} copy of a stored song skipped", "{} copies of stored songs skipped", skipped), skipped);
  append(trn("{} removed song skipped", "{} removed songs skipped", removed), removed);
  const double rate = static_cast<double>(bytes) / std::max(time.count(), 0.001);
  const auto seconds = static_cast<std::size_t>(std::chrono::round<std::chrono::seconds>(time).count());
  console_.out << " (" << format_bytes(static_cast<double>(bytes)) << ", " << format_bytes(rate) << "/s, "
               << format_duration(seconds) << ")\n";
}

void UploadReport::print_text() const {
  if (dry_run) dry_run->print_albums(console_);
  for (const std::string& message : messages_) console_.err << message << '\n';
  print_advice();
  print_exclusions();
  if (dry_run) {
    console_.out << trf("Dry run, nothing was stored. Songs: {}. Albums: {}. Refused: {}.", dry_run->songs(),
                        dry_run->albums(), counts_[kRefused])
                 << '\n';
    console_.out.flush();
    console_.err << trf("Disk space needed: {} for each replica. Songs already there: {}. Playlists: {}.",
                        format_bytes(static_cast<double>(dry_run->bytes())), dry_run->stored(),
                        dry_run->playlists)
                 << '\n';
  } else {
    print_counts();
  }
  if (unsearchable_ > 0) {
    console_.out << fmt::format(fmt::runtime(trn("{} song is stored, but search will find it only later.",
                                                 "{} songs are stored, but search will find them only later.",
                                                 unsearchable_)),
                                unsearchable_)
                 << '\n';
  }
  if (!stopped) return;
  if (left > 0) {
    console_.err << fmt::format(
                        fmt::runtime(trn("{} file is left; run the same command again to resume.",
                                         "{} files are left; run the same command again to resume.", left)),
                        left)
                 << '\n';
  }
  failed(console_, *stopped, false);
}

void UploadReport::print_exclusions() const {
  constexpr std::size_t kExtensionsShown = 5, kFoldersShown = 20;
  for (const std::string& path : excluded_.hidden_files) {
    console_.err << trf("skipped: {}: the file is hidden", printable(path)) << '\n';
  }
  const std::size_t folders = excluded_.hidden_folders.size();
  if (folders > 0) {
    std::map<std::string, std::size_t> names;
    for (const std::string& path : excluded_.hidden_folders) ++names[path.substr(path.rfind('/') + 1)];
    console_.err << fmt::format(fmt::runtime(trn("{} hidden folder was skipped: {}",
                                                 "{} hidden folders were skipped: {}", folders)),
                                folders, most_frequent(names, kFoldersShown))
                 << '\n';
  }
  if (folders > 0 || !excluded_.hidden_files.empty()) {
    console_.err << tr("To upload a hidden file or folder, pass its path as an argument.") << '\n';
  }
  if (const std::size_t ignored = excluded_.ignored.size(); ignored > 0) {
    std::map<std::string, std::size_t> names;
    for (const std::string& path : excluded_.ignored) {
      const std::filesystem::path whole(path);
      ++names[(whole.has_filename() ? whole : whole.parent_path()).filename()];
    }
    console_.err << fmt::format(
                        fmt::runtime(trn(
                            "{} folder or file was skipped by an ignore file or --exclude: {}",
                            "{} folders or files were skipped by an ignore file or --exclude: {}", ignored)),
                        ignored, most_frequent(names, kFoldersShown))
                 << '\n';
  }
  std::size_t others = 0;
  for (const auto& [extension, count] : excluded_.other_files) others += count;
  if (others > 0) {
    console_.err << fmt::format(fmt::runtime(trn("{} other file was left out: {}",
                                                 "{} other files were left out: {}", others)),
                                others, most_frequent(excluded_.other_files, kExtensionsShown))
                 << '\n';
  }
}

void UploadReport::print_json() const {
  json::object totals;
  for (std::size_t i = 0; i < counts_.size(); ++i) totals[kUploadOutcomes[i]] = counts_[i];
  totals["tags_differ"] = differing_;
  totals["warnings"] = warnings_;
  totals["left"] = left;
  json::object others;
  for (const auto& [extension, count] : excluded_.other_files) others[valid_utf8(extension)] = count;
  totals["left_out"] = std::move(others);
  totals["hidden_folders"] = path_array(excluded_.hidden_folders);
  totals["hidden_files"] = path_array(excluded_.hidden_files);
  totals["excluded"] = path_array(excluded_.ignored);
  totals["playlists"] = playlists_;
  totals["bytes"] = bytes;
  totals["seconds"] = time.count();
  if (stopped) totals["stopped"] = error_json(*stopped);
  // The totals continue the object that "files" opened.
  console_.out << json_buffer_ << "],";
  if (dry_run) dry_run->print_json_member(console_);
  console_.out << json::serialize(totals).substr(1) << '\n';
}

}  // namespace kadenza::interface
