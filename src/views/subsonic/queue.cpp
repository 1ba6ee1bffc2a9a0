// SPDX-License-Identifier: AGPL-3.0-or-later
// Where a listener left off: the play queue and bookmarks.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

template <bool by_index>
Outcome get_play_queue(Call& call) {
  KADENZA_CO_TRY(const auto queue, co_await call.listeners().queue(call.who(), call.deadline()));
  KADENZA_CO_TRY(const auto songs, co_await find_songs(call, queue.songs));
  co_await load_gains(call, songs, &SongsById::value_type::second);
  call.out.object(by_index ? "playQueueByIndex" : "playQueue").set("username", call.who().login());
  call.out.set("changed", queue.changed).set("changedBy", queue.client).list("entry");
  std::size_t written = 0;
  std::optional<std::pair<std::size_t, core::SongId>> current;
  for (std::size_t i = 0; i < queue.songs.size(); ++i) {
    const auto found = songs.find(queue.songs[i]);
    if (found == songs.end()) continue;
    if (!current || i <= queue.current) current.emplace(written, found->second.id);
    ++written;
    call.out.item();
    write_song(call, found->second);
    call.out.end();
  }
  call.out.end();
  if (current) {
    by_index ? call.out.set("currentIndex", current->first) : call.out.set("current", current->second.text());
    call.out.set("position", queue.position.count());
  }
  co_return core::Result<void>();
}

core::Result<std::size_t> current_index(const Call& call, const std::vector<core::SongId>& songs,
                                        bool by_index) {
  if (by_index) {
    if (songs.empty() && !call.text("currentIndex")) return 0;
    KADENZA_TRY(const auto index, call.integer("currentIndex", std::nullopt));
    if (index >= std::ssize(songs))
      return core::fail(core::Errc::kInvalidArgument, "currentIndex is past the end of the queue.");
    return static_cast<std::size_t>(index);
  }
  if (songs.empty() || !call.text("current")) return 0;
  KADENZA_TRY(const auto current, required_id<core::SongId>(call, "current"));
  const auto found = std::ranges::find(songs, current);
  if (found == songs.end())
    return core::fail(core::Errc::kInvalidArgument, "current must be one of the ids.");
  return static_cast<std::size_t>(found - songs.begin());
}

template <bool by_index>
Outcome save_play_queue(Call& call) {
  core::PlayQueue queue;
  KADENZA_CO_TRY(queue.songs, song_ids(call, "id"));
  KADENZA_CO_TRY(queue.current, current_index(call, queue.songs, by_index));
  KADENZA_CO_TRY(const auto position, call.integer("position", 0));
  queue.position = std::chrono::milliseconds(position);
  queue.client = call.client();
  co_return co_await call.listeners().save_queue(call.who(), std::move(queue), call.deadline());
}

Outcome get_bookmarks(Call& call) {
  KADENZA_CO_TRY(const auto bookmarks, co_await call.listeners().bookmarks(call.who(), call.deadline()));
  std::vector<core::SongId> ids;
  ids.reserve(bookmarks.size());
  for (const auto& bookmark : bookmarks) ids.push_back(bookmark.song);
  KADENZA_CO_TRY(const auto songs, co_await find_songs(call, std::move(ids)));
  co_await load_gains(call, songs, &SongsById::value_type::second);
  std::set<core::SongId> listed;
  call.out.object("bookmarks").list("bookmark");
  for (const auto& bookmark : bookmarks) {
    const auto found = songs.find(bookmark.song);
    if (found == songs.end() || !listed.insert(found->second.id).second) continue;
    call.out.item().set("position", bookmark.position.count()).set("username", call.who().login());
    call.out.set("comment", bookmark.comment)
        .set("created", bookmark.created)
        .set("changed", bookmark.changed);
    call.out.object("entry").set("bookmarkPosition", bookmark.position.count());
    write_song(call, found->second);
    call.out.end().end();
  }
  co_return core::Result<void>();
}

Outcome create_bookmark(Call& call) {
  std::vector<core::Bookmark> bookmarks(1);
  KADENZA_CO_TRY(bookmarks[0].song, required_id<core::SongId>(call));
  KADENZA_CO_TRY(const auto position, call.integer("position", std::nullopt));
  bookmarks[0].position = std::chrono::milliseconds(position);
  bookmarks[0].comment = call.text("comment").value_or("");
  co_return co_await call.listeners().save_bookmarks(call.who(), std::move(bookmarks), call.deadline());
}

Outcome delete_bookmark(Call& call) {
  KADENZA_CO_TRY(const auto song, required_id<core::SongId>(call));
  co_return co_await call.listeners().remove_bookmark(call.who(), song, call.deadline());
}

}  // namespace

std::vector<Endpoint> queue_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/getPlayQueue", kList, get_play_queue<false>},
          {"/rest/getPlayQueueByIndex", kList, get_play_queue<true>},
          {"/rest/savePlayQueue", kWrite, save_play_queue<false>},
          {"/rest/savePlayQueueByIndex", kWrite, save_play_queue<true>},
          {"/rest/getBookmarks", kList, get_bookmarks},
          {"/rest/createBookmark", kWrite, create_bookmark},
          {"/rest/deleteBookmark", kWrite, delete_bookmark}};
}

}  // namespace kadenza::views::subsonic
