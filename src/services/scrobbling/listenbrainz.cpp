// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <string>
#include <utility>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "services/scrobbling/json.hpp"
#include "services/scrobbling/protocol.hpp"

namespace kadenza::services::scrobbling {
namespace {

class ListenBrainz final : public Protocol {
 public:
  bool takes(const Track& track) const override { return !track.artist.empty() && !track.title.empty(); }

  /// Maloja stops at the first play of a batch that it already has, and still answers "ok". Another node or
  /// app may have sent that play, so no batch is safe on a server that only imitates ListenBrainz.
  std::size_t batch_size(const ServiceConfig& config) const override {
    return config.url == kListenBrainzUrl ? kListensPerRequest : 1;
  }

  HttpCall submit(const ServiceConfig& config, std::string_view token,
                  std::span<const Listen> listens) const override {
    boost::json::array payload;
    for (const Listen& listen : listens) {
      auto entry = entry_of(listen.track);
      entry["listened_at"] = listen.started.time_since_epoch().count();
      payload.emplace_back(std::move(entry));
    }
    return submission(config, token, listens.size() == 1 ? "single" : "import", std::move(payload));
  }

  HttpCall now_playing(const ServiceConfig& config, std::string_view token,
                       const Track& track) const override {
    boost::json::array payload;
    payload.emplace_back(entry_of(track));
    return submission(config, token, "playing_now", std::move(payload));
  }

  Verdict verdict(const HttpReply& reply) const override {
    using enum Verdict::Kind;
    if (reply.status == 429) return {.kind = kRateLimited, .problem = rate_limited(kService)};
    // A captive portal or a proxy answers with any status, but not in JSON.
    if (const auto body = parse_json(reply.body); body.is_object()) {
      if (reply.status == 200 && core::json_text(body, "status") == "ok") return {.kind = kDelivered};
      Verdict result{.problem = unexpected_reply(kService, reply.status),
                     .reason = core::json_text(body, "error")};
      if (reply.status == 400) result.kind = kRefused;
      if (reply.status == 401) result.kind = kUnauthorized;
      if (reply.status == 409) result.kind = kTimeTaken;
      if (reply.status == 413 || reply.status == 422 || reply.status == 500) result.kind = kSuspect;
      return result;
    }
    return {.kind = reply.status == 500 ? kSuspect : kFailed,
            .problem = unexpected_reply(kService, reply.status)};
  }

  HttpCall log_in(const ServiceConfig& config, std::string_view token) const override {
    return {.base_url = config.url,
            .path = "/1/validate-token",
            .authorization = authorization(token),
            .contact = config.contact};
  }

  core::Result<Grant> grant(const HttpReply& reply, std::string_view token) const override {
    const auto body = parse_json(reply.body);
    const bool* valid = core::json_member(body, "valid").if_bool();
    if (reply.status == 200 && valid != nullptr && *valid)
      return Grant{std::string(token), core::json_text(body, "user_name")};
    if (reply.status == 401 || (valid != nullptr && !*valid)) {
      return core::fail(core::Errc::kInvalidArgument,
                        core::message("listenbrainz_token_invalid",
                                      "ListenBrainz does not know this token. Copy the user token from your "
                                      "ListenBrainz settings."));
    }
    return core::fail(core::Errc::kConflict, reply.status == 429 ? rate_limited(kService)
                                                                 : unexpected_reply(kService, reply.status));
  }

 private:
  static constexpr Service kService = Service::kListenBrainz;

  static std::string authorization(std::string_view token) { return std::string("Token ").append(token); }

  static boost::json::object entry_of(const Track& track) {
    boost::json::object info;
    info["submission_client"] = "Kadenza";
    // Maloja ignores "duration_ms", and ListenBrainz refuses a listen that has both.
    const auto seconds = std::chrono::round<std::chrono::seconds>(track.duration).count();
    if (seconds > 0) info["duration"] = seconds;
    if (track.number > 0) info["tracknumber"] = track.number;
    if (!track.isrc.empty()) info["isrc"] = track.isrc;
    if (!track.recording_mbid.empty()) info["recording_mbid"] = track.recording_mbid;
    if (!track.release_mbid.empty()) info["release_mbid"] = track.release_mbid;
    if (!track.artist_mbids.empty())
      info["artist_mbids"] = boost::json::array(track.artist_mbids.begin(), track.artist_mbids.end());
    boost::json::object metadata{{"artist_name", track.artist}, {"track_name", track.title}};
    if (!track.album.empty()) metadata["release_name"] = track.album;
    metadata["additional_info"] = std::move(info);
    boost::json::object entry;
    entry["track_metadata"] = std::move(metadata);
    return entry;
  }

  static HttpCall submission(const ServiceConfig& config, std::string_view token, const char* type,
                             boost::json::array payload) {
    boost::json::object body;
    body["listen_type"] = type;
    body["payload"] = std::move(payload);
    return {config.url,         "/1/submit-listens",          authorization(token),
            "application/json", boost::json::serialize(body), config.contact};
  }
};

}  // namespace

const Protocol& listenbrainz() {
  static const ListenBrainz protocol;
  return protocol;
}

}  // namespace kadenza::services::scrobbling
