// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners/presence.hpp"
#include "core/listeners/stars_and_plays.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// Values are stored; never renumber.
enum class ScrobbleService : std::uint8_t { kListenBrainz = 0, kLastFm = 1 };
inline constexpr std::array kScrobbleServices{ScrobbleService::kListenBrainz, ScrobbleService::kLastFm};

/// Its name in routes, commands and metrics.
constexpr std::string_view to_string(ScrobbleService service) noexcept {
  return service == ScrobbleService::kLastFm ? "lastfm" : "listenbrainz";
}
constexpr std::string_view display_name(ScrobbleService service) noexcept {
  return service == ScrobbleService::kLastFm ? "Last.fm" : "ListenBrainz";
}

/// One user and one service. The connection is the same on every node; the rest describes this node's queue.
struct ScrobbleStatus {
  enum class State : std::uint8_t {
    kUnavailable,  ///< an administrator has to act before anyone can connect
    kDisconnected,
    kConnected,
    kNeedsReconnect,  ///< plays are queued until the user connects again
  };

  ScrobbleService service{};
  State state = State::kDisconnected;
  std::string url = {};
  std::string remote_user = {};
  std::optional<Message> problem = {};  ///< why nothing is being sent, and what to do
  std::size_t waiting = 0;
  std::optional<WallTime> retry_at = {};
  std::optional<WallTime> last_sent = {};  ///< since the node started, like `discarded`
  std::uint64_t discarded = 0;             ///< refused by the service, or dropped from a full queue
  std::size_t set_aside = 0;               ///< plays that keep failing; not in `waiting`
  std::vector<Message> failures = {};      ///< some of those and the last refused play, each with its reason
};

/// What administrators see of a service.
struct ScrobbleSettings {
  ScrobbleService service{};
  std::string url = {};
  std::string approval_url = {};  ///< Last.fm only, like `has_api_key`
  bool has_api_key = false;
  std::string contact = {};  ///< for the User-Agent; ListenBrainz only
};

/// Absent members stay as they are. An empty text restores the default.
struct ScrobbleSettingsChange {
  std::optional<std::string> url = {}, approval_url = {}, api_key = {}, api_secret = {}, contact = {};
};

/// Last.fm's first step: the user opens `url`, and then connects with `token`.
struct ScrobbleApproval {
  std::string url;
  std::string token;
};

/// The metrics of one service on this node. Counters start at 0 with the process.
struct ScrobbleCounts {
  std::size_t waiting = 0;
  std::uint64_t sent = 0, refused = 0, dropped = 0;  ///< plays
  std::uint64_t failed_requests = 0;
};

/// Forwards plays to ListenBrainz and Last.fm (docs/guides/scrobbling.md). Thread-safe. No call returns a
/// secret. Changes note a missed write quorum in the caller's receipt.
class Scrobbling {
 public:
  virtual ~Scrobbling() = default;

  /// Listeners::add_plays() for plays that a client reports: it also queues the new ones for the user's
  /// services. Imports call Listeners instead. `elapsed`: how long before its time each play began.
  virtual Task<Result<void>> add_plays(Principal who, std::vector<Play> plays,
                                       std::chrono::milliseconds elapsed, Deadline deadline) = 0;
  /// Listeners::report_playing(), which also tells the services, at most once.
  virtual Task<Result<void>> report_playing(Principal who, NowPlaying playing, Deadline deadline) = 0;

  virtual ScrobbleStatus status(const Principal& who, ScrobbleService service) const = 0;
  virtual Task<Result<ScrobbleApproval>> begin_approval(Principal who, ScrobbleService service) = 0;
  /// Checks the token with the service. kConflict, without sending it, if `expected_url` is neither empty nor
  /// the service's URL.
  virtual Task<Result<void>> connect(Principal who, ScrobbleService service, std::string token,
                                     std::string expected_url) = 0;
  /// Every node then discards the user's waiting plays.
  virtual Task<Result<void>> disconnect(Principal who, ScrobbleService service) = 0;

  /// For administrators; the caller checks the role.
  virtual Result<ScrobbleSettings> settings(ScrobbleService service) const = 0;
  virtual Task<Result<void>> configure(Principal who, ScrobbleService service,
                                       ScrobbleSettingsChange change) = 0;

  virtual ScrobbleCounts counts(ScrobbleService service) const = 0;
};

}  // namespace kadenza::core
