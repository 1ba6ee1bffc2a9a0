// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/memory_song_store.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include <boost/asio/this_coro.hpp>

#include "core/amendments.hpp"
#include "core/check.hpp"
#include "core/holds.hpp"
#include "core/identity.hpp"
#include "core/planted_bugs.hpp"
#include "core/random.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"

namespace kadenza::sim {

using core::Errc;
using core::Result;
using services::library::ExaminedSong;
using services::library::HeldSong;
using services::library::IncomingSong;
using services::library::OnConflict;

namespace {

using Bytes = std::vector<std::uint8_t>;

bool inside(const core::ByteRange& range, std::uint64_t size) {
  return range.offset <= size && range.length <= size - range.offset;
}

Result<Bytes> cut(const Bytes& audio, const core::ByteRange& range) {
  if (!inside(range, audio.size())) {
    return core::fail(Errc::kInvalidArgument, "these bytes are not in the audio");
  }
  const auto part = std::span(audio).subspan(range.offset, range.length);
  return Bytes(part.begin(), part.end());
}

/// The texts that the audio begins with.
std::optional<std::array<std::string, 4>> header_of(const Bytes& audio) {
  std::array<std::string, 4> texts;
  auto at = audio.begin();
  for (auto& text : texts) {
    const auto end = std::find(at, audio.end(), 0);
    if (end == audio.end()) return std::nullopt;
    text.assign(at, end);
    at = end + 1;
  }
  return texts;
}

}  // namespace

std::span<const std::uint8_t> pretended_stream(std::span<const std::uint8_t> audio) {
  for (int text = 0; text < 4; ++text) audio = {std::ranges::find(audio, 0) + 1, audio.end()};
  return audio;
}

std::vector<core::Digest> chunk_hashes(std::span<const std::uint8_t> audio) {
  std::vector<core::Digest> chunks;
  for (; !audio.empty(); audio = audio.subspan(std::min<std::size_t>(core::kChunkBytes, audio.size()))) {
    chunks.push_back(core::sha256(audio.first(std::min<std::size_t>(core::kChunkBytes, audio.size()))));
  }
  return chunks;
}

Bytes pretended_audio(std::string_view title, std::string_view artist, std::string_view album,
                      std::uint64_t version, std::size_t noise_bytes, std::string_view cover) {
  Bytes audio;
  for (const auto text : {title, artist, album, cover}) {
    audio.insert(audio.end(), text.begin(), text.end());
    audio.push_back(0);
  }
  core::SeededRandom noise(version);
  const auto begin = audio.size();
  audio.resize(begin + noise_bytes);
  for (std::size_t at = begin; at < audio.size(); at += sizeof(std::uint64_t)) {
    const std::uint64_t word = noise.next();
    std::memcpy(&audio[at], &word, std::min(sizeof word, audio.size() - at));
  }
  return audio;
}

void MemoryDisk::crash() {
  ++incarnation_;
  for (const auto& [ticket, land] : std::exchange(syncing_, {})) {
    if (landed && landed()) land();
  }
}

const core::SongRecord* MemoryDisk::record(const core::SongId& id) const {
  const auto found = held_.find(id);
  return found == held_.end() ? nullptr : found->second.record.get();
}

const Bytes* MemoryDisk::audio(const core::SongId& id) const {
  const auto found = held_.find(id);
  return found == held_.end() ? nullptr : files_.at(found->second.record->song.audio).bytes.get();
}

bool MemoryDisk::fits(std::uint64_t more) const {
  const auto taken = used_bytes() + staged_;
  const bool room = taken <= capacity && more <= capacity - taken;
  return room || core::planted(core::PlantedBug::kCapacityIgnored);
}

bool MemoryDisk::stores(const core::Digest& file) const {
  const auto found = files_.find(file);
  return found != files_.end() && found->second.bytes;
}

void MemoryDisk::keep(Held held, SharedBytes audio) {
  const auto& song = held.record->song;
  ++files_[song.audio].records;
  if (audio) write(song.audio, std::move(audio));
  if (song.cover) {
    ++files_[*song.cover].records;
    if (held.cover) write(*song.cover, std::make_shared<const Bytes>(held.cover->bytes));
  }
  drop(song.id);
  held_.emplace(song.id, std::move(held));
}

void MemoryDisk::write(const core::Digest& file, SharedBytes bytes) {
  auto& stored = files_.at(file);
  if (stored.bytes) used_ -= stored.bytes->size();
  if (bytes) used_ += bytes->size();
  stored.bytes = std::move(bytes);
  stored.rotten = false;
}

void MemoryDisk::unlink(const core::Digest& file) {
  if (--files_.at(file).records > 0) return;
  write(file, nullptr);
  files_.erase(file);
}

void MemoryDisk::drop(const core::SongId& id) {
  const auto dropped = held_.extract(id);
  if (!dropped) return;
  const auto& song = dropped.mapped().record->song;
  unlink(song.audio);
  if (song.cover) unlink(*song.cover);
}

void MemoryDisk::rot(const core::SongId& id, std::uint64_t offset) {
  auto& file = files_.at(held_.at(id).record->song.audio);
  auto audio = *file.bytes;
  audio.at(offset) ^= 1;
  file.bytes = std::make_shared<const Bytes>(std::move(audio));
  file.rotten = true;
}

void MemoryDisk::place(std::shared_ptr<const core::SongRecord> record, std::shared_ptr<const Bytes> audio) {
  keep({std::move(record), std::nullopt}, std::move(audio));
}

std::vector<core::SongId> MemoryDisk::ids() const {
  std::vector<core::SongId> ids;
  for (const auto& [id, held] : held_) ids.push_back(id);
  return ids;
}

/// Audio on its way to a disk.
class MemoryIncomingSong final : public IncomingSong {
 public:
  /// `rewrites`: the disk has the file already, so it needs no space.
  MemoryIncomingSong(MemorySongStore& store, std::uint64_t expected_size, std::uint64_t limit, bool rewrites)
      : store_(store), limit_(limit), rewrites_(rewrites) {
    ++store_.receiving;
    if (!rewrites) set_aside(expected_size);
  }
  /// Of a file in the disk's folder.
  MemoryIncomingSong(MemorySongStore& store, Bytes file)
      : store_(store), referenced_songs_(true), audio_(std::move(file)) {
    ++store_.receiving;
  }
  ~MemoryIncomingSong() override {
    --store_.receiving;
    disk().staged_ -= set_aside_;
  }

