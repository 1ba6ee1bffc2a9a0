// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "core/background.hpp"
#include "core/listening_sessions.hpp"
#include "core/music_library.hpp"
#include "core/random.hpp"
#include "services/listeners/store.hpp"
#include "services/notices/hub.hpp"

namespace kadenza::services::listening {

struct Snapshot;
class WatchedDocuments;

/// Implements core::ListeningSessions, which states the contract, on a document store. All work runs on the
/// hub's strand. It must live until stop() and all calls have returned, and its parts must outlive it.
class Sessions final : public core::ListeningSessions {
 public:
  template <class T = void>
  using Async = core::Task<core::Result<T>>;
  using Principal = core::Principal;
  using Deadline = core::Deadline;
  using Session = core::ListeningSession;

  struct Parts {
    listeners::Store& store;
    notices::Hub& hub;
    core::MusicLibrary& library;
    const core::Clock& clock;
    core::Timers& timers;
    std::uint64_t seed;                                                     ///< for the ids of commands
    std::function<core::Result<Principal>(std::string_view)> principal_of;  ///< as in core::Accounts
  };
  explicit Sessions(Parts parts);
  ~Sessions() override;

  /// Ends the waiting polls; later ones fail with kUnavailable. Once.
  core::Task<void> stop();

  Async<Session> session(Principal who, std::string host, Deadline deadline) override;
  Async<Session> command(Principal who, std::string host, core::SessionCommand command,
                         Deadline deadline) override;
  Async<Session> take_control(Principal who, bool needs_output, Deadline deadline) override;
  Async<core::PollReply> poll(Principal who, core::PollRequest request) override;
  Async<> close_device(Principal who, std::string device, Deadline deadline) override;

 private:
  // sessions.cpp
  core::Task<void> activate();
  core::Task<void> maintain();
  core::Result<Principal> find_host(const Principal& who, const std::string& host) const;
  /// Whether a participant's device plays the host's open session.
  bool sounds(const Principal& host) const;
  core::Result<Session> present(const Principal& who, const Principal& host,
                                const std::shared_ptr<const Snapshot>& snapshot) const;
  Async<Session> read(Principal who, Principal host, Deadline deadline);
  Async<Session> execute(Principal who, Principal host, core::SessionCommand command, Deadline deadline);
  Async<Session> await_attached(Principal host, core::SessionCommand command);
  Async<Session> choose_device(Principal who, bool needs_output, Deadline deadline);
  core::Task<void> await_following(Principal who, std::string device);
  Async<> pause_if_output(Principal who, std::string device, Deadline deadline);

  // polls.cpp
  Async<core::PollReply> wait_for_change(Principal who, core::PollRequest request);
  /// Fills in the session, and returns false while it is being read for the first time.
  bool watch_session(const Principal& who, const core::Device& device, core::PollReply& reply);
  /// Records in the background that the session sounds, if that is due.
  void keep_open(const Principal& host);
  core::Task<void> write_sound_record(std::string name);
  void watch_lists(const Principal& who, const core::PollRequest& request, core::PollReply& reply);

  const Parts parts_;
  core::SeededRandom random_;
  core::Background background_;
  const std::unique_ptr<WatchedDocuments> documents_;
  core::Background::Handle maintenance_;
  std::set<std::string> recording_;  ///< the documents for which write_sound_record() runs
  bool stopping_ = false;
};

/// kInvalidArgument unless it is empty or a valid device id.
core::Result<void> check_device_id(std::string_view id);

}  // namespace kadenza::services::listening
