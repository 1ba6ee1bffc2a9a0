// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/received_file.hpp"

#include <algorithm>
#include <span>

#include "core/sha256.hpp"
#include "services/formats/song_limits.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::services::library {
namespace {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

Task<Result<core::Digest>> hash_between(const RangeReader& read, std::uint64_t offset, std::uint64_t end) {
  constexpr std::uint64_t kPiece = std::uint64_t{4} * core::kChunkBytes;
  core::Sha256 hash;
  while (offset < end) {
    const core::ByteRange range{offset, std::min(kPiece - offset % kPiece, end - offset)};
    KADENZA_CO_TRY(const auto bytes, co_await read(range));
    hash.update(bytes);
    offset += range.length;
  }
  co_return hash.finish();
}

/// A FLAC file's stream is the MD5 in its header, padded with zeros. Damage to the audio does not change it.
bool has_stated_stream(const Song& song) {
  return core::is_lossless(song.properties) && song.stream &&
         std::ranges::count(std::span(song.stream->bytes).last<16>(), 0) == 16;
}

/// An equal stream hash says nothing about the header, or about audio outside that stream.
bool may_sound_different(const ExaminedSong& file, const Song& record) {
  const auto& own = file.record.song.properties;
  const auto is_partly_read = [](const core::Message& warning) {
    return warning.id() == "audio_partly_read";
  };
  return own.sample_rate != record.properties.sample_rate || own.channels != record.properties.channels ||
         std::ranges::any_of(file.warnings, is_partly_read);
}

}  // namespace

Task<Result<core::UploadOutcome>> ReceivedFile::store_as(Song record) {
  KADENZA_CO_TRY_VOID(formats::check_limits(record));
  ExaminedSong stored{.record = examined_.record, .cover = examined_.cover, .receipt = examined_.receipt};
  if (!record.cover) stored.cover.reset();
  if (record.cover && record.cover != examined_.record.song.cover) {
    auto cover = co_await editing_.replication.stored_cover(record, deadline_);
    if (cover) {
      stored.cover = std::move(*cover);
    } else {
      const auto own = co_await editing_.songs.cover_of(record.id);
      if (cover.error().code != Errc::kNotFound && (own || own.error().code != Errc::kCorrupted))
        co_return std::unexpected(cover.error());
      record.cover = examined_.record.song.cover;
      ++record.stamp;
    }
  }
  stored.record.song = std::move(record);
  auto bytes = bytes_;
  if (std::exchange(offered_, true) && !bytes_->is_reference()) {
    auto read = reader();
    auto purpose = SongStore::Purpose::replica();
    purpose.may_overflow = true;
    KADENZA_CO_TRY(bytes, co_await receive_copy(editing_, std::move(purpose), stored.record.song.size,
                                                std::move(read), deadline_));
  }
  KADENZA_CO_TRY(auto outcome,
                 co_await editing_.replication.store(std::move(bytes), std::move(stored), deadline_));
  // A replica that has the record already answers without looking at its file.
  if (outcome.added && outcome.same_audio) kept_ = KeptRecording(outcome.song);
  KADENZA_CO_TRY(const auto row, co_await find_row(editing_, outcome.song.id));
  if (row) outcome.song = core::amended(outcome.song, core::amendments_of(*row));
  co_return outcome;
}

Task<StoredAudio> ReceivedFile::inspect(Song record) {
  if (kept_ && kept_->record() == record.id && kept_->file() == record.audio) co_return StoredAudio::kWhole;
  const auto& file = examined_.record.song;
  const RangeReader read = [this, &record](core::ByteRange range) {
    return editing_.replication.read(record.id, record.audio, range, deadline_);
  };
  bool whole = co_await has_whole_copy(editing_.songs, record, editing_.clock, deadline_);
  if (!whole) whole = co_await editing_.replication.is_backed_up(record, deadline_);
  if (!whole && record.source) whole = co_await editing_.replication.confirm(record, deadline_);
  if (!whole) {
    const auto hash = co_await hash_between(read, 0, record.size);
    // Replicas report a file that was cut short as out of reach.
    const core::ByteRange last{record.size - 1, 1};
    const auto own = co_await editing_.songs.read_file(record.audio, last);
    const bool cut_short = !own && own.error().code == Errc::kInvalidArgument;
    const bool lost = hash ? *hash != record.audio : hash.error().code == Errc::kNotFound || cut_short;
    co_return lost ? StoredAudio::kLost : StoredAudio::kUnproven;
  }
  if (record.audio != file.audio && may_sound_different(examined_, record)) co_return StoredAudio::kUnproven;
  if (record.audio != file.audio && has_stated_stream(file)) {
    const auto same = co_await has_flac_frames_of(read, record.size);
    if (!same.value_or(false)) co_return StoredAudio::kUnproven;
  }
  kept_ = KeptRecording(record);
  co_return StoredAudio::kWhole;
}

Task<Result<KeptRecording>> ReceivedFile::kept_by(Song record) {
  auto stored = StoredAudio::kUnproven;
  if (core::have_same_audio(record, examined_.record.song)) stored = co_await inspect(std::move(record));
  if (stored == StoredAudio::kWhole) co_return *kept_;
  co_return core::fail(Errc::kUnavailable, core::message("song_replicas_insufficient",
                                                         "too few replicas of this song are available"));
}

/// Whether the other file ends in everything that follows this one's metadata blocks.
Task<Result<bool>> ReceivedFile::has_flac_frames_of(const RangeReader& other,
                                                    std::uint64_t other_size) const {
  constexpr int kBlocksMax = 256;
  constexpr std::uint8_t kLastBlock = 0x80;
  const auto own = reader();
  core::ByteRange next{0, 4};
  KADENZA_CO_TRY(auto header, co_await own(next));
  if (!std::ranges::equal(header, std::string_view("fLaC"))) co_return false;
  next.offset = next.length;
  for (int block = 0; block < kBlocksMax && header[0] < kLastBlock; ++block) {
    KADENZA_CO_TRY(header, co_await own(next));
    next.offset += next.length + static_cast<std::uint64_t>(header[1] << 16 | header[2] << 8 | header[3]);
  }
  const auto size = examined_.record.song.size;
  if (next.offset >= size || size - next.offset > other_size) co_return false;
  KADENZA_CO_TRY(const auto ours, co_await hash_between(own, next.offset, size));
  KADENZA_CO_TRY(const auto theirs,
                 co_await hash_between(other, other_size - (size - next.offset), other_size));
  co_return ours == theirs;
}

}  // namespace kadenza::services::library
