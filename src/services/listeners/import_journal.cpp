// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/import_journal.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/listeners/fields.hpp"
#include "services/listeners/parallel.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

using core::Result;
using core::Task;
using rules::importing::Journal;

std::string journal_field(Journal::Key key) {
  std::string field(sizeof key, '\0');
  for (auto byte = field.rbegin(); byte != field.rend(); ++byte, key >>= 8U)
    *byte = static_cast<char>(key & 0xffU);
  return field;
}

Journal::Key journal_key_from(std::string_view field) {
  Journal::Key key = 0;
  for (const char byte : field) key = key << 8U | static_cast<std::uint8_t>(byte);
  return key;
}

/// Holders share 256 fields, which bounds the tombstones.
std::string lease_field(Journal::Key holder) {
  return journal_field(holder).substr(0, 1);
}

/// A lease from a clock that is far ahead counts as expired, or it would lock the user out.
std::set<Journal::Key> lease_holders(const Document& document, core::WallTime now) {
  std::set<Journal::Key> holders;
  for (const auto& [field, entry] : document.fields.entries()) {
    if (!entry.value || entry.value->size() != kTimeBytes + sizeof(Journal::Key)) continue;
    const std::string_view value = *entry.value;
    if (std::chrono::abs(now - time_from(value.substr(0, kTimeBytes))) < Journal::kLeaseTime)
      holders.insert(journal_key_from(value.substr(kTimeBytes)));
  }
  return holders;
}

}  // namespace

// The documents are forgotten at once: they would displace those that are needed during an outage.

Task<Result<Journal::Records>> StoredListeners::read_journal(Principal who, Deadline deadline) {
  Records records;
  IndexedJob read = [&](std::size_t part) -> Task<Result<void>> {
    const auto name = user_document(journal_part(part), who);
    KADENZA_CO_TRY(const auto document, co_await documents_.read(name, deadline, who.receipt));
    documents_.forget(name);
    if (!document.complete) co_return unproven();
    for (const auto& [field, entry] : document->fields.entries()) {
      if (!entry.value) continue;
      if (const auto target = id_from<core::Digest>(*entry.value)) {
        records.targets.emplace(journal_key_from(field), *target);
      } else {
        records.items.insert(journal_key_from(field));
      }
    }
    co_return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await in_parallel(kJournalParts, std::move(read)));
  co_return records;
}

Task<Result<void>> StoredListeners::extend_journal(Principal who, Records records, Deadline deadline) {
  std::array<std::vector<std::pair<Key, std::string>>, kJournalParts> parts;
  for (const Key key : records.items) parts[key % kJournalParts].emplace_back(key, std::string());
  for (const auto& [key, target] : records.targets) parts[key % kJournalParts].emplace_back(key, raw(target));
  IndexedJob write = [&](std::size_t part) -> Task<Result<void>> {
    if (parts[part].empty()) co_return Result<void>();
    Store::Change change = [&](Document& document, const NextStamp& next) {
      for (const auto& [key, value] : parts[part]) document.fields.put(journal_field(key), value, next());
      return Result<void>();
    };
    const auto name = user_document(journal_part(part), who);
    KADENZA_CO_TRY_VOID(co_await documents_.edit(name, std::move(change), deadline, who.receipt));
    documents_.forget(name);
    co_return Result<void>();
  };
  co_return co_await in_parallel(kJournalParts, std::move(write));
}

/// Each contender writes its field and then reads all. Read and write quorums overlap, so of two at least one
/// sees the other, and withdraws. A renewal need not look, since no contender can have missed its field.
Task<Result<Journal::LeaseAttempt>> StoredListeners::try_lease(Principal who, Key holder, Deadline deadline) {
  if (holder == 0) holder = journal_key_from(raw(random_id())) | 1U;
  const auto name = user_document(kImportLease, who);
  KADENZA_CO_TRY(const auto before, co_await documents_.read(name, deadline, who.receipt));
  if (!before.complete) co_return unproven();
  const auto holders = lease_holders(*before, clock_.wall_now());
  if (!holders.empty() && !holders.contains(holder)) co_return LeaseAttempt{holder, false};

  Store::Change change = [&](Document& document, const NextStamp& next) {
    document.fields.put(lease_field(holder), raw(clock_.wall_now()) + journal_field(holder), next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents_.edit(name, std::move(change), deadline, who.receipt));
  if (holders.contains(holder)) co_return LeaseAttempt{holder, true};
  KADENZA_CO_TRY(const auto after, co_await documents_.read(name, deadline, who.receipt));
  const auto contenders = lease_holders(*after, clock_.wall_now());
  if (contenders.size() == 1 && contenders.contains(holder)) co_return LeaseAttempt{holder, true};
  KADENZA_CO_TRY_VOID(co_await release_lease(who, holder, deadline));
  co_return LeaseAttempt{holder, false};
}

Task<Result<void>> StoredListeners::release_lease(Principal who, Key holder, Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    const auto* value = document.fields.find(lease_field(holder));
    if (value == nullptr || value->ends_with(journal_field(holder)))
      remove_field(document, lease_field(holder), next);
    return Result<void>();
  };
  const auto name = user_document(kImportLease, who);
  KADENZA_CO_TRY_VOID(co_await documents_.edit(name, std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

}  // namespace kadenza::services::listeners
