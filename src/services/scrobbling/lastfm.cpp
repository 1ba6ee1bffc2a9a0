// SPDX-License-Identifier: AGPL-3.0-or-later
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <openssl/evp.h>

#include "core/json_getters.hpp"
#include "core/message_ids.hpp"
#include "core/percent_encoding.hpp"
#include "services/scrobbling/json.hpp"
#include "services/scrobbling/protocol.hpp"

namespace kadenza::services::scrobbling {
namespace {

/// In ASCII order of the names, as the signature needs them.
using Form = std::map<std::string, std::string>;

enum LastFmError : std::uint8_t {
  kAuthenticationFailed = 4,
  kInvalidParameters = 6,
  kOperationFailed = 8,
  kInvalidSession = 9,
  kInvalidApiKey = 10,
  kInvalidSignature = 13,
  kTokenNotApproved = 14,
  kTokenExpired = 15,
  kSuspendedApiKey = 26,
  kRateLimitExceeded = 29,
};

std::string md5_hex(std::string_view text) {
  std::array<unsigned char, 16> digest{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_md5(), nullptr);
  std::string hex;
  for (const unsigned char byte : digest) hex += fmt::format("{:02x}", byte);
  return hex;
}

HttpCall signed_call(const ServiceConfig& config, const char* method, Form form) {
  form["method"] = method;
  form["api_key"] = config.api_key;
  std::string to_sign;
  std::string body;
  for (const auto& [name, value] : form) {
    to_sign.append(name).append(value);
    body += fmt::format("{}={}&", core::percent_encoded(name), core::percent_encoded(value));
  }
  body += fmt::format("api_sig={}&format=json", md5_hex(to_sign + config.api_secret));
  return {config.url, "/", "", "application/x-www-form-urlencoded", std::move(body)};
}

void add_track(Form& form, const Track& track, const std::string& suffix) {
  const auto add = [&](const char* name, std::string value) {
    if (!value.empty()) form[name + suffix] = std::move(value);
  };
  // Last.fm has one artist for a track, and would create a page for "Heron; Otter".
  const auto first_of = [](const std::string& artists) { return artists.substr(0, artists.find("; ", 1)); };
  add("artist", first_of(track.artist));
  add("track", track.title);
  add("album", track.album);
  add("albumArtist", first_of(track.album_artist));
  add("mbid", track.recording_mbid);
  add("duration", std::to_string(std::chrono::floor<std::chrono::seconds>(track.duration).count()));
  if (track.number > 0) add("trackNumber", std::to_string(track.number));
}

Verdict::Fate fate_of(const boost::json::value& scrobble) {
  constexpr std::int64_t kDailyLimit = 5;
  const auto code = number_of(core::json_member(scrobble, "ignoredMessage"), "code");
  if (code == kDailyLimit) return Verdict::Fate::kOverDailyLimit;
  return code == 0 ? Verdict::Fate::kAccepted : Verdict::Fate::kIgnored;
}

/// For a failure that is not the user's.
core::Message lastfm_problem(const HttpReply& reply, std::int64_t error) {
  if (error == kRateLimitExceeded || reply.status == 429) return rate_limited(Service::kLastFm);
  if (error == kInvalidApiKey || error == kInvalidSignature || error == kSuspendedApiKey) {
    return core::message(core::message_ids::kLastfmApiKeyRejected,
                         "Last.fm rejects this server's API key or secret. Ask an admin to check them.");
  }
  if (error == 0) return unexpected_reply(Service::kLastFm, reply.status);
  return core::message("lastfm_error", "Last.fm reports error {}. It is usually temporary.", error);
}

class LastFm final : public Protocol {
 public:
  bool takes(const Track& track) const override {
    return !track.artist.empty() && !track.title.empty() && track.duration > std::chrono::seconds(30);
  }

  std::size_t batch_size(const ServiceConfig&) const override { return kListensPerRequest; }

