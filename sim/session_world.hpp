// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/listening_sessions.hpp"
#include "sim/library_world.hpp"
#include "sim/session_run.hpp"

namespace kadenza::sim {

/// What a player knows, and computes its song and position from.
struct SessionView {
  core::ListeningSession session;
  core::Duration offset{};  ///< of the session clock from virtual time, estimated as the web player does
};

struct SessionDevice {
  std::string user;
  std::size_t host = 0;  ///< that it polls, until that fails
  core::Instant frozen_until{};
  std::optional<SessionView> view = {};
};

/// A LibraryWorld whose members also run the production Sessions, Hub and Exchange, with devices that follow
/// one user's session by long polls. Hosts are named by their index. Single-threaded.
class SessionWorld {
 public:
  using Devices = std::array<SessionDevice, 4>;
  static constexpr auto kOwner = "ana";

  /// Forms the cluster. The seed draws its size, delays and clock errors.
  SessionWorld(std::uint64_t seed, const SessionOptions& options);
  ~SessionWorld();

  LibraryWorld& cluster() { return cluster_; }
  std::size_t size() const { return cluster_.hosts().size(); }
  bool is_running(std::size_t host) const { return cluster_.hosts()[host].running() != nullptr; }
  void start(std::size_t host);
  void crash(std::size_t host);
  /// The errors of the hosts' wall clocks, which survive restarts.
  const std::vector<core::Duration>& clock_errors() const { return clock_errors_; }
  void set_clock(std::size_t host, core::Duration error);
  void set_notice_loss(double share) { notice_loss_ = share; }
  std::uint64_t notices_sent() const { return notices_sent_; }

  /// Adds a song of 3 to 5 minutes to every node's library.
  core::SongId new_song();
  core::Task<core::Result<core::ListeningSession>> send(std::size_t host, std::string user,
                                                        core::SessionCommand command);
  Devices& devices() { return devices_; }
  void open_devices();
  void close_devices() { polling_ = false; }

 private:
  struct Node;

  core::Task<void> keep_polling(std::size_t index);
  /// The way between a device and a node.
  core::Task<void> travel();

  const SessionBug bug_;
  LibraryWorld cluster_;
  Random random_;
  const std::int64_t delay_ms_max_ = random_.between(1, 200);  ///< one way
  MemoryRowStore songs_{""};
  std::vector<std::vector<std::unique_ptr<Node>>> nodes_;  ///< each host's runs, the latest last
  std::vector<core::Duration> clock_errors_;
  Devices devices_{{{kOwner}, {"bea"}, {"carl"}, {kOwner}}};
  bool polling_ = true;
  double notice_loss_ = 0;
  std::uint64_t notices_sent_ = 0;
};

}  // namespace kadenza::sim
