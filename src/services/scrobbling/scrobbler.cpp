// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/scrobbler.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/other_copies.hpp"
#include "core/text.hpp"

namespace kadenza::services::scrobbling {
namespace {

constexpr std::size_t kServiceUrlBytesMax = 256;
constexpr std::size_t kHistoryPage = 500;
/// Listeners stores a later play as of now.
constexpr std::chrono::minutes kClientClockLead{5};

/// A play counts after half the song or four minutes, so a request with a play closer than that to a known
/// one is a retry. This also covers apps that repeat a play without its time.
std::chrono::milliseconds repeat_window(const Track& track) {
  return std::clamp<std::chrono::milliseconds>(track.duration / 2, std::chrono::seconds(1),
                                               std::chrono::minutes(4));
}

bool has_play_near(const std::set<core::Play>& plays, const core::Play& play, const Track& track) {
  const auto window = repeat_window(track);
  const auto near = plays.upper_bound({play.song, play.time - window});
  return near != plays.end() && near->song == play.song && near->time < play.time + window;
}

std::set<core::Play> plays_since(const core::Annotations& annotations, core::WallTime oldest) {
  std::set<core::Play> plays;
  for (std::size_t offset = 0;; offset += kHistoryPage) {
    const auto page = annotations.history(offset, kHistoryPage);
    plays.insert(page.begin(), page.end());
    if (page.size() < kHistoryPage || page.back().time < oldest) return plays;
  }
}

/// Maloja keeps one play for each second, and a Subsonic app may report several without times.
void spread_over_seconds(std::vector<Listen>& listens) {
  std::ranges::stable_sort(listens, {}, &Listen::started);
  for (std::size_t i = listens.size(); i-- > 1;)
    listens[i - 1].started = std::min(listens[i - 1].started, listens[i].started - std::chrono::seconds(1));
}

core::Result<void> normalise_url(const Web& web, std::optional<std::string>& url) {
  if (!url || url->empty()) return {};
  if (url->size() > kServiceUrlBytesMax) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("scrobble_url_too_long", "The URL can have at most {} bytes.", kServiceUrlBytesMax));
  }
  KADENZA_TRY_VOID(web.check_url(*url));
  while (url->ends_with('/')) url->pop_back();
  return {};
}

/// A copied token often comes with a space or a line ending.
void trim_credential(std::string& text) {
  text = std::string(core::trimmed(text, core::kWhitespace));
}

core::Result<void> check_api_pair(const core::ScrobbleSettingsChange& change) {
  const auto& key = change.api_key;
  const auto& secret = change.api_secret;
  if (!key && !secret) return {};
  if (key && secret && (key->empty() ? secret->empty() : is_credential(*key) && is_credential(*secret)))
    return {};
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("lastfm_api_pair_invalid",
                    "Give the API key and the secret together. Each has 1 to 128 ASCII characters "
                    "without spaces."));
}

}  // namespace

Scrobbler::Scrobbler(Parts parts)
    : parts_(std::move(parts)),
      connections_(parts_.book, parts_.public_url),
      queue_(parts_.queue_file, parts_.limits),
      senders_{
          Sender(Service::kListenBrainz, {connections_, queue_, parts_.web, parts_.clock, parts_.blocking}),
          Sender(Service::kLastFm, {connections_, queue_, parts_.web, parts_.clock, parts_.blocking})} {
  if (const auto loaded = queue_.load(); !loaded)
    core::log::warn("cannot open the scrobbling queue: {}", loaded.error().detail);
}

std::vector<Scrobbler::Target> Scrobbler::targets_of(const std::string& account) const {
  std::vector<Target> targets;
  for (const Service service : core::kScrobbleServices) {
    const auto found = connections_.find(service, account);
    if (!found) {
      targets.push_back({service, ""});  // until this node has the key
    } else if (*found) {
      targets.push_back({service, (*found)->id});
    }
  }
  return targets;
}

core::Task<std::vector<Scrobbler::Heard>> Scrobbler::new_plays(core::Principal who,
                                                               std::vector<core::Play> plays,
                                                               core::Deadline deadline) {
  const core::WallTime now = parts_.clock.wall_now();
  std::vector<Heard> heard;
  core::WallTime oldest = now;
  for (const core::Play& play : plays) {
    const auto song = co_await core::song_or_replacement(parts_.library, play.song, deadline);
    if (!song) continue;
    heard.push_back({{song->id, play.time > now + kClientClockLead ? now : play.time}, Track::of(*song)});
    oldest = std::min(oldest, play.time - repeat_window(heard.back().track));
  }
  // Most of the time is left for storing the plays, and a stale read must not mark the request's receipt.
  const core::Instant begun = parts_.clock.now();
  const core::Deadline soon = begun + (deadline - begun) / 4;
  who.receipt = core::Receipt();
  const auto annotations = co_await parts_.listeners.current_annotations(std::move(who), false, soon);
  std::set<core::Play> known;
  if (annotations) known = plays_since(**annotations, oldest);

  std::erase_if(heard, [&known](const Heard& one) { return has_play_near(known, one.play, one.track); });
  co_return heard;
}

