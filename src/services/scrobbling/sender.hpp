// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/scrobbling.hpp"
#include "core/task.hpp"
#include "services/scrobbling/connections.hpp"
#include "services/scrobbling/protocol.hpp"
#include "services/scrobbling/queue.hpp"

namespace kadenza::services::scrobbling {

/// Sends this node's plays to one service, a request at a time, taking users in turn. Thread-safe, but only
/// one step() may run at once.
///
/// A play leaves the queue when the service has taken or refused it, or when its connection is gone. So a
/// lost reply can send it twice, and nothing loses it. The node's rate limit pauses the whole service; any
/// other failure delays only that user, so that one account cannot block the others.
///
/// A bad play does not block the queue either. After an error that one play may have caused, the batch is
/// sent one play at a time. If the service has another play at the same second, the timestamp is shifted. The
/// shifts are deterministic, so a retry after a restart is recognised as a duplicate. A play that keeps
/// failing stays in the queue, and is retried hourly when no other is waiting.
class Sender {
 public:
  /// The references outlive it.
  struct Parts {
    Connections& connections;
    Queue& queue;
    Web& web;
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
  };
  Sender(Service service, Parts parts);

  /// Makes at most one request. Returns when to call it again.
  core::Task<core::Instant> step();

  /// Replaces an announcement that was not sent yet. Further reports of the same track are ignored until it
  /// would have ended.
  void announce(const std::string& account, Track track, core::Duration remaining);
  void note_dropped(const std::string& account, std::size_t count);
  /// For requests outside step(). They share the service's rate limit.
  bool is_paused(const std::string& url) const;
  void note_reply(const std::string& url, const HttpReply& reply);

  /// Adds the state of this node's queue.
  void describe(const std::string& account, const Connection& connection, core::ScrobbleStatus& status) const;
  core::ScrobbleCounts counts() const;

 private:
  struct Backoff {
    std::string grant_id = {};  ///< connecting again ends it
    unsigned failures = 0;
    core::Instant until{};
    core::Message problem = {};
  };
  struct SetAside {
    core::Instant until{};
    core::Message failure = {};
  };
  /// Retry state of the last play that was sent in a request of its own.
  struct Attempts {
    std::int64_t id = 0;
    unsigned failures = 0;
    std::chrono::seconds shift{0};
  };
  struct User {
    Backoff backoff;
    std::size_t send_singly = 0;  ///< plays left of a failed batch
    Attempts attempts;
    std::map<std::int64_t, SetAside> set_aside;  ///< by Queue::Entry::id
    core::Message last_refusal;
    std::optional<core::WallTime> last_sent;
    std::uint64_t discarded = 0;
    Track playing;
    core::Instant playing_until{};
    std::optional<core::Instant> announce_by;
  };
  struct Turn {
    std::string account = {};
    std::optional<Track> announcement = {};
    std::size_t batch = kListensPerRequest;
    std::size_t set_aside = 0;
  };

  std::optional<Turn> next_turn();
  /// Needs `mutex_`.
  bool may_send(const std::string& account, const Connection& connection) const;
  core::Task<void> send_announcement(Turn turn);
  core::Task<void> send_plays(Turn turn);
  /// What to send of the front of the queue.
  std::vector<Queue::Entry> choose(const Turn& turn, std::vector<Queue::Entry> front);
  core::Task<Verdict> request(std::string account, Connection connection, HttpCall call);
  void settle(const std::string& account, const Connection& connection, const std::vector<Queue::Entry>& sent,
              const Verdict& verdict);
  /// Needs `mutex_`. False if the user's plays should back off.
  bool work_around(User& user, const std::vector<Queue::Entry>& sent, const Verdict& verdict) const;
  core::Task<void> remove_finished();

  const Service service_;
  const Parts parts_;

  // Only for step():
  std::string last_account_;
  /// Plays that need no further request but are still in the queue. Nothing is sent until they are removed,
  /// or a full disk would repeat them.
  std::vector<std::int64_t> finished_;
  core::Instant next_request_{};

  mutable std::mutex mutex_;  ///< guards all below
  std::map<std::string, User> users_;
  std::string paused_url_;
  core::Instant paused_until_{};
  core::ScrobbleCounts counts_;
};

}  // namespace kadenza::services::scrobbling
