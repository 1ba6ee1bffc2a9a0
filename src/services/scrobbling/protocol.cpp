// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/protocol.hpp"

#include <algorithm>
#include <charconv>

#include "core/message_ids.hpp"
#include "core/text.hpp"

namespace kadenza::services::scrobbling {

std::chrono::seconds requested_pause(const HttpReply& reply) {
  const auto seconds_in = [](const std::string& field) {
    std::int64_t count = 0;
    std::from_chars(field.data(), field.data() + field.size(), count);
    return std::clamp<std::chrono::seconds>(std::chrono::seconds(count), {}, std::chrono::days(1));
  };
  const bool exhausted = reply.status == 429 || reply.rate_remaining == "0";
  return std::max(seconds_in(reply.retry_after),
                  exhausted ? seconds_in(reply.rate_reset_in) : std::chrono::seconds(0));
}

bool is_credential(std::string_view text) {
  constexpr std::size_t kCredentialBytesMax = 128;
  return !text.empty() && text.size() <= kCredentialBytesMax &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::string quotable(std::string reason, const ServiceConfig& config, std::string_view token) {
  constexpr std::size_t kReasonBytesMax = 240;
  for (const std::string_view secret : {token, std::string_view(config.api_key)}) {
    if (secret.empty()) continue;
    for (auto at = reason.find(secret); at < kReasonBytesMax; at = reason.find(secret, at + 1))
      reason.replace(at, secret.size(), secret.size(), '*');
  }
  std::ranges::replace_if(
      reason, [](unsigned char c) { return c < ' '; }, ' ');
  core::truncate_utf8(reason, kReasonBytesMax);
  return reason;
}

core::Message unexpected_reply(Service service, unsigned status) {
  return core::message(
      "scrobble_unexpected_reply",
      "{} sent an unexpected response (HTTP {}). If this lasts, ask an admin to check its URL.",
      core::display_name(service), status);
}

core::Message rate_limited(Service service) {
  return core::message("scrobble_rate_limited", "The rate limit of {} was reached. It resets shortly.",
                       core::display_name(service));
}

core::Message unreachable(Service service, const core::Error& cause) {
  // The HTTP client's remedy is an option of the command line, which a node lacks.
  const auto arguments = cause.detail.arguments();
  if (cause.detail.is(core::message_ids::kServerCertificateUntrusted) && arguments.size() == 2) {
    return core::message("scrobble_certificate_untrusted",
                         "The server does not trust the certificate of {}: {}. If a private authority issued "
                         "it, ask an admin to add that to the system's authorities and restart the node.",
                         arguments[0], arguments[1]);
  }
  return core::message("scrobble_unreachable", "The server cannot reach {}. {}", core::display_name(service),
                       cause.detail);
}

}  // namespace kadenza::services::scrobbling
