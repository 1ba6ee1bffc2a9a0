// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/playlist_removals.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "services/crdt/codec.hpp"
#include "services/listeners/entry_authors.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::listeners {
namespace {

/// After this time, the edit of a record has been applied or has failed.
constexpr auto kRemovalSettled = std::chrono::minutes(10);

/// A record is split over the fields ID/000, ID/001 and so on.
std::vector<LoggedRemoval> all_removals(const Document& log) {
  std::map<std::string, std::string> joined;
  for (const auto& [key, field] : log.fields.entries()) {
    if (field.value && key.contains('/')) joined[key.substr(0, key.find('/'))] += *field.value;
  }
  std::vector<LoggedRemoval> records;
  for (const auto& [id, bytes] : joined) {
    LoggedRemoval record{id, {}};
    if (record.removal.ParseFromString(bytes)) records.push_back(std::move(record));
  }
  std::ranges::sort(records,
                    [](const auto& a, const auto& b) { return a.removal.time() > b.removal.time(); });
  return records;
}

std::string removal_field(const std::string& id, std::size_t part) {
  return fmt::format("{}/{:03}", id, part);
}

void drop_removal(Document& log, const std::string& id, const NextStamp& next) {
  for (std::size_t part = 0; log.fields.find(removal_field(id, part)) != nullptr; ++part)
    log.fields.remove(removal_field(id, part), next());
}

bool older_than(const LoggedRemoval& record, std::chrono::minutes age, core::WallTime now) {
  return time_of(record.removal.time()) + age <= now;
}

/// Drops the records that have expired, and those whose entries are all back, as when an app clears a
/// playlist to reorder it.
void drop_unneeded(Document& log, const Document& playlist, core::WallTime now, const NextStamp& next) {
  auto copies = song_copies(playlist);
  for (const auto& record : all_removals(log)) {
    const bool undone = missing_entries(record.removal, copies).empty();
    if (older_than(record, core::kPlaylistRetention, now) ||
        (undone && older_than(record, kRemovalSettled, now)))
      drop_removal(log, record.id, next);
  }
}

}  // namespace

std::string removal_log(const core::PlaylistId& id, const Document& playlist) {
  const auto* inherited = playlist.fields.find(kRemovalLogField);
  return inherited != nullptr ? *inherited : "playlist-removals/" + id.text();
}

SongCopies song_copies(const Document& playlist) {
  SongCopies copies;
  for (const auto& [id, item] : playlist.items.items()) ++copies[item.value];
  return copies;
}

v1::PlaylistRemoval removal_between(const Document& before, const Document& after,
                                    const EditContext& context) {
  v1::PlaylistRemoval removal;
  removal.set_time(milliseconds_of(context.now));
  removal.set_user(context.user);
  auto had = song_copies(before);
  auto has = song_copies(after);
  std::map<std::string, std::uint32_t> names;
  const auto places = before.items.in_order();
  for (std::size_t i = 0; i < places.size(); ++i) {
    const auto& song = *places[i].value;
    if (after.items.items().contains(places[i].id) || has[song] >= had[song]) continue;
    const auto [name, is_new] =
        names.emplace(entry_author(before, places[i].id), static_cast<std::uint32_t>(names.size()));
    if (is_new) removal.add_names(name->first);
    auto& entry = *removal.add_entries();
    entry.set_song(song);
    entry.set_index(static_cast<std::uint32_t>(i));
    entry.set_copies(had[song]);
    entry.set_added_by(name->second);
  }
  return removal;
}

std::vector<LoggedRemoval> logged_removals(const Document& log, core::WallTime now) {
  auto records = all_removals(log);
  std::erase_if(records,
                [&](const auto& record) { return older_than(record, core::kPlaylistRetention, now); });
  return records;
}

void expire_removals(Document& log, core::WallTime now, const NextStamp& next) {
  for (const auto& record : all_removals(log)) {
    if (older_than(record, kPlaylistErasureAge, now)) drop_removal(log, record.id, next);
  }
}

core::Result<void> log_removal(Document& log, const LoggedRemoval& added, const Document& playlist,
                               bool by_owner, const NextStamp& next) {
  const auto now = time_of(added.removal.time());
  // By this field, the log is erased with its owner's account.
  if (const auto* owner = playlist.fields.find("owner")) log.fields.put("owner", *owner, next());
  expire_removals(log, now, next);
  drop_removal(log, added.id, next);
  const auto bytes = added.removal.SerializeAsString();
  for (std::size_t part = 0; part * crdt::kValueBytesMax < bytes.size(); ++part)
    log.fields.put(removal_field(added.id, part),
                   bytes.substr(part * crdt::kValueBytesMax, crdt::kValueBytesMax), next());

  const auto full = [&] { return log.live_bytes() > documents::kDocumentBytesMax; };
  if (full()) drop_unneeded(log, playlist, now, next);
  if (!full()) return {};
  if (!by_owner) {
    return core::fail(core::Errc::kTooLarge,
                      core::message("playlist_removals_full",
                                    "Too many songs were removed from this playlist in the last 30 days. Ask "
                                    "its owner to remove these."));
  }
  for (auto records = all_removals(log); !records.empty() && full(); records.pop_back()) {
    if (records.back().id != added.id) drop_removal(log, records.back().id, next);
  }
  return {};
}

std::vector<v1::PlaylistRemoval::Entry> missing_entries(const v1::PlaylistRemoval& removal,
                                                        SongCopies& copies) {
  std::vector<v1::PlaylistRemoval::Entry> missing;
  for (const auto& entry : removal.entries()) {
    auto& present = copies[entry.song()];
    if (present >= entry.copies()) continue;
    ++present;
    missing.push_back(entry);
  }
  return missing;
}

core::Result<void> restore_entries(Document& playlist, const v1::PlaylistRemoval& removal,
                                   const NextStamp& next) {
  auto copies = song_copies(playlist);
  const auto missing = missing_entries(removal, copies);
  if (playlist.items.size() + missing.size() > core::kPlaylistSongsMax)
    return over_limit(core::kPlaylistSongsMax, "songs in a playlist");
  const auto present = playlist.items.in_order();
  auto kept = present.begin();
  std::vector<crdt::OrderedList::Wanted> wanted;
  const auto keep_until = [&](std::size_t index) {
    for (; kept != present.end() && wanted.size() < index; ++kept) wanted.push_back({kept->id, *kept->value});
  };
  std::map<std::size_t, std::string> author_at;
  for (const auto& entry : missing) {
    keep_until(entry.index());
    const bool named = std::cmp_less(entry.added_by(), removal.names_size());
    author_at[wanted.size()] = named ? removal.names(static_cast<int>(entry.added_by())) : "";
    wanted.push_back({std::nullopt, entry.song()});
  }
  keep_until(SIZE_MAX);
  playlist.items.arrange(wanted, next);
  const auto places = playlist.items.in_order();
  std::map<crdt::Stamp, std::string> authors;
  for (const auto& [index, author] : author_at) authors.emplace(places[index].id, author);
  set_entry_authors(playlist, authors, next);
  return {};
}

}  // namespace kadenza::services::listeners
