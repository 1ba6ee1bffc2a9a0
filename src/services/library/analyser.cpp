// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analyser.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <optional>
#include <set>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/error.hpp"
#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "core/song.hpp"
#include "core/spawn.hpp"
#include "services/catalogue/database.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::services::library {
namespace asio = boost::asio;
using core::Errc;

namespace {
using SteadyClock = asio::steady_timer::clock_type;
constexpr auto kPauseAfterFailure = std::chrono::seconds(30);
/// How long no song must have been arriving before one is analysed, and how long that is waited for.
constexpr auto kQuiet = std::chrono::milliseconds(500);
constexpr auto kPatience = std::chrono::seconds(10);
constexpr std::size_t kBatch = 16;
constexpr std::size_t kScanBatch = 256;
}  // namespace

struct Analyser::State {
  explicit State(Parts given)
      : parts(std::move(given)), strand(asio::make_strand(parts.io)), wakeup(strand), ended(strand) {
    ended.expires_at(asio::steady_timer::time_point::max());
  }

  core::Task<void> run();
  core::Task<void> stop();
  core::Task<bool> analyse(core::SongId id);
  core::Task<void> wait_until(SteadyClock::time_point when);
  core::Task<void> step_aside();
  core::Result<std::vector<core::SongId>> next_batch();
  core::Result<std::vector<core::SongId>> scan_for_damaged();

  Parts parts;
  std::atomic<SteadyClock::time_point> last_arrival{SteadyClock::time_point::min()};
  asio::strand<asio::any_io_executor> strand;
  // Used by run() only, directly or through next_batch().
  std::set<core::SongId>
      postponed;  // failed; retried after all others, so that one song cannot block the queue
  std::optional<core::SongId> scanned_to;
  bool scanning = true;
  bool skipped = false;  // the last file was unavailable, which says nothing about the next one
  // All below belongs to the strand.
  asio::steady_timer wakeup;
  asio::steady_timer ended;  // cancelled when run() has returned
  asio::cancellation_signal cancel;
  bool running = false;
  bool stopping = false;
  bool notified = false;
  bool idle = false;  // the queue was empty; otherwise news do not shorten a pause after a failure
};

/// True when the song has its facts (or is gone); false when it must be tried again later.
core::Task<bool> Analyser::State::analyse(core::SongId id) {
  std::string name = id.text();
  auto blob = co_await core::run_on(parts.blocking, [this, id, &name]() -> core::Result<blobs::DiskFile> {
    KADENZA_TRY(const auto record, parts.records.get(id));
    if (!record) return core::fail(Errc::kUnavailable, "the record no longer exists");
    name = fmt::format("{} ({} by {})", id.text(), record->song.tags.title, record->song.tags.artist);
    return parts.open_audio(record->song.audio);
  });
  skipped = !blob && blob.error().code == Errc::kUnavailable;
  if (skipped) co_return false;
  core::Result<core::DerivedFacts> facts;
  if (blob) {
    facts = co_await parts.media.analyse(blob->get(), core::Deadline::max());
  } else {
    facts = std::unexpected(blob.error());
  }
  // A decoder that this node lacks says nothing about the file.
  if (!facts && facts.error().detail.is(core::message_ids::kDecoderNotAvailable))
    facts.error().code = Errc::kUnavailable;
  if (!facts) {
    switch (facts.error().code) {
      case Errc::kUnsupportedMedia:
      case Errc::kDamagedMedia:
      case Errc::kNotFound:
        facts = core::DerivedFacts{.damaged = facts.error().detail};
        break;
      default:
        if (!stopping) core::log::warn("cannot analyse song {}: {}", name, facts.error().detail);
        co_return false;
    }
  }
  const auto stored = co_await core::run_on(parts.blocking, [this, id, &facts] {
    return parts.database.write([&](catalogue::Transaction& transaction) {
      return parts.records.put_facts(transaction, id, *facts);
    });
  });
  if (!stored && stored.error().code == Errc::kNotFound) co_return true;  // its file was deleted meanwhile
  if (!stored) core::log::warn("cannot store the analysis of song {}: {}", name, stored.error().detail);
  if (facts->damaged) core::log::warn("song {} is damaged: {}", name, *facts->damaged);
  co_return stored.has_value();
}

