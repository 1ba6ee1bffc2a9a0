// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners/common.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

inline constexpr std::size_t kSharesMax = 1'000;
inline constexpr std::size_t kShareItemsMax = 400;
inline constexpr std::chrono::days kShareLifetime{30};

struct Share {
  std::string id;
  std::string token;  ///< the secret of the link: share_link()
  std::string owner;
  std::string description;
  std::vector<ItemRef> items;  ///< songs, albums and playlists
  WallTime created{};
  std::optional<WallTime> expires;
  std::uint32_t visits = 0;
  std::optional<WallTime> last_visited;
};

struct ShareEdit {
  std::optional<std::string> description;
  std::optional<WallTime> expires;  ///< WallTime::max() = never. A new share defaults to kShareLifetime.
};

inline constexpr std::uint32_t kShareDaysMax = 3'650;

/// Applies to every link, also to existing ones, for as long as it is set.
struct SharePolicy {
  bool enabled = true;
  std::uint32_t days_max = 0;  ///< from a link's creation; 0 = no limit
};

struct OpenedShare {
  Share share;
  std::string title;  ///< of its only item, else empty
  std::vector<Song> songs;
};

/// Links that let people without an account play songs, albums and playlists. The contract in
/// core/listeners/common.hpp applies.
class Shares {
 public:
  virtual ~Shares() = default;

  /// Lists the caller's shares, newest first, including expired ones.
  virtual Task<Result<std::vector<Share>>> shares(Principal who, Deadline deadline) = 0;
  virtual Task<Result<Share>> create_share(Principal who, std::vector<ItemRef> items, ShareEdit settings,
                                           Deadline deadline) = 0;
  virtual Task<Result<Share>> edit_share(Principal who, std::string id, ShareEdit edit,
                                         Deadline deadline) = 0;
  virtual Task<Result<void>> remove_share(Principal who, std::string id, Deadline deadline) = 0;
  /// What one of the caller's shares contains now. Reads each playlist in it.
  virtual Task<Result<OpenedShare>> share_content(Principal who, Share share, Deadline deadline) = 0;
  /// Opens a share without a login. The result may be up to a second stale. kNotFound if the link is unknown,
  /// expired or removed, or its owner's account is gone. `visit` counts a visit.
  virtual Task<Result<std::shared_ptr<const OpenedShare>>> open_share(std::string token, bool visit,
                                                                      Deadline deadline) = 0;
  virtual Task<Result<SharePolicy>> share_policy(Deadline deadline) = 0;
  /// Callers admit only administrators.
  virtual Task<Result<void>> set_share_policy(Principal who, SharePolicy policy, Deadline deadline) = 0;
};

}  // namespace kadenza::core
