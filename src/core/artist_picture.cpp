// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/artist_picture.hpp"

#include <utility>

namespace kadenza::core {

Task<Result<Digest>> find_artist_picture(MusicLibrary& library, ArtistId id, Deadline deadline) {
  LookupRequest request;
  request.artists.push_back(id);
  KADENZA_CO_TRY(const auto found, co_await library.lookup(std::move(request), deadline));
  const auto& artist = found.artists.front();
  if (artist && artist->picture) co_return *artist->picture;
  co_return fail(Errc::kNotFound, core::message("artist_picture_missing", "this artist has no picture"));
}

}  // namespace kadenza::core
