// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/claims.hpp"

#include "core/sha256.hpp"
#include "services/catalogue/legacy_song.hpp"

namespace kadenza::distributed::replication {

core::Digest upload_of(core::Song song) {
  song.first_stored = {};
  return core::sha256(services::catalogue::comparison_key(song));
}

core::Result<Claims::Outcome> Claims::claim(const core::SongId& song, const core::Digest& upload) {
  const std::lock_guard lock(mutex_);
  const auto now = clock_.now();
  const auto found = claims_.find(song);
  if (found != claims_.end() && found->second.until > now) {
    if (found->second.upload != upload) return found->second.upload;
    found->second.until = now + kLease;
    return found->second.first_stored;
  }
  if (claims_.size() >= kClaimsMax) drop_ended();
  if (claims_.size() >= kClaimsMax) {
    return core::fail(
        core::Errc::kTooManyRequests,
        core::message("too_many_upload_claims", "too many uploads are in progress; try again soon"));
  }
  const auto first_stored = clock_.wall_now();
  claims_[song] = {upload, first_stored, now + kLease};
  return first_stored;
}

void Claims::release(const core::SongId& song, const core::Digest& upload) {
  const std::lock_guard lock(mutex_);
  const auto found = claims_.find(song);
  if (found != claims_.end() && found->second.upload == upload) claims_.erase(found);
}

void Claims::drop_ended() {
  std::erase_if(claims_, [now = clock_.now()](const auto& entry) { return entry.second.until <= now; });
}

}  // namespace kadenza::distributed::replication
