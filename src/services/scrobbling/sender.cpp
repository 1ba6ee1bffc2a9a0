// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/sender.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/message_ids.hpp"

namespace kadenza::services::scrobbling {
namespace {

constexpr std::chrono::seconds kIdlePoll{1};
constexpr std::chrono::milliseconds kRequestSpacing{250};
constexpr std::chrono::seconds kUnstatedPause{60};  ///< for a rate limit that names no time
constexpr std::chrono::hours kDailyLimitRetry{1};
constexpr core::Backoff kFailureBackoff{std::chrono::seconds(5), std::chrono::minutes(4)};
constexpr core::Backoff kAccountLimitBackoff{kUnstatedPause, kDailyLimitRetry};
constexpr std::chrono::seconds kAnnouncementLifetime{30};
constexpr std::chrono::seconds kDiskRetry{60};
constexpr std::chrono::hours kSetAsideRetry{1};
constexpr unsigned kAttemptsBeforeSetAside = 3;
constexpr std::chrono::hours kLongestShift{10};  ///< room for a full queue of plays with one time
constexpr std::size_t kFailuresShown = 10;

/// The next try for a play whose second is taken: 1 s later, then 2 to 3 s, 4 to 7 s and so on. An app that
/// comes online may report hundreds of plays without times, and steps of one second would take a quadratic
/// number of requests. The id spreads the plays, and repeats the same steps after a restart.
std::chrono::seconds next_shift(std::chrono::seconds shift, std::int64_t id) {
  const auto range = static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(shift.count()) + 1));
  return std::chrono::seconds(range + id % range);
}

core::Message failure_of(const Queue::Entry& entry, const Verdict& verdict) {
  const Track& track = entry.listen->track;
  return core::message("scrobble_play_failed", "“{}” by {} was not accepted. {}", track.title, track.artist,
                       verdict.problem);
}

}  // namespace

Sender::Sender(Service service, Parts parts) : service_(service), parts_(std::move(parts)) {}

core::Task<core::Instant> Sender::step() {
  if (parts_.clock.now() < next_request_) co_return next_request_;
  if (finished_.empty()) {
    auto turn = next_turn();
    if (!turn) co_return parts_.clock.now() + kIdlePoll;
    if (turn->announcement) {
      co_await send_announcement(std::move(*turn));
    } else {
      co_await send_plays(std::move(*turn));
    }
  }
  if (!finished_.empty()) co_await remove_finished();
  co_return next_request_;
}

bool Sender::may_send(const std::string& account, const Connection& connection) const {
  const core::Instant now = parts_.clock.now();
  if (connection.token.empty() || (connection.config.url == paused_url_ && now < paused_until_)) return false;
  const auto user = users_.find(account);
  return user == users_.end() || user->second.backoff.grant_id != connection.grant_id ||
         user->second.backoff.until <= now;
}

std::optional<Sender::Turn> Sender::next_turn() {
  std::vector<std::string> accounts;
  const auto waiting = parts_.queue.waiting();
  for (const auto& entry : waiting) {
    if (entry.first.first == service_) accounts.push_back(entry.first.second);
  }
  std::ranges::rotate(accounts, std::ranges::upper_bound(accounts, last_account_));

  const std::lock_guard lock(mutex_);
  for (const std::string& account : accounts) {
    const auto found = parts_.connections.find(service_, account);
    if (!found || (*found && !may_send(account, **found))) continue;
    Turn turn{.account = account};
    if (*found) {
      User& user = users_[account];
      if (user.backoff.grant_id != (*found)->grant_id) user.set_aside.clear();
      const auto is_due = [this](const auto& play) { return play.second.until <= parts_.clock.now(); };
      turn.set_aside = user.set_aside.size();
      if (waiting.at({service_, account}) <= turn.set_aside && std::ranges::none_of(user.set_aside, is_due))
        continue;
      turn.batch = user.send_singly > 0 ? 1 : protocol_of(service_).batch_size((*found)->config);
    } else {
      users_.erase(account);  // and its turn discards the plays
    }
    last_account_ = account;
    return turn;
  }
  // After the plays, because a play ends the announcement at the service.
  for (auto& [account, user] : users_) {
    if (!user.announce_by) continue;
    const auto connection = parts_.connections.find(service_, account).value_or(std::nullopt);
    if (!connection || *user.announce_by < parts_.clock.now()) {
      user.announce_by.reset();
    } else if (may_send(account, *connection)) {
      user.announce_by.reset();
      return Turn{.account = account, .announcement = user.playing};
    }
  }
  return std::nullopt;
}

core::Task<void> Sender::send_announcement(Turn turn) {
  const auto connection = parts_.connections.find(service_, turn.account).value_or(std::nullopt);
  if (!connection || connection->token.empty()) co_return;
  auto call = protocol_of(service_).now_playing(connection->config, connection->token, *turn.announcement);
  co_await request(turn.account, *connection, std::move(call));
}

