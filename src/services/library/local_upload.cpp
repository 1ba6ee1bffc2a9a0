// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_upload.hpp"

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "rules/ingest/tag_rules.hpp"
#include "services/media/interpret.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;

namespace {

/// Smaller files are probed within a few milliseconds of their last byte.
constexpr std::uint64_t kEarlyProbeBytesMin = 1 << 20;
/// What must be there to judge how fast the rest will come.
constexpr std::uint64_t kBegunBytesMin = 256 << 10;
constexpr core::Duration kNearlyWhole = std::chrono::seconds(1);

}  // namespace

LocalUpload::~LocalUpload() {
  let_go();
}

core::Task<Result<void>> LocalUpload::write(std::span<const std::uint8_t> bytes, core::Deadline deadline) {
  co_return co_await core::run_on(library_.options.audio, [this, bytes, deadline]() -> Result<void> {
    KADENZA_TRY_VOID(check_room(bytes.size(), deadline));
    library_.analyser.note_arrival();
    KADENZA_TRY_VOID(staging_.append(bytes));
    probe_early();
    return {};
  });
}

core::Task<Result<void>> LocalUpload::write_verified(std::span<const std::uint8_t> bytes,
                                                     std::span<const core::Digest> chunks,
                                                     core::Deadline deadline) {
  co_return co_await core::run_on(library_.options.audio, [this, bytes, chunks, deadline]() -> Result<void> {
    KADENZA_TRY_VOID(check_room(bytes.size(), deadline));
    library_.analyser.note_arrival();
    return staging_.append_hashed(bytes, chunks);
  });
}

Result<void> LocalUpload::check_room(std::size_t added, core::Deadline deadline) const {
  KADENZA_TRY_VOID(library_.in_time(deadline));
  if (staging_.size() + added > size_limit_) {
    return core::fail(
        Errc::kTooLarge,
        core::message("file_too_large", "the file exceeds this node's size limit of {} bytes", size_limit_));
  }
  return {};
}

bool LocalUpload::is_nearly_whole() const {
  const auto size = staging_.size();
  if (expected_size_ < kEarlyProbeBytesMin || size < kBegunBytesMin || size >= expected_size_) return false;
  const auto taken = library_.options.clock->now() - began_;
  const auto left = static_cast<double>(expected_size_ - size) / static_cast<double>(size);
  return static_cast<double>(taken.count()) * left < static_cast<double>(kNearlyWhole.count());
}

void LocalUpload::probe_early() {
  if (early_probe_) {
    early_probe_->grown();
  } else if (is_nearly_whole()) {
    if (const auto file = staging_.reader()) {
      early_probe_ = library_.media.probe_early(file->get(), expected_size_, uploader_);
    }
  }
}

core::Task<Result<media::Probe>> LocalUpload::probe(core::Deadline deadline) {
  if (early_probe_ && staging_.size() == expected_size_) {
    auto found = co_await early_probe_->result(deadline);
    early_probe_.reset();
    if (found || found.error().code == Errc::kCancelled) co_return found;
  }
  co_return co_await library_.media.probe(received_->get(), uploader_, deadline);
}

core::Task<Result<ExaminedSong>> LocalUpload::examine(core::TagOverrides overrides, core::Deadline deadline) {
  if (staging_.size() == 0) co_return core::fail(Errc::kUnsupportedMedia, empty_file_message());
  staging_.write_back();
  auto info = co_await core::run_on(library_.options.audio, [this, deadline]() -> Result<blobs::BlobInfo> {
    KADENZA_TRY_VOID(library_.in_time(deadline));
    KADENZA_TRY_VOID(share());
    return staging_.describe();
  });
  if (!info) co_return std::unexpected(info.error());
  auto probed = co_await probe(deadline);
  if (!probed) co_return std::unexpected(probed.error());
  co_return examined_song(std::move(*probed), std::move(overrides), std::move(*info));
}

core::Message empty_file_message() {
  return core::message("upload_empty", "the file is empty: send the bytes of an audio file");
}

Result<ExaminedSong> examined_song(media::Probe probed, core::TagOverrides overrides, blobs::BlobInfo info) {
  media::interpret(probed, overrides.encoding);
  auto tags = core::checked_tags(overrides.apply_to(std::move(probed.tags)));
  if (!tags) return std::unexpected(tags.error());

  ExaminedSong examined;
  auto& song = examined.record.song;
  song.id = tags->song_id();
  song.tags = std::move(*tags);
  song.properties = probed.properties;
  song.stream = probed.stream;
  // An empty cover or text in the overrides removes the embedded one.
  examined.cover = std::move(overrides.cover ? overrides.cover : probed.cover);
  if (examined.cover && examined.cover->bytes.empty()) examined.cover.reset();
  examined.lyrics = std::move(overrides.lyrics ? overrides.lyrics : probed.lyrics);
  if (examined.lyrics && examined.lyrics->empty()) examined.lyrics.reset();
  examined.warnings = std::move(probed.warnings);
  if (auto warning = rules::ingest::placeholder_warning(song.tags))
    examined.warnings.push_back(std::move(*warning));
  if (examined.cover) song.cover = core::sha256(examined.cover->bytes);
  song.audio = info.digest;
  song.size = info.size;
  examined.record.chunks = std::move(info.chunks);
  return examined;
}