bool Scrobbler::remember(const std::string& account, const Heard& heard) {
  const std::string song = account + '/' + heard.play.song.text();
  const std::string play = song + '/' + std::to_string(heard.play.time.time_since_epoch().count());
  const std::lock_guard lock(recent_mutex_);
  const auto last = recent_.get(song);
  if (recent_.get(play) || (last && std::chrono::abs(*last - heard.play.time) < repeat_window(heard.track)))
    return false;
  recent_.put(song, heard.play.time);
  recent_.put(play, heard.play.time);
  return true;
}

void Scrobbler::enqueue(const std::string& account, const Target& target, std::vector<Listen> listens) {
  std::erase_if(listens,
                [&](const Listen& listen) { return !protocol_of(target.service).takes(listen.track); });
  if (listens.empty()) return;
  const auto dropped = queue_.push({target.service, account}, target.connection, listens);
  if (!dropped) {
    core::log::warn("cannot queue plays for scrobbling: {}", dropped.error().detail);
    sender(target.service).note_dropped(account, listens.size());
    return;
  }
  for (const auto& [key, count] : *dropped) sender(key.first).note_dropped(key.second, count);
}

Scrobbler::Async<> Scrobbler::add_plays(core::Principal who, std::vector<core::Play> plays,
                                        std::chrono::milliseconds elapsed, core::Deadline deadline) {
  const std::string account = who.key();
  const auto targets = targets_of(account);
  std::vector<Heard> fresh;
  if (!targets.empty()) fresh = co_await new_plays(who, plays, deadline);
  auto stored = co_await parts_.listeners.add_plays(std::move(who), std::move(plays), deadline);
  // A write that missed its quorum may still take effect, and the client's retry would then look like a
  // repeat.
  if (!stored && stored.error().code != core::Errc::kUnavailable &&
      stored.error().code != core::Errc::kDeadlineExceeded) {
    co_return stored;
  }
  std::vector<Listen> listens;
  std::set<core::Play> taken;
  for (Heard& one : fresh) {
    // Within one request a repeat is no retry: the app lists its offline plays without their times.
    const bool is_new = has_play_near(taken, one.play, one.track) || remember(account, one);
    if (!is_new || !taken.insert(one.play).second) continue;
    const auto started =
        std::min(one.play.time, parts_.clock.wall_now()) - std::min(elapsed, one.track.duration);
    listens.push_back({std::move(one.track), std::chrono::floor<std::chrono::seconds>(started)});
  }
  if (listens.empty()) co_return stored;
  spread_over_seconds(listens);
  co_await core::run_on(parts_.blocking, [&] {
    for (const Target& target : targets) enqueue(account, target, listens);
  });
  co_return stored;
}

Scrobbler::Async<> Scrobbler::report_playing(core::Principal who, core::NowPlaying playing,
                                             core::Deadline deadline) {
  const std::string account = who.key();
  const auto targets = targets_of(account);
  if (!targets.empty() && !playing.paused) {
    KADENZA_CO_TRY(const core::Song song,
                   co_await core::song_or_replacement(parts_.library, playing.song, deadline));
    const Track track = Track::of(song);
    const auto remaining = track.duration - std::min(playing.position, track.duration);
    for (const Target& target : targets) {
      if (protocol_of(target.service).takes(track))
        sender(target.service).announce(account, track, remaining);
    }
  }
  co_return co_await parts_.listeners.report_playing(std::move(who), std::move(playing), deadline);
}

core::Result<ServiceConfig> Scrobbler::usable_config(Service service) const {
  KADENZA_TRY(ServiceConfig config, connections_.config(service));
  if (service == Service::kLastFm && config.api_key.empty()) {
    return core::fail(
        core::Errc::kConflict,
        core::message("lastfm_not_configured", "An admin must first set an API key for Last.fm."));
  }
  return config;
}

core::ScrobbleStatus Scrobbler::status(const core::Principal& who, Service service) const {
  using State = core::ScrobbleStatus::State;
  const std::string account = who.key();
  core::ScrobbleStatus result{.service = service};
  result.url = connections_.config(service).value_or(ServiceConfig()).url;
  const auto usable = usable_config(service);
  const auto found = connections_.find(service, account);
  if (found && !*found) {
    result.state = usable ? State::kDisconnected : State::kUnavailable;
    if (!usable) result.problem = usable.error().detail;
    return result;
  }
  result.waiting = queue_.waiting()[{service, account}];
  result.state = State::kNeedsReconnect;
  if (!found) {
    result.problem = found.error().detail;
    return result;
  }
  const Connection& connection = **found;
  result.remote_user = connection.remote_user;
  if (connection.token.empty()) {
    result.problem = usable ? connection.problem : usable.error().detail;
  } else {
    result.state = State::kConnected;
  }
  senders_[static_cast<std::size_t>(service)].describe(account, connection, result);
  return result;
}

