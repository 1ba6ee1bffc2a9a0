// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_annotations.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace kadenza::sim {
namespace {

using core::Task;

/// Few, so that changes of one star meet.
constexpr std::size_t kMarkedSongs = 2;
/// Before the time of any wrong clock, so that no node takes a play for one of the future.
constexpr core::WallTime kFirstPlay{std::chrono::sys_days{std::chrono::year{2029} / 6 / 30}};

std::string mark_key(const Person& person, std::string_view mark, std::size_t song) {
  return fmt::format("{}: {} of song {}", person.label, mark, song);
}

std::string play_key(const Person& person, core::WallTime time) {
  return fmt::format("{}: play {}", person.label, (time - kFirstPlay) / std::chrono::hours(1));
}

std::string rating_text(std::uint8_t rating) {
  return rating == 0 ? "" : std::to_string(rating);
}

}  // namespace

Task<void> LibraryAnnotations::prepare(Visit& visit, const Person& person) {
  const core::Mark both{.starred = true, .rating = 3};
  for (std::size_t song = 0; song < kMarkedSongs; ++song) co_await mark(visit, person, song, both);
  co_await play(visit, person);
  co_await bookmark(visit, person, true);
  co_await save_queue(visit, person);
}

Task<void> LibraryAnnotations::request(Visit& visit, const Person& person) {
  const auto choice = random_.below(100);
  if (choice < 45) {
    core::Mark change;
    if (choice < 30) change.starred = random_.chance(0.5);
    if (choice >= 30)
      change.rating = static_cast<std::uint8_t>(random_.chance(0.3) ? 0 : random_.between(1, 5));
    co_await mark(visit, person, random_.below(kMarkedSongs), change);
  } else if (choice < 57) {
    co_await play(visit, person);
  } else if (choice < 67) {
    co_await bookmark(visit, person, random_.chance(0.5));
  } else if (choice < 73) {
    co_await save_queue(visit, person);
  } else if (choice < 93) {
    co_await read_annotations(visit, person);
  } else {
    co_await read_positions(visit, person);
  }
}

Task<void> LibraryAnnotations::survey(Visit& visit, const Person& person) {
  const auto cached =
      co_await visit.process().listeners().annotations(visit.request_of(person.principal), visit.deadline());
  look_at(visit, person, *cached);
  if (visit.problem()) co_return;  // the next read would refresh a cache that is wrong
  co_await read_annotations(visit, person);
  co_await read_positions(visit, person);
}

Task<void> LibraryAnnotations::mark(Visit& visit, const Person& person, std::size_t song, core::Mark change) {
  change.item = core::ItemRef::of(songs_.at(song));
  Visit::Writes writes;
  if (change.starred) writes.push_back(visit.begin(mark_key(person, "star", song), flag(*change.starred)));
  if (change.rating)
    writes.push_back(visit.begin(mark_key(person, "rating", song), rating_text(*change.rating)));
  std::vector marks(1, change);
  const auto marked = co_await visit.process().listeners().mark(visit.request_of(person.principal),
                                                                std::move(marks), visit.deadline());
  visit.must_not_refuse("stars and ratings", marked);
  visit.end("stars and ratings", writes, marked);
}

Task<void> LibraryAnnotations::play(Visit& visit, const Person& person) {
  const core::WallTime time = kFirstPlay + std::chrono::hours(++serial_);
  plays_[person.label].insert(time);
  std::vector plays(1, core::Play{songs_[random_.below(songs_.size())], time});
  const auto write = visit.begin(play_key(person, time), flag(true));
  const auto added = co_await visit.process().listeners().add_plays(visit.request_of(person.principal),
                                                                    std::move(plays), visit.deadline());
  visit.must_not_refuse("plays recorded", added);
  visit.end("plays recorded", write, added);
}

Task<void> LibraryAnnotations::bookmark(Visit& visit, const Person& person, bool keep) {
  auto& listeners = visit.process().listeners();
  const auto comment = keep ? fmt::format("comment {}", ++serial_) : std::string();
  const auto write = visit.begin(person.label + ": bookmark", comment);
  core::Result<void> saved;
  if (keep) {
    std::vector bookmarks(1, core::Bookmark{.song = songs_.front(), .comment = comment});
    saved = co_await listeners.save_bookmarks(visit.request_of(person.principal), std::move(bookmarks),
                                              visit.deadline());
  } else {
    saved = co_await listeners.remove_bookmark(visit.request_of(person.principal), songs_.front(),
                                               visit.deadline());
  }
  visit.must_not_refuse("bookmarks", saved);
  visit.end("bookmarks", write, saved);
}

Task<void> LibraryAnnotations::save_queue(Visit& visit, const Person& person) {
  core::PlayQueue queue{.songs = songs_, .client = fmt::format("client {}", ++serial_)};
  const auto write = visit.begin(person.label + ": queue", queue.client);
  const auto saved = co_await visit.process().listeners().save_queue(visit.request_of(person.principal),
                                                                     std::move(queue), visit.deadline());
  visit.must_not_refuse("queues saved", saved);
  visit.end("queues saved", write, saved);
}

void LibraryAnnotations::look_at(Visit& visit, const Person& person, const core::Annotations& annotations) {
  for (std::size_t song = 0; song < kMarkedSongs; ++song) {
    const auto annotation = annotations.of(core::ItemRef::of(songs_.at(song)));
    saw_personal(visit, person, mark_key(person, "star", song), flag(annotation.starred.has_value()));
    saw_personal(visit, person, mark_key(person, "rating", song), rating_text(annotation.rating));
  }
  auto missing = plays_[person.label];
  for (const auto& one : annotations.history(0, SIZE_MAX)) {
    missing.erase(one.time);
    saw_personal(visit, person, play_key(person, one.time), flag(true));
  }
  for (const auto time : missing) saw_personal(visit, person, play_key(person, time), flag(false));
}

Task<void> LibraryAnnotations::read_annotations(Visit& visit, const Person& person) {
  const bool complete = visit.is_survey() || random_.chance(0.5);
  const auto read = co_await visit.process().listeners().current_annotations(
      visit.request_of(person.principal), complete, visit.deadline());
  if (visit.answered("the stars of " + person.label, read, !has_data(visit, person)) && read)
    look_at(visit, person, **read);
}

Task<void> LibraryAnnotations::read_positions(Visit& visit, const Person& person) {
  auto& listeners = visit.process().listeners();
  const auto bookmarks = co_await listeners.bookmarks(visit.request_of(person.principal), visit.deadline());
  if (visit.answered("the bookmarks of " + person.label, bookmarks, !has_data(visit, person)) && bookmarks)
    saw_personal(visit, person, person.label + ": bookmark",
                 bookmarks->empty() ? "" : bookmarks->front().comment);
  const auto queue = co_await listeners.queue(visit.request_of(person.principal), visit.deadline());
  if (visit.answered("the queue of " + person.label, queue, !has_data(visit, person)) && queue)
    saw_personal(visit, person, person.label + ": queue", queue->client);
}

}  // namespace kadenza::sim
