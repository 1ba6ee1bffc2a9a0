// SPDX-License-Identifier: AGPL-3.0-or-later
// Search. An empty query lists everything, which is how apps sync the library.
#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/grouped_search.hpp"
#include "views/partial_reason.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/music_folders.hpp"
#include "views/subsonic/search_query.hpp"

namespace kadenza::views::subsonic {
namespace {

constexpr std::uint32_t kSearchResultsMax = 10'000;  ///< of each kind in one response

struct SearchWindows {
  Window artists, albums, songs;
};

struct Hits {
  std::vector<core::Artist> artists;
  std::vector<core::Album> albums;
  std::vector<core::Song> songs;
  std::optional<core::PartialReason> partial;
};

core::Result<Window> search_window(const Call& call, std::string_view count, std::string_view offset) {
  Window window;
  KADENZA_TRY(window.count, call.count(count, 20, kSearchResultsMax));
  KADENZA_TRY(window.offset, call.count(offset, 0, std::numeric_limits<std::int32_t>::max()));
  return window;
}

core::Task<core::Result<Hits>> list_everything(const Call& call, SearchWindows windows) {
  core::AlbumListRequest albums;
  albums.order = core::AlbumListRequest::Order::kTitle;
  core::SongListRequest songs;
  songs.order = core::SongListRequest::Order::kStable;
  Hits hits;
  KADENZA_CO_TRY(hits.artists, co_await list_artists(call, windows.artists));
  KADENZA_CO_TRY(hits.albums, co_await list_albums(call, std::move(albums), windows.albums));
  auto listing = call.folders.empty() ? list_songs(call, std::move(songs), windows.songs)
                                      : songs_in_folders(call, windows.songs);
  KADENZA_CO_TRY(hits.songs, co_await std::move(listing));
  co_return hits;
}

/// How many matches may have to be read for the window, at most `largest`.
std::uint32_t end_of(const Call& call, Window window, std::uint32_t largest) {
  if (window.count == 0 || window.offset >= largest) return 0;
  return call.folders.empty() ? std::min(window.offset + window.count, largest) : largest;
}

/// Appends the matches that lie in the window, and moves its offset past those before it.
template <class T>
void take_matches(const Call& call, std::vector<core::Match<T>>& matches, Window& window,
                  std::vector<T>& out) {
  for (auto& match : matches) {
    if (!is_in_folders(call, match.item)) continue;
    if (window.offset > 0) {
      --window.offset;
    } else if (out.size() < window.count) {
      out.push_back(std::move(match.item));
    }
  }
}

core::Task<core::Result<Hits>> find_hits(const Call& call, std::string query, SearchWindows windows) {
  if (query.empty()) co_return co_await list_everything(call, windows);
  core::SearchRequest request;
  request.query = std::move(query);
  request.artists = end_of(call, windows.artists, core::kPageLimitMax);
  request.albums = end_of(call, windows.albums, core::kPageLimitMax);
  if (call.is_grouped()) {  // a short page would look like the last
    for (auto* count : {&request.artists, &request.albums})
      *count = std::min(2 * *count, core::kPageLimitMax);
  }
  const std::uint32_t songs_end = end_of(call, windows.songs, kSearchResultsMax);
  Hits hits;
  std::set<core::SongId> seen;
  for (std::uint32_t read = 0;;) {
    request.songs = std::min(songs_end - read, core::kPageLimitMax);
    auto searching = call.is_grouped() ? core::grouped_search(call.library(), request, call.deadline())
                                       : call.library().search(request, call.deadline());
    KADENZA_CO_TRY(auto results, co_await std::move(searching));
    std::erase_if(results.songs, [&seen](const auto& match) { return !seen.insert(match.item.id).second; });
    if (results.partial) hits.partial = results.reason;
    take_matches(call, results.artists, windows.artists, hits.artists);
    take_matches(call, results.albums, windows.albums, hits.albums);
    take_matches(call, results.songs, windows.songs, hits.songs);
    read += static_cast<std::uint32_t>(results.songs.size());
    if (read >= songs_end || hits.songs.size() == windows.songs.count || results.next.empty()) co_return hits;
    request.cursor = std::move(results.next);
    request.artists = request.albums = 0;
  }
}

/// DSub takes the first song for the one it means, so a match in another field must not come before it.
core::Task<core::Result<Hits>> find_by_fields(const Call& call, const SearchQuery& query,
                                              SearchWindows windows) {
  const Window wanted = windows.songs;
  if (wanted.count > 0) windows.songs = {0, core::kPageLimitMax};
  KADENZA_CO_TRY(auto hits, co_await find_hits(call, query.words, windows));
  std::multimap<int, core::Song, std::greater<>> ranked;
  for (auto& song : std::exchange(hits.songs, {})) {
    if (const int score = query.score(song.tags); score > 0) ranked.emplace(score, std::move(song));
  }
  std::size_t rank = 0;
  for (auto& [score, song] : ranked) {
    if (rank++ >= wanted.offset && hits.songs.size() < wanted.count) hits.songs.push_back(std::move(song));
  }
  co_return hits;
}

template <View view>
Outcome search(Call& call) {
  SearchWindows windows;
  KADENZA_CO_TRY(windows.artists, search_window(call, "artistCount", "artistOffset"));
  KADENZA_CO_TRY(windows.albums, search_window(call, "albumCount", "albumOffset"));
  KADENZA_CO_TRY(windows.songs, search_window(call, "songCount", "songOffset"));
  const auto query = SearchQuery::parse(call.text("query").value_or(""));
  auto finding =
      query.has_fields() ? find_by_fields(call, query, windows) : find_hits(call, query.words, windows);
  KADENZA_CO_TRY(const auto hits, co_await std::move(finding));
  call.out.object(view == View::kTags ? "searchResult3" : "searchResult2");
  if (hits.partial && call.extended) call.out.set("partialReason", partial_reason_name(*hits.partial));
  co_await load_covers(call, hits.artists);
  write_artists(call, "artist", hits.artists, view);
  co_await write_albums(call, "album", hits.albums, view);
  co_await write_songs(call, "song", hits.songs);
  co_return core::Result<void>();
}

/// The deprecated first version. Its words match in any field, and totalHits counts up to the returned page.
Outcome search_songs(Call& call) {
  SearchWindows windows;
  KADENZA_CO_TRY(windows.songs, search_window(call, "count", "offset"));
  std::string query;
  for (const auto* name : {"any", "artist", "album", "title"})
    query.append(call.text(name).value_or("")).append(" ");
  query = SearchQuery::parse(query).words;
  KADENZA_CO_TRY(const auto hits, co_await find_hits(call, std::move(query), windows));
  call.out.object("searchResult")
      .set("offset", windows.songs.offset)
      .set("totalHits", windows.songs.offset + hits.songs.size());
  co_await write_songs(call, "match", hits.songs);
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> search_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/search", kList, search_songs},
          {"/rest/search2", kList, search<View::kFolders>},
          {"/rest/search3", kList, search<View::kTags>}};
}

}  // namespace kadenza::views::subsonic
