// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "listeners.pb.h"
#include "services/listeners/fields.hpp"
#include "services/listeners/song_table.hpp"
#include "services/listeners/stored_listeners.hpp"

// One document for all users. Each has a few slots that are reused, so it does not grow with client names.
namespace kadenza::services::listeners {
namespace {

namespace v1 = kadenza::listeners::v1;
using core::Result;
using core::Task;

constexpr int kSlots = 8;
constexpr auto kShownAfterEnd = std::chrono::minutes(1);
constexpr auto kShownPaused = std::chrono::minutes(30);

std::string slot_field(const core::Principal& who, int slot) {
  return user_document(fmt::format("{}", slot), who);
}

/// Its value is empty, which reads as an expired entry.
std::string hidden_field(const core::Principal& who) {
  return user_document("hidden", who);
}

/// A cut-off node stores reports without knowing of the user's choice.
bool is_hidden_slot(const Document& document, const std::string& slot) {
  return slot.contains('/') && document.fields.find("hidden" + slot.substr(slot.find('/'))) != nullptr;
}

/// The client's own slot, else the one that expires first.
std::string slot_for(const Document& document, const core::Principal& who, const std::string& client) {
  std::pair<std::int64_t, int> best{INT64_MAX, 0};
  for (int slot = 0; slot < kSlots; ++slot) {
    const auto entry = parsed<v1::NowPlaying>(document, slot_field(who, slot));
    if (entry && entry->client() == client) return slot_field(who, slot);
    best = std::min(best, {entry ? entry->expires() : 0, slot});
  }
  return slot_field(who, best.second);
}

}  // namespace

Task<Result<void>> StoredListeners::report_playing(Principal who, core::NowPlaying playing,
                                                   Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_text("The client's name", playing.client, core::kNameBytesMax));
  SongTable songs(library_, core::Replace::kGone);
  std::vector<core::SongId> ids(1, playing.song);
  KADENZA_CO_TRY_VOID(co_await songs.require(std::move(ids), deadline));
  const auto duration = songs.find(playing.song)->properties.duration;
  const auto position = std::clamp(playing.position, std::chrono::milliseconds(0), duration);
  const std::chrono::milliseconds shown =
      playing.paused ? kShownPaused : duration - position + kShownAfterEnd;
  v1::NowPlaying entry;
  entry.set_user(who.login());
  entry.set_client(playing.client);
  entry.set_song(raw(playing.song));
  entry.set_position_ms(position.count());
  entry.set_paused(playing.paused);
  entry.set_reported(milliseconds_of(clock_.wall_now()));
  entry.set_expires(milliseconds_of(clock_.wall_now() + shown));
  Store::Change change = [&](Document& document, const NextStamp& next) {
    if (document.fields.find(hidden_field(who)) != nullptr) return Result<void>();
    document.fields.put(slot_for(document, who, playing.client), entry.SerializeAsString(), next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kNowPlaying), std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

Task<Result<void>> StoredListeners::report_stopped(Principal who, std::string client, Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    for (int slot = 0; slot < kSlots; ++slot) {
      const auto entry = parsed<v1::NowPlaying>(document, slot_field(who, slot));
      if (entry && entry->client() == client) remove_field(document, slot_field(who, slot), next);
    }
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kNowPlaying), std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

Task<Result<std::vector<core::NowPlaying>>> StoredListeners::now_playing(Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await documents_.read(std::string(kNowPlaying), deadline));
  std::vector<core::NowPlaying> list;
  for (const auto& [key, field] : document->fields.entries()) {
    const auto entry = parsed<v1::NowPlaying>(*document, key);
    if (!entry || time_of(entry->expires()) <= clock_.wall_now()) continue;
    const auto song = id_from<core::SongId>(entry->song());
    if (!song || is_hidden_slot(*document, key)) continue;
    list.push_back({entry->user(), entry->client(), *song, std::chrono::milliseconds(entry->position_ms()),
                    entry->paused(), date_of(entry->reported(), field.stamp)});
  }
  std::ranges::stable_sort(list, std::greater<>(), &core::NowPlaying::reported);
  co_return list;
}

Task<Result<bool>> StoredListeners::shows_playing(Principal who, Deadline deadline) {
  KADENZA_CO_TRY(const auto document,
                 co_await documents_.read(std::string(kNowPlaying), deadline, who.receipt));
  co_return document->fields.find(hidden_field(who)) == nullptr;
}

Task<Result<void>> StoredListeners::show_playing(Principal who, bool shown, Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    if (shown) {
      remove_field(document, hidden_field(who), next);
    } else {
      document.fields.put(hidden_field(who), {}, next());
      for (int slot = 0; slot < kSlots; ++slot) remove_field(document, slot_field(who, slot), next);
    }
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kNowPlaying), std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

}  // namespace kadenza::services::listeners
