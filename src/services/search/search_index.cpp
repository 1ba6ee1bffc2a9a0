// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/search_index.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "core/base32.hpp"
#include "core/check.hpp"
#include "services/catalogue/cursor.hpp"
#include "services/search/finder.hpp"
#include "services/search/index_store.hpp"
#include "services/search/seen_rows.hpp"

namespace kadenza::services::search {
namespace {

using catalogue::Catalogue;
using catalogue::Cursor;
using catalogue::Position;
using core::Errc;
using core::Result;
using core::SearchRequest;
using core::SearchResults;

/// Of the documents and terms. With another number, an index is begun anew.
constexpr int kVersion = 5;

/// What a search found in the index, before the rows are loaded. One song more than asked for tells whether
/// there are further ones.
struct Hits {
  QueryPlan plan;
  std::vector<Found> songs, albums, artists;
};

Result<void> check(const SearchRequest& request) {
  if (request.query.size() > core::kQueryBytesMax) {
    return core::fail(Errc::kInvalidArgument,
                      core::message("search_query_too_long", "the query is longer than {} bytes; shorten it",
                                    core::kQueryBytesMax));
  }
  if (std::max({request.songs, request.albums, request.artists}) > core::kPageLimitMax) {
    return core::fail(Errc::kInvalidArgument,
                      core::message("search_limit_exceeded",
                                    "at most {} results of each type can be requested", core::kPageLimitMax));
  }
  return {};
}

std::vector<Position> positions(const std::vector<Found>& found) {
  std::vector<Position> positions;
  positions.reserve(found.size());
  for (const auto& one : found) positions.push_back(one.position);
  return positions;
}

/// The row, scored; nothing when it does not match after all, as with words cut at their limit.
template <class T>
void append_match(const QueryPlan& plan, const Tier& tier, const SeenRow<T>& seen,
                  std::vector<core::Match<T>>& matches) {
  if (auto marks = match(plan.queries(tier), seen.words, tier))
    matches.push_back({seen.row.item, score(tier, seen.words.newest), std::move(*marks)});
}

const Tier& tier_at(const std::vector<Found>& found, Position position) {
  return *std::ranges::find(found, position, &Found::position)->tier;
}

/// A relaxed tier that reaches its work limit cannot exclude its rows from later pages; this does.
bool in_better_relaxed_tier(const QueryPlan& plan, const Tier& tier, const SearchedRow& row) {
  return std::ranges::any_of(kTiers, [&](const Tier& other) {
    return other.rank > tier.rank && other.relaxed() && match(plan.queries(other), row, other);
  });
}

template <class T>
void append_documents(RowKind kind, const std::vector<catalogue::Row<T>>& rows,
                      IndexStore::Documents& documents, Vocabulary::NewWords& words) {
  for (const auto& row : rows)
    documents.emplace_back(document_id(kind, row.position), document(kind, searched(row), words));
}

void append_ids(RowKind kind, const std::vector<Position>& positions, std::vector<Xapian::docid>& ids) {
  for (const auto position : positions) ids.push_back(document_id(kind, position));
}

/// Albums and artists grow newer after they were indexed, so their order is made here.
template <class T>
void sort_by_score(std::vector<core::Match<T>>& matches) {
  std::ranges::sort(matches, [](const auto& a, const auto& b) {
    return a.score != b.score ? a.score > b.score : a.item.id < b.item.id;
  });
}

/// Where the songs of a page begin.
struct Start {
  std::optional<Found> from;
  std::optional<core::SongId> after;  ///< the last song of the page before, which stands at `from`
};

std::string describe(const Query& query) {
  std::string name = "search";
  for (const auto& word : query.words) name += " " + word.text;
  return name;
}

Result<Start> find_start(const Catalogue& catalogue, const SearchRequest& request, const Query& query) {
  if (request.cursor.empty()) return Start{};
  KADENZA_TRY(const auto cursor, Cursor::parse(request.cursor, describe(query)));
  const auto* tier = tier_in(cursor.value);
  if (tier == nullptr)
    return core::fail(Errc::kInvalidArgument, "the cursor is invalid; start again without one");
  const core::SongId id{cursor.id};
  KADENZA_TRY(const auto position, catalogue.position_of(newest_in(cursor.value), id));
  return Start{Found{tier, position}, id};
}

}  // namespace

struct SearchIndex::State {
  State(const std::filesystem::path& directory, const Catalogue& rows, Options given)
      : catalogue(rows),
        options(given),
        store(directory, fmt::format("{} {}", kVersion, core::base32_encode(rows.database().identity())),
              given.readers) {}

  const Catalogue& catalogue;
  const Options options;
  IndexStore store;
  mutable SeenRows seen{catalogue};
  std::mutex update_mutex;  // makes updates take turns
  std::atomic<bool> complete{false};
  mutable std::atomic<bool> damaged{false};

