// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/matcher.hpp"

#include <algorithm>
#include <map>
#include <unordered_set>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/identity.hpp"
#include "core/percent_encoding.hpp"
#include "rules/importing/song_clues.hpp"
#include "rules/ingest/encoding.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::uint32_t kSearchedSongs = 50;
constexpr std::size_t kEntriesPerStep = 500;
constexpr std::chrono::seconds kOtherRecording{10};

/// Short reads of the library do not suspend, and other connections share this thread.
core::Task<void> yield() {
  const auto executor = co_await boost::asio::this_coro::executor;
  co_await boost::asio::post(executor, boost::asio::use_awaitable);
}

SongClues clues_of(M3uEntry entry) {
  auto location = core::percent_decoded(entry.location);
  if (ingest::is_utf8(location)) entry.location = std::move(location);
  return SongClues(entry);
}

/// Among `candidates`, of which the first wins if several are copies of one recording.
Found find_among(const std::vector<core::Song>& candidates, const SongClues& clues) {
  LibraryIndex index;
  std::vector<Guess> guesses;
  for (const core::Song& song : candidates) {
    auto guess = clues.read_as(song);
    if (!guess) continue;
    index.add(song);
    guesses.push_back(std::move(*guess));
  }
  index.seal();
  return index.find(guesses);
}

/// The id that the entry's current names give, which differs from its own id if its tags were edited.
core::Digest id_by_name(const Entry& entry) {
  if (entry.kind == core::ItemKind::kAlbum) return {core::album_id(entry.artist, entry.title).bytes};
  if (entry.kind == core::ItemKind::kArtist) return {core::artist_id(entry.artist).bytes};
  return {core::song_id(entry.title, entry.artist, entry.album).bytes};
}

/// Two files of one collection are two songs: the one that the library lacks must not take the other's place.
void drop_taken_releases(const History& history, std::vector<Found>& found) {
  std::unordered_set<core::Digest> taken;
  for (const Found& one : found) {
    if (one.id && !one.other_release) taken.insert(*one.id);
  }
  for (std::size_t i = 0; i < found.size(); ++i) {
    const Entry& entry = history.entries()[i];
    if (entry.is_file() && found[i].other_release && taken.contains(*found[i].id)) found[i].id.reset();
  }
}

/// Spotify's short history has no albums, but its liked songs and playlists have them.
class AlbumHints {
 public:
  explicit AlbumHints(const History& history) {
    for (const Entry& entry : history.entries()) {
      if (entry.streamed_ms == 0 || entry.album.empty()) continue;
      const auto [known, is_new] = albums_.try_emplace({entry.artist, entry.title}, entry.album);
      if (!is_new && known->second != entry.album) known->second = {};
    }
  }

  /// With the album that all other entries of its artist and title name, if it has none.
  Track completed(Track track) const {
    if (const auto known = albums_.find({track.artist, track.title});
        known != albums_.end() && track.album.empty())
      track.album = known->second;
    return track;
  }

 private:
  std::map<std::pair<std::string_view, std::string_view>, std::string_view> albums_;
};

}  // namespace

core::Task<core::Result<std::vector<std::optional<Matcher::Item>>>> Matcher::look_up(
    std::span<const core::ItemRef> items) {
  co_await yield();
  core::LookupRequest request;
  for (const core::ItemRef& item : items) {
    if (item.kind == core::ItemKind::kSong) request.songs.push_back({item.id.bytes});
    if (item.kind == core::ItemKind::kAlbum) request.albums.push_back({item.id.bytes});
    if (item.kind == core::ItemKind::kArtist) request.artists.push_back({item.id.bytes});
  }
  KADENZA_CO_TRY(const auto known, co_await library().lookup(std::move(request), deadline()));
  std::vector<std::optional<Item>> found;
  std::map<core::ItemKind, std::size_t> taken;
  for (const core::ItemRef& item : items) {
    const auto at = taken[item.kind]++;
    auto& one = found.emplace_back();
    if (item.kind == core::ItemKind::kSong && known.songs[at]) {
      const core::Song& song = *known.songs[at];
      const auto album = song.tags.album.empty() ? std::string() : " (" + song.tags.qualified_album() + ")";
      one = Item{{song.id.bytes},
                 song.tags.artist + " - " + song.tags.qualified_title() + album,
                 song.properties.duration};
    } else if (item.kind == core::ItemKind::kAlbum && known.albums[at]) {
      const core::Album& album = *known.albums[at];
      one = Item{{album.id.bytes}, album.artist + " - " + album.title};
    } else if (item.kind == core::ItemKind::kArtist && known.artists[at]) {
      one = Item{{known.artists[at]->id.bytes}, known.artists[at]->name};
    }
  }
  co_return found;
}

core::Task<core::Result<std::vector<std::string>>> Matcher::labels(std::vector<core::ItemRef> items) {
  std::vector<std::string> texts;
  for (std::size_t first = 0; first < items.size(); first += kEntriesPerStep) {
    const auto some = std::span(items).subspan(first, std::min(kEntriesPerStep, items.size() - first));
    KADENZA_CO_TRY(const auto found, co_await look_up(some));
    for (const auto& item : found) texts.push_back(item ? item->label : std::string());
  }
  co_return texts;
}

