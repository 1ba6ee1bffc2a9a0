// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/sender.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/blocking.hpp"
#include "core/log.hpp"

namespace kadenza::services::scrobbling {
namespace {

constexpr std::chrono::seconds kIdlePoll{1};
constexpr std::chrono::milliseconds kRequestSpacing{250};
constexpr std::chrono::seconds kFirstRetry{5};
constexpr std::chrono::seconds kLongestRetry{240};
constexpr std::chrono::seconds kUnstatedPause{60};  ///< for a rate limit that names no time
constexpr std::chrono::hours kDailyLimitRetry{1};
constexpr std::chrono::seconds kAnnouncementLifetime{30};
constexpr std::chrono::seconds kDiskRetry{60};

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
  for (const auto& entry : parts_.queue.waiting()) {
    if (entry.first.first == service_) accounts.push_back(entry.first.second);
  }
  std::ranges::rotate(accounts, std::ranges::upper_bound(accounts, last_account_));

  const std::lock_guard lock(mutex_);
  for (const std::string& account : accounts) {
    const auto found = parts_.connections.find(service_, account);
    if (!found || (*found && !may_send(account, **found))) continue;
    if (!*found) users_.erase(account);  // and its turn discards the plays
    last_account_ = account;
    const bool singly = *found && users_[account].send_singly > 0;
    return Turn{.account = account, .batch = singly ? 1 : kListensPerRequest};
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
  const auto read = [&] { return parts_.queue.front(key, turn.batch); };
  const auto entries = co_await core::run_on(parts_.blocking, read);
  if (!entries) {
    core::log::warn("cannot read the scrobbling queue: {}", entries.error().detail);
    next_request_ = parts_.clock.now() + kDiskRetry;
    co_return;
  }
  // Read after the plays: one that was queued for a newer connection must not look orphaned.
  const auto found = parts_.connections.find(service_, turn.account);
  if (!found) co_return;
  const std::optional<Connection>& connection = *found;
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

core::Task<Verdict> Sender::request(std::string account, Connection connection, HttpCall call) {
  const auto reply = co_await parts_.web.send(std::move(call));
  next_request_ = parts_.clock.now() + kRequestSpacing;
  Verdict verdict;
  if (reply) {
    note_reply(connection.config.url, *reply);
    verdict = protocol_of(service_).verdict(*reply);
  } else {
    verdict.problem = unreachable(service_, reply.error());
  }
  if (verdict.kind == Verdict::Kind::kUnauthorized) {
    const auto note = [&] {
      return parts_.connections.note_rejected(service_, account, connection.grant_id);
    };
    const auto noted = co_await core::run_on(parts_.blocking, note);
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

void Sender::settle(const std::string& account, const Connection& connection,
                    const std::vector<Queue::Entry>& sent, const Verdict& verdict) {
  const std::lock_guard lock(mutex_);
  User& user = users_[account];
  const core::Instant now = parts_.clock.now();
  const unsigned failures = user.backoff.grant_id == connection.grant_id ? user.backoff.failures : 0;
  user.backoff = {.grant_id = connection.grant_id};
  const auto finish = [&](const Queue::Entry& entry, bool accepted) {
    finished_.push_back(entry.id);
    if (user.send_singly > 0) --user.send_singly;
    if (accepted) {
      ++counts_.sent;
      user.last_sent = parts_.clock.wall_now();
    } else {
      ++counts_.refused;
      ++user.discarded;
    }
  };

  if (verdict.kind == Verdict::Kind::kFailed) {
    if (failures == 0) core::log::warn("plays of {} are waiting: {}", account, verdict.problem);
    user.backoff.failures = failures + 1;
    user.backoff.until = now + std::min(kFirstRetry * (1 << std::min(failures, 8U)), kLongestRetry);
    user.backoff.problem = verdict.problem;
  } else if (verdict.kind == Verdict::Kind::kRefused && sent.size() > 1) {
    user.send_singly = sent.size();
  } else if (verdict.kind == Verdict::Kind::kRefused) {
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
  const auto remove = [&] { return parts_.queue.remove(key, finished_); };
  const auto removed = co_await core::run_on(parts_.blocking, remove);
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
  counts_.dropped += count;
}

bool Sender::is_paused(const std::string& url) const {
  const std::lock_guard lock(mutex_);
  return url == paused_url_ && parts_.clock.now() < paused_until_;
}

void Sender::note_reply(const std::string& url, const HttpReply& reply) {
  auto pause = requested_pause(reply);
  if (pause.count() == 0) {
    if (protocol_of(service_).verdict(reply).kind != Verdict::Kind::kRateLimited) return;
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
