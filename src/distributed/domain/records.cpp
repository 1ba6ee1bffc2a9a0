// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/records.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "core/sha256.hpp"
#include "distributed/cluster/document_book.hpp"

namespace kadenza::distributed::domain {
namespace {

using cluster::ClusterState;

constexpr std::string_view kSealedPrefix = "domain/sealed/";
constexpr std::string_view kConfigKey = "domain/sealed/config";
constexpr std::string_view kRetiredKey = "domain/sealed/retired";
constexpr std::string_view kCertificatePrefix = "domain/sealed/certificate/";
constexpr std::string_view kNodePrefix = "domain/node/";

std::string node_key(const core::NodeId& node) {
  return std::string(kNodePrefix) + node.text();
}

/// Does not end with the id, so that it survives the node's removal.
std::string ledger_key(const core::NodeId& node) {
  return fmt::format("domain/{}/ledger", node.text());
}

void put_sealed(const Keys& keys, std::string_view key, const google::protobuf::Message& record,
                crdt::Stamp stamp, ClusterState& delta) {
  delta.settings.put(key, keys->seal(record.SerializeAsString(), key), stamp);
}

std::string certificate_key(const Certificate& certificate) {
  return std::string(kCertificatePrefix) + core::sha256(certificate.chain()).text();
}

}  // namespace

std::string time_text(core::WallTime time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(to_ms(time) / 1000));
}

const Certificate* State::certificate_for(const Config& wanted) const {
  const auto age = [](const Certificate& one) { return std::pair(one.removals(), one.not_before_ms()); };
  const Certificate* newest = nullptr;
  for (const auto& [key, one] : certificates) {
    if (belongs_to(one, wanted) && (newest == nullptr || age(one) > age(*newest))) newest = &one;
  }
  return newest;
}

const Ledger& State::ledger_of(const core::NodeId& node) const {
  const auto found = ledgers.find(node);
  return found == ledgers.end() ? Ledger::default_instance() : found->second;
}

State read_state(const cluster::View& view, const services::accounts::AccountKeys& keys) {
  State state;
  state.members = view.members.size();
  state.removals = view.removed.size();
  const crdt::LwwMap& settings = view.state.settings;
  for (const auto& [key, entry] : settings.entries()) {
    if (!entry.value || !key.starts_with(kSealedPrefix)) continue;
    const auto unsealed = keys.unseal(*entry.value, key);
    if (!unsealed) {
      state.locked = true;
    } else if (Config config; key == kConfigKey && config.ParseFromString(unsealed->text)) {
      state.config = std::move(config);
    } else if (Config old; key == kRetiredKey && old.ParseFromString(unsealed->text)) {
      state.retired = std::move(old);
    } else if (Certificate one; key.starts_with(kCertificatePrefix) && one.ParseFromString(unsealed->text)) {
      state.certificates[key] = std::move(one);
    }
  }
  for (const auto* ids : {&view.member_ids, &view.removed}) {
    for (const core::NodeId& id : *ids) {
      const std::string* stored = settings.find(ledger_key(id));
      if (Ledger ledger; stored != nullptr && ledger.ParseFromString(*stored))
        state.ledgers[id] = std::move(ledger);
    }
  }
  for (const core::NodeId& id : view.member_ids) {
    const std::string* stored = settings.find(node_key(id));
    v1::DomainNode node;
    if (stored != nullptr && node.ParseFromString(*stored) && state.config &&
        node.name() == state.config->name())
      state.nodes[id] = std::move(node);
  }
  return state;
}

Write put_config(Keys keys, const Config& config, const std::optional<Certificate>& certificate) {
  return [keys = std::move(keys), config, certificate](const ClusterState& now, crdt::Stamp stamp,
                                                       ClusterState& delta) -> core::Result<void> {
    put_sealed(keys, kConfigKey, config, stamp, delta);
    if (certificate) put_sealed(keys, certificate_key(*certificate), *certificate, stamp, delta);
    // A certificate whose key is lost would keep the domain locked.
    for (const auto& [key, entry] : now.settings.entries()) {
      if (entry.value && key.starts_with(kCertificatePrefix) && !keys->unseal(*entry.value, key))
        delta.settings.remove(key, stamp);
    }
    if (now.settings.find(kRetiredKey) != nullptr) delta.settings.remove(kRetiredKey, stamp);
    return {};
  };
}

Write put_certificate(Keys keys, const Certificate& certificate) {
  return [keys = std::move(keys), certificate](const ClusterState& now, crdt::Stamp stamp,
                                               ClusterState& delta) -> core::Result<void> {
    if (now.settings.find(kConfigKey) != nullptr)
      put_sealed(keys, certificate_key(certificate), certificate, stamp, delta);
    return {};
  };
}

Write remove_certificate(std::string key) {
  return [key = std::move(key)](const ClusterState& now, crdt::Stamp stamp,
                                ClusterState& delta) -> core::Result<void> {
    if (now.settings.find(key) != nullptr) delta.settings.remove(key, stamp);
    const auto is_other = [&key](const auto& one) {
      return one.second.value && one.first != key && one.first.starts_with(kCertificatePrefix);
    };
    if (now.settings.find(kRetiredKey) != nullptr && std::ranges::none_of(now.settings.entries(), is_other))
      delta.settings.remove(kRetiredKey, stamp);
    return {};
  };
}

Write remove_domain(Keys keys, const State& state) {
  std::set<std::string> exposed;
  for (const auto& [key, one] : state.certificates) {
    if (one.removals() < state.removals) exposed.insert(key);
  }
  std::optional<Config> retired;
  if (state.config && !exposed.empty()) {
    retired.emplace().set_name(state.config->name());
    retired->set_trusted_roots(state.config->trusted_roots());
  }
  return [keys = std::move(keys), exposed, retired](const ClusterState& now, crdt::Stamp stamp,
                                                    ClusterState& delta) -> core::Result<void> {
    delta.settings.remove(kConfigKey, stamp);
    if (retired) put_sealed(keys, kRetiredKey, *retired, stamp, delta);
    for (const auto& [key, entry] : now.settings.entries()) {
      if (exposed.contains(key)) continue;
      if (entry.value && (key.starts_with(kCertificatePrefix) || key.starts_with(kNodePrefix)))
        delta.settings.remove(key, stamp);
    }
    return {};
  };
}

Write put_node(core::NodeId node, const v1::DomainNode& record) {
  return [key = node_key(node), encoded = record.SerializeAsString()](
             const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> core::Result<void> {
    const std::string* stored = now.settings.find(key);
    if (now.settings.find(kConfigKey) != nullptr && (stored == nullptr || *stored != encoded))
      delta.settings.put(key, encoded, stamp);
    return {};
  };
}

Write change_ledger(core::NodeId node, std::function<void(Ledger&)> change) {
  return [key = ledger_key(node), change = std::move(change)](const ClusterState& now, crdt::Stamp stamp,
                                                              ClusterState& delta) -> core::Result<void> {
    Ledger ledger;
    if (const std::string* stored = now.settings.find(key)) (void)ledger.ParseFromString(*stored);
    change(ledger);
    delta.settings.put(key, ledger.SerializeAsString(), stamp);
    return {};
  };
}

Write reseal(Keys keys) {
  return cluster::reseal_settings(std::move(keys), kSealedPrefix);
}

}  // namespace kadenza::distributed::domain