  core::Task<Result<void>> write(std::span<const std::uint8_t> bytes, core::Deadline) override {
    const auto size = audio_.size() + bytes.size();
    if (size > limit_) co_return core::fail(Errc::kTooLarge, "the file is too large");
    if (size > set_aside_ && !rewrites_) {
      if (!disk().fits(size - set_aside_)) co_return core::fail(Errc::kNoSpace, "the disk is full");
      set_aside(size - set_aside_);
    }
    audio_.insert(audio_.end(), bytes.begin(), bytes.end());
    co_return Result<void>{};
  }

  core::Task<Result<void>> write_verified(std::span<const std::uint8_t> bytes, std::span<const core::Digest>,
                                          core::Deadline deadline) override {
    return write(bytes, deadline);
  }

  core::Task<Result<ExaminedSong>> examine(core::TagOverrides overrides, core::Deadline) override {
    const auto header = header_of(audio_);
    if (!header) co_return core::fail(Errc::kUnsupportedMedia, "this is not audio");
    auto tags = core::checked_tags(
        overrides.apply_to({.title = (*header)[0], .artist = (*header)[1], .album = (*header)[2]}));
    if (!tags) co_return std::unexpected(tags.error());
    ExaminedSong examined;
    auto& song = examined.record.song;
    song.id = core::song_id(tags->title, tags->artist, tags->album);
    song.tags = std::move(*tags);
    song.size = audio_.size();
    song.audio = core::sha256(audio_);
    if (referenced_songs_ || disk().hashes_streams) song.stream = core::sha256(pretended_stream(audio_));
    const auto& picture = (*header)[3];
    if (!picture.empty()) {
      examined.cover = core::Image{"image/png", {picture.begin(), picture.end()}};
      song.cover = core::sha256(examined.cover->bytes);
    }
    examined.record.chunks = chunk_hashes(audio_);
    co_return examined;
  }

  core::Task<Result<Bytes>> read(core::ByteRange range) const override { co_return cut(audio_, range); }

