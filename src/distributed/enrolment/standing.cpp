// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/standing.hpp"

#include <algorithm>
#include <array>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "core/log.hpp"
#include "core/message_ids.hpp"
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

bool is_from_unknown_issuer(const std::string& token, const NodeIdentity& own) {
  const auto parsed = identity::JoinToken::parse(token);
  return parsed && std::ranges::find(own.authorities, parsed->authority,
                                     &identity::Certificate::fingerprint) == own.authorities.end();
}

/// Two nodes that have removed each other never hear of their own removal.
bool is_from_removed_issuer(const StartOptions& options, core::WallTime now) {
  const auto token = identity::JoinToken::parse(options.join.value_or(""));
  return token && now < token->expires && options.is_removed_issuer(token->authority);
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

/// One start's attempt to join with its token.
struct TokenJoin {
  const StartOptions& options;
  const IdentityFiles& files;
  const std::string& name;
  const JoinCall& call;
  const SaveDocument& save_document;
  const core::Clock& clock;
  std::optional<core::Digest> current;  ///< the cluster that the folder belongs to
  core::NodeId member;                  ///< its id there
};

/// A node that may not leave its cluster joins only that one again, and does not use up another's token.
Task<Result<NodeIdentity>> join_as(const TokenJoin& join, const identity::NodeKey& key) {
  const auto token = identity::JoinToken::parse(*join.options.join);
  if (!token) co_return std::unexpected(token.error());
  const auto may_leave = [&] { return join.options.may_leave(join.member); };
  const Result<void> free = join.current ? may_leave() : Result<void>();
  JoinCall call = join.call;
  if (join.current) call = leaving_on_success(std::move(call), join.options.folder, *join.current, may_leave);
  const std::optional<core::Digest> only = free ? std::nullopt : join.current;
  auto joined =
      co_await enrol(join.files, key, *token, join.name, call, join.save_document, join.clock, only);
  if (!joined && !free && joined.error().detail.is(core::message_ids::kJoinOtherCluster))
    co_return std::unexpected(free.error());
  co_return joined;
}

/// The membership goes first, so that no crash leaves it beside a key that it does not certify.
Result<void> replace_identity(const IdentityFiles& files, const std::filesystem::path& new_key) {
  std::error_code error;
  for (const auto& file : {files.membership, files.authority, files.invitations}) {
    if (!error) std::filesystem::remove(file, error);
  }
  if (!error) std::filesystem::rename(new_key, files.node_key, error);
  if (!error) return {};
  return fail(Errc::kInternal, core::message("node_key_replace_failed", "Cannot replace {}: {}.",
                                             files.node_key.string(), error.message()));
}

/// Removal is final for an id, so a removed node joins with a new key. It keeps the old one until an issuer
/// has accepted the new one.
Task<Result<NodeIdentity>> join_with_new_key(const TokenJoin& join) {
  const std::filesystem::path file = join.options.folder / "node.key.new";
  KADENZA_CO_TRY(const auto key, identity::NodeKey::load_or_create(file));
  const SaveDocument save = [&](std::string_view document) -> Result<void> {
    // First, so that what the removed id wrote is gone before the folder has an id that is trusted.
    KADENZA_TRY_VOID(join.save_document(document));
    return replace_identity(join.files, file);
  };
  const TokenJoin with_new_key{join.options, join.files, join.name,    join.call,
                               save,         join.clock, join.current, join.member};
  co_return co_await join_as(with_new_key, key);
}

Task<Result<NodeIdentity>> join_with_token(const TokenJoin& join, const identity::NodeKey& key) {
  if (!join.options.is_removed(key.id())) {
    auto joined = co_await join_as(join, key);
    if (joined || !joined.error().detail.is(core::message_ids::kRemovedNodeCannotRejoin)) co_return joined;
  }
  auto joined = co_await join_with_new_key(join);
  if (joined) co_return joined;
  co_return fail(joined.error().code,
                 core::message("rejoin_failed",
                               "This node was removed from its cluster. To join again it needs a new token "
                               "(kadenza cluster invite); to run alone, start it without --join and run "
                               "“kadenza cluster detach”. {}",
                               joined.error().detail));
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
  const bool needs_token = options.join && (!identity || options.is_removed(key->id()) ||
                                            is_from_unknown_issuer(*options.join, *identity));
  const bool reunites = !needs_token && is_from_removed_issuer(options, now);
  if (needs_token && options.may_leave(key->id())) {
    KADENZA_CO_TRY_VOID(identity::JoinToken::parse(*options.join));
    KADENZA_CO_TRY_VOID(options.before_join());
  }
  if (needs_token || reunites || (options.join && !usable(*identity, now))) {
    const auto current = identity ? identity->cluster : options.saved_cluster;
    const TokenJoin join{options, files, name, call, save_document, clock, current, key->id()};
    // Only an unused token admits a new key, so the token of the first start cannot undo a removal.
    auto joining = reunites ? join_with_new_key(join) : join_with_token(join, *key);
    auto joined = co_await std::move(joining);
    if (joined) {
      identity = std::move(*joined);
      how = Standing::How::kJoined;
      KADENZA_CO_TRY(auto joined_key, identity::NodeKey::load_or_create(files.node_key));
      key = std::make_shared<const identity::NodeKey>(std::move(joined_key));
    } else if (needs_token) {
      co_return std::unexpected(std::move(joined).error());
    } else if (reunites) {
      core::log::warn("this node stays apart from the removed node that issued its join token: {}",
                      joined.error().detail);
    } else {
      // The token of the first start may still be in the configuration.
      core::log::info("the join token did not renew the expired certificate: {}", joined.error().detail);
    }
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