core::Task<core::Result<void>> Matcher::find_ids(const History& history, bool by_name,
                                                 std::vector<Found>& found) {
  for (std::size_t next = 0; next < found.size();) {
    std::vector<std::size_t> indexes;
    std::vector<core::ItemRef> items;
    for (; next < found.size() && items.size() < kEntriesPerStep; ++next) {
      const Entry& entry = history.entries()[next];
      if (!entry.id || found[next].id) continue;
      indexes.push_back(next);
      items.push_back({entry.kind, by_name ? id_by_name(entry) : *entry.id});
    }
    KADENZA_CO_TRY(const auto known, co_await look_up(items));
    for (std::size_t i = 0; i < indexes.size(); ++i) {
      if (!known[i]) continue;
      // An id that a client remembers for a path may be from another library, and an album may repeat a
      // title.
      const Entry& entry = history.entries()[indexes[i]];
      if ((by_name || !entry.path.empty()) && entry.duration.count() > 0 &&
          std::chrono::abs(entry.duration - known[i]->duration) > kOtherRecording)
        continue;
      found[indexes[i]] = {.id = known[i]->id};
    }
  }
  co_return core::Result<void>();
}

core::Task<core::Result<void>> Matcher::index_songs(LibraryIndex& index, bool with_paths) {
  core::SongListRequest request;
  request.order = core::SongListRequest::Order::kStable;
  request.page.limit = core::kPageLimitMax;
  do {
    co_await yield();
    KADENZA_CO_TRY(auto page, co_await library().songs(request, deadline()));
    for (const core::Song& song : page.items) index.add(song);
    request.page.cursor = std::move(page.next);
  } while (!request.page.cursor.empty());
  index.seal();
  if (!with_paths || !sources_.song_files) co_return core::Result<void>();
  const auto files = co_await sources_.song_files();
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (i % kEntriesPerStep == 0) co_await yield();
    index.add_path(files[i].first, files[i].second);
  }
  co_return core::Result<void>();
}

core::Task<core::Result<void>> Matcher::index_albums_and_artists(LibraryIndex& index) {
  core::AlbumListRequest request;
  request.order = core::AlbumListRequest::Order::kTitle;
  request.page.limit = core::kPageLimitMax;
  do {
    co_await yield();
    KADENZA_CO_TRY(auto page, co_await library().albums(request, deadline()));
    for (const core::Album& album : page.items) index.add(album);
    request.page.cursor = std::move(page.next);
  } while (!request.page.cursor.empty());
  do {
    co_await yield();
    KADENZA_CO_TRY(auto page, co_await library().artists(request.page, deadline()));
    for (const core::Artist& artist : page.items) index.add(artist);
    request.page.cursor = std::move(page.next);
  } while (!request.page.cursor.empty());
  co_return core::Result<void>();
}

core::Task<core::Result<std::vector<Found>>> Matcher::find_all(const History& history) {
  const auto& entries = history.entries();
  std::vector<Found> found(entries.size());
  KADENZA_CO_TRY_VOID(co_await find_ids(history, false, found));
  if (history.source == Source::kKadenza) KADENZA_CO_TRY_VOID(co_await find_ids(history, true, found));

  bool songs = false, paths = false, others = false;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (found[i].id) continue;
    (entries[i].kind == core::ItemKind::kSong ? songs : others) = true;
    paths = paths || !entries[i].path.empty();
  }
  LibraryIndex index;
  if (songs) KADENZA_CO_TRY_VOID(co_await index_songs(index, paths));
  if (others) KADENZA_CO_TRY_VOID(co_await index_albums_and_artists(index));
  index.seal();
  const AlbumHints hints(history);
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (i % kEntriesPerStep == 0) co_await yield();
    if (!found[i].id) found[i] = index.find(hints.completed(entries[i]), entries[i].kind);
  }
  drop_taken_releases(history, found);
  co_return found;
}

core::Task<core::Result<std::optional<core::SongId>>> Matcher::find(ingest::M3uEntry entry) {
  co_await yield();
  const auto clues = clues_of(entry);
  core::LookupRequest lookup;
  lookup.songs = clues.exact_ids();
  if (entry.id) lookup.songs.insert(lookup.songs.begin(), *entry.id);
  KADENZA_CO_TRY(const auto exact, co_await library().lookup(std::move(lookup), deadline()));
  std::vector<core::Song> candidates;
  for (const auto& song : exact.songs) {
    if (song && song->id == entry.id) co_return song->id;
    if (song && std::ranges::count(candidates, song->id, &core::Song::id) == 0) candidates.push_back(*song);
  }
  // A repeated title has the plain id on only one of its tracks.
  if (const auto match = find_among(candidates, clues); match.id && !match.other_release)
    co_return core::SongId{match.id->bytes};

  core::SearchRequest search;
  search.songs = kSearchedSongs;
  search.albums = 0;
  search.artists = 0;
  const auto queries = clues.queries();
  for (const auto& query : queries) {
    search.query = query;
    auto found = co_await library().search(search, deadline());
    if (!found && found.error().code == core::Errc::kInvalidArgument) continue;
    if (!found) co_return std::unexpected(std::move(found).error());
    for (auto& match : found->songs) {
      if (!std::ranges::contains(candidates, match.item.id, &core::Song::id))
        candidates.push_back(std::move(match.item));
    }
    if (const auto id = find_among(candidates, clues).id) co_return core::SongId{id->bytes};
  }
  co_return std::optional<core::SongId>();
}

}  // namespace kadenza::rules::importing
