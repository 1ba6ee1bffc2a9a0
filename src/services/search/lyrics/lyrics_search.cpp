// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/lyrics/lyrics_search.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "services/search/lyrics/passage.hpp"
#include "services/search/paging.hpp"

namespace kadenza::services::search {
namespace {

constexpr core::Duration kLyricsPollInterval = std::chrono::seconds(1);
constexpr core::Duration kLyricsCommitInterval = std::chrono::seconds(60);
constexpr core::Duration kLyricsReadTimeout = std::chrono::seconds(10);
/// Paces the requests while the replicas of many texts are offline.
constexpr core::Duration kPauseAfterFailedRead = std::chrono::milliseconds(100);
constexpr core::Duration kPauseAfterIndexError = std::chrono::seconds(30);
constexpr core::Duration kLyricsRetryMin = std::chrono::seconds(2);
constexpr core::Duration kLyricsRetryMax = std::chrono::minutes(10);

core::Task<void> pause_for(core::Duration time) {
  const auto executor = co_await boost::asio::this_coro::executor;
  boost::asio::steady_timer timer(executor, time);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

}  // namespace

LyricsSearch::LyricsSearch(Parts parts)
    : parts_(std::move(parts)),
      strand_(boost::asio::make_strand(parts_.blocking)),
      index_(parts_.directory, parts_.catalogue) {}

core::Task<core::Result<core::SearchResults>> LyricsSearch::search(core::SearchRequest request,
                                                                   core::Deadline deadline) {
  KADENZA_CO_TRY(const auto page, page_query(request));
  KADENZA_CO_TRY(const auto hits, co_await find(page.first, deadline));
  KADENZA_CO_TRY(auto loaded, co_await load(page.first, hits));
  loaded.results.partial = hits.searched != page.first.shards;
  co_return std::move(loaded.results);
}

core::Task<core::Result<ShardHits>> LyricsSearch::find(ShardQuery query, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_limits(query));
  co_return co_await core::run_on(strand_, [this, &query, deadline]() -> core::Result<ShardHits> {
    if (parts_.clock.now() > deadline) return ShardHits{};
    KADENZA_TRY_VOID(index_.follow(parts_.assigned()));  // lyrics that were just replaced must not match
    return index_.find(query);
  });
}

core::Task<core::Result<LoadedHits>> LyricsSearch::load(ShardQuery query, ShardHits hits) {
  // A node sends loose matches if it has no better ones, but another node may have.
  if (std::ranges::any_of(hits.songs, LyricsIndex::is_verbatim))
    std::erase_if(hits.songs, std::not_fn(LyricsIndex::is_verbatim));
  co_return co_await core::run_on(parts_.blocking, [this, &query, &hits]() -> core::Result<LoadedHits> {
    const auto sought = sought_words(query.text);
    LoadedHits loaded;
    for (auto& hit : hits.songs) {
      const core::SongId id{hit.id.bytes};
      auto row = parts_.catalogue.row(id);
      if (!row) loaded.unknown_songs.push_back(id);
      if (!row || row->hidden() || !row->lyrics) continue;
      auto marks = line_highlights(hit.line, sought);
      loaded.results.songs.push_back({std::move(*row), hit.score, std::move(marks), std::move(hit.line)});
    }
    return loaded;
  });
}

core::Task<core::Result<bool>> LyricsSearch::step(const LyricsReader& read) {
  bool more = false;
  auto next = [this, &more]() -> core::Result<std::optional<LyricsIndex::Waiting>> {
    KADENZA_TRY(more, index_.follow(parts_.assigned()));
    return index_.next_waiting();
  };
  KADENZA_CO_TRY(const auto waiting, co_await core::run_on(strand_, std::move(next)));
  if (!waiting) co_return more;
  const auto text = co_await read(waiting->song, waiting->lyrics, parts_.clock.now() + kLyricsReadTimeout);
  KADENZA_CO_TRY_VOID(
      co_await core::run_on(strand_, [this, &waiting, &text] { return index_.store(*waiting, text); }));
  if (!text) co_await pause_for(kPauseAfterFailedRead);
  co_return true;
}

core::Task<void> LyricsSearch::keep(LyricsReader read) {
  auto committed = parts_.clock.now();
  auto retry_at = committed;
  auto retry_interval = kLyricsRetryMin;
  // Runs when no text is waiting to be tried.
  const auto tidy = [&]() -> core::Result<void> {
    const auto now = parts_.clock.now();
    if (now >= retry_at) {
      retry_interval = index_.retry() ? std::min(2 * retry_interval, kLyricsRetryMax) : kLyricsRetryMin;
      retry_at = now + retry_interval;
    }
    if (now - committed < kLyricsCommitInterval) return {};
    committed = now;
    return index_.commit();
  };
  while (true) {
    const auto more = co_await step(read);
    if (more && *more) continue;
    auto done = more ? core::Result<void>() : std::unexpected(more.error());
    if (done) done = co_await core::run_on(strand_, tidy);
    if (!done) core::log::warn("cannot update the index of lyrics: {}", done.error().detail);
    co_await pause_for(done ? kLyricsPollInterval : kPauseAfterIndexError);
  }
}

}  // namespace kadenza::services::search
