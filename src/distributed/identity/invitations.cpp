// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/identity/invitations.hpp"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "distributed/identity/secret_file.hpp"

namespace kadenza::distributed::identity {
namespace {

namespace json = boost::json;
using core::Errc;
using core::fail;

constexpr int kInvitationsVersion = 1;
constexpr std::size_t kInvitationsBytesMax = 8 << 20;

std::string written(core::WallTime time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", std::chrono::floor<std::chrono::seconds>(time));
}

}  // namespace

core::Result<Invitations> Invitations::open(std::filesystem::path file) {
  Invitations invitations(std::move(file));
  KADENZA_TRY(const std::optional<std::string> text,
              read_secret_file(invitations.file_, kInvitationsBytesMax));
  if (text) KADENZA_TRY_VOID(invitations.parse(*text));
  return invitations;
}

core::Result<void> Invitations::parse(std::string_view text) {
  try {
    const json::value document = json::parse(text);
    if (document.at("version").as_int64() != kInvitationsVersion) throw std::runtime_error("another version");
    for (const json::value& entry : document.at("invitations").as_array()) {
      Invitation invitation;
      const auto hash = core::Digest::parse(entry.at("secret_hash").as_string());
      if (!hash) throw std::runtime_error("invalid hash");
      invitation.secret_hash = *hash;
      invitation.name = entry.at("name").as_string();
      invitation.expires = core::WallTime(std::chrono::milliseconds(entry.at("expires_ms").as_int64()));
      if (const auto* node = entry.as_object().if_contains("taken_by")) {
        invitation.taken_by = core::NodeId::parse(node->as_string());
        if (!invitation.taken_by) throw std::runtime_error("invalid id");
      }
      invitation.terms = {core::json_text(entry, "account"), core::json_flag(entry, "creates_account"),
                          core::NodeId::parse(core::json_text(entry, "replaces")),
                          core::json_texts(entry, "dial")};
      all_.push_back(std::move(invitation));
    }
  } catch (const std::exception& error) {
    return fail(Errc::kCorrupted, core::message("invitations_file_unreadable",
                                                "{} cannot be read: {}. Restore it from a backup, or move it "
                                                "away, which invalidates pending invitations.",
                                                file_.string(), error.what()));
  }
  return {};
}

core::Result<void> Invitations::save() const {
  json::array entries;
  for (const Invitation& invitation : all_) {
    json::object entry{{"secret_hash", invitation.secret_hash.text()},
                       {"name", invitation.name},
                       {"expires_ms", invitation.expires.time_since_epoch().count()}};
    if (invitation.taken_by) entry["taken_by"] = invitation.taken_by->text();
    const InvitationTerms& terms = invitation.terms;
    if (!terms.account.empty()) entry["account"] = terms.account;
    if (terms.creates_account) entry["creates_account"] = true;
    if (terms.replaces) entry["replaces"] = terms.replaces->text();
    if (!terms.dial.empty()) entry["dial"] = json::array(terms.dial.begin(), terms.dial.end());
    entries.push_back(std::move(entry));
  }
  const json::value document{{"version", kInvitationsVersion}, {"invitations", std::move(entries)}};
  return core::replace_file(file_, json::serialize(document), 0600);
}

void Invitations::forget_old(core::WallTime now) {
  std::erase_if(all_, [&](const Invitation& one) { return one.expires + kRemembered < now; });
}

core::Result<JoinToken::Secret> Invitations::invite(std::string name, std::chrono::seconds lifetime,
                                                    core::WallTime now, InvitationTerms terms) {
  if (lifetime < std::chrono::seconds(1) || lifetime > kLifetimeMax) {
    return fail(Errc::kInvalidArgument, core::message("join_token_lifetime_invalid",
                                                      "An invitation can be valid for 1 second to 30 days."));
  }
  forget_old(now);
  const auto outstanding =
      std::ranges::count_if(all_, [&](const Invitation& one) { return !one.taken_by && one.expires > now; });
  if (static_cast<std::size_t>(outstanding) >= kOutstandingMax || all_.size() >= 4 * kOutstandingMax) {
    return fail(
        Errc::kTooManyRequests,
        core::message("too_many_join_tokens",
                      "Too many invitations are pending. Wait until some have been used or have expired."));
  }
  const JoinToken::Secret secret = JoinToken::new_secret();
  all_.push_back({core::sha256(secret), std::move(name), now + lifetime, std::nullopt, std::move(terms)});
  if (auto saved = save(); !saved) {
    all_.pop_back();
    return std::unexpected(std::move(saved).error());
  }
  return secret;
}

std::optional<Invitations::Invitation> Invitations::find(const JoinToken::Secret& secret) const {
  const auto found = std::ranges::find(all_, core::sha256(secret), &Invitation::secret_hash);
  return found != all_.end() ? std::optional(*found) : std::nullopt;
}

core::Result<std::string> Invitations::redeem(const JoinToken::Secret& secret, const core::NodeId& node,
                                              core::WallTime now) {
  const auto found = std::ranges::find(all_, core::sha256(secret), &Invitation::secret_hash);
  if (found == all_.end()) {
    return fail(Errc::kNotFound, core::message("join_token_unknown",
                                               "This node did not issue that join token, or it expired long "
                                               "ago. Create a new one: kadenza cluster invite."));
  }
  if (found->taken_by && *found->taken_by != node) {
    return fail(
        Errc::kConflict,
        core::message(
            "join_token_used",
            "The join token has been used already. Each node needs its own: kadenza cluster invite."));
  }
  if (now >= found->expires) {
    return fail(Errc::kForbidden,
                core::message("join_token_expired",
                              "The join token expired at {}. Create a new one: kadenza cluster invite.",
                              written(found->expires)));
  }
  if (!found->taken_by) {
    found->taken_by = node;
    if (auto saved = save(); !saved) {
      found->taken_by.reset();
      return std::unexpected(std::move(saved).error());
    }
  }
  return found->name;
}

}  // namespace kadenza::distributed::identity
