// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/state.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/unknown_field_set.h>

#include "cluster.pb.h"
#include "core/sha256.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "distributed/kademlia/distance.hpp"
#include "services/accounts/sessions.hpp"
#include "services/crdt/codec.hpp"

namespace kadenza::distributed::cluster {
namespace {

using core::Errc;
using core::Result;
using services::accounts::Sessions;

constexpr std::uint32_t kVersion = 1;
constexpr std::string_view kQuorums = "quorums";
constexpr std::string_view kQuorumsDone = "quorums-done";
constexpr std::string_view kLevelPrefix = "level/";
constexpr std::array kLwwParts{&ClusterState::settings, &ClusterState::authorities, &ClusterState::roles,
                               &ClusterState::app_passwords, &ClusterState::withheld};
constexpr std::array kFinalParts{&ClusterState::members, &ClusterState::users, &ClusterState::sessions};
constexpr std::size_t kNameBytesMax = 64;
/// A session is kept this long after its end, for nodes whose clocks go a little slower.
constexpr std::chrono::hours kAfterlife{24};

std::unexpected<core::Error> corrupted(std::string_view what) {
  return core::fail(Errc::kCorrupted, fmt::format("the cluster document cannot be parsed: {}", what));
}

core::WallTime wall(std::uint64_t milliseconds) {
  constexpr std::uint64_t kFarFuture = std::uint64_t{1} << 48;
  return core::WallTime(std::chrono::milliseconds(std::min(milliseconds, kFarFuture)));
}

std::uint64_t milliseconds(core::WallTime time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.time_since_epoch().count(), 0));
}

/// An empty part is left out, so that a delta is small.
template <class Part>
std::string encoded(const Part& part) {
  return part == Part() ? std::string() : crdt::encode(part);
}

template <class Message>
bool parse(Message& message, std::string_view bytes) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::string unknown_fields(const google::protobuf::Message& message) {
  std::string bytes;
  message.GetReflection()->GetUnknownFields(message).SerializeToString(&bytes);
  return bytes;
}

std::size_t bucket_of(std::string_view key) {
  return core::sha256(key).bytes[0];
}

crdt::LwwMap entries_in(const ClusterState::Buckets& buckets, crdt::LwwMap::Entries entries) {
  std::erase_if(entries, [&](const auto& entry) { return !buckets[bucket_of(entry.first)]; });
  return crdt::LwwMap(std::move(entries));
}

/// What every part's keys and values must look like; whoever reads them relies on it.
Result<void> check(const ClusterState& state) {
  const auto ids = [](const auto& entries) {
    return std::ranges::all_of(entries, [](const auto& entry) { return entry.first.size() == 32; });
  };
  if (!ids(state.members.entries()) || !ids(state.members.removals())) return corrupted("a member's id");
  if (!ids(state.sessions.entries()) || !ids(state.sessions.removals())) return corrupted("a session's id");
  if (!ids(state.authorities.entries())) return corrupted("an authority's id");
  for (const auto& [id, entry] : state.members.entries()) {
    KADENZA_TRY_VOID(MemberRecord::decode(*entry.value));
  }
  for (const auto& [token, entry] : state.sessions.entries()) {
    KADENZA_TRY_VOID(SessionRecord::decode(*entry.value));
  }
  return {};
}

}  // namespace

std::string MemberRecord::encode() const {
  v1::MemberRecord message;
  message.set_name(name);
  for (const std::string& url : http_urls) message.add_http_urls(url);
  message.set_since_ms(milliseconds(since));
  message.set_capacity_bytes(capacity_bytes);
  if (feature_level > core::kFirstFeatureLevel) message.set_feature_level(feature_level);
  message.set_no_replicas(no_replicas);
  return message.SerializeAsString() + unknown;
}

Result<MemberRecord> MemberRecord::decode(std::string_view bytes) {
  v1::MemberRecord message;
  const auto too_long = [](const std::string& url) { return url.size() > kUrlBytesMax; };
  if (!parse(message, bytes) || message.name().size() > kNameBytesMax ||
      std::cmp_greater(message.http_urls_size(), kUrlsMax) ||
      std::ranges::any_of(message.http_urls(), too_long)) {
    return corrupted("a member");
  }
  return MemberRecord{message.name(),
                      {message.http_urls().begin(), message.http_urls().end()},
                      wall(message.since_ms()),
                      message.capacity_bytes(),
                      std::max(message.feature_level(), core::kFirstFeatureLevel),
                      message.no_replicas(),
                      unknown_fields(message)};
}

