// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_folders.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/holds.hpp"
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

/// Each host's mount is a library folder of its own.
std::string folder_id_of(const LibraryHost& host) {
  return fmt::format("music{}", host.address);
}

core::SongId folder_hold_id(const LibraryHost& host, const services::library::FileSong& song) {
  return core::Hold{song.id, folder_id_of(host)}.id(song.audio);
}

}  // namespace

/// Runs without folders draw nothing from the generator of the world, and so keep their course.
LibraryFolders::LibraryFolders(LibraryWorld& world)
    : world_(world), random_(world.options().file_changes > 0 ? world.engine().random().fork() : Random(0)) {
  if (world_.options().file_changes <= 0) return;
  for (std::size_t i = 0; i < std::min<std::size_t>(3, world_.hosts().size()); ++i) {
    if (i != 1 || !world_.options().shared_mount) folders_.push_back(std::make_shared<MemoryFolder>());
    world_.hosts()[i].disk.folder = folders_.back();
  }
}

LibraryFolders::Bytes LibraryFolders::file(std::uint64_t number, std::uint64_t retags, std::size_t bytes) {
  const auto cover = retags == 0 ? std::string() : fmt::format("cover {}", retags);
  auto audio = pretended_audio(fmt::format("File {}", number), "Collector", "", ~number, bytes, cover);
  const auto digest = core::sha256(audio);
  versions_[digest] = audio;
  numbers_[digest] = number;
  world_.note_folder_file(digest);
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
  while (true) {
    co_await world_.timers().sleep_until(world_.now() +
                                         std::chrono::milliseconds(random_.between(1'000, 15'000)));
    if (host.running() && !host.running()->member().directory().is_leaving()) (void)co_await scan(host);
    if (host.running() && random_.chance(0.05)) (void)co_await prune(host);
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
  for (const auto& path : paths) {
    const auto scanned = co_await scan_file(host, process, path);
    if (!scanned) world_.narrate("host {} cannot scan {}: {}", host.address, path, scanned.error().detail);
    if (!scanned && scanned.error().code != core::Errc::kNoSpace) co_return scanned;
  }
  for (auto& [path, entry] : known) {
    if (folder.offline || entry.deleted) continue;
    const services::library::FolderFile file{{}, path};
    const auto deadline = world_.now() + kScanStepTimeout;
    if (!folder.files.contains(path)) {
      world_.narrate("host {} finds file {:.8} deleted", host.address, entry.song.audio.text());
      KADENZA_CO_TRY_VOID(co_await process.referenced_songs().forget(file, entry.song.audio, deadline));
      entry.deleted = true;
    } else if (entry.held_by != process.number()) {
      const auto held =
          co_await process.referenced_songs().hold(folder_id_of(host), file, entry.song, deadline);
      if (held) entry.held_by = process.number();
    }
  }
  co_return co_await forget_unlisted(host, process);
}

Task<Result<void>> LibraryFolders::forget_unlisted(LibraryHost& host, MemberProcess& process) {
  auto& songs = process.referenced_songs();
  const auto& folder = *host.disk.folder;
  const auto failed = songs.take_failed_files({});
  const std::filesystem::path root;
  KADENZA_CO_TRY(const auto references, co_await songs.references_in(root));
  for (const auto& reference : references) {
    const auto& path = reference.file.path;
    const auto listed = scanned_[host.id].find(path);
    if (folder.offline || !failed.contains(path) || folder.files.contains(path)) continue;
    if (listed != scanned_[host.id].end() && !listed->second.deleted) continue;
    world_.narrate("host {} finds unlisted file {:.8} deleted", host.address, reference.digest.text());
    KADENZA_CO_TRY_VOID(
        co_await songs.forget(reference.file, reference.digest, world_.now() + kScanStepTimeout));
  }
  co_return Result<void>();
}

Task<Result<void>> LibraryFolders::scan_file(LibraryHost& host, MemberProcess& process, std::string path) {
  auto& songs = process.referenced_songs();
  auto& known = scanned_[host.id];
  const auto bytes = host.disk.folder->files.find(path);
  if (bytes == host.disk.folder->files.end()) co_return Result<void>();
  const auto before = known.contains(path) ? std::optional(known.at(path).song) : std::nullopt;
  if (before && versions_.at(before->audio) == bytes->second && songs.is_referenced(before->audio))
    co_return Result<void>();
  const auto deadline = world_.now() + kScanStepTimeout;
  const services::library::FolderFile place{{}, path};
  const std::string owner = "ana";
  KADENZA_CO_TRY(const auto opened, co_await songs.open(place, owner, deadline));
  const core::TagOverrides none;
  KADENZA_CO_TRY(const auto outcome, co_await opened->add(none, deadline));
  const services::library::FileSong song{outcome.song.id, opened->audio(),
                                         versions_.at(opened->audio()).size()};
  if (before) KADENZA_CO_TRY_VOID(co_await opened->replace(song.id, before->audio, true, deadline));
  if (before && before->audio != song.audio) {
    core::Release overwritten{
        .cause = core::Release::Cause::kOverwritten, .path = path, .proof = core::Release::Proof::kSameAudio};
    overwritten.successor = folder_hold_id(host, song);
    KADENZA_CO_TRY_VOID(co_await release(host, process, std::move(overwritten)));
  }
  known[path] = {song};
  co_return Result<void>();
}

Task<Result<void>> LibraryFolders::prune(LibraryHost& host) {
  auto& process = *host.running();
  const Scanned known = scanned_[host.id];
  for (const auto& [path, entry] : known) {
    if (!entry.deleted) continue;
    core::Release pruned{
        .cause = core::Release::Cause::kPruned, .path = path, .proof = core::Release::Proof::kAccepted};
    KADENZA_CO_TRY_VOID(co_await release(host, process, std::move(pruned)));
    scanned_[host.id].erase(path);
    world_.happened("files pruned");
  }
  co_return Result<void>();
}

Task<Result<void>> LibraryFolders::release(LibraryHost& host, MemberProcess& process, core::Release release) {
  const auto& known = scanned_[host.id];
  const auto song = known.at(release.path).song;
  const auto is_same = [&song](const auto& listed) { return listed.second.song.audio == song.audio; };
  if (std::ranges::count_if(known, is_same) > 1) co_return Result<void>();
  world_.narrate("host {} releases file {:.8}", host.address, song.audio.text());
  world_.files().release(folder_id_of(host), song.audio, world_.now());
  co_return co_await process.referenced_songs().release(folder_id_of(host), song, std::move(release));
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
  host.rows.for_each([&](const core::Song& row) {
    if (!row.attachment && world_.is_from_folder(row)) songs.push_back(row);
  });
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
  if (versions_.empty()) return;
  std::set<core::SongId> stored, held;
  for (const auto& host : world_.hosts()) {
    for (const auto& id : host.disk.ids()) {
      const auto& song = host.disk.record(id)->song;
      if (!host.disk.intact(id) || !world_.is_from_folder(song)) continue;
      const auto hold = core::Hold::of(song);
      (hold ? held : stored).insert(hold ? hold->song : id);
    }
    for (const auto& [path, entry] : scanned_[host.id]) {
      const auto hold = host.rows.row(folder_hold_id(host, entry.song));
      const auto stores_it = [&](const LibraryHost& other) {
        return &other != &host && other.disk.intact(hold->id);
      };
      if (hold && core::is_active_hold(*hold) && std::ranges::any_of(world_.hosts(), stores_it))
        world_.files().renew(folder_id_of(host), hold->audio);
    }
  }
  for (const auto& id : backed_up_) {
    if (held.contains(id)) stored.insert(id);
    if (!stored.contains(id)) world_.violation("song {} was backed up, and is on no disk", id.text());
  }
  backed_up_ = std::move(stored);
}

std::optional<std::string> LibraryFolders::check_copies(const core::Song& row) {
  const auto replicas = world_.options().settings.replicas;
  const auto stored = stored_copies(row);
  // A hold that was released before its backup need not find its file in another folder.
  const auto refers = [&row](const LibraryHost& host) { return host.disk.by_reference(row.id); };
  const bool in_folder = has_file(row) && (!row.attachment || std::ranges::any_of(world_.hosts(), refers));
  if (row.missing && (stored > 0 || in_folder)) return "is marked missing and has a copy";
  // A song whose file went before its backup returns to an earlier version, unless only holds have that.
  const auto can_restore = [&row](const LibraryHost& host) {
    return !row.attachment && (host.disk.intact(row.id) || host.disk.intact(row.audio));
  };
  if (stored == 0 && !in_folder && std::ranges::none_of(world_.hosts(), can_restore)) return std::nullopt;
  // A folder's node declines its old tags, and so neither passes them on nor leases them.
  if (const auto release = core::release_of(row);
      release && release->proof == core::Release::Proof::kSameAudio) {
    auto order = world_.order_of(row.id);
    if (world_.options().small_disks == 0 && order.size() > replicas) {
      const auto is_further = [&](const LibraryHost* host) { return !world_.is_extra(*host, row.id); };
      order.erase(std::remove_if(order.begin() + replicas, order.end(), is_further), order.end());
    }
    const auto declines = [&](const LibraryHost* host) {
      return host->id == release->folder_node && !host->disk.intact(row.id);
    };
    if (std::ranges::any_of(order, declines)) return std::nullopt;
  }
  if (stored + (in_folder && replicas > 1 ? 1 : 0) < world_.copies_possible(row))
    return fmt::format("has {} stored copies and {} file", stored, in_folder ? "a" : "no");
  std::size_t needed = 0, extras = 0;
  for (const auto* host : world_.running()) {
    if (!host->disk.holds(row.id)) continue;
    if (host->disk.record(row.id)->song.audio != row.audio && host->has_space_for(row))
      return fmt::format("has an older version on host {}", host->address);
    if (!host->disk.intact(row.id)) continue;
    if (world_.is_extra(*host, row.id)) {
      ++extras;
    } else if (world_.may_retain(*host, row.id)) {
      ++needed;
    }
  }
  // Fallback replicas stand in for full nodes.
  if (stored > std::max<std::size_t>(replicas, needed) + extras && world_.options().small_disks == 0)
    return fmt::format("has {} stored copies", stored);
  return std::nullopt;
}

std::optional<std::string> LibraryFolders::what_is_missing() {
  const auto running = world_.running();
  const auto rows = running.front()->rows.all();
  std::map<std::uint64_t, int> songs;
  for (const auto& [id, row] : rows) {
    if (!world_.is_from_folder(row) || core::is_expired(row)) continue;
    if (!row.attachment) ++songs[numbers_.at(row.audio)];
    if (const auto wrong = check_copies(row)) return describe_row(row) + ' ' + *wrong;
  }
  for (const auto* host : running) {
    if (!host->disk.folder) continue;
    for (const auto& [path, bytes] : host->disk.folder->files) {
      const auto count = songs[numbers_.at(core::sha256(bytes))];
      if (count != 1) return fmt::format("{} has {} songs", path, count);
    }
    for (const auto& [path, entry] : scanned_[host->id]) {
      const auto hold = rows.find(folder_hold_id(*host, entry.song));
      if (!entry.deleted && (hold == rows.end() || !core::is_active_hold(hold->second)))
        return fmt::format("host {} has no hold on file {:.8}", host->address, entry.song.audio.text());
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