  core::Task<Result<void>> prepare(core::Deadline) override {
    KADENZA_CHECK(!std::exchange(preparing_, true));
    co_await store_.timers_.sleep_until(store_.clock_.now() + disk().sync);
    preparing_ = false;
    co_return Result<void>{};
  }

  core::Task<Result<HeldSong>> commit(core::SongRecord record, std::optional<core::Image> cover,
                                      OnConflict on_conflict, core::Deadline deadline) override {
    KADENZA_CHECK(!preparing_);
    const auto& song = record.song;
    if (core::sha256(audio_) != song.audio || audio_.size() != song.size ||
        chunk_hashes(audio_) != record.chunks) {
      co_return core::fail(Errc::kCorrupted, "the bytes received are not those of the song's record");
    }
    if (song.cover &&
        (cover ? core::sha256(cover->bytes) != *song.cover : on_conflict != OnConflict::kMerge)) {
      co_return core::fail(Errc::kCorrupted, "the cover received is not that of the song's record");
    }
    if (store_.clock_.now() > deadline) co_return core::fail(Errc::kDeadlineExceeded);
    const MemoryDisk::Held held{std::make_shared<const core::SongRecord>(record), std::move(cover)};
    const auto audio = referenced_songs_ ? nullptr : std::make_shared<const Bytes>(audio_);
    if (core::planted(core::PlantedBug::kAnswersBeforeSync)) {
      core::spawn(co_await boost::asio::this_coro::executor, put_later(store_, held, audio, on_conflict));
      co_return HeldSong{song, true};
    }
    co_return co_await store_.sync([&]() -> Result<HeldSong> {
      auto more = rewrites_ && !disk().stores(song.audio) ? song.size : 0;
      if (song.cover && held.cover && !disk().stores(*song.cover)) more += held.cover->bytes.size();
      if (more > 0 && !disk().fits(more)) return core::fail(Errc::kNoSpace, "the disk is full");
      auto stored = store_.put(held, audio, on_conflict);
      if (stored.song.audio == song.audio) disk().staged_ -= std::exchange(set_aside_, 0);
      return stored;
    });
  }

 private:
  static core::Task<void> put_later(MemorySongStore& store, MemoryDisk::Held held,
                                    MemoryDisk::SharedBytes audio, OnConflict on_conflict) {
    co_await store.timers_.sleep_until(store.clock_.now() + store.disk_.sync);
    if (store.alive()) store.put(std::move(held), audio, on_conflict);
  }

  MemoryDisk& disk() const { return store_.disk_; }
  void set_aside(std::uint64_t more) {
    set_aside_ += more;
    disk().staged_ += more;
  }

