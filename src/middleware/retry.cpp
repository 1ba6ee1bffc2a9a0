// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/retry.hpp"

#include <algorithm>
#include <utility>

#include "core/backoff.hpp"
#include "core/test_node.hpp"

namespace kadenza::middleware {
namespace {

namespace http = boost::beast::http;
using std::chrono::milliseconds;

constexpr Backoff kBetweenRounds{milliseconds(100), milliseconds(1000)};
constexpr core::Duration kHedgeLeast = milliseconds(150);
constexpr core::Duration kHedgeMost = milliseconds(1000);
constexpr core::Duration kStall = milliseconds(200);
constexpr core::Duration kStallMost = milliseconds(6400);
constexpr core::Duration kBetweenProbesMost = milliseconds(1000);

}  // namespace

core::Duration Backoff::pause(unsigned failures, core::Random& random) const {
  const core::Duration longest = core::Backoff{first, most}.doubled(failures);
  const auto half = static_cast<std::uint64_t>(longest.count() / 2);
  return core::Duration(static_cast<core::Duration::rep>(half + random.below(half + 1)));
}

bool is_upload(http::verb method, std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  if (method == http::verb::put) return path == "/api/v1/uploads/songs";  // with an artist's picture
  return method == http::verb::post && (path == "/api/v1/songs" || path.starts_with("/api/v1/uploads/"));
}

bool is_long_poll(http::verb method, std::string_view target) {
  return method == http::verb::get && target.substr(0, target.find('?')) == "/api/v1/me/events";
}

bool is_audio(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  if (path.starts_with("/api/v1/")) return path.ends_with("/audio") || path.ends_with("/transcode");
  return path.starts_with("/rest/stream") || path.starts_with("/rest/download") ||
         path.starts_with("/rest/getTranscodeStream");
}

bool is_repeatable(http::verb method, std::string_view target) {
  if (target.starts_with("/rest/") && method != http::verb::options) {
    const auto reads = [&](std::string_view name) { return target.starts_with(name); };
    return reads("/rest/get") || reads("/rest/search") || reads("/rest/ping") || reads("/rest/tokenInfo") ||
           reads("/rest/stream") || reads("/rest/download");
  }
  const std::string_view path = target.substr(0, target.find('?'));
  const bool corrects = path.starts_with("/api/v1/songs/") || path.starts_with("/api/v1/albums/");
  switch (method) {
    case http::verb::get:
    case http::verb::head:
    case http::verb::options:
      return true;
    case http::verb::put:  // a second change of password would find the session ended
      return path != "/api/v1/account/password";
    case http::verb::delete_:  // a second removal would be answered "not found"
      return path == "/api/v1/session" || path.ends_with("/star") || path.ends_with("/cover") ||
             path.ends_with("/lyrics") || path.starts_with("/api/v1/me/devices/");
    case http::verb::post:
      return is_upload(method, target) || path == "/api/v1/playlists/preview" ||
             path == "/api/v1/songs/lookup" || (corrects && path.ends_with("/restore"));
    case http::verb::patch:
      return corrects;
    default:
      return false;
  }
}

bool only_reads(http::verb method) {
  return method == http::verb::get || method == http::verb::head || method == http::verb::options;
}

bool is_elsewhere_better(unsigned status) {
  return status == 502 || status == 503 || status == 504;
}

std::optional<core::Duration> Rounds::next(core::Duration elapsed,
                                           std::optional<std::chrono::seconds> retry_after,
                                           core::Random& random) {
  ++done_;
  if (retry_after) {  // once: a node that says it twice means it
    if (std::exchange(waited_, true)) return std::nullopt;
    return std::min<core::Duration>(*retry_after, kLongestWait);
  }
  if (done_ >= kMost || elapsed >= kLatestStart) return std::nullopt;
  return kBetweenRounds.pause(done_ - 1, random);
}

core::Duration hedge_after(std::optional<core::Duration> round_trip, std::size_t asked) {
  constexpr int kUsualTimes = 4;
  const core::Duration usual = round_trip.value_or(core::Duration::zero());
  const core::Duration most = core::scaled_timeout(kHedgeMost);
  const core::Duration first = std::clamp(usual * kUsualTimes, core::scaled_timeout(kHedgeLeast), most);
  return core::Backoff{first, most}.doubled(asked - 1);
}

core::Duration stall_limit(unsigned fruitless) {
  return core::Backoff{core::scaled_timeout(kStall), kStallMost}.doubled(fruitless);
}

core::Duration probe_after(core::Duration limit, unsigned replies) {
  return core::Backoff{limit / 2, std::max(limit / 2, kBetweenProbesMost)}.doubled(replies);
}

}  // namespace kadenza::middleware
