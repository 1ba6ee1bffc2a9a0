// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/listeners.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "core/rate_limiter.hpp"
#include "core/scrobbling.hpp"
#include "services/accounts/account_book.hpp"
#include "services/scrobbling/connections.hpp"
#include "services/scrobbling/queue.hpp"
#include "services/scrobbling/sender.hpp"

namespace kadenza::services::scrobbling {

/// Connects users to Last.fm and ListenBrainz, and queues their plays. Its owner drives each sender().
/// Thread-safe.
///
/// A play is queued only if the user's history did not have it, so a client may repeat it through any node.
/// The node also remembers its latest plays, for repeats that overlap or come while the history is
/// unreadable.
class Scrobbler final : public core::Scrobbling {
 public:
  template <class T = void>
  using Async = core::Task<core::Result<T>>;

  /// The references outlive it.
  struct Parts {
    core::Listeners& listeners;
    core::MusicLibrary& library;
    accounts::AccountBook& book;
    Web& web;
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
    std::filesystem::path queue_file;
    QueueLimits limits = {};
    std::string public_url = {};  ///< the contact for ListenBrainz unless an admin sets one; may be empty
  };
  /// Blocking. A queue that cannot be read is logged, and tried again with the next play.
  explicit Scrobbler(Parts parts);

  Sender& sender(Service service) { return senders_[static_cast<std::size_t>(service)]; }

  Async<> add_plays(core::Principal who, std::vector<core::Play> plays, std::chrono::milliseconds elapsed,
                    core::Deadline deadline) override;
  Async<> report_playing(core::Principal who, core::NowPlaying playing, core::Deadline deadline) override;
  core::ScrobbleStatus status(const core::Principal& who, Service service) const override;
  Async<core::ScrobbleApproval> begin_approval(core::Principal who, Service service) override;
  Async<> connect(core::Principal who, Service service, std::string token, std::string expected_url) override;
  Async<> disconnect(core::Principal who, Service service) override;
  core::Result<core::ScrobbleSettings> settings(Service service) const override;
  Async<> configure(core::Principal who, Service service, core::ScrobbleSettingsChange change) override;
  core::ScrobbleCounts counts(Service service) const override;

 private:
  struct Heard {
    core::Play play;
    Track track;
  };
  struct Target {
    Service service;
    std::string connection;
  };
  static constexpr std::size_t kRememberedPlays = 20'000;

  std::vector<Target> targets_of(const std::string& account) const;
  /// Returns the plays that the user's history does not have yet.
  core::Task<std::vector<Heard>> new_plays(core::Principal who, std::vector<core::Play> plays,
                                           core::Deadline deadline);
  /// False if this node has just seen the same play.
  bool remember(const std::string& account, const Heard& heard);
  /// Blocking.
  void enqueue(const std::string& account, const Target& target, std::vector<Listen> listens);

  /// kConflict while an administrator has to act.
  core::Result<ServiceConfig> usable_config(Service service) const;
  Async<HttpReply> request_for(core::Principal who, Service service, HttpCall call);
  Async<> store(core::Principal who, std::function<core::Result<void>()> write);

  const Parts parts_;
  Connections connections_;
  Queue queue_;
  std::array<Sender, core::kScrobbleServices.size()> senders_;
  core::KeyedRateLimiter attempts_{30, std::chrono::seconds(2)};  ///< to connect, by account
  std::mutex recent_mutex_;
  core::LruCache<std::string, core::WallTime> recent_{kRememberedPlays};  ///< by account and song
};

}  // namespace kadenza::services::scrobbling
