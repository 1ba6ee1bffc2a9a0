// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/listeners/common.hpp"
#include "core/task.hpp"

namespace kadenza::core {

struct NowPlaying {
  std::string user;    ///< ignored when reporting
  std::string client;  ///< one entry per user and client
  SongId song;
  std::chrono::milliseconds position{0};  ///< at `reported`
  bool paused = false;
  WallTime reported{};  ///< ignored when reporting
};

/// What users are playing now, and their choice to hide it from each other. The contract in
/// core/listeners/common.hpp applies.
class Presence {
 public:
  virtual ~Presence() = default;

  virtual Task<Result<void>> report_playing(Principal who, NowPlaying playing, Deadline deadline) = 0;
  virtual Task<Result<void>> report_stopped(Principal who, std::string client, Deadline deadline) = 0;
  /// Lists what all users are playing, newest first. An entry expires shortly after its song would have
  /// ended.
  virtual Task<Result<std::vector<NowPlaying>>> now_playing(Deadline deadline) = 0;
  /// Whether now_playing() lists the caller, which is the default.
  virtual Task<Result<bool>> shows_playing(Principal who, Deadline deadline) = 0;
  virtual Task<Result<void>> show_playing(Principal who, bool shown, Deadline deadline) = 0;
};

}  // namespace kadenza::core
