// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/playlist_index.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "services/listeners/fields.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::listeners {
namespace {

using core::PlaylistId;
using core::PlaylistInfo;
using core::Result;
using core::Task;

constexpr std::string_view kOwnerDirectory = "playlist-owners";
constexpr std::string_view kCommonList = "playlists";
constexpr char kListed = 'l';
constexpr char kSummary = 's';
constexpr char kName = 'n';
constexpr char kComment = 'c';
constexpr char kVisibility = 'v';
constexpr std::array<std::pair<char, std::string_view>, 3> kMirrors{
    {{kName, "name"}, {kComment, "comment"}, {kVisibility, "visibility"}}};

std::string index_field(char kind, const PlaylistId& id) {
  return kind + raw(id);
}

std::string index_of(const core::Principal& who) {
  return user_document("playlists", who);
}

std::string index_of(const v1::Owner& owner) {
  core::Principal who;
  who.user = owner.user();
  who.account_id = owner.account_id();
  return index_of(who);
}

bool is_private(const v1::PlaylistSummary& summary) {
  return summary.visibility() == std::to_underlying(core::Visibility::kPrivate);
}

bool is_listed(const Document& index, const PlaylistId& id) {
  return index.fields.find(index_field(kListed, id)) != nullptr;
}

std::optional<v1::PlaylistSummary> listed_summary(const Document& index, const PlaylistId& id) {
  auto summary = parsed<v1::PlaylistSummary>(index, index_field(kSummary, id));
  if (!summary || !is_listed(index, id)) return std::nullopt;
  if (const auto* name = index.fields.find(index_field(kName, id))) summary->set_name(*name);
  if (const auto* comment = index.fields.find(index_field(kComment, id))) summary->set_comment(*comment);
  const auto* visibility = index.fields.find(index_field(kVisibility, id));
  if (visibility != nullptr && !visibility->empty())
    summary->set_visibility(static_cast<std::uint8_t>(visibility->front()));
  return summary;
}

void mirror_field(Document& index, const std::string& key, const Document& playlist, std::string_view field) {
  const auto found = playlist.fields.entries().find(field);
  if (found == playlist.fields.entries().end()) return;
  crdt::LwwMap::Entries entry;
  entry.emplace(key, found->second);
  index.fields.merge(crdt::LwwMap(std::move(entry)));
}

void put_summary(Document& index, const PlaylistId& id, const Document& playlist, v1::PlaylistSummary summary,
                 const NextStamp& next) {
  for (const auto& [kind, field] : kMirrors) mirror_field(index, index_field(kind, id), playlist, field);
  summary.clear_name();
  summary.clear_comment();
  index.fields.put(index_field(kSummary, id), summary.SerializeAsString(), next());
}

/// Changes no size, so a full index takes it too.
void put_visibility(Document& index, const PlaylistId& id, const Document& playlist, std::uint32_t visibility,
                    const NextStamp& next) {
  auto stored = parsed<v1::PlaylistSummary>(index, index_field(kSummary, id));
  if (!stored) return;
  stored->set_visibility(visibility);
  index.fields.put(index_field(kSummary, id), stored->SerializeAsString(), next());
  const auto mirror = index_field(kVisibility, id);
  if (index.fields.find(mirror) != nullptr) mirror_field(index, mirror, playlist, "visibility");
}

/// Removes the other fields of playlists that are no longer listed, also those of late summaries.
void sweep_unlisted(Document& index, const NextStamp& next) {
  const auto& entries = index.fields.entries();
  std::vector<std::string> orphans;
  for (const auto& [key, entry] : entries) {
    if (!entry.value || key.empty()) continue;
    const auto listed = entries.find(kListed + key.substr(1));
    if (listed != entries.end() && !listed->second.value) orphans.push_back(key);
  }
  for (const auto& key : orphans) index.fields.remove(key, next());
}

Store::Change unlisting(PlaylistId id) {
  return [id](Document& index, const NextStamp& next) {
    index.fields.remove(index_field(kListed, id), next());
    sweep_unlisted(index, next);
    return Result<void>();
  };
}

/// Takes from each owner in turn, so that the limit cuts the longest lists.
void append_fairly(std::vector<std::vector<PlaylistInfo>> by_owner, std::vector<PlaylistInfo>& list) {
  const auto limit = list.size() + core::kSharedPlaylistsListedMax;
  for (std::size_t turn = 0; !by_owner.empty(); ++turn) {
    std::erase_if(by_owner, [&](const auto& playlists) { return playlists.size() <= turn; });
    for (auto& playlists : by_owner) {
      if (list.size() == limit) return;
      list.push_back(std::move(playlists[turn]));
    }
  }
}

}  // namespace

std::vector<PlaylistId> listed_playlists(const Document& index) {
  std::vector<PlaylistId> ids;
  for (const auto& [key, entry] : index.fields.entries()) {
    if (!entry.value || !key.starts_with(kListed)) continue;
    if (const auto id = id_from<PlaylistId>(std::string_view(key).substr(1))) ids.push_back(*id);
  }
  return ids;
}

PlaylistIndex::PlaylistIndex(LastKnownStore& documents, core::Receipt receipt, core::Deadline deadline)
    : documents_(documents), receipt_(std::move(receipt)), deadline_(deadline) {}

