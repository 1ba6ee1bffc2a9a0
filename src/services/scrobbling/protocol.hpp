// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/scrobbling.hpp"
#include "core/task.hpp"
#include "services/scrobbling/track.hpp"

/// Separates the wire formats of the scrobbling services from the network. A Protocol builds requests and
/// classifies replies without any I/O, and a Web carries them. Retries and rate limits are left to Sender.
namespace kadenza::services::scrobbling {

using Service = core::ScrobbleService;

/// Last.fm's limit.
inline constexpr std::size_t kListensPerRequest = 50;
inline constexpr std::string_view kListenBrainzUrl = "https://api.listenbrainz.org";

struct ServiceConfig {
  std::string url = {};  ///< without a trailing slash
  std::string approval_url = {}, api_key = {}, api_secret = {}, contact = {};
};

/// A POST if it has a body, else a GET.
struct HttpCall {
  std::string base_url = {}, path = {}, authorization = {}, content_type = {}, body = {};
  std::string contact = {};  ///< for the User-Agent
};

struct HttpReply {
  unsigned status = 0;
  std::string body = {};
  std::string retry_after = {}, rate_remaining = {}, rate_reset_in = {};  ///< header fields
};

/// The HTTP client. Thread-safe; calls end within a timeout, and follow no redirect.
class Web {
 public:
  virtual ~Web() = default;
  virtual core::Task<core::Result<HttpReply>> send(HttpCall call) = 0;
  /// kInvalidArgument unless send() can use it as a base URL. Sends nothing.
  virtual core::Result<void> check_url(std::string_view url) const = 0;
};

/// What a reply to submitted plays means.
struct Verdict {
  enum class Kind : std::uint8_t {
    kDelivered,     ///< see `listens`
    kRefused,       ///< at least one play is invalid, and none was taken
    kUnauthorized,  ///< the token is no longer valid
    kRateLimited,   ///< for the whole node
    kAccountLimited,
    kTimeTaken,  ///< the service has another play in that second
    kSuspect,    ///< the service's own error, which one of the plays may have caused
    kFailed,     ///< worth a retry
  };
  enum class Fate : std::uint8_t { kAccepted, kIgnored, kOverDailyLimit };

  Kind kind = Kind::kFailed;
  std::vector<Fate> listens = {};  ///< in order; missing ones were accepted
  core::Message problem = {};      ///< from kRateLimited on
  std::string reason = {};         ///< in the service's words, which may repeat a token: see quotable()
};

struct Grant {
  std::string token;  ///< for submissions
  std::string user;   ///< at the service; may be empty
};

/// One service's requests and replies. Pure.
class Protocol {
 public:
  virtual ~Protocol() = default;

  virtual bool takes(const Track& track) const = 0;
  virtual std::size_t batch_size(const ServiceConfig& config) const = 0;
  virtual HttpCall submit(const ServiceConfig& config, std::string_view token,
                          std::span<const Listen> listens) const = 0;
  virtual HttpCall now_playing(const ServiceConfig& config, std::string_view token,
                               const Track& track) const = 0;
  virtual Verdict verdict(const HttpReply& reply) const = 0;

  /// Checks or exchanges the token that the user gave.
  virtual HttpCall log_in(const ServiceConfig& config, std::string_view token) const = 0;
  /// kInvalidArgument if the user has to act, else kConflict.
  virtual core::Result<Grant> grant(const HttpReply& reply, std::string_view token) const = 0;
};

const Protocol& listenbrainz();
const Protocol& lastfm();
inline const Protocol& protocol_of(Service service) {
  return service == Service::kLastFm ? lastfm() : listenbrainz();
}

HttpCall lastfm_approval_call(const ServiceConfig& config);
core::Result<core::ScrobbleApproval> lastfm_approval(const ServiceConfig& config, const HttpReply& reply);

/// How long the reply's header fields ask the client to wait; at most a day.
std::chrono::seconds requested_pause(const HttpReply& reply);
/// 1 to 128 printable ASCII characters without spaces, which are safe in a header field.
bool is_credential(std::string_view text);

/// Returns a service's error text as one line of at most 240 bytes, without the credentials that were sent to
/// it.
std::string quotable(std::string reason, const ServiceConfig& config, std::string_view token);

core::Message unexpected_reply(Service service, unsigned status);
core::Message rate_limited(Service service);
core::Message unreachable(Service service, const core::Error& cause);

}  // namespace kadenza::services::scrobbling
