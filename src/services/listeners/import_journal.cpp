// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/import_journal.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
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
using core::importing::Journal;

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
      if (const auto playlist = id_from<core::PlaylistId>(*entry.value)) {
        records.playlists.emplace(journal_key_from(field), *playlist);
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
  for (const auto& [key, playlist] : records.playlists)
    parts[key % kJournalParts].emplace_back(key, raw(playlist));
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

}  // namespace kadenza::services::listeners
