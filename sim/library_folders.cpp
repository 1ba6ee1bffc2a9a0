// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_folders.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "core/sha256.hpp"

namespace kadenza::sim {
namespace {

using core::Result;
using core::Task;
using namespace std::chrono_literals;

constexpr auto kScanStepTimeout = 30s;
constexpr auto kFolderReadTimeout = 30s;
constexpr auto kFolderPlaysTimeout = 10min;
constexpr std::size_t kFolderReadBytes = 30'000;

}  // namespace

/// Runs without folders draw nothing from the generator of the world, and so keep their course.
LibraryFolders::LibraryFolders(LibraryWorld& world)
    : world_(world), random_(world.options().file_changes > 0 ? world.engine().random().fork() : Random(0)) {
  if (world_.options().file_changes <= 0) return;
  folders_ = {std::make_shared<MemoryFolder>(), std::make_shared<MemoryFolder>()};
  for (std::size_t i = 0; i < 3; ++i) world_.hosts()[i].disk.folder = folders_[i / 2];
}

LibraryFolders::Bytes LibraryFolders::file(std::uint64_t number, std::uint64_t retags, std::size_t bytes) {
  const auto cover = retags == 0 ? std::string() : fmt::format("cover {}", retags);
  auto audio = pretended_audio(fmt::format("File {}", number), kCollector, "", ~number, bytes, cover);
  const auto digest = core::sha256(audio);
  versions_[digest] = audio;
  numbers_[digest] = number;
  return audio;
}

void LibraryFolders::begin(core::Instant until) {
  if (folders_.empty()) return;
  world_.spawn([this, until] { return change_files(until); });
  if (std::exchange(scanning_, true)) return;
  for (auto& host : world_.hosts()) {
    if (host.disk.folder) world_.spawn([this, &host] { return keep_scanning(host); });
  }
}

Task<void> LibraryFolders::keep_scanning(LibraryHost& host) {
  while (host.member) {
    co_await world_.timers().sleep_until(world_.now() +
                                         std::chrono::milliseconds(random_.between(1'000, 15'000)));
    if (host.running() && !host.running()->member().directory().is_leaving()) (void)co_await scan(host);
  }
}

Task<void> LibraryFolders::change_files(core::Instant until) {
  while (world_.now() < until) {
    change(*folders_[random_.below(folders_.size())]);
    const auto running = world_.running();
    const auto* host = running.empty() ? nullptr : running[random_.below(running.size())];
    if (const auto songs = host != nullptr ? songs_of(*host) : std::vector<core::Song>(); !songs.empty()) {
      world_.spawn(
          [this, process = host->running(), song = songs[random_.below(songs.size())]]() -> Task<void> {
            (void)co_await play(*process, song);
          });
    }
    const auto pause = random_.exponential(60'000 / world_.options().file_changes);
    co_await world_.timers().sleep_until(world_.now() +
                                         std::chrono::milliseconds(static_cast<std::int64_t>(pause)));
  }
  for (const auto& folder : folders_) folder->offline = false;
}

void LibraryFolders::change(MemoryFolder& folder) {
  if (folder.offline) {
    folder.offline = random_.chance(0.8);
    return;
  }
  const auto path = fmt::format("{}.flac", ++serial_);
  const auto choice = folder.files.empty() ? 0 : random_.below(20);
  if (choice < 8) {
    world_.happened("files added");
    folder.files[path] = file(serial_);
    return;
  }
  const auto some =
      std::next(folder.files.begin(), static_cast<std::ptrdiff_t>(random_.below(folder.files.size())));
  if (choice < 12) {
    world_.happened("files retagged");
    some->second = file(numbers_.at(core::sha256(some->second)), serial_);
  } else if (choice < 14) {
    world_.happened("files moved");
    folder.files[path] = std::move(some->second);
    folder.files.erase(some);
  } else if (choice < 18) {
    world_.happened("files deleted");
    deleted_.push_back(std::move(some->second));
    folder.files.erase(some);
  } else if (choice == 18 && !deleted_.empty()) {
    world_.happened("files put back");
    folder.files[path] = std::move(deleted_.back());
    deleted_.pop_back();
  } else {
    world_.happened("folders offline");
    folder.offline = true;
  }
}

Task<Result<void>> LibraryFolders::scan(LibraryHost& host) {
  auto& process = *host.running();
  const auto& folder = *host.disk.folder;
  auto& known = scanned_[host.id];
  std::vector<std::string> paths;
  paths.reserve(folder.files.size());
  for (const auto& [path, bytes] : folder.files) paths.push_back(path);
  for (const auto& path : paths) KADENZA_CO_TRY_VOID(co_await scan_file(process, known, path, folder));
  const Scanned earlier = known;
  for (const auto& [path, song] : earlier) {
    if (folder.offline || folder.files.contains(path)) continue;
    const services::library::FolderFile gone{{}, path};
    KADENZA_CO_TRY_VOID(
        co_await process.in_place().forget(gone, song.audio, world_.now() + kScanStepTimeout));
    known.erase(path);
  }
  co_return Result<void>();
}

Task<Result<void>> LibraryFolders::scan_file(MemberProcess& process, Scanned& known, std::string path,
                                             const MemoryFolder& folder) {
  auto& songs = process.in_place();
  const auto bytes = folder.files.find(path);
  if (bytes == folder.files.end()) co_return Result<void>();
  const auto before = known.contains(path) ? std::optional(known.at(path)) : std::nullopt;
  if (before && versions_.at(before->audio) == bytes->second && songs.is_referenced(before->audio))
    co_return Result<void>();
  const auto deadline = world_.now() + kScanStepTimeout;
  const services::library::FolderFile place{{}, path};
  const std::string owner = "ana";
  KADENZA_CO_TRY(const auto opened, co_await songs.open(place, owner, deadline));
  const core::TagOverrides none;
  KADENZA_CO_TRY(const auto outcome, co_await opened->add(none, deadline));
  if (before) KADENZA_CO_TRY_VOID(co_await opened->replace(outcome.song.id, before->audio, true, deadline));
  known[path] = {outcome.song.id, opened->audio()};
  co_return Result<void>();
}

Task<bool> LibraryFolders::play(MemberProcess& process, core::Song song) {
  const core::ByteRange all{0, song.size};
  const auto stream = co_await process.open(song.id, song.audio, all, world_.now() + kFolderReadTimeout);
  if (!stream) co_return false;
  const auto& expected = versions_.at(song.audio);
  Bytes buffer(kFolderReadBytes);
  for (std::span rest(expected); !rest.empty();) {
    const auto got = co_await (*stream)->read(buffer, world_.now() + kFolderReadTimeout);
    if (!got || !process.alive()) co_return false;
    if (*got == 0 || *got > rest.size() ||
        !std::ranges::equal(rest.first(*got), std::span(buffer).first(*got))) {
      world_.violation("a listener of song {} got bytes that are not its file's", song.id.text());
      co_return false;
    }
    rest = rest.subspan(*got);
    co_await world_.timers().sleep_until(world_.now() + 1s);  // for the file to change meanwhile
  }
  world_.happened("plays of folder songs");
  co_return true;
}

std::vector<core::Song> LibraryFolders::songs_of(const LibraryHost& host) const {
  std::vector<core::Song> songs;
  for (auto& [id, row] : host.rows.all()) {
    if (is_from_folder(row)) songs.push_back(std::move(row));
  }
  return songs;
}

std::size_t LibraryFolders::stored_copies(const core::Song& song) const {
  return static_cast<std::size_t>(std::ranges::count_if(world_.hosts(), [&song](const LibraryHost& host) {
    return host.disk.intact(song.id) && host.disk.record(song.id)->song.audio == song.audio;
  }));
}

bool LibraryFolders::has_file(const core::Song& song) const {
  return std::ranges::any_of(world_.hosts(), [&](const LibraryHost& host) {
    const auto is_it = [&](const auto& entry) { return entry.second == versions_.at(song.audio); };
    return host.member && host.disk.folder && std::ranges::any_of(host.disk.folder->files, is_it);
  });
}

void LibraryFolders::check_nothing_lost() {
  std::set<core::SongId> stored;
  for (const auto& host : world_.hosts()) {
    for (const auto& id : host.disk.ids()) {
      if (host.disk.intact(id) && is_from_folder(host.disk.record(id)->song)) stored.insert(id);
    }
  }
  for (const auto& id : backed_up_) {
    if (!stored.contains(id)) world_.violation("song {} was backed up, and is on no disk", id.text());
  }
  backed_up_ = std::move(stored);
}

std::optional<std::string> LibraryFolders::what_is_missing() {
  const auto running = world_.running();
  const auto replicas = world_.options().settings.replicas;
  std::set<std::uint64_t> listed;
  for (const auto& song : songs_of(*running.front())) {
    const auto name = song.tags.title;
    listed.insert(numbers_.at(song.audio));
    const auto stored = stored_copies(song);
    const bool in_folder = has_file(song);
    if (song.missing && (stored > 0 || in_folder))
      return fmt::format("{} is marked missing and has a copy", name);
    if (stored == 0 && !in_folder && !backed_up_.contains(song.id)) continue;
    if (stored + (in_folder && replicas > 1 ? 1 : 0) < std::min<std::size_t>(replicas, world_.members()))
      return fmt::format("{} has {} stored copies and {} file", name, stored, in_folder ? "a" : "no");
    if (stored > replicas) return fmt::format("{} has {} stored copies", name, stored);
    for (const auto* host : running) {
      if (host->disk.holds(song.id) && host->disk.record(song.id)->song.audio != song.audio)
        return fmt::format("host {} holds an older version of {}", host->address, name);
    }
  }
  for (const auto* host : running) {
    if (!host->disk.folder) continue;
    for (const auto& [path, bytes] : host->disk.folder->files) {
      if (!listed.contains(numbers_.at(core::sha256(bytes)))) return fmt::format("{} is no song", path);
    }
  }
  return std::nullopt;
}

void LibraryFolders::play_everything() {
  const auto running = world_.running();
  const auto left = std::make_shared<std::size_t>(0);
  for (const auto& song : songs_of(*running.front())) {
    if (stored_copies(song) == 0 && !has_file(song)) continue;
    for (const auto* host : {running.front(), running.back()}) {
      ++*left;
      world_.spawn([this, left, host, song]() -> Task<void> {
        const bool whole = co_await play(*host->running(), song);
        if (!whole) world_.violation("{} cannot be played through host {}", song.tags.title, host->address);
        --*left;
      });
    }
  }
  for (const auto end = world_.now() + kFolderPlaysTimeout; *left > 0 && world_.now() < end;)
    world_.run_for(1s);
  if (*left > 0) world_.violation("the last plays of folder songs do not end");
}

}  // namespace kadenza::sim
