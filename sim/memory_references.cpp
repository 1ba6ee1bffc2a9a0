// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/memory_references.hpp"

#include <algorithm>
#include <optional>
#include <span>

#include "core/sha256.hpp"
#include "sim/memory_song_store.hpp"

namespace kadenza::sim {

using core::Errc;
using core::Result;
using core::Task;
using services::blobs::ReferenceState;
using services::library::ExaminedSong;
using services::library::HeldSong;

class MemoryReferences::File final : public services::library::IncomingFile {
 public:
  File(MemoryReferences& references, std::string path, const std::vector<std::uint8_t>& bytes)
      : references_(references),
        path_(std::move(path)),
        audio_(core::sha256(bytes)),
        chunks_(chunk_hashes(bytes)),
        song_(references.store_.receive_referenced(bytes)) {}

  core::Digest audio() const override { return audio_; }
  Task<Result<services::media::PacketHash>> hash_packets(core::Deadline) override {
    co_return services::media::PacketHash();
  }
  Task<Result<void>> verify_audio(core::Deadline) override { co_return Result<void>(); }
  std::vector<core::Digest> chunks() const override { return chunks_; }
  Task<Result<ExaminedSong>> examine(core::TagOverrides overrides, core::Deadline deadline) override {
    return song_->examine(std::move(overrides), deadline);
  }
  Task<Result<std::vector<std::uint8_t>>> read(core::ByteRange range) const override {
    return song_->read(range);
  }
  Task<Result<void>> refer() override {
    KADENZA_CO_TRY_VOID(references_.store_.alive());
    references_.store_.disk_.references_[audio_].insert(path_);
    references_.failed_.erase({audio_, path_});
    references_.announce(audio_);
    co_return Result<void>();
  }
  Task<Result<HeldSong>> commit(core::SongRecord record, std::optional<core::Image> cover,
                                services::library::OnConflict on_conflict, core::Deadline deadline) override {
    KADENZA_CO_TRY_VOID(co_await refer());
    co_return co_await song_->commit(std::move(record), std::move(cover), on_conflict, deadline);
  }