  HttpCall submit(const ServiceConfig& config, std::string_view token,
                  std::span<const Listen> listens) const override {
    Form form;
    form["sk"] = token;
    for (std::size_t i = 0; i < listens.size(); ++i) {
      const std::string suffix = fmt::format("[{}]", i);
      add_track(form, listens[i].track, suffix);
      form["timestamp" + suffix] = std::to_string(listens[i].started.time_since_epoch().count());
    }
    return signed_call(config, "track.scrobble", std::move(form));
  }

  HttpCall now_playing(const ServiceConfig& config, std::string_view token,
                       const Track& track) const override {
    Form form;
    form["sk"] = token;
    add_track(form, track, "");
    return signed_call(config, "track.updateNowPlaying", std::move(form));
  }

  Verdict verdict(const HttpReply& reply) const override {
    using enum Verdict::Kind;
    const auto body = parse_json(reply.body);
    const auto error = number_of(body, "error");
    const auto& scrobbles = core::json_member(body, "scrobbles");
    if (reply.status != 200 ||
        !(scrobbles.is_object() || core::json_member(body, "nowplaying").is_object())) {
      Verdict failure{.problem = lastfm_problem(reply, error), .reason = core::json_text(body, "message")};
      if (reply.status == 429) failure.kind = kRateLimited;
      if (error == kRateLimitExceeded) failure.kind = kAccountLimited;
      if (error == kInvalidSession) failure.kind = kUnauthorized;
      if (error == kInvalidParameters) failure.kind = kRefused;
      if (error == kOperationFailed) failure.kind = kSuspect;
      return failure;
    }
    Verdict result{.kind = kDelivered};
    const auto& listed = core::json_member(scrobbles, "scrobble");
    if (listed.is_array()) {
      for (const auto& one : listed.get_array()) result.listens.push_back(fate_of(one));
    } else {
      result.listens.push_back(fate_of(listed));
    }
    return result;
  }

  HttpCall log_in(const ServiceConfig& config, std::string_view token) const override {
    Form form;
    form["token"] = token;
    return signed_call(config, "auth.getSession", std::move(form));
  }

  core::Result<Grant> grant(const HttpReply& reply, std::string_view) const override {
    const auto body = parse_json(reply.body);
    const auto& session = core::json_member(body, "session");
    if (auto key = core::json_text(session, "key"); is_credential(key))
      return Grant{std::move(key), core::json_text(session, "name")};
    const auto error = number_of(body, "error");
    if (error == kTokenNotApproved) {
      return core::fail(core::Errc::kInvalidArgument,
                        core::message(core::message_ids::kLastfmNotApproved,
                                      "Access is not approved yet. Open the link and allow it on Last.fm."));
    }
    if (error == kTokenExpired || error == kAuthenticationFailed) {
      return core::fail(core::Errc::kInvalidArgument,
                        core::message("lastfm_approval_expired",
                                      "This Last.fm approval has expired or was used. Start again."));
    }
    return core::fail(core::Errc::kConflict, lastfm_problem(reply, error));
  }
};

}  // namespace

const Protocol& lastfm() {
  static const LastFm protocol;
  return protocol;
}

HttpCall lastfm_approval_call(const ServiceConfig& config) {
  return signed_call(config, "auth.getToken", {});
}

core::Result<core::ScrobbleApproval> lastfm_approval(const ServiceConfig& config, const HttpReply& reply) {
  const auto body = parse_json(reply.body);
  auto token = core::json_text(body, "token");
  if (!is_credential(token))
    return core::fail(core::Errc::kConflict, lastfm_problem(reply, number_of(body, "error")));
  auto url = fmt::format("{}/?api_key={}&token={}", config.approval_url,
                         core::percent_encoded(config.api_key), core::percent_encoded(token));
  return core::ScrobbleApproval{std::move(url), std::move(token)};
}

}  // namespace kadenza::services::scrobbling