std::string SessionRecord::encode() const {
  v1::SessionRecord message;
  message.set_user(user);
  message.set_expires_ms(milliseconds(expires));
  message.set_password_time(password.time);
  message.set_password_writer(password.writer);
  message.set_created_ms(milliseconds(created));
  message.set_client(client);
  message.set_epoch(epoch);
  message.set_issuer(issuer);
  return message.SerializeAsString() + unknown;
}

Result<SessionRecord> SessionRecord::decode(std::string_view bytes) {
  v1::SessionRecord message;
  if (!parse(message, bytes)) return corrupted("a session");
  return SessionRecord{message.user(),
                       wall(message.expires_ms()),
                       {message.password_time(), message.password_writer()},
                       wall(message.created_ms()),
                       message.client(),
                       message.epoch(),
                       unknown_fields(message),
                       message.issuer()};
}

std::string encode_role(core::Role role) {
  v1::RoleRecord message;
  message.set_role(static_cast<std::uint32_t>(role));
  return message.SerializeAsString();
}

ClusterState ClusterState::nothing() const {
  ClusterState empty;
  empty.cluster = cluster;
  empty.partition_bits = partition_bits;
  return empty;
}

Settings ClusterState::agreed_settings() const {
  Settings agreed;
  agreed.partition_bits = partition_bits;
  v1::QuorumRecord message;
  const std::string* stored = settings.find(kQuorums);
  if (!stored || !parse(message, *stored)) return agreed;
  Settings chosen{message.replicas(), message.write_quorum(), message.candidates(), partition_bits};
  if (!chosen.check()) return agreed;
  const std::string* done = settings.find(kQuorumsDone);
  if (done == nullptr || *done != quorum_change()) {
    chosen.previous_replicas = std::min(message.previous_replicas(), chosen.candidates);
    chosen.previous_write_quorum = std::min(message.previous_write_quorum(), chosen.previous_replicas);
  }
  return chosen;
}

std::string ClusterState::quorum_change() const {
  v1::QuorumRecord message;
  const std::string* stored = settings.find(kQuorums);
  if (stored == nullptr || !parse(message, *stored) || message.previous_replicas() == 0) return {};
  const crdt::Stamp stamp = settings.entries().find(kQuorums)->second.stamp;
  return fmt::format("{:x}.{:x}", stamp.time, stamp.writer);
}

void ClusterState::finish_quorum_change(std::string change, crdt::Stamp stamp) {
  settings.put(kQuorumsDone, std::move(change), stamp);
}

void ClusterState::set_quorums(const Settings& chosen, crdt::Stamp stamp) {
  v1::QuorumRecord message;
  message.set_replicas(chosen.replicas);
  message.set_write_quorum(chosen.write_quorum);
  message.set_candidates(chosen.candidates);
  message.set_previous_replicas(chosen.previous_replicas);
  message.set_previous_write_quorum(chosen.previous_write_quorum);
  settings.put(kQuorums, message.SerializeAsString(), stamp);
}

core::Role ClusterState::role_of(std::string_view user) const {
  v1::RoleRecord message;
  const std::string* stored = roles.find(user);
  if (!stored || !parse(message, *stored)) return core::Role::kListener;
  switch (message.role()) {
    case static_cast<std::uint32_t>(core::Role::kAdmin):
      return core::Role::kAdmin;
    case static_cast<std::uint32_t>(core::Role::kUploader):
      return core::Role::kUploader;
    default:
      return core::Role::kListener;
  }
}

core::FeatureLevel ClusterState::feature_level() const {
  core::FeatureLevel highest = core::kFirstFeatureLevel;
  for (const auto& [key, entry] : settings.entries()) {
    if (!key.starts_with(kLevelPrefix)) continue;
    core::FeatureLevel level = 0;
    std::from_chars(key.data() + kLevelPrefix.size(), key.data() + key.size(), level);
    highest = std::max(highest, level);
  }
  return highest;
}

void ClusterState::raise_feature_level(core::FeatureLevel level, crdt::Stamp stamp) {
  settings.put(fmt::format("{}{}", kLevelPrefix, level), "", stamp);
}

