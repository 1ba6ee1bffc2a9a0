// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/artist_picture.hpp"

#include <string>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

core::Task<core::Result<core::Song>> attach_artist_picture(const Editing& editing, core::Song song,
                                                           core::Image picture, core::Principal by,
                                                           bool replace, core::Deadline deadline) {
  const bool wanted = !picture.bytes.empty() && song.artist_picture != core::sha256(picture.bytes) &&
                      (replace || !song.artist_picture) &&
                      song.listed_artist_id() != core::artist_id(core::kVariousArtists);
  if (!wanted || song.hidden() || !check_permission(song, by)) co_return song;
  KADENZA_CO_TRY(const auto digest,
                 co_await store_attachment(editing, std::move(picture.bytes), by.receipt, deadline));
  const core::TagValues values{{std::string(core::kArtistPictureField), digest.text()}};
  song = with_amendments(editing, song, values);
  std::vector rows{song};
  KADENZA_CO_TRY(const bool replicated, co_await publish(editing, std::move(rows)));
  if (!replicated) by.receipt.note_unreplicated();
  co_return song;
}

}  // namespace kadenza::services::library
