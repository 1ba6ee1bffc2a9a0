// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <utility>

#include "core/groups.hpp"
#include "core/sha256.hpp"
#include "listeners.pb.h"
#include "services/listeners/deleted_playlists.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/song_table.hpp"
#include "services/listeners/stored_listeners.hpp"

// A user's shares are in one document. Each link has another, named by its token, that points to the owner;
// removing that one is final, so no concurrent edit revives a revoked link. An edit writes the
// description and the expiry to fields of their own, so that it leaves the rest alone.
namespace kadenza::services::listeners {
namespace {

namespace v1 = kadenza::listeners::v1;
using core::Errc;
using core::OpenedShare;
using core::Result;
using core::Share;
using core::Task;

constexpr std::size_t kTokenLength = 26;  // 130 bits
constexpr std::size_t kShareIdLength = 16;
constexpr std::string_view kShareField = "s/";
constexpr std::string_view kVisitsField = "v/";
constexpr std::string_view kDescriptionField = "d/";
constexpr std::string_view kExpiryField = "e/";
constexpr std::string_view kSharePolicy = "share-policy";
constexpr auto kSharePolicyTimeout = std::chrono::seconds(2);
constexpr auto kShareFreshFor = std::chrono::seconds(1);
/// Visitors are anonymous, so they cause at most one write per link in this time.
constexpr auto kVisitInterval = std::chrono::minutes(1);
constexpr auto kVisitTimeout = std::chrono::seconds(1);

/// Ids appear in paths and logs, so they must not reveal the token.
std::string share_id(const std::string& token) {
  return core::sha256(token).text().substr(0, kShareIdLength);
}

std::string share_field(const std::string& id) {
  return std::string(kShareField) + id;
}

std::string visits_field(const std::string& id) {
  return std::string(kVisitsField) + id;
}

std::string description_field(const std::string& id) {
  return std::string(kDescriptionField) + id;
}

std::string expiry_field(const std::string& id) {
  return std::string(kExpiryField) + id;
}

std::string link_document(const std::string& token) {
  return "share/" + token;
}

std::unexpected<core::Error> no_such_share() {
  return core::fail(Errc::kNotFound, core::message("share_not_found", "There is no share with this id."));
}

std::unexpected<core::Error> dead_link() {
  return core::fail(Errc::kNotFound,
                    core::message("share_link_expired",
                                  "This link does not exist or has expired. Ask its sender for a new one."));
}

Result<Share> read_share(const Document& document, const std::string& id, const core::Principal& owner,
                         const core::SharePolicy& policy = {}) {
  const auto saved = parsed<v1::Share>(document, share_field(id));
  if (!saved) return no_such_share();
  Share share;
  share.id = id;
  share.token = saved->token();
  share.owner = owner.login();
  share.description = parsed<v1::Share>(document, description_field(id)).value_or(*saved).description();
  for (const auto& bytes : saved->items()) {
    if (const auto item = item_from(bytes)) share.items.push_back(*item);
  }
  share.created = time_of(saved->created());
  const auto expires = parsed<v1::Share>(document, expiry_field(id)).value_or(*saved).expires();
  if (expires != 0) share.expires = time_of(expires);
  if (policy.days_max != 0) {
    const core::WallTime latest = share.created + std::chrono::days(policy.days_max);
    share.expires = std::min(share.expires.value_or(latest), latest);
  }
  if (const auto visits = parsed<v1::ShareVisits>(document, visits_field(id))) {
    share.visits = visits->count();
    share.last_visited = date_of(visits->last(), document.fields.entries().at(visits_field(id)).stamp);
  }
  return share;
}

Result<void> apply_share_edit(const core::ShareEdit& edit, v1::Share& share) {
  if (edit.description) {
    KADENZA_TRY_VOID(check_text("The description", *edit.description, core::kCommentBytesMax));
    share.set_description(*edit.description);
  }
  if (edit.expires) {
    const bool never = *edit.expires == core::WallTime::max();
    share.set_expires(never ? 0 : std::max<std::int64_t>(milliseconds_of(*edit.expires), 1));
  }
  return {};
}

Result<void> write_share_edit(const core::ShareEdit& edit, const std::string& id, Document& document,
                              const NextStamp& next) {
  auto saved = parsed<v1::Share>(document, share_field(id));
  if (!saved) return no_such_share();
  KADENZA_TRY_VOID(apply_share_edit(edit, *saved));
  v1::Share description;
  description.set_description(saved->description());
  if (edit.description) document.fields.put(description_field(id), description.SerializeAsString(), next());
  v1::Share expiry;
  expiry.set_expires(saved->expires());
  if (edit.expires) document.fields.put(expiry_field(id), expiry.SerializeAsString(), next());
  return {};
}

bool has_expired(const Share& share, core::WallTime now) {
  return share.expires && *share.expires <= now;
}

bool counts_visit(const Share& share, core::WallTime now) {
  return !share.last_visited || std::chrono::abs(now - *share.last_visited) >= kVisitInterval;
}

/// The album's own tracks, each from a copy that plays.
Task<Result<OpenedShare>> shared_album(core::MusicLibrary& library, core::AlbumId id,
                                       core::Deadline deadline) {
  KADENZA_CO_TRY(const auto groups, co_await library.groups(deadline));
  const auto replaced = groups->replaced_songs(id);
  auto detail = co_await library.album(id, deadline);
  if (!detail && (replaced.empty() || detail.error().code != Errc::kNotFound))
    co_return std::unexpected(std::move(detail).error());
  auto own = detail ? std::move(detail->songs) : std::vector<core::Song>();
  auto ids = replaced;
  for (const auto& song : own) ids.push_back(song.id);
  SongTable songs(library, core::Replace::kUnavailable);
  KADENZA_CO_TRY_VOID(co_await songs.load(std::move(ids), deadline));
  for (const auto& gone : replaced) {
    if (const auto* row = songs.removed(gone)) own.push_back(*row);
  }
  std::ranges::stable_sort(own, {},
                           [](const core::Song& song) { return std::pair(song.tags.disc, song.tags.track); });
  OpenedShare content;
  std::set<core::SongId> seen;
  for (const auto& song : own) {
    const auto* shown = songs.find(song.id);
    if (shown != nullptr && seen.insert(shown->id).second) content.songs.push_back(*shown);
  }
  if (!own.empty()) content.title = detail ? detail->album.title : own.front().tags.album;
  co_return content;
}

}  // namespace

Task<Result<core::SharePolicy>> StoredListeners::share_policy(Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await documents_.read(std::string(kSharePolicy), deadline));
  const auto saved = parsed<v1::SharePolicy>(*document, "policy").value_or(v1::SharePolicy());
  const core::SharePolicy policy{!saved.disabled(), saved.days_max()};
  co_return policy;
}

