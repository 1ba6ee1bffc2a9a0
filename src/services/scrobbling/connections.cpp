// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/connections.hpp"

#include <cstddef>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/sha256.hpp"
#include "services/accounts/password.hpp"
#include "services/scrobbling/json.hpp"

namespace kadenza::services::scrobbling {
namespace {

constexpr std::string_view kForAll;
constexpr std::size_t kConnectionIdBytes = 5;
constexpr std::size_t kRemoteUserBytesMax = 64;

std::string secret_name(Service service, std::string_view part) {
  return fmt::format("{}-{}", core::to_string(service), part);
}

/// Names the recipient that a token was given for.
std::string audience_of(const ServiceConfig& config) {
  constexpr std::size_t kAudienceCharacters = 26;  // 130 bits
  return core::sha256(config.url + '\n' + config.api_key).text().substr(0, kAudienceCharacters);
}

}  // namespace

core::Result<ServiceConfig> Connections::config(Service service) const {
  KADENZA_TRY(const auto url, book_.secret(kForAll, secret_name(service, "url")));
  if (service == Service::kListenBrainz) {
    KADENZA_TRY(const auto contact, book_.secret(kForAll, secret_name(service, "contact")));
    return ServiceConfig{.url = url.value_or(std::string(kListenBrainzUrl)),
                         .contact = contact.value_or(default_contact_)};
  }
  KADENZA_TRY(const auto approval_url, book_.secret(kForAll, secret_name(service, "approval-url")));
  KADENZA_TRY(const auto api, book_.secret(kForAll, secret_name(service, "api")));
  const auto pair = parse_json(api.value_or(""));
  return ServiceConfig{url.value_or("https://ws.audioscrobbler.com/2.0"),
                       approval_url.value_or("https://www.last.fm/api/auth"), core::json_text(pair, "key"),
                       core::json_text(pair, "secret")};
}

core::Result<void> Connections::configure(Service service, const core::ScrobbleSettingsChange& change) {
  const auto put = [&](std::string_view part, const std::string& text) {
    return book_.put_secret(kForAll, secret_name(service, part),
                            text.empty() ? std::nullopt : std::optional(text));
  };
  if (change.url) KADENZA_TRY_VOID(put("url", *change.url));
  if (change.contact) KADENZA_TRY_VOID(put("contact", *change.contact));
  if (change.approval_url) KADENZA_TRY_VOID(put("approval-url", *change.approval_url));
  if (!change.api_key || !change.api_secret) return {};
  const boost::json::object pair{{"key", *change.api_key}, {"secret", *change.api_secret}};
  return put("api", change.api_key->empty() ? std::string() : boost::json::serialize(pair));
}

core::Result<std::optional<Connection>> Connections::find(Service service, std::string_view account) const {
  KADENZA_TRY(const auto text, book_.secret(account, secret_name(service, "connection")));
  if (!text) return std::nullopt;
  const auto stored = parse_json(*text);
  Connection found{.id = core::json_text(stored, "id"),
                   .grant_id = core::json_text(stored, "grant"),
                   .remote_user = core::json_text(stored, "user")};
  KADENZA_TRY(found.config, config(service));
  const auto rejected = book_.secret(account, secret_name(service, "rejected")).value_or(std::nullopt);
  if (core::json_text(stored, "audience") != audience_of(found.config)) {
    found.problem = core::message("scrobble_service_changed",
                                  "An admin changed the URL or API key of {}. Connect again to resume.",
                                  core::display_name(service));
  } else if (rejected == found.grant_id) {
    found.problem = core::message("scrobble_token_rejected",
                                  "{} no longer accepts your authorization. Connect again to resume.",
                                  core::display_name(service));
    const auto reason = book_.secret(account, secret_name(service, "reason")).value_or(std::nullopt);
    if (reason && reason->starts_with(found.grant_id)) {
      found.problem = core::message(
          "scrobble_rejected_with_reason",
          "{} refuses your plays: “{}”. They wait until you have resolved this and reconnected.",
          core::display_name(service), reason->substr(found.grant_id.size()));
    }
  } else {
    found.token = core::json_text(stored, "token");
  }
  return found;
}

core::Result<void> Connections::connect(Service service, std::string_view account,
                                        const ServiceConfig& checked_with, const Grant& grant) {
  const auto before = find(service, account).value_or(std::nullopt);
  const boost::json::object stored{
      {"id", before ? before->id : accounts::random_secret(kConnectionIdBytes)},
      {"grant", accounts::random_secret(kConnectionIdBytes)},
      {"audience", audience_of(checked_with)},
      {"user", grant.user.size() <= kRemoteUserBytesMax ? grant.user : std::string()},
      {"token", grant.token}};
  return book_.put_secret(account, secret_name(service, "connection"), boost::json::serialize(stored));
}

core::Result<void> Connections::disconnect(Service service, std::string_view account) {
  return book_.put_secret(account, secret_name(service, "connection"), std::nullopt);
}

core::Result<void> Connections::note_rejected(Service service, std::string_view account,
                                              const std::string& grant_id, const std::string& reason) {
  if (!reason.empty())
    KADENZA_TRY_VOID(book_.put_secret(account, secret_name(service, "reason"), grant_id + reason));
  return book_.put_secret(account, secret_name(service, "rejected"), grant_id);
}

}  // namespace kadenza::services::scrobbling
