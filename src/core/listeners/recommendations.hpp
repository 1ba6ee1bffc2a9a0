// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/listeners/common.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// Suggests music from the library, using its tags and the personal data that the caller may read. The
/// contract in core/listeners/common.hpp applies.
class Recommendations {
 public:
  virtual ~Recommendations() = default;

  /// Songs like a song, album, artist or playlist. The list varies, and is short if little fits.
  virtual Task<Result<std::vector<Song>>> similar_songs(Principal who, ItemRef seed, std::size_t limit,
                                                        Deadline deadline) = 0;
  /// The artists of similar songs.
  virtual Task<Result<std::vector<Artist>>> similar_artists(Principal who, ArtistId artist, std::size_t limit,
                                                            Deadline deadline) = 0;
  /// A random choice of albums that other users added and the caller has never played.
  virtual Task<Result<std::vector<Album>>> unplayed_albums(Principal who, std::size_t limit,
                                                           Deadline deadline) = 0;
  /// The artist's songs by the caller's plays, stars and ratings; unplayed songs follow.
  virtual Task<Result<std::vector<Song>>> top_songs(Principal who, ArtistId artist, std::size_t limit,
                                                    Deadline deadline) = 0;
};

}  // namespace kadenza::core