Task<Result<PlaylistIndex::Shards>> PlaylistIndex::shards(core::Principal who) {
  Shards found;
  std::vector<Shard> reading{
      {index_of(who), nullptr}, {std::string(kOwnerDirectory), nullptr}, {std::string(kCommonList), nullptr}};
  const IndexedJob read = [&](std::size_t i) -> Task<Result<void>> {
    const auto known = co_await documents_.read(reading[i].name, deadline_);
    found.complete &= known && known->complete;
    if (known) reading[i].index = known->document;
    if (!known && reading[i].name == index_of(who)) co_return std::unexpected(known.error());
    co_return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await in_parallel(reading.size(), read));
  std::set<std::string> others;
  if (const auto& directory = reading[1].index) {
    for (const auto& [name, entry] : directory->fields.entries()) {
      if (entry.value) others.insert(name);
    }
  }
  // Earlier releases stored owners only in the common list.
  if (const auto& common = reading[2].index) {
    for (const auto& id : listed_playlists(*common)) {
      if (const auto summary = listed_summary(*common, id)) others.insert(index_of(summary->owner()));
    }
  }
  others.erase(reading[0].name);
  found.read.push_back(std::move(reading[0]));
  reading.clear();
  for (const auto& name : others) reading.push_back({name, nullptr});
  KADENZA_CO_TRY_VOID(co_await in_parallel(reading.size(), read));
  for (auto& shard : reading) {
    if (shard.index) found.read.push_back(std::move(shard));
  }
  co_return found;
}

Task<Result<std::vector<PlaylistInfo>>> PlaylistIndex::list(core::Principal who) {
  KADENZA_CO_TRY(const auto found, co_await shards(who));
  std::vector<PlaylistInfo> playlists;
  std::vector<std::vector<PlaylistInfo>> shared;
  for (const auto& shard : found.read) {
    shared.emplace_back();
    for (const auto& id : listed_playlists(*shard.index)) {
      const auto summary = listed_summary(*shard.index, id);
      if (!summary) continue;
      auto info = playlist_info(id, *summary, who);
      if (info.owned) {
        playlists.push_back(std::move(info));
      } else if (info.visibility != core::Visibility::kPrivate) {
        shared.back().push_back(std::move(info));
      }
    }
  }
  append_fairly(std::move(shared), playlists);
  if (!found.complete) {
    if (playlists.empty()) co_return unproven();
    receipt_.note_stale();
  }
  std::ranges::sort(playlists, {}, &PlaylistInfo::id);
  co_return playlists;
}

Task<Result<void>> PlaylistIndex::edit(std::string name, Store::Change change) {
  KADENZA_CO_TRY_VOID(co_await documents_.edit(std::move(name), std::move(change), deadline_, receipt_));
  co_return Result<void>();
}

Task<Result<void>> PlaylistIndex::add_owner(v1::Owner owner) {
  const auto field = index_of(owner);
  const auto directory = co_await documents_.read(std::string(kOwnerDirectory), deadline_);
  if (directory && (*directory)->fields.find(field) != nullptr) co_return Result<void>();
  Store::Change change = [&](Document& document, const NextStamp& next) {
    document.fields.put(field, {}, next());
    return Result<void>();
  };
  co_return co_await edit(std::string(kOwnerDirectory), std::move(change));
}

Task<Result<void>> PlaylistIndex::add(PlaylistId id, const Document& playlist, v1::PlaylistSummary summary) {
  Store::Change change = [&](Document& index, const NextStamp& next) -> Result<void> {
    if (listed_playlists(index).size() >= core::kPlaylistsMax)
      return over_limit(core::kPlaylistsMax, "playlists per user");
    index.fields.put(index_field(kListed, id), {}, next());
    put_summary(index, id, playlist, summary, next);
    return {};
  };
  co_return co_await edit(index_of(summary.owner()), std::move(change));
}

Task<Result<void>> PlaylistIndex::update(PlaylistId id, const Document& playlist,
                                         v1::PlaylistSummary summary) {
  bool full = false;
  const Store::Change change = [&](Document& index, const NextStamp& next) {
    // A node that lacks the entry writes the fields too: they count once it has merged with the others.
    const auto listed = index.fields.entries().find(index_field(kListed, id));
    const bool removed = listed != index.fields.entries().end() && !listed->second.value;
    if (full) {
      put_visibility(index, id, playlist, summary.visibility(), next);
    } else if (!removed) {
      put_summary(index, id, playlist, summary, next);
    }
    sweep_unlisted(index, next);
    return Result<void>();
  };
  auto written = co_await edit(index_of(summary.owner()), change);
  full = !written && written.error().code == core::Errc::kTooLarge;
  if (full) written = co_await edit(index_of(summary.owner()), change);
  co_return written;
}

Task<Result<void>> PlaylistIndex::repair(PlaylistId id, const Document& playlist, v1::PlaylistSummary summary,
                                         bool counted) {
  KADENZA_CO_TRY(const auto index, co_await documents_.read(index_of(summary.owner()), deadline_));
  const auto listed = listed_summary(*index, id);
  if (!listed) co_return Result<void>();
  if (!counted) {
    summary.set_song_count(listed->song_count());
    summary.set_duration_ms(listed->duration_ms());
    summary.set_cover_song(listed->cover_song());
  }
  if (listed->SerializeAsString() == summary.SerializeAsString()) co_return Result<void>();
  if (!is_private(summary)) KADENZA_CO_TRY_VOID(co_await add_owner(summary.owner()));
  co_return co_await update(id, playlist, std::move(summary));
}

Task<Result<void>> PlaylistIndex::remove(PlaylistId id, v1::Owner owner) {
  co_return co_await edit(index_of(owner), unlisting(id));
}

Task<Result<void>> PlaylistIndex::remove_wherever_listed(PlaylistId id, core::Principal who) {
  KADENZA_CO_TRY(const auto found, co_await shards(std::move(who)));
  for (const auto& shard : found.read) {
    if (is_listed(*shard.index, id)) KADENZA_CO_TRY_VOID(co_await edit(shard.name, unlisting(id)));
  }
  co_return Result<void>();
}

}  // namespace kadenza::services::listeners
