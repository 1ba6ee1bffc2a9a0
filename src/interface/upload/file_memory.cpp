// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/file_memory.hpp"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <utility>

#include "core/replace_file.hpp"
#include "middleware/user_folders.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::interface {
namespace {

using core::PreviousFile;
using rules::ingest::KnownFile;
using rules::ingest::KnownFiles;

constexpr std::size_t kRememberedBytesMax = 1U << 20U;  ///< of one file

/// Each entry is its path, NUL, the length of its value, NUL, and the value. Reading ends at a damaged one.
KnownFiles read_known_files(const std::filesystem::path& path) {
  KnownFiles known;
  std::ifstream in(path, std::ios::binary);
  for (std::string name, length; std::getline(in, name, '\0') && std::getline(in, length, '\0');) {
    std::size_t size = 0;
    std::from_chars(length.data(), length.data() + length.size(), size);
    std::string value(std::min(size, kRememberedBytesMax), '\0');
    auto file =
        in.read(value.data(), std::ssize(value)) ? rules::ingest::decode_known_file(value) : std::nullopt;
    if (!file) break;
    known.put(name, std::move(*file));
  }
  return known;
}

}  // namespace

FileMemory::FileMemory() {
  const auto folder = middleware::state_folder();
  if (!folder) return;
  file_ = *folder / "known-files";
  loaded_ = file_stamp(file_.native());
  known_ = read_known_files(file_);
}

std::string FileMemory::key(const std::string& path) {
  const auto name = rules::ingest::name_of(path);
  const auto folder = std::string_view(path).substr(0, path.size() - name.size());
  auto found = folders_.find(folder);
  if (found == folders_.end()) {
    std::error_code error;
    const auto absolute = std::filesystem::absolute(std::string(folder) + ".", error);
    const auto canonical = std::filesystem::weakly_canonical(absolute, error);
    found = folders_.emplace(folder, ((error ? absolute.lexically_normal() : canonical) / "").native()).first;
  }
  return found->second + std::string(name);
}

bool FileMemory::exists(const std::string& absolute) {
  const auto [entry, is_new] = exists_.try_emplace(absolute);
  if (is_new) entry->second = file_stamp(absolute).has_value();
  return entry->second;
}

void FileMemory::find_vanished(std::span<const std::string> folders) {
  for (const std::string& folder : folders) {
    const std::string prefix = key(folder + "/");
    for (auto at = known_.files().lower_bound(prefix);
         at != known_.files().end() && at->first.starts_with(prefix); ++at) {
      std::error_code error;
      const auto status = std::filesystem::symlink_status(at->first, error);
      if (status.type() == std::filesystem::file_type::not_found) vanished_.put(at->first, at->second);
    }
  }
}

void FileMemory::displace(const std::string& path) {
  const std::string own = key(path);
  if (const KnownFile* file = known_.find(own)) vanished_.put(own, *file);
  exists_[own] = false;
}

void FileMemory::claim(const std::string& path, core::FileIdentity planned,
                       std::chrono::milliseconds duration) {
  KnownFile file;
  file.songs.push_back(std::move(planned));
  file.duration = duration;
  claims_.put(key(path), std::move(file));
}

std::vector<PreviousFile> FileMemory::previous(const std::string& path, std::size_t index,
                                               const core::TagPrint& tags, std::chrono::milliseconds duration,
                                               bool with_present) {
  const std::string own = key(path);
  std::vector<PreviousFile> found;
  const auto add_present = [&found](const core::SongId& song) {
    PreviousFile file;
    file.relation = PreviousFile::Relation::kPresent;
    file.identity.song = song;
    if (!std::ranges::contains(found, file)) found.push_back(std::move(file));
  };
  if (const KnownFile* file = known_.find(own); file != nullptr && index < file->songs.size()) {
    found.push_back({PreviousFile::Relation::kSamePath, file->songs[index]});
    for (const std::string& other : known_.paths_of(file->songs[index].song)) {
      if (other != own && exists(other)) add_present(file->songs[index].song);
    }
  }
  const auto gone = [](const std::string&, const KnownFile&) { return std::optional(true); };
  for (PreviousFile& file : vanished_.previous(own, duration, tags, gone)) found.push_back(std::move(file));
  if (!with_present) return found;
  const auto present = [this](const std::string& other, const KnownFile&) {
    return exists(other) ? std::optional(false) : std::nullopt;
  };
  for (const KnownFiles* files : {&known_, &claims_}) {
    for (const PreviousFile& file : files->previous(own, duration, tags, present)) {
      if (file.relation == PreviousFile::Relation::kPresent) add_present(file.identity.song);
    }
  }
  return found;
}

std::vector<core::SongId> FileMemory::moved_from(const std::string& path, const core::TagPrint& tags,
                                                 std::chrono::milliseconds duration) {
  std::vector<core::SongId> songs;
  const auto as_long = [&](const std::string& other) { return vanished_.find(other)->duration == duration; };
  for (const PreviousFile& file : previous(path, 0, tags, duration, false)) {
    if (file.relation != PreviousFile::Relation::kVanished) continue;
    if (tags.shared_with(file.identity.tags) * 2 >= tags.shared_with(tags) ||
        std::ranges::any_of(vanished_.paths_of(file.identity.song), as_long))
      songs.push_back(file.identity.song);
  }
  return songs;
}

void FileMemory::remember(const std::string& path, KnownFile file) {
  for (const core::FileIdentity& identity : file.songs) {
    for (const std::string& moved : vanished_.paths_of(identity.song)) {
      const KnownFile* current = known_.find(moved);
      if (current != nullptr && *current == *vanished_.find(moved)) known_.erase(moved);
      vanished_.erase(moved);
      changed_.insert(moved);
    }
  }
  const std::string own = key(path);
  claims_.erase(own);
  exists_.erase(own);
  if (const KnownFile* before = known_.find(own); before != nullptr && *before == file) return;
  known_.put(own, std::move(file));
  changed_.insert(own);
}

void FileMemory::save() {
  if (file_.empty() || changed_.empty()) return;
  if (file_stamp(file_.native()) != loaded_) {
    KnownFiles current = read_known_files(file_);
    for (const std::string& path : changed_) {
      const KnownFile* file = known_.find(path);
      file != nullptr ? current.put(path, *file) : current.erase(path);
    }
    known_ = std::move(current);
  }
  std::string content;
  for (const auto& [path, file] : known_.files()) {
    const auto value = rules::ingest::encode_known_file(file);
    content.append(path).append(1, '\0').append(std::to_string(value.size())).append(1, '\0').append(value);
  }
  std::error_code ignored;
  std::filesystem::create_directories(file_.parent_path(), ignored);
  if (!core::replace_file(file_, content, 0600)) return;
  loaded_ = file_stamp(file_.native());
  changed_.clear();
}

}  // namespace kadenza::interface