core::Task<void> Analyser::State::wait_until(SteadyClock::time_point when) {
  if (stopping) co_return;
  wakeup.expires_at(when);
  boost::system::error_code woken;
  co_await wakeup.async_wait(asio::redirect_error(asio::use_awaitable, woken));
}

/// Until no song is arriving, or it has been waited for long enough.
core::Task<void> Analyser::State::step_aside() {
  const auto latest = SteadyClock::now() + kPatience;
  while (!stopping) {
    const auto now = SteadyClock::now();
    if (now >= latest || now - kQuiet >= last_arrival.load()) co_return;
    co_await wait_until(std::min(last_arrival.load() + kQuiet, latest));
  }
}

/// The songs marked damaged among the next records. Blocking.
core::Result<std::vector<core::SongId>> Analyser::State::scan_for_damaged() {
  KADENZA_TRY(auto ids, parts.records.list(core::SongId{}, 0, scanned_to, kScanBatch));
  scanning = ids.size() == kScanBatch;
  if (scanning) scanned_to = ids.back();
  std::erase_if(ids, [this](core::SongId id) {
    const auto facts = parts.records.facts(id);
    if (!facts) return facts.error().code != Errc::kCorrupted;
    return !*facts || !(*facts)->damaged;
  });
  return ids;
}

/// New songs first, then those marked damaged, then those that failed. Blocking.
core::Result<std::vector<core::SongId>> Analyser::State::next_batch() {
  // Batches grow with the songs to pass over, as when a large folder is offline.
  KADENZA_TRY(auto ids, parts.records.unanalysed(kBatch + 2 * postponed.size()));
  std::erase_if(ids, [this](core::SongId id) { return postponed.contains(id); });
  if (!ids.empty()) return ids;
  if (scanning) return scan_for_damaged();
  return ids;
}

core::Task<void> Analyser::State::run() {
  // A cancelled step answers kCancelled; the coroutine itself goes on to its orderly end.
  co_await asio::this_coro::throw_if_cancelled(false);
  if (stopping) co_return;
  const auto sandbox = co_await parts.media.self_test();
  if (!sandbox && !stopping) {
    core::log::error("media sandbox self-test failed; uploads, thumbnails and analysis need it: {}",
                     sandbox.error().detail);
  }
  while (!stopping) {
    notified = false;
    auto find = [this] { return next_batch(); };
    const auto ids = co_await core::run_on(parts.blocking, find);
    if (!ids) {
      co_await wait_until(SteadyClock::now() + kPauseAfterFailure);
      continue;
    }
    for (const auto id : *ids) {
      co_await step_aside();
      if (stopping) break;
      const bool analysed = co_await analyse(id);
      if (analysed) continue;
      postponed.insert(id);
      if (!skipped) co_await wait_until(SteadyClock::now() + kPauseAfterFailure);
    }
    if (ids->empty() && !scanning && !postponed.empty()) {
      idle = true;
      if (!notified) co_await wait_until(SteadyClock::now() + kPauseAfterFailure);
      idle = false;
      if (!notified) postponed.clear();
      continue;
    }
    if (ids->empty() && !notified && !scanning && postponed.empty()) {
      idle = true;
      co_await wait_until(SteadyClock::time_point::max());
      idle = false;
    }
  }
}

Analyser::Analyser(Parts parts) : state_(std::make_shared<State>(std::move(parts))) {}
Analyser::~Analyser() = default;

void Analyser::start() {
  asio::dispatch(state_->strand, [state = state_] {
    if (state->running || state->stopping) return;
    state->running = true;
    auto ended = [state](const std::exception_ptr& error) {
      state->running = false;
      state->ended.cancel();
      if (error) std::rethrow_exception(error);
    };
    core::spawn(state->strand, state->run(), ended, state->cancel.slot());
  });
}

void Analyser::notify() {
  asio::post(state_->strand, [state = state_] {
    state->notified = true;
    if (state->idle) state->wakeup.cancel();
  });
}

void Analyser::note_arrival() noexcept {
  state_->last_arrival = SteadyClock::now();
}

core::Task<void> Analyser::State::stop() {
  stopping = true;
  wakeup.cancel();
  cancel.emit(asio::cancellation_type::terminal);
  while (running) {
    boost::system::error_code cancelled;
    co_await ended.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
  }
}

core::Task<void> Analyser::stop() {
  auto stopping = [state = state_] { return state->stop(); };
  co_await core::await_on(state_->strand, std::move(stopping));
}

}  // namespace kadenza::services::library
