// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/standing.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <unistd.h>

#include "distributed/enrolment/cluster_change.hpp"

namespace kadenza::distributed::enrolment {
namespace {

using core::Errc;
using core::fail;
using core::Result;
using core::Task;
using identity::NodeIdentity;

bool usable(const NodeIdentity& identity, core::WallTime now) {
  return now < identity.certificate.not_after();
}

bool is_foreign(const std::string& token, const NodeIdentity& own) {
  const auto parsed = identity::JoinToken::parse(token);
  return parsed && std::ranges::find(own.authorities, parsed->authority,
                                     &identity::Certificate::fingerprint) == own.authorities.end();
}

/// A new key would make a member another node.
Result<void> check_key_present(const IdentityFiles& files) {
  std::error_code unknown;
  if (!exists(files.membership, unknown) || exists(files.node_key, unknown)) return {};
  return fail(Errc::kNotFound,
              core::message("identity_file_missing",
                            "{} is missing. Restore it from a backup. Or move {} away to start as a new node "
                            "with the same music; a node that is not an issuer then needs --join.",
                            files.node_key.string(), files.membership.string()));
}

Result<void> check_may_begin(const StartOptions& options, const IdentityFiles& files) {
  std::error_code unknown;
  if (std::filesystem::exists(files.keys, unknown) && !std::filesystem::exists(files.authority, unknown)) {
    return fail(
        Errc::kConflict,
        core::message("membership_missing",
                      "This node did not finish joining a cluster, or its membership file is missing. Start "
                      "it with a token (--join), or with an empty folder instead of {}.",
                      options.folder.string()));
  }
  if (!options.may_begin) {
    return fail(Errc::kInvalidArgument,
                core::message("bootstrap_requires_membership",
                              "This node is not a member yet, and --bootstrap is for members. Create a token "
                              "on an issuer (kadenza cluster invite) and start with --join TOKEN."));
  }
  return {};
}

}  // namespace

std::string machine_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return "node";
  const std::string_view whole(name.data());
  const std::string first(whole.substr(0, std::min(whole.find('.'), std::size_t{64})));
  return first.empty() ? "node" : first;
}

Task<Result<Standing>> take_standing(StartOptions options, JoinCall call, SaveDocument save_document,
                                     const core::Clock& clock) {
  const IdentityFiles files(options.folder);
  const core::WallTime now = clock.wall_now();
  KADENZA_CO_TRY_VOID(check_key_present(files));
  KADENZA_CO_TRY(auto loaded_key, identity::NodeKey::load_or_create(files.node_key));
  auto key = std::make_shared<const identity::NodeKey>(std::move(loaded_key));
  const std::string name = options.name.empty() ? machine_name() : options.name;

  KADENZA_CO_TRY(std::optional<NodeIdentity> identity, NodeIdentity::load(files.membership));
  if (identity && !usable(*identity, now)) KADENZA_CO_TRY_VOID(renew_issuer(files, *key, *identity, now));
  Standing::How how = Standing::How::kMember;
  if (identity && !usable(*identity, now) && !options.join) {
    co_return fail(
        Errc::kForbidden,
        core::message(
            "node_certificate_expired",
            "This node's certificate has expired. If this machine's clock is right, create a token on an "
            "issuer (kadenza cluster invite) and start once with --join TOKEN; nothing is lost."));
  }
  const auto may_leave = [&] { return options.may_leave(key->id()); };
  const bool changes =
      options.join && identity && usable(*identity, now) && is_foreign(*options.join, *identity);
  if (changes) KADENZA_CO_TRY_VOID(may_leave());  // before the token is spent
  if (options.join && (!identity || !usable(*identity, now) || changes)) {
    if (const auto current = identity ? identity->cluster : options.saved_cluster) {
      call = leaving_on_success(std::move(call), options.folder, *current, may_leave);
    }
    KADENZA_CO_TRY(const identity::JoinToken token, identity::JoinToken::parse(*options.join));
    auto joined = co_await enrol(files, *key, token, name, call, save_document, clock);
    if (!joined) co_return std::unexpected(std::move(joined).error());
    identity = std::move(*joined);
    how = Standing::How::kJoined;
  } else if (!identity) {
    KADENZA_CO_TRY_VOID(check_may_begin(options, files));
    KADENZA_CO_TRY(identity, create_cluster(files, *key, name, now));
    if (options.saved_cluster) {  // an issuer that lost its membership file
      identity->cluster = *options.saved_cluster;
      KADENZA_CO_TRY_VOID(identity->save(files.membership));
    } else {
      how = Standing::How::kBegan;
    }
  }

  const auto certified = identity->certificate.node();
  if (!certified || *certified != key->id()) {
    co_return fail(Errc::kForbidden,
                   core::message("certificate_key_mismatch",
                                 "The certificate in {} does not match the key in {}: they belong to "
                                 "different nodes. Restore both files from the same node.",
                                 files.membership.string(), files.node_key.string()));
  }
  KADENZA_CO_TRY(auto keys, identity::ClusterKeys::load(files.keys));
  KADENZA_CO_TRY(auto authority, identity::Authority::load(files.authority));
  co_return Standing{std::move(key), std::move(*identity), std::move(keys), std::move(authority), how};
}

}  // namespace kadenza::distributed::enrolment
