// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/blob_references.hpp"

#include <optional>
#include <utility>

#include "core/log.hpp"

namespace kadenza::services::library {

BlobReferences::Pin::Pin(BlobReferences& references, core::Digest digest)
    : references_(&references), digest_(digest) {
  const std::lock_guard lock(references_->mutex_);
  if (references_->is_orphan_locked(digest_).value_or(true)) references_->inherited_.insert(digest_);
  ++references_->pins_[digest_];
}

BlobReferences::Pin::Pin(Pin&& other) noexcept
    : references_(std::exchange(other.references_, nullptr)), digest_(other.digest_) {}

BlobReferences::Pin::~Pin() {
  if (references_ == nullptr) return;
  const std::lock_guard lock(references_->mutex_);
  const auto pin = references_->pins_.find(digest_);
  if (--pin->second == 0) references_->pins_.erase(pin);
}

core::Result<bool> BlobReferences::is_orphan_locked(const core::Digest& digest) const {
  if (pins_.contains(digest)) return false;
  KADENZA_TRY(const bool stored, store_.has(digest));
  if (!stored) return false;
  KADENZA_TRY(const bool audio, records_.names_audio(digest));
  if (audio) return false;
  KADENZA_TRY(const bool cover, records_.names_cover(digest));
  return !cover;
}

core::Result<bool> BlobReferences::is_orphan(const core::Digest& digest) {
  const std::lock_guard lock(mutex_);
  return is_orphan_locked(digest);
}

bool BlobReferences::is_arriving(const core::Digest& audio) {
  const std::lock_guard lock(mutex_);
  return pins_.contains(audio) && !inherited_.contains(audio) && !records_.names_audio(audio).value_or(false);
}

void BlobReferences::remove_if_unused(const core::Digest& digest, blobs::Removal reason) {
  const std::lock_guard lock(mutex_);
  const auto remove = [&]() -> core::Result<void> {
    KADENZA_TRY(const bool unused, is_orphan_locked(digest));
    return unused && !inherited_.contains(digest) ? store_.remove(digest, reason) : core::Result<void>();
  };
  if (const auto removed = remove(); !removed)
    core::log::warn("stored file {} stays ({}): {}", digest.text(), name_of(reason), removed.error().detail);
}

core::Result<void> BlobReferences::remove_duplicate(const core::Digest& digest) {
  const std::lock_guard lock(mutex_);
  if (pins_.contains(digest)) return core::fail(core::Errc::kConflict, "the file is being stored again");
  // A cover is read only from the store, and its song cannot be copied without it.
  KADENZA_TRY(const bool cover, records_.names_cover(digest));
  if (cover) return core::fail(core::Errc::kConflict, "the file is the cover of a song");
  return store_.remove(digest, blobs::Removal::kDuplicate);
}

void BlobReferences::note_recorded(const core::Song& song) {
  const std::lock_guard lock(mutex_);
  inherited_.erase(song.audio);
  if (song.cover) inherited_.erase(*song.cover);
}

core::Result<bool> BlobReferences::quarantine(const core::Digest& digest, std::string_view extension) {
  const std::lock_guard lock(mutex_);
  KADENZA_TRY(const bool orphan, is_orphan_locked(digest));
  if (!orphan) return false;
  KADENZA_TRY_VOID(store_.quarantine(digest, extension));
  inherited_.erase(digest);
  return true;
}

core::Result<std::vector<core::Digest>> BlobReferences::orphans(const std::stop_token& stop) {
  std::vector<core::Digest> found;
  core::Result<bool> orphan = false;
  KADENZA_TRY_VOID(store_.for_each([&](const core::Digest& digest) {
    orphan = is_orphan(digest);
    if (orphan.value_or(false)) found.push_back(digest);
    return orphan.has_value() && !stop.stop_requested();
  }));
  if (!orphan) return std::unexpected(orphan.error());
  return found;
}

}  // namespace kadenza::services::library
