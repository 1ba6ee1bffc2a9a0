// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/playlist_document.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "rules/ingest/playlist_mark.hpp"
#include "services/listeners/entry_authors.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::listeners {
namespace {

using core::PlaylistEdit;
using core::Result;
using Wanted = crdt::OrderedList::Wanted;

std::string entry_id(const crdt::Stamp& stamp) {
  return fmt::format("{:016x}{:016x}", stamp.time, stamp.writer);
}

std::string field_or_empty(const Document& document, std::string_view name) {
  const auto* value = document.fields.find(name);
  return value != nullptr ? *value : std::string();
}

void add_totals(const std::vector<core::PlaylistEntry>& entries, v1::PlaylistSummary& summary) {
  for (const auto& entry : entries) {
    summary.set_duration_ms(summary.duration_ms() + entry.song.properties.duration.count());
    if (entry.song.cover && summary.cover_song().empty()) summary.set_cover_song(raw(entry.song.id));
  }
  summary.set_song_count(static_cast<std::uint32_t>(entries.size()));
}

/// Keeps the entries of songs that stay, so that a client that reorders by sending the whole list does not
/// duplicate them against a concurrent edit.
std::vector<Wanted> replaced(const std::vector<Wanted>& old, const std::vector<core::SongId>& ids,
                             const SongTable& songs) {
  // A client may know an entry by the song that it names, or by that song's replacement.
  std::multimap<core::SongId, std::size_t> unused;
  for (std::size_t i = 0; i < old.size(); ++i) {
    const auto named = id_from<core::SongId>(old[i].value);
    if (const auto* song = named ? songs.find(*named) : nullptr) unused.emplace(song->id, i);
  }
  std::vector<Wanted> entries;
  for (const auto& id : ids) {
    const auto& shown = songs.find(id)->id;
    const auto found = unused.lower_bound(shown);
    if (found != unused.end() && found->first == shown) {
      entries.push_back(old[found->second]);
      unused.erase(found);
    } else {
      entries.push_back({std::nullopt, raw(id)});
    }
  }
  return entries;
}

Result<void> remove_indexes(std::vector<Wanted>& entries, const PlaylistEdit& edit) {
  for (const auto index : edit.remove_indexes) {
    if (index >= entries.size()) {
      return core::fail(
          core::Errc::kInvalidArgument,
          core::message("playlist_index_not_found",
                        "The playlist has no song at index {}. Reload it and try again.", index));
    }
    entries[index].value.clear();
  }
  std::erase_if(entries, [](const Wanted& entry) { return entry.value.empty(); });
  return {};
}

void move_entries(std::vector<Wanted>& entries, const std::vector<PlaylistEdit::Move>& moves) {
  if (moves.empty()) return;
  std::map<std::string, const Wanted*> by_id;
  std::vector<const Wanted*> order;
  for (const auto& entry : entries) {
    if (entry.id) by_id.emplace(entry_id(*entry.id), &entry);
    order.push_back(&entry);
  }
  for (const auto& move : moves) {
    const auto found = by_id.find(move.entry);
    if (found == by_id.end()) continue;
    order.erase(std::ranges::find(order, found->second));
    order.insert(order.begin() + static_cast<std::ptrdiff_t>(std::min(move.index, order.size())),
                 found->second);
  }
  std::vector<Wanted> moved;
  moved.reserve(order.size());
  for (const auto* entry : order) moved.push_back(*entry);
  entries = std::move(moved);
}

/// Stamps the positions of the entries that the edit names, since arrange() skips those that are in place.
void restamp_positions(const PlaylistEdit& edit, bool all, Document& document, const NextStamp& next) {
  if (!all && edit.moves.empty()) return;
  std::set<std::string> named;
  for (const auto& move : edit.moves) named.insert(move.entry);
  auto items = document.items.items();
  const auto stamp = next();
  for (auto& [id, item] : items) {
    if (all || named.contains(entry_id(id))) item.moved = std::max(item.moved, stamp);
  }
  document.items = crdt::OrderedList(std::move(items), document.items.context());
}

/// Keeps each entry that is set aside behind the same entries, after some of `before` were removed.
void close_gaps(const std::vector<Wanted>& before, const std::vector<Wanted>& after,
                std::vector<std::pair<std::size_t, Wanted>>& set_aside) {
  std::size_t passed = 0, kept = 0;
  for (auto& [index, entry] : set_aside) {
    for (; passed < index; ++passed)
      kept += kept < after.size() && after[kept].id == before[passed].id ? 1U : 0U;
    index = kept;
  }
}

Result<void> edit_entries(const PlaylistEdit& edit, const SongTable& songs,
                          const std::vector<core::SongId>& hidden, Document& document,
                          const NextStamp& next) {
  std::vector<Wanted> entries;
  std::vector<std::pair<std::size_t, Wanted>> set_aside;  // with the number of visible entries before each
  for (const auto& place : document.items.in_order()) {
    Wanted entry{place.id, *place.value};
    const auto song = id_from<core::SongId>(entry.value);
    if (song && !std::ranges::binary_search(hidden, *song)) {
      entries.push_back(std::move(entry));
    } else {
      set_aside.emplace_back(entries.size(), std::move(entry));
    }
  }
  const auto before = entries;
  if (edit.replace) {
    entries = replaced(entries, *edit.replace, songs);
    if (entries.empty()) set_aside.clear();
  }
  KADENZA_TRY_VOID(remove_indexes(entries, edit));
  const std::set<std::string> named(edit.remove_entries.begin(), edit.remove_entries.end());
  const auto is_named = [&](const Wanted& entry) {
    return !named.empty() && entry.id && named.contains(entry_id(*entry.id));
  };
  std::erase_if(entries, is_named);
  std::erase_if(set_aside, [&](const auto& one) { return is_named(one.second); });
  if (!edit.replace) close_gaps(before, entries, set_aside);
  move_entries(entries, edit.moves);
  const auto added = replaced({}, edit.add, songs);
  const auto at = std::min(edit.add_at.value_or(entries.size()), entries.size());
  entries.insert(entries.begin() + static_cast<std::ptrdiff_t>(at), added.begin(), added.end());
  for (auto& one : set_aside) one.first += one.first > at ? added.size() : 0;

  std::vector<Wanted> all;
  auto aside = set_aside.begin();
  for (std::size_t i = 0; i <= entries.size(); ++i) {
    for (; aside != set_aside.end() && (aside->first <= i || i == entries.size()); ++aside) {
      all.push_back(std::move(aside->second));
    }
    if (i < entries.size()) all.push_back(std::move(entries[i]));
  }
  if (all.size() > std::max(core::kPlaylistSongsMax, document.items.size()))
    return over_limit(core::kPlaylistSongsMax, "songs in a playlist");
  document.items.arrange(all, next);
  return {};
}

/// The songs whose entries the client does not know of, sorted.
std::vector<core::SongId> unseen_songs(const PlaylistEdit& edit, const EditContext& context) {
  if (!edit.hidden_when_read) return context.hidden;
  std::set unseen(edit.hidden_when_read->begin(), edit.hidden_when_read->end());
  if (edit.replace) {
    unseen.insert(context.hidden.begin(), context.hidden.end());  // a new list cannot name these
    for (const auto& song : *edit.replace) unseen.erase(song);
  }
  return {unseen.begin(), unseen.end()};
}

/// Some apps reorder by removing every index and adding every song. Their copy may still count hidden
/// entries.
bool rewrites_whole_list(const PlaylistEdit& edit, const EditContext& context, const Document& document) {
  if (edit.replace || edit.add.empty() || edit.remove_indexes.empty()) return false;
  const std::set<std::size_t> indexes(edit.remove_indexes.begin(), edit.remove_indexes.end());
  const auto visible = std::ranges::count_if(playlist_songs(document), [&](const core::SongId& song) {
    return !std::ranges::binary_search(context.hidden, song);
  });
  return *indexes.rbegin() == indexes.size() - 1 && std::ssize(indexes) >= visible &&
         indexes.size() <= document.items.size();
}

}  // namespace