Result<bool> ClusterState::merge(const ClusterState& other) {
  if (other.cluster != cluster || other.partition_bits != partition_bits) {
    return core::fail(Errc::kConflict, "the document belongs to another cluster");
  }
  bool changed = false;
  for (const auto part : kLwwParts) changed |= (this->*part).merge(other.*part);
  for (const auto part : kFinalParts) changed |= (this->*part).merge(other.*part);
  for (const auto& [number, part] : other.unknown) changed |= unknown[number].merge(part);
  return changed;
}

crdt::Stamp ClusterState::newest() const {
  return std::max({settings.newest(), members.newest(), authorities.newest(), users.newest(), roles.newest(),
                   app_passwords.newest(), sessions.newest(), withheld.newest()});
}

void ClusterState::supersede(const ClusterState& current) {
  for (const auto part : kLwwParts) (this->*part).supersede(current.*part);
  for (const auto part : kFinalParts) (this->*part).supersede(current.*part);
}

void ClusterState::drop_after(core::WallTime moment) {
  for (const auto part : kLwwParts) (this->*part).drop_after(moment);
  for (const auto part : kFinalParts) (this->*part).drop_after(moment);
  for (auto& [number, part] : unknown) part.drop_after(moment);
  std::erase_if(unknown, [](const auto& part) { return part.second.entries().empty(); });
}

void ClusterState::prune(core::WallTime now) {
  const core::WallTime today = std::chrono::floor<std::chrono::days>(now);
  std::vector<std::tuple<core::WallTime, std::string, std::string>> valid;  // until when, token, user
  std::vector<std::string> ended;
  for (const auto& [token, entry] : sessions.entries()) {
    const auto session = SessionRecord::decode(*entry.value);
    const auto user = session ? users.entries().find(session->user) : users.entries().end();
    const bool over = !session || session->expires + kAfterlife < today ||
                      session->expires > entry.stamp.wall() + Sessions::kLifetime + kAfterlife ||
                      users.was_removed(session->user) || is_before_epoch(*this, token, *session) ||
                      (user != users.entries().end() && user->second.stamp > session->password);
    if (over) {
      ended.push_back(token);
    } else {
      valid.emplace_back(session->expires, token, session->user);
    }
  }
  std::ranges::sort(valid, std::greater());
  std::map<std::string, std::size_t> kept_of;
  for (auto& [expires, token, user] : valid) {
    if (++kept_of[user] > Sessions::kPerUserMax) ended.push_back(std::move(token));
  }
  for (const std::string& token : ended) sessions.drop(token);

  sessions.forget_removals_beyond(kEndedSessionsMax);
  prune_invitations(*this, today);
  prune_account_entries(*this);
}

std::array<std::uint64_t, ClusterState::kBuckets> ClusterState::bucket_digests() const {
  std::array<std::uint64_t, kBuckets> digests{};
  const auto add = [&](std::string_view key, crdt::Stamp stamp, std::string_view value) {
    const auto hash =
        core::sha256(fmt::format("{} {} {} {}{}", stamp.time, stamp.writer, key.size(), key, value));
    digests.at(bucket_of(key)) += kademlia::big_endian_word(hash.bytes.data());
  };
  const auto add_all = [&](const crdt::LwwMap::Entries& entries) {
    for (const auto& [key, entry] : entries) add(key, entry.stamp, entry.value ? "=" + *entry.value : "");
  };
  for (const auto part : kLwwParts) add_all((this->*part).entries());
  for (const auto& [number, part] : unknown) add_all(part.entries());
  for (const auto part : kFinalParts) {
    add_all((this->*part).entries());
    for (const auto& [key, stamp] : (this->*part).removals()) add(key, stamp, "");
  }
  return digests;
}

ClusterState ClusterState::select(const Buckets& buckets) const {
  ClusterState delta = nothing();
  for (const auto part : kLwwParts) delta.*part = entries_in(buckets, (this->*part).entries());
  for (const auto& [number, part] : unknown) {
    if (auto some = entries_in(buckets, part.entries()); !some.entries().empty())
      delta.unknown[number] = std::move(some);
  }
  for (const auto part : kFinalParts) {
    auto removals = (this->*part).removals();
    std::erase_if(removals, [&](const auto& removal) { return !buckets[bucket_of(removal.first)]; });
    delta.*part = crdt::FinalMap(entries_in(buckets, (this->*part).entries()), std::move(removals));
  }
  return delta;
}