Result<void> LocalUpload::share() {
  if (received_) return {};
  KADENZA_TRY(received_, staging_.reader());
  return {};
}

core::Task<Result<std::vector<std::uint8_t>>> LocalUpload::read(core::ByteRange range) const {
  co_return co_await core::run_on(
      library_.options.audio, [file = received_, range]() -> Result<std::vector<std::uint8_t>> {
        if (!file) return core::fail(Errc::kInvalidArgument, "this song is still being received");
        return blobs::read_range(*file, range);
      });
}

core::Task<Result<void>> LocalUpload::prepare(core::Deadline deadline) {
  co_return co_await core::run_on(library_.options.audio, [this, deadline]() -> Result<void> {
    KADENZA_TRY_VOID(library_.in_time(deadline));
    KADENZA_TRY_VOID(share());
    return staging_.has_overflowed() ? Result<void>() : make_durable();
  });
}

Result<void> LocalUpload::make_durable() {
  if (durable_) return {};
  KADENZA_TRY(const auto info, staging_.describe());
  BlobReferences::Pin pin(library_.references, info.digest);
  if (auto blob = staging_.commit(); !blob) return std::unexpected(blob.error());
  library_.open_blobs.erase(info.digest);  // it may have replaced a corrupt file
  library_.orphans.note_received(info);
  durable_.emplace(std::move(pin));
  return {};
}

/// A failure leaves an orphan, which recovery adopts or quarantines.
void LocalUpload::let_go() {
  if (!durable_) return;
  const auto info = staging_.describe();
  durable_.reset();
  if (info) library_.references.remove_if_unused(info->digest, blobs::Removal::kAbandoned);
}

core::Task<Result<HeldSong>> LocalUpload::commit(core::SongRecord record, std::optional<core::Image> cover,
                                                 OnConflict on_conflict, core::Deadline deadline) {
  co_return co_await core::run_on(library_.options.audio,
                                  [this, deadline, record = std::move(record), cover = std::move(cover),
                                   on_conflict]() -> Result<HeldSong> {
                                    KADENZA_TRY_VOID(library_.in_time(deadline));
                                    return store(record, cover, on_conflict);
                                  });
}

Result<HeldSong> LocalUpload::store(const core::SongRecord& record, const std::optional<core::Image>& cover,
                                    OnConflict on_conflict) {
  KADENZA_TRY(const auto info, staging_.describe());
  if (info.digest != record.song.audio || info.size != record.song.size || info.chunks != record.chunks) {
    return core::fail(Errc::kCorrupted, "the received bytes do not match the song's record");
  }
  if (record.song.cover &&
      (cover ? core::sha256(cover->bytes) != *record.song.cover : on_conflict != OnConflict::kMerge)) {
    return core::fail(Errc::kCorrupted, "the received cover does not match the song's record");
  }
  KADENZA_TRY(auto there, library_.records.get(record.song.id));
  const bool same = there && there->song.audio == record.song.audio;
  if (there && (same || on_conflict == OnConflict::kKeep) && stays(there->song, record.song, on_conflict)) {
    return already_there(std::move(there->song), cover);
  }

  auto held = store_blobs_and_record(record, cover, on_conflict);
  if (held && held->added) {
    durable_.reset();
  } else {
    let_go();
    if (record.song.cover)
      library_.references.remove_if_unused(*record.song.cover, blobs::Removal::kAbandoned);
  }
  return held;
}

Result<HeldSong> LocalUpload::store_blobs_and_record(const core::SongRecord& record,
                                                     const std::optional<core::Image>& cover,
                                                     OnConflict on_conflict) {
  std::optional<BlobReferences::Pin> cover_pin;
  if (record.song.cover) {
    cover_pin.emplace(library_.references, *record.song.cover);
    if (cover) KADENZA_TRY_VOID(library_.blobs.put_unless_stored(*record.song.cover, cover->bytes));
  }
  KADENZA_TRY_VOID(make_durable());
  return library_.writer.store(record, on_conflict);
}

/// The same audio and cover again pass through commit(), which heals blobs that have rotted meanwhile.
Result<HeldSong> LocalUpload::already_there(core::Song stored, const std::optional<core::Image>& cover) {
  KADENZA_TRY(const auto info, staging_.describe());
  if (info.digest == stored.audio) {
    KADENZA_TRY_VOID(make_durable());
    durable_.reset();
    if (stored.cover && cover && core::sha256(cover->bytes) == *stored.cover) {
      KADENZA_TRY_VOID(library_.blobs.put_unless_stored(*stored.cover, cover->bytes));
    }
    library_.song_store.note_healed(stored.id);
    if (library_.reference_store->contains(info.digest)) library_.folder_files.announce(info.digest);
  }
  return HeldSong{std::move(stored), false};
}

}  // namespace kadenza::services::library