Task<core::SharePolicy> StoredListeners::known_share_policy(Deadline deadline) {
  const auto by = std::min<Deadline>(deadline, clock_.now() + kSharePolicyTimeout);
  const auto policy = co_await share_policy(by);
  co_return policy.value_or(core::SharePolicy());
}

Task<Result<void>> StoredListeners::set_share_policy(Principal who, core::SharePolicy policy,
                                                     Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    v1::SharePolicy saved;
    saved.set_disabled(!policy.enabled);
    saved.set_days_max(policy.days_max);
    document.fields.put("policy", saved.SerializeAsString(), next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kSharePolicy), std::move(change), deadline, who.receipt));
  ++share_generation_;
  co_return Result<void>();
}

Task<Result<std::vector<Share>>> StoredListeners::shares(Principal who, Deadline deadline) {
  KADENZA_CO_TRY(const auto document,
                 co_await documents_.read(user_document("shares", who), deadline, who.receipt));
  const auto policy = co_await known_share_policy(deadline);
  std::vector<Share> list;
  for (const auto& [key, entry] : document->fields.entries()) {
    if (!key.starts_with(kShareField)) continue;
    if (auto share = read_share(*document, key.substr(kShareField.size()), who, policy))
      list.push_back(std::move(*share));
  }
  if (list.empty() && !document.complete) co_return unproven();
  std::ranges::stable_sort(list, std::greater<>(), &Share::created);
  co_return list;
}

