// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/address_book.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "distributed/connectivity/addresses.hpp"
#include "distributed/kademlia/distance.hpp"

namespace kadenza::distributed::connectivity {
namespace {

enum class Tier : std::uint8_t { kPublic, kPrivate, kPublicUnreachable, kPrivateUnreachable };

Tier tier_of(const AddressRecord& record) {
  if (record.unreachable()) return record.internet ? Tier::kPublicUnreachable : Tier::kPrivateUnreachable;
  return record.internet ? Tier::kPublic : Tier::kPrivate;
}

std::optional<AddressRecord> record_from_join(const cluster::View& view, const core::NodeId& member) {
  const std::string* address = view.state.settings.find(join_address_key(member));
  const auto endpoint = address != nullptr ? kademlia::Endpoint::parse(*address) : std::nullopt;
  if (!endpoint) return std::nullopt;
  return AddressRecord{.addresses = {*address}, .internet = is_public(*endpoint), .observed = endpoint};
}

}  // namespace

std::string join_address_key(const core::NodeId& member) {
  return "join-address/" + member.text();
}

std::unique_lock<std::mutex> AddressBook::current() const {
  std::unique_lock lock(mutex_);
  auto view = document_.view();
  if (view == view_) return lock;
  view_ = std::move(view);
  std::erase_if(entries_, [this](const auto& entry) { return !view_->member_ids.contains(entry.first); });
  ranked_.clear();
  for (const cluster::Member& member : view_->members) {
    Entry& entry = entries_[member.id];
    if (entry.bytes != member.address_record) {
      entry.bytes = member.address_record;
      auto record = AddressRecord::verify(entry.bytes, member.id);
      if (record && (!entry.record || record->sequence >= entry.record->sequence))
        entry.record = std::move(record);
    }
    if (!entry.record) entry.record = record_from_join(*view_, member.id);
    if (entry.record && member.id != self()) ranked_.push_back(member.id);
  }
  const auto tier = [this](const core::NodeId& id) { return tier_of(*entries_.at(id).record); };
  std::ranges::sort(ranked_, {}, [&](const core::NodeId& id) {
    const bool verified = entries_.at(id).record->reachability == core::Reachability::kReachable;
    return std::tuple(tier(id), !verified, kademlia::distance(self(), id));
  });
  // A public node that was wrongly found unreachable is tried when there is nobody else: only its clients
  // can dial it back and correct that.
  relay_candidates_ = ranked_;
  std::erase_if(relay_candidates_, [&](const core::NodeId& id) {
    return tier(id) != tier(ranked_.front()) || tier(id) == Tier::kPrivateUnreachable;
  });
  spans_internet_ = !ranked_.empty() && tier(ranked_.front()) == Tier::kPublic;
  return lock;
}

std::optional<AddressRecord> AddressBook::find(const core::NodeId& member) const {
  const auto lock = current();
  const auto found = entries_.find(member);
  return found == entries_.end() ? std::nullopt : found->second.record;
}

std::string AddressBook::own_bytes() const {
  const auto lock = current();
  const auto found = entries_.find(self());
  return found == entries_.end() ? std::string() : found->second.bytes;
}

std::vector<core::NodeId> AddressBook::ranked() const {
  const auto lock = current();
  return ranked_;
}

std::vector<core::NodeId> AddressBook::relay_candidates() const {
  const auto lock = current();
  return relay_candidates_;
}

std::vector<core::NodeId> AddressBook::fallback_relays() const {
  const auto lock = current();
  std::vector<core::NodeId> found;
  for (std::size_t i = relay_candidates_.size(); i < ranked_.size(); ++i) {
    const AddressRecord& record = *entries_.at(ranked_[i]).record;
    if (record.internet || record.observed) found.push_back(ranked_[i]);
  }
  return found;
}

bool AddressBook::spans_internet() const {
  const auto lock = current();
  return spans_internet_;
}

}  // namespace kadenza::distributed::connectivity