Scrobbler::Async<HttpReply> Scrobbler::request_for(core::Principal who, Service service, HttpCall call) {
  const std::string url = call.base_url;
  if (sender(service).is_paused(url) || !attempts_.take(who.key(), parts_.clock.now()))
    co_return core::fail(core::Errc::kTooManyRequests, rate_limited(service));
  auto reply = co_await parts_.web.send(std::move(call));
  // Not kUnavailable: this node works, and clients would take it for offline.
  if (!reply) co_return core::fail(core::Errc::kConflict, unreachable(service, reply.error()));
  sender(service).note_reply(url, *reply);
  co_return reply;
}

Scrobbler::Async<> Scrobbler::store(core::Principal who, std::function<core::Result<void>()> write) {
  KADENZA_CO_TRY_VOID(co_await core::run_on(parts_.blocking, write));
  const bool replicated = co_await connections_.replicate();
  if (!replicated) who.receipt.note_unreplicated();
  co_return core::Result<void>();
}

Scrobbler::Async<core::ScrobbleApproval> Scrobbler::begin_approval(core::Principal who, Service service) {
  if (service != Service::kLastFm) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("listenbrainz_needs_no_approval",
                                       "ListenBrainz needs no approval. Connect with your user token."));
  }
  KADENZA_CO_TRY(const ServiceConfig config, usable_config(service));
  auto call = lastfm_approval_call(config);
  KADENZA_CO_TRY(const HttpReply reply, co_await request_for(who, service, std::move(call)));
  co_return lastfm_approval(config, reply);
}

Scrobbler::Async<> Scrobbler::connect(core::Principal who, Service service, std::string token,
                                      std::string expected_url) {
  trim_credential(token);
  if (!is_credential(token)) {
    co_return core::fail(
        core::Errc::kInvalidArgument,
        core::message("scrobble_token_malformed",
                      "A token has 1 to 128 ASCII characters without spaces. Copy it again."));
  }
  KADENZA_CO_TRY(const ServiceConfig config, usable_config(service));
  if (!expected_url.empty() && expected_url != config.url) {
    co_return core::fail(
        core::Errc::kConflict,
        core::message("scrobble_url_differs",
                      "The token was not sent, because the URL of {} is now {}. Start again if "
                      "you trust it.",
                      core::display_name(service), config.url));
  }
  auto call = protocol_of(service).log_in(config, token);
  KADENZA_CO_TRY(const HttpReply reply, co_await request_for(who, service, std::move(call)));
  KADENZA_CO_TRY(const Grant grant, protocol_of(service).grant(reply, token));
  const std::function<core::Result<void>()> write = [&] {
    return connections_.connect(service, who.key(), config, grant);
  };
  co_return co_await store(who, write);
}

Scrobbler::Async<> Scrobbler::disconnect(core::Principal who, Service service) {
  const std::function<core::Result<void>()> write = [&] {
    return connections_.disconnect(service, who.key());
  };
  co_return co_await store(who, write);
}

core::Result<core::ScrobbleSettings> Scrobbler::settings(Service service) const {
  // Without the key they read as empty, so that an administrator can enter them again.
  const auto config = connections_.config(service).value_or(ServiceConfig());
  return core::ScrobbleSettings{service, config.url, config.approval_url, !config.api_key.empty(),
                                config.contact};
}

Scrobbler::Async<> Scrobbler::configure(core::Principal who, Service service,
                                        core::ScrobbleSettingsChange change) {
  if (!change.url && !change.approval_url && !change.api_key && !change.api_secret && !change.contact)
    co_return core::Result<void>();
  if (service != Service::kLastFm && (change.approval_url || change.api_key || change.api_secret)) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("listenbrainz_has_only_url",
                                       "ListenBrainz has only two settings, its URL and a contact."));
  }
  if (change.contact && !change.contact->empty() &&
      (service != Service::kListenBrainz || !is_credential(*change.contact))) {
    co_return core::fail(
        core::Errc::kInvalidArgument,
        core::message(
            "scrobble_contact_invalid",
            "Only ListenBrainz takes a contact: an email address or URL of at most 128 ASCII characters."));
  }
  KADENZA_CO_TRY_VOID(normalise_url(parts_.web, change.url));
  KADENZA_CO_TRY_VOID(normalise_url(parts_.web, change.approval_url));
  // Navidrome's setting includes the API's version, which the requests add.
  if (service == Service::kListenBrainz && change.url && change.url->ends_with("/1") &&
      !change.url->ends_with("//1")) {
    change.url->resize(change.url->size() - 2);
  }
  if (change.api_key) trim_credential(*change.api_key);
  if (change.api_secret) trim_credential(*change.api_secret);
  KADENZA_CO_TRY_VOID(check_api_pair(change));
  const std::function<core::Result<void>()> write = [&] { return connections_.configure(service, change); };
  co_return co_await store(who, write);
}

core::ScrobbleCounts Scrobbler::counts(Service service) const {
  return senders_[static_cast<std::size_t>(service)].counts();
}

}  // namespace kadenza::services::scrobbling