 private:
  MemoryReferences& references_;
  const std::string path_;
  const core::Digest audio_;
  const std::vector<core::Digest> chunks_;
  const std::unique_ptr<services::library::IncomingSong> song_;
};

Task<Result<std::shared_ptr<services::library::IncomingFile>>> MemoryReferences::open(
    FolderFile file, std::string /*owner*/, core::Deadline /*deadline*/) {
  KADENZA_CO_TRY_VOID(store_.alive());
  const auto& folder = *store_.disk_.folder;
  if (folder.offline) co_return core::fail(Errc::kUnavailable, "the folder is offline");
  const auto found = folder.files.find(file.path);
  if (found == folder.files.end()) co_return core::fail(Errc::kNotFound, "the file is gone");
  co_return std::make_shared<File>(*this, file.path, found->second);
}

Task<Result<void>> MemoryReferences::move(FolderFile from, FolderFile to, core::Digest audio) {
  KADENZA_CO_TRY_VOID(store_.alive());
  const auto found = store_.disk_.references_.find(audio);
  if (found == store_.disk_.references_.end() || found->second.erase(from.path) == 0)
    co_return core::fail(Errc::kNotFound, "the file is not referenced");
  found->second.insert(to.path);
  co_return Result<void>();
}

void MemoryReferences::set_offline(const std::filesystem::path& /*folder*/, bool offline) {
  store_.disk_.folder->offline = offline;
  if (store_.watcher_.references_changed) store_.watcher_.references_changed();
}

/// Names a path for as long as it fails, so that a simulated scan needs no memory of its own.
std::set<std::string> MemoryReferences::take_failed_files(const std::filesystem::path& /*folder*/) {
  std::set<std::string> paths;
  for (const auto& [audio, path] : failed_) paths.insert(path);
  return paths;
}

/// A simulated node has one folder, and records no sizes.
Task<Result<std::vector<services::blobs::Reference>>> MemoryReferences::references_in(
    std::filesystem::path folder) {
  KADENZA_CO_TRY_VOID(store_.alive());
  std::vector<services::blobs::Reference> references;
  for (const auto& [audio, paths] : store_.disk_.references_) {
    for (const std::string& path : paths) references.push_back({audio, 0, {folder, path}});
  }
  co_return references;
}

Task<Result<void>> MemoryReferences::forget(FolderFile file, core::Digest audio) {
  KADENZA_CO_TRY_VOID(store_.alive());
  auto& references = store_.disk_.references_;
  references[audio].erase(file.path);
  if (references[audio].empty()) references.erase(audio);
  co_return Result<void>();
}

ReferenceState MemoryReferences::state(const core::Digest& audio) const {
  const auto found = store_.disk_.references_.find(audio);
  if (found == store_.disk_.references_.end()) return ReferenceState::kNone;
  const auto is_good = [&](const std::string& path) { return !failed_.contains({audio, path}); };
  return !store_.disk_.folder->offline && std::ranges::any_of(found->second, is_good)
             ? ReferenceState::kAvailable
             : ReferenceState::kUnavailable;
}

Task<void> MemoryReferences::recheck() {
  std::erase_if(failed_, [&files = store_.disk_.folder->files](const auto& reference) {
    const auto file = files.find(reference.second);
    return file != files.end() && core::sha256(file->second) == reference.first;
  });
  co_return;
}

Task<Result<std::vector<bool>>> MemoryReferences::stored(std::vector<core::Digest> audio) {
  KADENZA_CO_TRY_VOID(store_.alive());
  std::vector<bool> found;
  found.reserve(audio.size());
  for (const auto& digest : audio) found.push_back(store_.disk_.stores(digest));
  co_return found;
}

Task<Result<MemoryReferences::Listing>> MemoryReferences::inventory() {
  co_return core::fail(Errc::kUnavailable, "this store cannot list its files");
}

Result<const std::vector<std::uint8_t>*> MemoryReferences::file_of(const core::SongRecord& record,
                                                                   std::uint64_t first, std::uint64_t count) {
  const auto& folder = *store_.disk_.folder;
  const auto paths = store_.disk_.references_.find(record.song.audio);
  if (folder.offline || paths == store_.disk_.references_.end())
    return core::fail(Errc::kUnavailable, "the folder is offline");
  const auto end = std::min<std::uint64_t>(record.chunks.size(), first + count);
  for (const auto& path : paths->second) {
    const auto file = folder.files.find(path);
    bool right = file != folder.files.end() && file->second.size() == record.song.size;
    for (auto chunk = first; right && chunk < end; ++chunk) {
      const auto rest = std::span(file->second).subspan(chunk * core::kChunkBytes);
      right = core::sha256(rest.first(std::min<std::size_t>(core::kChunkBytes, rest.size()))) ==
              record.chunks[chunk];
    }
    if (right) return &file->second;
    if (failed_.emplace(record.song.audio, path).second && store_.watcher_.references_changed)
      store_.watcher_.references_changed();
  }
  return core::fail(Errc::kUnavailable, "the file has changed or is gone");
}

Task<Result<void>> MemoryReferences::verify(core::SongId id) {
  KADENZA_CO_TRY(const auto* held, store_.find(id));
  KADENZA_CO_TRY_VOID(file_of(*held->record, 0, held->record->chunks.size()));
  co_return Result<void>();
}

Task<Result<void>> MemoryReferences::release(core::Digest audio) {
  KADENZA_CO_TRY_VOID(store_.alive());
  auto& disk = store_.disk_;
  if (!disk.references_.contains(audio)) co_return core::fail(Errc::kNotFound, "the file is not referenced");
  if (disk.stores(audio)) disk.write(audio, nullptr);
  announce(audio);
  co_return Result<void>();
}

void MemoryReferences::announce(const core::Digest& audio) {
  for (const auto& [id, held] : store_.disk_.held_) {
    if (held.record->song.audio == audio && store_.watcher_.referenced)
      store_.watcher_.referenced(held.record->song);
  }
}

}  // namespace kadenza::sim