Task<Result<Share>> StoredListeners::create_share(Principal who, std::vector<core::ItemRef> items,
                                                  core::ShareEdit settings, Deadline deadline) {
  if (items.empty())
    co_return core::fail(Errc::kInvalidArgument,
                         core::message("share_item_required", "Specify a song, album or playlist to share."));
  if (items.size() > core::kShareItemsMax)
    co_return over_limit(core::kShareItemsMax, "items in a share; share a playlist instead");
  const auto policy = co_await known_share_policy(deadline);
  if (!policy.enabled) {
    co_return core::fail(Errc::kForbidden,
                         core::message("sharing_disabled", "An administrator has turned public links off."));
  }
  v1::Share saved;
  saved.set_token(random_id().text().substr(0, kTokenLength));
  saved.set_created(milliseconds_of(clock_.wall_now()));
  saved.set_expires(milliseconds_of(clock_.wall_now() + core::kShareLifetime));
  KADENZA_CO_TRY_VOID(apply_share_edit(settings, saved));
  for (const auto& item : items) {
    KADENZA_CO_TRY_VOID(co_await shared_item(who, item, deadline));
    saved.add_items(raw(item));
  }

  const auto id = share_id(saved.token());
  Store::Change add = [&](Document& document, const NextStamp& next) -> Result<void> {
    if (count_fields(document, kShareField) >= core::kSharesMax)
      return over_limit(core::kSharesMax, "shares per user");
    document.fields.put(share_field(id), saved.SerializeAsString(), next());
    return {};
  };
  KADENZA_CO_TRY(const auto document, co_await documents_.edit(user_document("shares", who), std::move(add),
                                                               deadline, who.receipt));
  Store::Change link = [&](Document& pointer, const NextStamp& next) {
    v1::Owner owner;
    owner.set_user(who.user);
    owner.set_account_id(who.account_id);
    pointer.fields.put("owner", owner.SerializeAsString(), next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.create(link_document(saved.token()), std::move(link), deadline, who.receipt));
  co_return read_share(*document, id, who, policy);
}

Task<Result<Share>> StoredListeners::edit_share(Principal who, std::string id, core::ShareEdit edit,
                                                Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    return write_share_edit(edit, id, document, next);
  };
  KADENZA_CO_TRY(const auto document, co_await documents_.edit(user_document("shares", who),
                                                               std::move(change), deadline, who.receipt));
  ++share_generation_;
  const auto policy = co_await known_share_policy(deadline);
  co_return read_share(*document, id, who, policy);
}

Task<Result<void>> StoredListeners::remove_share(Principal who, std::string id, Deadline deadline) {
  KADENZA_CO_TRY(const auto list,
                 co_await documents_.read(user_document("shares", who), deadline, who.receipt));
  if (!list.complete && list->fields.find(share_field(id)) == nullptr) co_return unproven();
  KADENZA_CO_TRY(const auto share, read_share(*list, id, who));
  Store::Change revoke = [](Document& pointer, const NextStamp& next) {
    pointer.remove(next());
    return Result<void>();
  };
  const auto revoked =
      co_await documents_.edit(link_document(share.token), std::move(revoke), deadline, who.receipt);
  ++share_generation_;
  if (!revoked && revoked.error().code != Errc::kNotFound) co_return std::unexpected(revoked.error());
  Store::Change drop = [&](Document& document, const NextStamp& next) {
    remove_field(document, share_field(id), next);
    for (const auto& field : {visits_field(id), description_field(id), expiry_field(id)}) {
      if (document.fields.find(field) != nullptr) remove_field(document, field, next);
    }
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(user_document("shares", who), std::move(drop), deadline, who.receipt));
  co_return Result<void>();
}

Task<Result<OpenedShare>> StoredListeners::shared_item(Principal who, core::ItemRef item, Deadline deadline) {
  OpenedShare content;
  if (item.kind == core::ItemKind::kSong) {
    const core::SongId id{item.id.bytes};
    SongTable songs(library_, core::Replace::kUnavailable);
    std::vector<core::SongId> ids(1, id);
    KADENZA_CO_TRY_VOID(co_await songs.require(std::move(ids), deadline));
    content.songs.push_back(*songs.find(id));
    content.title = content.songs.front().tags.title;
  } else if (item.kind == core::ItemKind::kAlbum) {
    const core::AlbumId id{item.id.bytes};
    KADENZA_CO_TRY(content, co_await shared_album(library_, id, deadline));
  } else if (item.kind == core::ItemKind::kPlaylist) {
    const core::PlaylistId id{item.id.bytes};
    KADENZA_CO_TRY(auto list, co_await playlist(std::move(who), id, deadline));
    content.title = std::move(list.info.name);
    for (auto& entry : list.entries) content.songs.push_back(std::move(entry.song));
  } else {
    co_return core::fail(
        Errc::kInvalidArgument,
        core::message("item_not_shareable", "Only songs, albums and playlists can be shared."));
  }
  co_return content;
}