  Result<void> open();
  Result<bool> fits(std::uint64_t songs) const;
  Result<Hits> find(const SearchRequest& request, const Start& start) const;
  Result<SearchResults> load(const SearchRequest& request, const Query& query, const Start& start,
                             const Hits& hits) const;
};

Result<void> SearchIndex::State::open() {
  KADENZA_TRY(bool usable, store.open());
  KADENZA_TRY(const auto totals, catalogue.totals());
  KADENZA_TRY(const auto last_change, catalogue.last_change());
  // An index that is ahead belongs to a later state of the catalogue than this one, such as before a restored
  // backup.
  if (usable && store.last() > last_change) usable = false;
  if (usable && store.last() == last_change)
    usable = store.documents() == totals.songs + totals.albums + totals.artists;
  if (!usable) KADENZA_TRY_VOID(store.reset());
  complete = store.last() == last_change;
  return {};
}

Result<Hits> SearchIndex::State::find(const SearchRequest& request, const Start& start) const {
  Hits hits;
  const auto done = store.read([&](PostingLists& lists, const VocabularySnapshot& words) {
    hits = {};
    for (unsigned pass = start.from ? start.from->tier->pass : 0; pass < kPasses; ++pass) {
      hits.plan = QueryPlan(request.query, pass, words);
      Finder finder(lists, hits.plan, words);
      // The song that the cursor names may come once more, and one further tells whether there is a next
      // page.
      hits.songs = finder.find(RowKind::kSong, request.songs + 2, start.from);
      if (start.after) break;
      if (hits.songs.empty()) continue;  // the words of albums and artists are words of their songs
      hits.albums = finder.find(RowKind::kAlbum, request.albums);
      hits.artists = finder.find(RowKind::kArtist, request.artists);
      break;
    }
    if (request.songs == 0) hits.songs.clear();
  });
  if (done) return hits;
  if (done.error().code != Errc::kCorrupted) return std::unexpected(done.error());
  damaged = true;
  return core::fail(Errc::kUnavailable,
                    "the search index is corrupt and will be rebuilt: " + done.error().detail);
}

Result<SearchResults> SearchIndex::State::load(const SearchRequest& request, const Query& query,
                                               const Start& start, const Hits& hits) const {
  KADENZA_TRY(const auto rows,
              seen.at(positions(hits.songs), positions(hits.albums), positions(hits.artists)));
  SearchResults results;
  results.partial = !complete;
  Cursor last;
  std::size_t at = 0, taken = 0;
  for (const auto& song : rows.songs) {
    const auto& row = song->row;
    while (hits.songs[at].position != row.position) ++at;
    if (start.after && row.item.id == *start.after) continue;
    if (taken++ == request.songs) {
      results.next = last.text(describe(query));
      break;
    }
    const auto& tier = *hits.songs[at].tier;
    last = {.value = score(tier, row.newest), .id = row.item.id.bytes};
    if (start.after && in_better_relaxed_tier(hits.plan, tier, song->words)) continue;
    append_match(hits.plan, tier, *song, results.songs);
  }
  for (const auto& album : rows.albums)
    append_match(hits.plan, tier_at(hits.albums, album->row.position), *album, results.albums);
  for (const auto& artist : rows.artists)
    append_match(hits.plan, tier_at(hits.artists, artist->row.position), *artist, results.artists);
  sort_by_score(results.albums);
  sort_by_score(results.artists);
  return results;
}

SearchIndex::SearchIndex(std::unique_ptr<State> state) : state_(std::move(state)) {}

SearchIndex::~SearchIndex() = default;

Result<std::unique_ptr<SearchIndex>> SearchIndex::open(const std::filesystem::path& directory,
                                                       const Catalogue& catalogue, Options options) {
  KADENZA_CHECK(options.readers > 0 && options.batch_songs > 0);
  auto state = std::make_unique<State>(directory, catalogue, options);
  KADENZA_TRY_VOID(state->open());
  return std::unique_ptr<SearchIndex>(new SearchIndex(std::move(state)));
}

Result<bool> SearchIndex::update() {
  const std::lock_guard lock(state_->update_mutex);
  return update_locked();
}

bool SearchIndex::complete() const noexcept {
  return state_->complete;
}

Result<void> SearchIndex::flush() {
  KADENZA_TRY(const auto last, state_->catalogue.last_change());
  const std::lock_guard lock(state_->update_mutex);
  while (state_->damaged || state_->store.last() < last) {
    KADENZA_TRY_VOID(update_locked());
  }
  return {};
}

Result<bool> SearchIndex::update_locked() {
  if (state_->damaged) {
    KADENZA_TRY_VOID(state_->store.reset());
    state_->complete = false;
    state_->damaged = false;
  }
  KADENZA_TRY(const auto changes,
              state_->catalogue.changes(state_->store.last(), state_->options.batch_songs));
  if (changes.last == state_->store.last()) {
    state_->complete = true;
    return false;
  }
  std::vector<Xapian::docid> removed;
  append_ids(RowKind::kSong, changes.removed.songs, removed);
  append_ids(RowKind::kAlbum, changes.removed.albums, removed);
  append_ids(RowKind::kArtist, changes.removed.artists, removed);
  IndexStore::Documents documents;
  Vocabulary::NewWords words;
  append_documents(RowKind::kSong, changes.songs, documents, words);
  append_documents(RowKind::kAlbum, changes.albums, documents, words);
  append_documents(RowKind::kArtist, changes.artists, documents, words);
  const auto written = state_->store.write(removed, documents, changes.last, words);
  if (written) {
    state_->complete = changes.songs.size() < state_->options.batch_songs;
    return true;
  }
  state_->damaged = written.error().code == Errc::kCorrupted;
  return std::unexpected(written.error());
}

Result<SearchResults> SearchIndex::search(const SearchRequest& request) const {
  KADENZA_TRY_VOID(check(request));
  const auto query = parse_query(request.query);
  if (query.words.empty()) return SearchResults{};
  KADENZA_TRY(const auto start, find_start(state_->catalogue, request, query));
  KADENZA_TRY(const auto hits, state_->find(request, start));
  return state_->load(request, query, start, hits);
}

}  // namespace kadenza::services::search