core::Task<void> Sender::send_plays(Turn turn) {
  const Queue::Key key(service_, turn.account);
  auto entries = co_await core::run_on(parts_.blocking,
                                       [&] { return parts_.queue.front(key, turn.batch + turn.set_aside); });
  if (!entries) {
    core::log::warn("cannot read the scrobbling queue: {}", entries.error().detail);
    next_request_ = parts_.clock.now() + kDiskRetry;
    co_return;
  }
  // Read after the plays: one that was queued for a newer connection must not look orphaned.
  const auto found = parts_.connections.find(service_, turn.account);
  if (!found) co_return;
  const std::optional<Connection>& connection = *found;
  if (connection) entries = choose(turn, std::move(*entries));
  std::vector<Listen> listens;
  for (const Queue::Entry& entry : *entries) {
    if (connection && entry.listen && (entry.connection.empty() || entry.connection == connection->id)) {
      listens.push_back(*entry.listen);
    } else {
      finished_.push_back(entry.id);
    }
  }
  if (!finished_.empty() || listens.empty() || connection->token.empty()) co_return;
  auto call = protocol_of(service_).submit(connection->config, connection->token, listens);
  const Verdict verdict = co_await request(turn.account, *connection, std::move(call));
  settle(turn.account, *connection, *entries, verdict);
}

std::vector<Queue::Entry> Sender::choose(const Turn& turn, std::vector<Queue::Entry> front) {
  const std::lock_guard lock(mutex_);
  User& user = users_[turn.account];
  std::vector<Queue::Entry> chosen, due;
  for (Queue::Entry& entry : front) {
    if (entry.listen && entry.id == user.attempts.id) entry.listen->started += user.attempts.shift;
    const auto aside = user.set_aside.find(entry.id);
    if (aside == user.set_aside.end()) {
      if (chosen.size() < turn.batch) chosen.push_back(std::move(entry));
    } else if (due.empty() && aside->second.until <= parts_.clock.now()) {
      due.push_back(std::move(entry));
    }
  }
  if (!chosen.empty()) return chosen;
  if (due.empty()) user.set_aside.clear();  // the one that was due has left the queue
  return due;
}

core::Task<Verdict> Sender::request(std::string account, Connection connection, HttpCall call) {
  const auto reply = co_await parts_.web.send(std::move(call));
  next_request_ = parts_.clock.now() + kRequestSpacing;
  Verdict verdict;
  if (reply) {
    note_reply(connection.config.url, *reply);
    verdict = protocol_of(service_).verdict(*reply);
    verdict.reason = quotable(std::move(verdict.reason), connection.config, connection.token);
    // Kadenza's own message names the remedy.
    if (!verdict.reason.empty() && !verdict.problem.is(core::message_ids::kLastfmApiKeyRejected))
      verdict.problem = core::message("scrobble_service_says", "{} answered: “{}”",
                                      core::display_name(service_), verdict.reason);
  } else {
    verdict.problem = unreachable(service_, reply.error());
  }
  if (verdict.kind == Verdict::Kind::kUnauthorized) {
    const auto noted = co_await core::run_on(parts_.blocking, [&] {
      return parts_.connections.note_rejected(service_, account, connection.grant_id, verdict.reason);
    });
    if (noted) {
      co_await parts_.connections.replicate();
    } else {
      verdict = {.kind = Verdict::Kind::kFailed, .problem = unexpected_reply(service_, reply->status)};
    }
  }
  const std::lock_guard lock(mutex_);
  if (verdict.kind != Verdict::Kind::kDelivered) ++counts_.failed_requests;
  co_return verdict;
}

bool Sender::work_around(User& user, const std::vector<Queue::Entry>& sent, const Verdict& verdict) const {
  const bool time_taken = verdict.kind == Verdict::Kind::kTimeTaken;
  user.send_singly = std::max(user.send_singly, sent.size());
  if (sent.size() > 1) return time_taken;
  const Queue::Entry& entry = sent.front();
  if (user.attempts.id != entry.id) user.attempts = {.id = entry.id};
  if (time_taken) {
    user.attempts.shift = next_shift(user.attempts.shift, entry.id);
    if (user.attempts.shift <= kLongestShift) return true;
  }
  const bool again = user.set_aside.contains(entry.id);
  if (again || time_taken || ++user.attempts.failures >= kAttemptsBeforeSetAside) {
    user.set_aside[entry.id] = {parts_.clock.now() + kSetAsideRetry, failure_of(entry, verdict)};
    user.attempts = {};
  }
  return again;
}