Task<Result<OpenedShare>> StoredListeners::share_content(Principal who, Share share, Deadline deadline) {
  OpenedShare opened;
  for (const auto& item : share.items) {
    if (opened.songs.size() >= core::kPlaylistSongsMax) break;
    auto content = co_await shared_item(who, item, deadline);
    if (!content && content.error().code == Errc::kNotFound && item.kind == core::ItemKind::kPlaylist) {
      const core::PlaylistId id{item.id.bytes};
      const auto restored = co_await restored_playlist(documents_, id, deadline);
      if (!restored) continue;
      auto successor = item;
      successor.id.bytes = restored->bytes;
      content = co_await shared_item(who, successor, deadline);
    }
    if (!content && content.error().code == Errc::kNotFound) continue;
    if (!content) co_return std::unexpected(std::move(content).error());
    if (share.items.size() == 1) opened.title = std::move(content->title);
    std::ranges::move(content->songs, std::back_inserter(opened.songs));
  }
  if (opened.songs.size() > core::kPlaylistSongsMax) opened.songs.resize(core::kPlaylistSongsMax);
  opened.share = std::move(share);
  co_return opened;
}

Task<Result<OpenedShare>> StoredListeners::resolve_share(std::string token, bool visit, Deadline deadline) {
  KADENZA_CO_TRY(const auto pointer, co_await documents_.read(link_document(token), deadline));
  const auto owner = parsed<v1::Owner>(*pointer, "owner");
  if (!owner) {
    // Guessed tokens must not push real documents out of the cache.
    if (!pointer->removed) documents_.forget(link_document(token));
    co_return dead_link();
  }
  const auto who = principal_of_(core::account_key(owner->user(), owner->account_id()));
  if (!who || who->account_id != owner->account_id()) co_return dead_link();
  KADENZA_CO_TRY(auto list, co_await documents_.read(user_document("shares", *who), deadline));
  const auto id = share_id(token);
  // A node that is cut off goes by what it last knew, as it does for a revocation. Any other must know the
  // limits before it serves a link.
  core::SharePolicy policy;
  if (list.complete) {
    KADENZA_CO_TRY(policy, co_await share_policy(deadline));
  } else {
    policy = co_await known_share_policy(deadline);
  }
  if (!policy.enabled) co_return dead_link();
  auto share = read_share(*list, id, *who, policy);
  if (!share && !list.complete) co_return unproven();
  if (!share || share->token != token || has_expired(*share, clock_.wall_now())) co_return dead_link();
  if (visit && counts_visit(*share, clock_.wall_now())) {
    Store::Change count = [&](Document& document, const NextStamp& next) {
      v1::ShareVisits visits;
      visits.set_count(share->visits + 1);
      visits.set_last(milliseconds_of(clock_.wall_now()));
      document.fields.put(visits_field(id), visits.SerializeAsString(), next());
      return Result<void>();
    };
    const auto by = std::min<Deadline>(deadline, clock_.now() + kVisitTimeout);
    (void)co_await documents_.edit(user_document("shares", *who), std::move(count), by);
  }
  co_return co_await share_content(*who, std::move(*share), deadline);
}

Task<Result<std::shared_ptr<const OpenedShare>>> StoredListeners::open_share(std::string token, bool visit,
                                                                             Deadline deadline) {
  if (token.size() != kTokenLength) co_return dead_link();
  const auto cached = opened_shares_.get(token);
  if (cached && cached->generation == share_generation_ && clock_.now() - cached->read < kShareFreshFor) {
    const auto& share = cached->opened->share;
    if (has_expired(share, clock_.wall_now()) || !principal_of_(share.owner)) co_return dead_link();
    if (!visit || !counts_visit(share, clock_.wall_now())) co_return cached->opened;
  }
  const auto permit = co_await share_lookups_.acquire(deadline - clock_.now());
  if (!permit)
    co_return core::fail(
        Errc::kUnavailable,
        core::message("too_many_visitors", "The node is busy with other visitors. Try again in a moment."));
  const auto began = clock_.now();
  const std::uint64_t generation = share_generation_;
  KADENZA_CO_TRY(auto resolved, co_await resolve_share(token, visit, deadline));
  const auto opened = std::make_shared<const OpenedShare>(std::move(resolved));
  opened_shares_.put(token, {opened, began, generation}, opened->songs.size() + 1);
  co_return opened;
}

}  // namespace kadenza::services::listeners
