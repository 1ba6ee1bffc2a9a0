// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/listeners/common.hpp"
#include "core/task.hpp"

/// Listening sessions (docs/design/decisions/listening-sessions.md). Each user is the host of one, which has
/// a queue, a timeline and participants. All times are on the session clock, which the nodes agree on.
namespace kadenza::core {

inline constexpr std::size_t kSessionEntriesMax = 1'000;
inline constexpr std::size_t kSessionParticipantsMax = 32;  ///< with the host
inline constexpr std::size_t kDevicesPerUserMax = 32;       ///< on one node
inline constexpr std::size_t kDevicesMax = 2'000;       ///< on one node; each has at most one waiting poll
inline constexpr std::size_t kDeviceTextBytesMax = 64;  ///< of its id and of its name
inline constexpr std::size_t kWatchedPlaylistsMax = 8;
/// Below the read timeouts of reverse proxies, and the 30 s after which some routers drop a mapping.
inline constexpr std::chrono::seconds kPollWaitMax{25};

/// The id of the command that added the entry, plus the song's index in that command. 0 = none.
using EntryId = std::uint64_t;
/// Keeps entry ids exact in JavaScript.
inline constexpr std::uint64_t kCommandIdMax = std::uint64_t{1} << 52U;

struct SessionEntry {
  EntryId id = 0;
  SongId song;
  std::chrono::milliseconds duration{0};  ///< when it was added, so that all devices compute the same
  std::string added_by;                   ///< a login name
  bool up_next = false;  ///< plays before the rest of the list, and stays when that is replaced
};

/// Values are stored; never renumber.
enum class Repeat : std::uint8_t { kOff = 0, kAll = 1, kOne = 2 };

/// The entry at `index` was at `position` at `time`. An index past the last entry means that the queue has
/// run out.
struct Timeline {
  std::size_t index = 0;
  std::chrono::milliseconds position{0};
  WallTime time{};
  bool paused = true;
  Repeat repeat = Repeat::kOff;

  friend bool operator==(const Timeline&, const Timeline&) = default;
};

/// When a user's output pauses. Players carry it out.
struct SleepTimer {
  WallTime at{};  ///< the epoch: none
  bool after_song = false;
};

struct Participant {
  std::string account;             ///< account_key()
  std::string user;                ///< the login name
  std::string device;              ///< the one of this user's devices that sounds; empty: none
  std::uint64_t chosen_by = 0;     ///< the id of the command that chose it
  std::optional<unsigned> volume;  ///< in percent, if one was set since then
  bool online = false;             ///< one of the user's devices follows the session
  SleepTimer sleep = {};
};

struct ListeningSession {
  std::vector<Participant> participants;  ///< the host is the first
  bool open = false;                      ///< to all users
  bool add_only = false;                  ///< for guests
  bool from_app = false;                  ///< the queue was last replaced by `set`, not by `load`
  std::shared_ptr<const std::vector<SessionEntry>> entries;
  /// While Shuffle is on, the order to return to. It may lack entries, and name some that are gone.
  std::shared_ptr<const std::vector<EntryId>> unshuffled;
  std::uint64_t queue_version = 0;  ///< a hash of the entries and `unshuffled`
  Timeline timeline;                ///< as the last command left it
  Timeline current;                 ///< advanced to the time of the reply
  std::uint64_t revision = 0;       ///< greater after a command than in every state that the command saw
};

/// What a person did. docs/openapi.yaml describes each action and the members that it uses.
struct SessionCommand {
  enum class Action : std::uint8_t {
    kLoad,
    kSet,
    kAdd,
    kRemove,
    kMove,
    kShuffle,
    kPlay,
    kPause,
    kSeek,
    kSkip,
    kRepeat,
    kOutput,
    kVolume,
    kLeave,
    kOpen,
    kRemoveGuest,
    kEnd,
    kAttach,
    kRelease,
    kArrange,
    kSleep
  };
  enum class Place : std::uint8_t { kNext, kUpNext, kEnd };

