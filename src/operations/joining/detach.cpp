// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/detach.hpp"

#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "core/features.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/enrolment/first_start.hpp"
#include "operations/joining/saved_cluster.hpp"

namespace kadenza::operations {
namespace {

namespace cluster = distributed::cluster;
namespace identity = distributed::identity;
using core::Result;
using distributed::enrolment::IdentityFiles;

constexpr std::string_view kDetachMarker = "detach-pending";

/// No other issuer is left to renew this node's certificate.
Result<identity::Authority> own_authority(const IdentityFiles& files, core::WallTime now) {
  KADENZA_TRY(auto saved, identity::Authority::load(files.authority));
  if (saved) return std::move(*saved);
  KADENZA_TRY(auto created, identity::Authority::create(now));
  KADENZA_TRY(const std::string pem, created.pem());
  KADENZA_TRY_VOID(core::replace_file(files.authority, pem, 0600));
  return created;
}

Result<void> rotate_keys_alone(const IdentityFiles& files, core::WallTime now) {
  KADENZA_TRY(auto keys, identity::ClusterKeys::load(files.keys));
  keys.begin_rotation(now);
  while (keys.stage != identity::ClusterKeys::Stage::kSettled) keys.advance(now);
  return keys.save(files.keys);
}

Result<void> remove_all_members(cluster::ClusterState& state, services::crdt::Stamp stamp) {
  auto delta = state.nothing();
  for (const auto& [key, entry] : state.members.entries())
    KADENZA_TRY_VOID(cluster::remove_member(*cluster::id_of<core::NodeId>(key))(state, stamp, delta));
  KADENZA_TRY_VOID(state.merge(delta));
  return {};
}

/// It stays with the others: two clusters would overwrite each other's DNS records.
void forget_domain(cluster::ClusterState& state) {
  auto settings = state.settings.entries();
  std::erase_if(settings, [](const auto& entry) { return entry.first.starts_with("domain/"); });
  state.settings = services::crdt::LwwMap(std::move(settings));
}

Result<void> detach(const IdentityFiles& files, cluster::ClusterState state,
                    const identity::NodeIdentity& own, core::WallTime now) {
  KADENZA_TRY(const core::NodeId id, own.certificate.node());
  const std::string self(cluster::key_of(id));
  auto removals = state.members.removals();
  if (removals.erase(self) == 0) return {};
  state.members = {services::crdt::LwwMap(state.members.entries()), std::move(removals)};

  const auto stamp = services::crdt::next_stamp(now, services::crdt::writer_of(id), state.newest());
  KADENZA_TRY_VOID(remove_all_members(state, stamp));
  forget_domain(state);
  cluster::MemberRecord record;
  record.name = own.name;
  record.since = now;
  record.feature_level = core::kFeatureLevel;
  state.members.put(self, record.encode(), stamp);
  KADENZA_TRY(const auto authority, own_authority(files, now));
  state.authorities.drop(self);
  state.authorities.put(self, authority.certificate().der(), stamp);
  return cluster::save_to(files.document.string())(state.encode());
}

}  // namespace

Result<void> request_detach(const std::filesystem::path& data) {
  return core::replace_file(data / kDetachMarker, "", 0600);
}

Result<void> detach_if_requested(const std::filesystem::path& data, core::WallTime now) {
  std::error_code unknown;
  if (!exists(data / kDetachMarker, unknown)) return {};
  const IdentityFiles files(data);
  KADENZA_TRY(auto saved, read_saved_document(data));
  KADENZA_TRY(const auto own, identity::NodeIdentity::load(files.membership));
  if (saved && own) KADENZA_TRY_VOID(detach(files, std::move(*saved), *own, now));
  // After the document, so that repeated failures cannot rotate out the key of the app passwords.
  KADENZA_TRY_VOID(rotate_keys_alone(files, now));
  core::log::info("this node has detached and is now the only member of its cluster");
  return core::remove_file(data / kDetachMarker);
}

}  // namespace kadenza::operations