  MemorySongStore& store_;
  const std::uint64_t limit_ = UINT64_MAX;
  const bool rewrites_ = false;
  std::uint64_t set_aside_ = 0;
  bool preparing_ = false;
  const bool referenced_songs_ = false;
  Bytes audio_;
};

core::Task<Result<std::unique_ptr<IncomingSong>>> MemorySongStore::receive(
    std::optional<std::uint64_t> expected_size, Purpose purpose, core::Deadline) {
  KADENZA_CO_TRY_VOID(alive());
  const auto size = expected_size.value_or(0);
  const auto limit = std::max(disk_.upload_limit, purpose.uploader && !purpose.file ? 0 : size);
  if (size > limit) co_return core::fail(Errc::kTooLarge, "the file is too large");
  const bool rewrites = purpose.file && disk_.stores(*purpose.file);
  if (!rewrites && !disk_.fits(size)) co_return core::fail(Errc::kNoSpace, "the disk is full");
  co_return std::make_unique<MemoryIncomingSong>(*this, size, limit, rewrites);
}

core::Task<Result<HeldSong>> MemorySongStore::sync(std::function<Result<HeldSong>()> write) {
  KADENZA_CO_TRY_VOID(alive());
  const MemoryDisk::Syncing syncing(disk_, [&write] { (void)write(); });
  co_await timers_.sleep_until(clock_.now() + disk_.sync);
  KADENZA_CO_TRY_VOID(alive());
  co_return write();
}

HeldSong MemorySongStore::put(MemoryDisk::Held held, const MemoryDisk::SharedBytes& audio,
                              OnConflict on_conflict) {
  auto record = *held.record;
  auto& song = record.song;
  const auto* there = disk_.record(song.id);
  const bool replaces_reference =
      audio && !disk_.stores(song.audio) && disk_.references_.contains(song.audio);
  if (there != nullptr && services::library::stays(there->song, song, on_conflict)) {
    if (audio && there->song.audio == song.audio) {
      disk_.write(song.audio, audio);  // heals what has rotted
      if (replaces_reference && alive()) references_.announce(song.audio);
    }
    return {there->song, false};
  }
  const auto row = disk_.row_of ? disk_.row_of(song.id) : std::nullopt;
  if (row && services::library::wins_over(*row, song)) {
    if (row->audio != song.audio) return {core::as_stored(*row), false};
    song = core::as_stored(*row);
    if (song.cover != held.record->song.cover) held.cover.reset();
  }
  if (there != nullptr && there->song.audio != song.audio && disk_.has(there->song.audio)) {
    const auto& file = there->song.audio;
    const auto rows = disk_.rows_with ? disk_.rows_with(file) : std::vector<core::Song>();
    const bool stored = disk_.stores(file) || audio || disk_.stores(song.audio);
    if (auto hold = core::hold_for_displaced(*there, song, stored, rows)) {
      auto cover = hold->song.cover ? disk_.held_.at(song.id).cover : std::nullopt;
      put({std::make_shared<const core::SongRecord>(std::move(*hold)), std::move(cover)}, nullptr,
          OnConflict::kMerge);
    }
  }
  disk_.keep({std::make_shared<const core::SongRecord>(record), std::move(held.cover)}, audio);
  if (disk_.on_stored) disk_.on_stored(song);
  if (watcher_.stored && alive()) watcher_.stored(song);
  return {song, true};
}

std::unique_ptr<IncomingSong> MemorySongStore::receive_referenced(Bytes audio) {
  return std::make_unique<MemoryIncomingSong>(*this, std::move(audio));
}

Result<void> MemorySongStore::alive() const {
  if (disk_.incarnation_ != incarnation_) return core::fail(Errc::kUnavailable, "this process crashed");
  return {};
}

Result<const MemoryDisk::Held*> MemorySongStore::find(const core::SongId& id) const {
  KADENZA_TRY_VOID(alive());
  const auto found = disk_.held_.find(id);
  if (found == disk_.held_.end()) return core::fail(Errc::kNotFound, "this node does not hold the song");
  return &found->second;
}

core::Task<Result<std::shared_ptr<const core::SongRecord>>> MemorySongStore::record(core::SongId id) {
  const auto held = find(id);
  if (!held) co_return std::unexpected(held.error());
  co_return (*held)->record;
}

core::Task<Result<Bytes>> MemorySongStore::read(core::SongId id, core::ByteRange range) {
  const auto held = find(id);
  if (!held) co_return std::unexpected(held.error());
  const auto& record = *(*held)->record;
  if (!inside(range, record.song.size))
    co_return core::fail(Errc::kInvalidArgument, "these bytes are not in the audio");
  if (range.length == 0) co_return Bytes();
  const auto first = range.offset / core::kChunkBytes;
  const auto count = (range.offset + range.length - 1) / core::kChunkBytes - first + 1;
  if (disk_.by_reference(id)) {
    KADENZA_CO_TRY(const auto* file, references_.file_of(record, first, count));
    co_return cut(*file, range);
  }
  const auto checked = check(id, first, count);
  if (!checked && !core::planted(core::PlantedBug::kChunksUnchecked))
    co_return std::unexpected(checked.error());
  co_return cut(*disk_.audio(id), range);
}

Result<void> MemorySongStore::check(const core::SongId& id, std::uint64_t first, std::uint64_t count) {
  KADENZA_TRY(const auto* held, find(id));
  if (disk_.intact(id)) return {};
  if (disk_.by_reference(id)) {
    KADENZA_TRY_VOID(references_.file_of(*held->record, first, count));
    return {};
  }
  const auto& chunks = held->record->chunks;
  for (auto chunk = first; chunk < std::min<std::uint64_t>(chunks.size(), first + count); ++chunk) {
    const auto rest = std::span(*disk_.audio(id)).subspan(chunk * core::kChunkBytes);
    if (core::sha256(rest.first(std::min<std::size_t>(core::kChunkBytes, rest.size()))) != chunks[chunk]) {
      if (watcher_.rotten) watcher_.rotten(id);
      return core::fail(Errc::kCorrupted, "the disk gives something else than was stored");
    }
  }
  return {};
}

core::Task<Result<void>> MemorySongStore::verify(core::SongId id, std::uint64_t first, std::uint64_t count) {
  co_return check(id, first, count);
}

core::Task<Result<void>> MemorySongStore::remove(core::SongId id, core::Digest audio) {
  KADENZA_CO_TRY_VOID(alive());
  const auto found = disk_.held_.find(id);
  if (found == disk_.held_.end() || found->second.record->song.audio != audio) {
    co_return core::fail(Errc::kNotFound, "this node does not hold the song");
  }
  const core::Song song = found->second.record->song;
  const bool had_file = disk_.stores(audio);
  disk_.drop(id);
  if (had_file && disk_.on_removed) disk_.on_removed(song);
  if (watcher_.removed) watcher_.removed(song);
  co_return Result<void>();
}

core::Task<Result<void>> MemorySongStore::expire(core::Song record) {
  KADENZA_CO_TRY(const auto* held, find(record.id));
  if (held->record->song != record) co_return core::fail(Errc::kNotFound, "the record has been replaced");
  co_return co_await remove(record.id, record.audio);
}

core::Task<bool> MemorySongStore::adopt(core::SongRecord record) {
  const auto& song = record.song;
  const auto* ours = disk_.record(song.id);
  if (!disk_.has(song.audio) || (song.cover && !disk_.intact(*song.cover))) co_return false;
  if (disk_.stores(song.audio)) {
    if (!disk_.intact(song.audio)) co_return false;
    record.chunks = chunk_hashes(*disk_.files_.at(song.audio).bytes);
  } else if (ours != nullptr && ours->song.audio == song.audio && ours->song.cover == song.cover) {
    record.chunks = ours->chunks;
  } else if (!core::Hold::of(song) || record.chunks.empty()) {
    co_return false;
  }
  MemoryDisk::Held held{std::make_shared<const core::SongRecord>(record), std::nullopt};
  if (song.cover) held.cover = core::Image{"image/png", *disk_.files_.at(*song.cover).bytes};
  const auto stored = co_await sync([&]() -> Result<HeldSong> {
    if (!disk_.has(song.audio)) return core::fail(Errc::kNotFound, "the file has been deleted");
    return put(held, nullptr, OnConflict::kMerge);
  });
  co_return stored && stored->song.audio == song.audio;
}

core::Task<Result<std::vector<core::Song>>> MemorySongStore::held(std::optional<core::SongId> after,
                                                                  std::size_t limit) {
  KADENZA_CO_TRY_VOID(alive());
  std::vector<core::Song> songs;
  auto next = after ? disk_.held_.upper_bound(*after) : disk_.held_.begin();
  for (; next != disk_.held_.end() && songs.size() < limit; ++next)
    songs.push_back(next->second.record->song);
  co_return songs;
}

core::Task<Result<Bytes>> MemorySongStore::read_file(core::Digest audio, core::ByteRange range) {
  KADENZA_CO_TRY_VOID(alive());
  if (disk_.stores(audio)) co_return cut(*disk_.files_.at(audio).bytes, range);
  if (!disk_.has(audio)) co_return core::fail(Errc::kNotFound, "this node does not store that file");
  for (const auto& path : disk_.references_.at(audio)) {
    if (!disk_.folder->offline && disk_.folder->files.contains(path))
      co_return cut(disk_.folder->files.at(path), range);
  }
  co_return core::fail(Errc::kUnavailable, "the file is gone or its folder is offline");
}

core::Task<Result<core::Image>> MemorySongStore::cover_of(core::SongId id) {
  const auto held = find(id);
  if (!held) co_return std::unexpected(held.error());
  if (!(*held)->cover) co_return core::fail(Errc::kNotFound, "this song has no cover");
  co_return *(*held)->cover;
}

core::Task<Result<core::DerivedFacts>> MemorySongStore::facts_of(core::SongId id) {
  const auto held = find(id);
  if (!held) co_return std::unexpected(held.error());
  co_return core::DerivedFacts{};
}

}  // namespace kadenza::sim