std::string ClusterState::encode() const {
  v1::ClusterDocument message;
  message.set_version(kVersion);
  message.set_cluster(std::string(key_of(cluster)));
  message.set_partition_bits(partition_bits);
  message.set_settings(encoded(settings));
  message.set_members(encoded(members));
  message.set_authorities(encoded(authorities));
  message.set_users(encoded(users));
  message.set_roles(encoded(roles));
  message.set_app_passwords(encoded(app_passwords));
  message.set_sessions(encoded(sessions));
  message.set_withheld(encoded(withheld));
  for (const auto& [number, part] : unknown) {
    message.GetReflection()->MutableUnknownFields(&message)->AddLengthDelimited(number, encoded(part));
  }
  return message.SerializeAsString();
}

bool ClusterState::fits(std::string_view encoded) const {
  const auto few = [](const auto&... entries) { return ((entries.size() <= crdt::kEntriesMax) && ...); };
  return encoded.size() <= kDocumentBytesMax &&
         std::ranges::all_of(unknown, [&](const auto& part) { return few(part.second.entries()); }) &&
         few(settings.entries(), members.entries(), members.removals(), authorities.entries(),
             users.entries(), users.removals(), roles.entries(), app_passwords.entries(), sessions.entries(),
             sessions.removals(), withheld.entries());
}

Result<void> ClusterState::check_entries() const {
  const auto key_fits = [](const auto& entry) { return entry.first.size() <= crdt::kKeyBytesMax; };
  const auto entry_fits = [&](const auto& entry) {
    return key_fits(entry) && (!entry.second.value || entry.second.value->size() <= crdt::kValueBytesMax);
  };
  const auto entries_fit = [&](auto part) {
    return std::ranges::all_of((this->*part).entries(), entry_fits);
  };
  const auto removals_fit = [&](auto part) {
    return std::ranges::all_of((this->*part).removals(), key_fits);
  };
  if (std::ranges::all_of(kLwwParts, entries_fit) && std::ranges::all_of(kFinalParts, entries_fit) &&
      std::ranges::all_of(kFinalParts, removals_fit))
    return check(*this);
  return core::fail(Errc::kTooLarge, core::message("cluster_entry_too_large",
                                                   "An entry of the cluster document may have a name of {} "
                                                   "bytes and a value of {}. Use a shorter one.",
                                                   crdt::kKeyBytesMax, crdt::kValueBytesMax));
}

Result<ClusterState> ClusterState::decode(std::string_view bytes) {
  if (bytes.size() > kDocumentBytesMax) {
    return core::fail(Errc::kTooLarge,
                      fmt::format("the cluster document is larger than {} bytes", kDocumentBytesMax));
  }
  v1::ClusterDocument message;
  if (!parse(message, bytes)) return corrupted("broken bytes");
  if (message.version() != kVersion) return corrupted("its version is unknown");
  const auto cluster = id_of<core::Digest>(message.cluster());
  if (!cluster || message.partition_bits() > 24) return corrupted("invalid cluster id or partition count");
  ClusterState state;
  state.cluster = *cluster;
  state.partition_bits = message.partition_bits();
  const auto read = []<class Part>(Part& part, const std::string& encoded) -> Result<void> {
    if (encoded.empty()) return {};
    KADENZA_TRY(part, crdt::decode<Part>(encoded));
    return {};
  };
  KADENZA_TRY_VOID(read(state.settings, message.settings()));
  KADENZA_TRY_VOID(read(state.members, message.members()));
  KADENZA_TRY_VOID(read(state.authorities, message.authorities()));
  KADENZA_TRY_VOID(read(state.users, message.users()));
  KADENZA_TRY_VOID(read(state.roles, message.roles()));
  KADENZA_TRY_VOID(read(state.app_passwords, message.app_passwords()));
  KADENZA_TRY_VOID(read(state.sessions, message.sessions()));
  KADENZA_TRY_VOID(read(state.withheld, message.withheld()));
  const auto& later = message.GetReflection()->GetUnknownFields(message);
  for (int i = 0; i < later.field_count(); ++i) {
    const auto& field = later.field(i);
    if (field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    auto part = crdt::decode<crdt::LwwMap>(field.length_delimited());
    if (part && !part->entries().empty()) state.unknown[field.number()] = std::move(*part);
  }
  KADENZA_TRY_VOID(check(state));
  return state;
}

}  // namespace kadenza::distributed::cluster