void Sender::settle(const std::string& account, const Connection& connection,
                    const std::vector<Queue::Entry>& sent, const Verdict& verdict) {
  const std::lock_guard lock(mutex_);
  User& user = users_[account];
  const core::Instant now = parts_.clock.now();
  const unsigned failures = user.backoff.grant_id == connection.grant_id ? user.backoff.failures : 0;
  user.backoff = {.grant_id = connection.grant_id};
  const auto finish = [&](const Queue::Entry& entry, bool accepted) {
    finished_.push_back(entry.id);
    user.set_aside.erase(entry.id);
    if (user.send_singly > 0) --user.send_singly;
    if (accepted) {
      ++counts_.sent;
      user.last_sent = parts_.clock.wall_now();
    } else {
      ++counts_.refused;
      ++user.discarded;
    }
  };

  const bool suspect = verdict.kind == Verdict::Kind::kSuspect || verdict.kind == Verdict::Kind::kTimeTaken;
  const bool limited = verdict.kind == Verdict::Kind::kAccountLimited;
  if (suspect && work_around(user, sent, verdict)) return;
  if (suspect || limited || verdict.kind == Verdict::Kind::kFailed) {
    if (failures == 0) core::log::warn("plays of {} are waiting: {}", account, verdict.problem);
    user.backoff.failures = failures + 1;
    user.backoff.until = now + (limited ? kAccountLimitBackoff : kFailureBackoff).doubled(failures);
    user.backoff.problem = verdict.problem;
  } else if (verdict.kind == Verdict::Kind::kRefused && sent.size() > 1) {
    user.send_singly = sent.size();
  } else if (verdict.kind == Verdict::Kind::kRefused) {
    user.last_refusal = failure_of(sent.front(), verdict);
    finish(sent.front(), false);
  } else if (verdict.kind == Verdict::Kind::kDelivered) {
    for (std::size_t i = 0; i < sent.size(); ++i) {
      const auto fate = i < verdict.listens.size() ? verdict.listens[i] : Verdict::Fate::kAccepted;
      if (fate != Verdict::Fate::kOverDailyLimit) {
        finish(sent[i], fate == Verdict::Fate::kAccepted);
        continue;
      }
      user.backoff.until = now + kDailyLimitRetry;
      user.backoff.problem = core::message("scrobble_daily_limit", "You have reached the daily limit of {}.",
                                           core::display_name(service_));
    }
  }
}

core::Task<void> Sender::remove_finished() {
  const Queue::Key key(service_, last_account_);
  const auto removed =
      co_await core::run_on(parts_.blocking, [&] { return parts_.queue.remove(key, finished_); });
  if (removed) {
    finished_.clear();
  } else {
    core::log::warn("cannot update the scrobbling queue: {}", removed.error().detail);
    next_request_ = parts_.clock.now() + kDiskRetry;
  }
}

void Sender::announce(const std::string& account, Track track, core::Duration remaining) {
  const core::Instant now = parts_.clock.now();
  const std::lock_guard lock(mutex_);
  User& user = users_[account];
  if (user.playing == track && now < user.playing_until) return;
  user.playing = std::move(track);
  user.playing_until = now + remaining;
  user.announce_by = now + kAnnouncementLifetime;
}

void Sender::note_dropped(const std::string& account, std::size_t count) {
  const std::lock_guard lock(mutex_);
  users_[account].discarded += count;
  users_[account].set_aside.clear();  // they are the oldest
  counts_.dropped += count;
}

bool Sender::is_paused(const std::string& url) const {
  const std::lock_guard lock(mutex_);
  return url == paused_url_ && parts_.clock.now() < paused_until_;
}

void Sender::note_reply(const std::string& url, const HttpReply& reply) {
  const auto kind = protocol_of(service_).verdict(reply).kind;
  if (kind == Verdict::Kind::kAccountLimited) return;
  auto pause = requested_pause(reply);
  if (pause.count() == 0) {
    if (kind != Verdict::Kind::kRateLimited) return;
    pause = kUnstatedPause;
  }
  const core::Instant until = parts_.clock.now() + pause;
  const std::lock_guard lock(mutex_);
  paused_until_ = url == paused_url_ ? std::max(paused_until_, until) : until;
  paused_url_ = url;
}

void Sender::describe(const std::string& account, const Connection& connection,
                      core::ScrobbleStatus& status) const {
  const core::Instant now = parts_.clock.now();
  const std::lock_guard lock(mutex_);
  Backoff backoff;
  if (const auto user = users_.find(account); user != users_.end()) {
    status.last_sent = user->second.last_sent;
    status.discarded = user->second.discarded;
    status.set_aside = std::min(user->second.set_aside.size(), status.waiting);
    status.waiting -= status.set_aside;
    for (const auto& [id, play] : user->second.set_aside) {
      if (status.failures.size() < kFailuresShown) status.failures.push_back(play.failure);
    }
    if (!user->second.last_refusal.empty()) status.failures.push_back(user->second.last_refusal);
    if (user->second.backoff.grant_id == connection.grant_id) backoff = user->second.backoff;
  }
  if (status.waiting == 0 || connection.token.empty()) return;
  if (connection.config.url == paused_url_ && now < paused_until_) {
    backoff.until = std::max(backoff.until, paused_until_);
    if (backoff.problem.empty()) backoff.problem = rate_limited(service_);
  }
  if (backoff.problem.empty()) return;
  status.problem = backoff.problem;
  status.retry_at = parts_.clock.wall_now() +
                    std::chrono::ceil<std::chrono::milliseconds>(std::max(backoff.until, now) - now);
}

core::ScrobbleCounts Sender::counts() const {
  std::size_t waiting = 0;
  for (const auto& [key, count] : parts_.queue.waiting()) waiting += key.first == service_ ? count : 0;
  const std::lock_guard lock(mutex_);
  core::ScrobbleCounts result = counts_;
  result.waiting = waiting;
  return result;
}

}  // namespace kadenza::services::scrobbling