  Action action = Action::kPlay;
  std::uint64_t id = 0;  ///< random; a retry with the same id has no further effect. 0: the node picks one
  std::optional<WallTime> at;  ///< when it was given, if that was within the last seconds
  std::vector<SongId> songs;
  std::size_t index = 0;
  std::size_t up_next = 0;
  Place place = Place::kUpNext;
  std::vector<EntryId> entries;
  std::vector<EntryId> up_next_entries;
  std::optional<std::vector<EntryId>> unshuffled;
  EntryId entry = 0;
  EntryId from = 0;
  EntryId before = 0;
  std::chrono::milliseconds position{0};
  bool paused = false;
  std::optional<Repeat> repeat;
  std::string device;
  unsigned volume = 0;
  SleepTimer sleep;
  bool add_only = false;
  std::string user;
};

/// An open player, as it describes itself.
struct Device {
  std::string id;
  std::string name;
  std::uint64_t sequence = 0;  ///< grows with each report, so that the latest wins across nodes
  std::string following;       ///< the login name of a session's host; empty: it has its own queue
  std::optional<SongId> song;  ///< current in its own queue
  bool playing = false;
  bool blocked = false;  ///< it should sound, and needs a tap first
  unsigned volume = 100;

  friend bool operator==(const Device&, const Device&) = default;
};

struct PollRequest {
  Device device;
  std::vector<PlaylistId> playlists;
  bool now_playing = false;
  std::uint64_t version = 0;  ///< of the last reply, from any node; 0: reply without waiting for a change
  std::chrono::milliseconds wait = kPollWaitMax;
};

struct PollReply {
  struct OpenSession {
    std::string host;
    std::size_t participants = 0;  ///< users who follow it now
  };

  std::uint64_t version = 0;  ///< a hash of all below, except for times
  WallTime received{};
  WallTime sent{};
  std::vector<Device> devices;  ///< the caller's
  std::vector<OpenSession> open_sessions;
  /// The one that the device follows, or else the user's own. Errors as of ListeningSessions::session().
  Result<ListeningSession> session;
  std::uint64_t attach = 0;  ///< the id of a command that asks this device to load its queue into the session
  /// Hashes of the watched data. None until it has been read, and 0 for a playlist that is gone or private.
  std::map<PlaylistId, std::uint64_t> playlists;
  std::optional<std::uint64_t> now_playing;
};

/// Thread-safe; calls resume on their caller's executor. `host` is a login name. While replicas are
/// unreachable, reads and writes behave as core/listeners/common.hpp says.
class ListeningSessions {
 public:
  virtual ~ListeningSessions() = default;

  /// For other users than the host: kNotFound unless it is open, kForbidden after the host has removed them.
  virtual Task<Result<ListeningSession>> session(Principal who, std::string host, Deadline deadline) = 0;
  /// Returns the session after the command. Errors as above; also kForbidden, kTooLarge, kNotFound for an
  /// unknown song, and kConflict for an entry or device that is gone.
  virtual Task<Result<ListeningSession>> command(Principal who, std::string host, SessionCommand command,
                                                 Deadline deadline) = 0;
  /// For apps, which cannot choose a device. Returns the caller's session, after attaching a device that
  /// plays its own queue. With `needs_output` an idle device will do, and it is kConflict if there is none.
  virtual Task<Result<ListeningSession>> take_control(Principal who, bool needs_output,
                                                      Deadline deadline) = 0;

  /// Lists the device, and waits until the reply's version differs from the request's. It returns earlier
  /// when `wait` is over, the device polls again or the node stops. kTooManyRequests beyond the device
  /// limits.
  virtual Task<Result<PollReply>> poll(Principal who, PollRequest request) = 0;
  /// Unlists a device now instead of when its polls stay away. Pauses the caller's session if no other device
  /// plays it.
  virtual Task<Result<void>> close_device(Principal who, std::string device, Deadline deadline) = 0;
};

}  // namespace kadenza::core