std::string playlist_document(const core::PlaylistId& id) {
  return std::string(kPlaylistPrefix) + id.text();
}

void set_playlist_owner(Document& document, const core::Principal& who, core::WallTime now,
                        const NextStamp& next) {
  v1::Owner owner;
  owner.set_user(who.user);
  owner.set_account_id(who.account_id);
  owner.set_created(milliseconds_of(now));
  document.fields.put("owner", owner.SerializeAsString(), next());
}

std::optional<v1::PlaylistSummary> playlist_header(const Document& document) {
  auto owner = parsed<v1::Owner>(document, "owner");
  if (!owner) return std::nullopt;
  v1::PlaylistSummary summary;
  *summary.mutable_owner() = std::move(*owner);
  summary.set_name(field_or_empty(document, "name"));
  summary.set_comment(field_or_empty(document, "comment"));
  summary.set_smart(playlist_rules(document) != nullptr);
  const auto visibility = field_or_empty(document, "visibility");
  summary.set_visibility(visibility.empty() ? std::to_underlying(core::Visibility::kPrivate)
                                            : static_cast<std::uint8_t>(visibility[0]));
  // Earlier releases stored edits without a date.
  const auto newest = document.newest();
  const auto* changed = document.fields.find("changed");
  const bool dated =
      changed != nullptr && document.fields.entries().at("changed").stamp.writer == newest.writer;
  summary.set_changed(milliseconds_of(date_of(dated ? milliseconds_of(time_from(*changed)) : 0, newest)));
  return summary;
}

const std::string* playlist_rules(const Document& document) {
  return document.fields.find("rules");
}

std::vector<core::SongId> playlist_songs(const Document& document) {
  std::vector<core::SongId> ids;
  for (const auto& [stamp, item] : document.items.items()) {
    if (const auto id = id_from<core::SongId>(item.value)) ids.push_back(*id);
  }
  return ids;
}

std::vector<core::PlaylistEntry> playlist_entries(const Document& document, const SongTable& songs,
                                                  v1::PlaylistSummary& summary) {
  std::vector<core::PlaylistEntry> entries;
  entries.reserve(document.items.size());
  for (const auto& place : document.items.in_order()) {
    const auto id = id_from<core::SongId>(*place.value);
    const auto* song = id ? songs.find(*id) : nullptr;
    if (song == nullptr) continue;
    entries.push_back(
        {entry_id(place.id), *song, entry_author(document, place.id), *id, songs.removed(*id) != nullptr});
  }
  add_totals(entries, summary);
  return entries;
}

std::vector<core::HiddenEntry> hidden_entries(const Document& document, const SongTable& songs) {
  std::vector<core::HiddenEntry> hidden;
  std::size_t shown = 0;
  for (const auto& place : document.items.in_order()) {
    const auto id = id_from<core::SongId>(*place.value);
    if (!id) continue;
    if (songs.find(*id) != nullptr) {
      ++shown;
      continue;
    }
    const auto* row = songs.removed(*id);
    hidden.push_back({{entry_id(place.id), row != nullptr ? *row : core::Song{.id = *id},
                       entry_author(document, place.id), *id, row != nullptr},
                      shown});
  }
  return hidden;
}

std::vector<core::PlaylistEntry> playlist_entries(const std::vector<core::SongId>& chosen,
                                                  const SongTable& songs, v1::PlaylistSummary& summary) {
  std::vector<core::PlaylistEntry> entries;
  entries.reserve(chosen.size());
  for (const auto& id : chosen) {
    if (const auto* song = songs.find(id)) entries.push_back({id.text(), *song, {}, id});
  }
  add_totals(entries, summary);
  return entries;
}

core::PlaylistInfo playlist_info(const core::PlaylistId& id, const v1::PlaylistSummary& summary,
                                 const core::Principal& who) {
  using enum core::Visibility;
  core::PlaylistInfo info;
  info.id = id;
  info.name = summary.name();
  info.comment = summary.comment();
  info.owner = summary.owner().user();
  for (const auto known : {kShared, kCollaborative}) {
    if (summary.visibility() == std::to_underlying(known)) info.visibility = known;
  }
  info.owned = info.owner == who.user && summary.owner().account_id() == who.account_id;
  if (info.owned) info.owner = who.login();
  // Those of release 0.5 have a path on the owner's machine.
  if (!info.owned && rules::ingest::PlaylistMark::parse(info.comment)) info.comment.clear();
  info.smart = summary.smart();
  info.editable = !info.smart && (info.owned || info.visibility == kCollaborative);
  info.song_count = summary.song_count();
  info.duration = std::chrono::milliseconds(summary.duration_ms());
  info.cover_song = id_from<core::SongId>(summary.cover_song());
  info.created = time_of(summary.owner().created());
  info.changed = time_of(summary.changed());
  return info;
}

bool may_read(const v1::PlaylistSummary& summary, const core::Principal& who) {
  const auto info = playlist_info({}, summary, who);
  return info.owned || info.visibility != core::Visibility::kPrivate;
}

core::Principal playlist_owner(const v1::PlaylistSummary& summary, core::Receipt receipt) {
  core::Principal owner;
  owner.user = summary.owner().user();
  owner.account_id = summary.owner().account_id();
  owner.receipt = std::move(receipt);
  return owner;
}

bool edits_songs(const PlaylistEdit& edit) {
  return edit.replace || !edit.remove_indexes.empty() || !edit.remove_entries.empty() ||
         !edit.moves.empty() || !edit.add.empty() || edit.restore;
}

bool knows_entries(const Document& document, const PlaylistEdit& edit) {
  std::set<std::string> unknown(edit.remove_entries.begin(), edit.remove_entries.end());
  for (const auto& move : edit.moves) unknown.insert(move.entry);
  for (const auto& [id, item] : document.items.items()) unknown.erase(entry_id(id));
  return unknown.empty() &&
         std::ranges::all_of(edit.remove_indexes, [&](auto index) { return index < document.items.size(); });
}

Result<void> apply_playlist_edit(const PlaylistEdit& edit, const EditContext& context, Document& document,
                                 const NextStamp& next) {
  if (rewrites_whole_list(edit, context, document)) {
    PlaylistEdit whole = edit;
    whole.remove_indexes.clear();
    whole.replace = std::exchange(whole.add, {});
    return apply_playlist_edit(whole, context, document, next);
  }
  if (edit.name) document.fields.put("name", *edit.name, next());
  if (edit.comment) document.fields.put("comment", *edit.comment, next());
  if (edit.visibility) document.fields.put("visibility", {static_cast<char>(*edit.visibility)}, next());
  if (edit.rules) document.fields.put("rules", *edit.rules, next());
  document.fields.put("changed", raw(context.now), next());
  if (!edits_songs(edit)) return {};
  const auto began = next();
  KADENZA_TRY_VOID(edit_entries(edit, context.songs, unseen_songs(edit, context), document, next));
  std::map<crdt::Stamp, std::string> authors;
  const auto& items = document.items.items();
  for (auto added = items.upper_bound(began); added != items.end(); ++added)
    authors.emplace(added->first, context.user);
  set_entry_authors(document, authors, next);
  restamp_positions(edit, edit.replace && context.stale, document, next);
  return {};
}

}  // namespace kadenza::services::listeners
