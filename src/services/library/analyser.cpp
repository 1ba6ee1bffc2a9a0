// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/analyser.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <optional>
#include <set>
#include <utility>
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
#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/error.hpp"
#include "core/log.hpp"
#include "core/lru_cache.hpp"
#include "core/message_ids.hpp"
#include "core/semaphore.hpp"
#include "core/song.hpp"
#include "core/spawn.hpp"
#include "services/blobs/reference_store.hpp"
#include "services/catalogue/database.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/library/analysis/analysis_cache.hpp"
#include "services/library/analysis/analysis_peers.hpp"
#include "services/library/analysis/recording_key.hpp"
#include "services/library/analysis/seek_table_store.hpp"
#include "services/library/analysis/sound_store.hpp"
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
constexpr core::Duration kTurnTimeout = std::chrono::days(1);
constexpr std::size_t kBatch = 16;
constexpr std::size_t kScanBatch = 256;
/// A file that fails every time must not keep its disk awake.
constexpr core::Backoff kAnalysisRetry{kPauseAfterFailure, std::chrono::days(1)};
/// Hashing the packets decodes this much of a file, so a shorter one would gain nothing from the cache.
constexpr auto kCachedDurationMin = std::chrono::seconds(10);
constexpr std::uint64_t kCachedAnalysesMin = 1000;
constexpr std::size_t kWaitingAnalysesMax = 64;
/// About 200 bytes each.
constexpr std::size_t kScannedFilesMax = 20'000;

bool is_conclusive(const core::Analysis& analysis) {
  return !analysis.sound.empty() || !analysis.damaged;
}

std::string name_in_log(const core::Song& song) {
  return fmt::format("{} ({} by {})", song.id.text(), song.tags.title, song.tags.artist);
}
}  // namespace

struct Analyser::State {
  explicit State(Parts given)
      : parts(std::move(given)), strand(asio::make_strand(parts.io)), wakeup(strand), ended(strand) {
    ended.expires_at(asio::steady_timer::time_point::max());
  }

  core::Task<void> run();
  core::Task<void> stop();
  core::Task<bool> analyse(core::SongId id);
  core::Task<bool> add_sound(const core::Song& song);
  // These also run for serve(), on any thread.
  struct Stored {
    core::Song song;
    std::optional<core::DerivedFacts> facts;  ///< unless they say that it is damaged
  };
  enum class Outcome : std::uint8_t { kDone, kFileUnavailable, kFailed };
  core::Task<core::Result<Stored>> load(core::SongId id);
  core::Task<Outcome> compute(core::SongId id);
  core::Task<std::optional<core::SoundVector>> stored_sound(core::SoundKey key);
  core::Task<Outcome> store_sound(const core::Song& song, core::SoundVector vector);
  core::Task<Outcome> compute_sound(const core::Song& song);
  core::Task<core::Result<core::DerivedFacts>> find_or_decode(const core::Song& song,
                                                              const blobs::DiskFile& file);
  core::Task<std::optional<core::Digest>> recording_of(const core::Song& song, const blobs::DiskFile& file,
                                                       blobs::FileVersion version);
  core::Task<std::optional<core::DerivedFacts>> cached(std::optional<core::Digest> recording);
  core::Task<Outcome> store(const core::Song& song, const core::DerivedFacts& facts);
  core::Task<void> wait_until(SteadyClock::time_point when);
  void wake();
  core::Task<void> step_aside();
  core::Result<std::vector<core::SongId>> next_batch();
  core::Result<void> scan_for_backlog();

  Parts parts;
  AnalysisCache cache{parts.cache};
  SoundStore sounds{parts.cache.parent_path()};
  /// The recording keys that scans have found, by the hash of the file.
  core::LruCache<core::Digest, std::pair<blobs::FileVersion, core::Digest>> scanned{kScannedFilesMax};
  std::atomic<AnalysisPeers*> peers = nullptr;
  SeekTableStore seek_tables{parts, peers, [this](core::SongId id) {
                               asio::post(strand, [this, id] {
                                 unindexed.insert(id);
                                 wake();
                               });
                             }};
  core::Semaphore computing{1, kWaitingAnalysesMax};
  std::atomic<bool> stopping = false;
  std::atomic<SteadyClock::time_point> last_arrival{SteadyClock::time_point::min()};
  asio::strand<asio::any_io_executor> strand;
  // Used by run() only, directly or through next_batch().
  std::set<core::SongId>
      postponed;  // failed; retried after all others, so that one song cannot block the queue
  std::vector<core::SongId> backlog;  // marked damaged, or without a sound vector
  std::vector<core::SongId> postponed_sounds;
  std::optional<core::SongId> scanned_to;
  bool scanning = true;
  bool from_backlog = false;  // the current batch
  bool skipped = false;       // the last file was unavailable, which says nothing about the next one
  bool failed = false;        // a postponed file was read in vain
  core::Duration retry{};
  // All below belongs to the strand.
  asio::steady_timer wakeup;
  asio::steady_timer ended;  // cancelled when run() has returned
  asio::cancellation_signal cancel;
  std::set<core::SongId> unindexed;  // too long to get a seek table while a listener waits
  bool running = false;
  bool notified = false;
  bool idle = false;  // the queue was empty; otherwise news do not shorten a pause after a failure
};

core::Task<core::Result<Analyser::State::Stored>> Analyser::State::load(core::SongId id) {
  co_return co_await core::run_on(parts.blocking, [this, id]() -> core::Result<Stored> {
    KADENZA_TRY(auto record, parts.records.get(id));
    if (!record || record->song.attachment) return core::fail(Errc::kNotFound);
    auto facts = parts.records.facts(id).value_or(std::nullopt);
    if (facts && facts->damaged) facts.reset();
    return Stored{std::move(record->song), std::move(facts)};
  });
}

/// True when the song has its facts; false when it must be tried again later.
core::Task<bool> Analyser::State::analyse(core::SongId id) {
  const auto stored = co_await load(id);
  skipped = !stored;
  if (skipped) co_return false;
  if (stored->facts && from_backlog) co_return co_await add_sound(stored->song);
  auto facts = stored->facts;
  // Outside `computing`, because the other node may be waiting for this one too.
  if (auto* others = peers.load(); others != nullptr && !facts && !stopping) {
    // In a coroutine of its own, which unlike run() ends with an exception when it is cancelled.
    facts = co_await core::await_on(strand, [&] { return others->delegate(stored->song); });
  }
  auto finishing = facts ? store(stored->song, *facts) : compute(id);
  const auto outcome = co_await std::move(finishing);
  skipped = outcome == Outcome::kFileUnavailable;
  failed = failed || outcome == Outcome::kFailed;
  if (outcome != Outcome::kDone) co_return false;
  if (stored->song.properties.duration > kCachedDurationMin && !stopping)
    (void)co_await seek_tables.own(id, std::nullopt, core::Deadline::max());
  co_return co_await add_sound(stored->song);
}

core::Task<bool> Analyser::State::add_sound(const core::Song& song) {
  auto vector = co_await stored_sound(core::sound_key(song));
  if (vector) co_return true;
  if (auto* others = peers.load(); others != nullptr && !stopping) {
    vector = co_await core::await_on(strand, [&] { return others->sound(song); });
  }
  auto finishing = vector ? store_sound(song, *vector) : compute_sound(song);
  const auto outcome = co_await std::move(finishing);
  if (outcome == Outcome::kDone) co_return true;
  skipped = outcome == Outcome::kFileUnavailable;
  failed = true;
  postponed_sounds.push_back(song.id);
  co_return false;
}

core::Task<std::optional<core::SoundVector>> Analyser::State::stored_sound(core::SoundKey key) {
  co_return co_await core::run_on(parts.blocking, [&] { return sounds.find(key); });
}

core::Task<Analyser::State::Outcome> Analyser::State::store_sound(const core::Song& song,
                                                                  core::SoundVector vector) {
  co_return co_await core::run_on(parts.blocking, [&] {
    return sounds.put({core::sound_key(song), vector}) ? Outcome::kDone : Outcome::kFailed;
  });
}

core::Task<Analyser::State::Outcome> Analyser::State::compute_sound(const core::Song& song) {
  if (stopping) co_return Outcome::kFailed;
  const auto turn = co_await computing.acquire(kTurnTimeout);
  if (!turn) co_return Outcome::kFailed;
  const auto known = co_await stored_sound(core::sound_key(song));
  if (known) co_return Outcome::kDone;
  const auto file = co_await core::run_on(parts.blocking, [&] { return parts.open_audio(song.audio); });
  if (stopping || !file) co_return Outcome::kFileUnavailable;
  core::log::debug("decoding song {} for its sound", name_in_log(song));
  const auto analysis = co_await parts.media.analyse(file->get(), core::Deadline::max());
  if (analysis && is_conclusive(*analysis)) co_return co_await store_sound(song, analysis->sound);
  // Another node's copy may be whole, so nothing is stored. The next start tries again.
  const auto code = analysis ? Errc::kDamagedMedia : analysis.error().code;
  co_return code == Errc::kDamagedMedia || code == Errc::kUnsupportedMedia ? Outcome::kDone
                                                                           : Outcome::kFailed;
}

core::Task<std::optional<core::DerivedFacts>> Analyser::State::cached(std::optional<core::Digest> recording) {
  if (!recording) co_return std::nullopt;
  co_return co_await core::run_on(parts.blocking, [&] { return cache.find(*recording); });
}

core::Task<std::optional<core::Digest>> Analyser::State::recording_of(const core::Song& song,
                                                                      const blobs::DiskFile& file,
                                                                      blobs::FileVersion version) {
  const auto known = scanned.get(song.audio);
  scanned.erase(song.audio);
  if (known && known->first == version) co_return known->second;
  const std::string no_uploader;
  const auto probe = co_await parts.media.probe(file.get(), no_uploader, core::Deadline::max());
  if (!probe) co_return std::nullopt;
  co_return co_await core::run_on(parts.blocking, [&] { return recording_key(*probe, file); });
}

core::Task<core::Result<core::DerivedFacts>> Analyser::State::find_or_decode(const core::Song& song,
                                                                             const blobs::DiskFile& file) {
  std::optional<core::Digest> recording;
  core::Result<blobs::FileVersion> version;
  if (song.properties.duration > kCachedDurationMin) {
    version = co_await core::run_on(parts.blocking, [&] { return blobs::FileVersion::of(file); });
    if (version) recording = co_await recording_of(song, file, *version);
  }
  auto facts = co_await cached(recording);
  if (facts) co_return std::move(*facts);
  if (auto* others = peers.load(); others != nullptr && !stopping) {
    facts = co_await core::await_on(strand, [&] { return others->find(song, recording); });
  }
  if (stopping) co_return core::fail(Errc::kCancelled);
  if (!facts) {
    core::log::debug("decoding song {}", name_in_log(song));
    KADENZA_CO_TRY(const auto analysis, co_await parts.media.analyse(file.get(), core::Deadline::max()));
    if (is_conclusive(analysis)) co_await store_sound(song, analysis.sound);
    facts = analysis;
  }
  auto remember = [&] {
    // A file in a library folder may have been rewritten since its packets were hashed.
    const auto now = blobs::FileVersion::of(file);
    const auto totals = parts.records.totals();
    if (now && *now == *version && totals)
      cache.put(*recording, *facts, kCachedAnalysesMin + 2 * totals->records);
  };
  if (recording && !facts->damaged) co_await core::run_on(parts.blocking, std::move(remember));
  co_return std::move(*facts);
}

core::Task<Analyser::State::Outcome> Analyser::State::compute(core::SongId id) {
  if (stopping) co_return Outcome::kFailed;
  const auto turn = co_await computing.acquire(kTurnTimeout);
  if (!turn) co_return Outcome::kFailed;
  const auto stored = co_await load(id);
  if (!stored) co_return Outcome::kFileUnavailable;
  if (stored->facts) co_return Outcome::kDone;
  const core::Song& song = stored->song;
  const auto blob = co_await core::run_on(parts.blocking, [&] { return parts.open_audio(song.audio); });
  if (stopping || (!blob && blob.error().code == Errc::kUnavailable)) co_return Outcome::kFileUnavailable;
  core::Result<core::DerivedFacts> facts;
  if (blob) {
    facts = co_await find_or_decode(song, *blob);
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
        if (!stopping && facts.error().code != Errc::kCancelled)
          core::log::warn("cannot analyse song {}: {}", name_in_log(song), facts.error().detail);
        co_return Outcome::kFailed;
    }
  }
  co_return co_await store(song, *facts);
}

core::Task<Analyser::State::Outcome> Analyser::State::store(const core::Song& song,
                                                            const core::DerivedFacts& facts) {
  const auto stored = co_await core::run_on(parts.blocking, [&] {
    return parts.database.write([&](catalogue::Transaction& transaction) -> core::Result<void> {
      KADENZA_TRY(const auto record, parts.records.get(transaction, song.id));
      if (!record || record->song.audio != song.audio) return core::fail(Errc::kNotFound);
      return parts.records.put_facts(transaction, song.id, facts);
    });
  });
  // Its file was deleted meanwhile, or replaced by one that has its own place in the queue.
  if (!stored && stored.error().code == Errc::kNotFound) co_return Outcome::kDone;
  if (!stored)
    core::log::warn("cannot store the analysis of song {}: {}", name_in_log(song), stored.error().detail);
  if (facts.damaged) core::log::warn("song {} is damaged: {}", name_in_log(song), *facts.damaged);
  co_return stored ? Outcome::kDone : Outcome::kFailed;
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

/// Looks at the next records. Blocking.
core::Result<void> Analyser::State::scan_for_backlog() {
  KADENZA_TRY(const auto songs, parts.records.songs(scanned_to, kScanBatch, [](const core::SongId&) {}));
  scanning = !songs.empty();
  for (const auto& song : songs) {
    scanned_to = song.id;
    if (song.attachment) continue;
    const auto facts = parts.records.facts(song.id);
    if (facts ? *facts && ((*facts)->damaged || !sounds.find(core::sound_key(song)))
              : facts.error().code == Errc::kCorrupted)
      backlog.push_back(song.id);
  }
  return {};
}

/// New songs first, then one of the backlog, then those that failed. Blocking.
core::Result<std::vector<core::SongId>> Analyser::State::next_batch() {
  // Batches grow with the songs to pass over, as when a large folder is offline.
  KADENZA_TRY(auto ids, parts.records.unanalysed(kBatch + 2 * postponed.size()));
  std::erase_if(ids, [this](core::SongId id) { return postponed.contains(id); });
  from_backlog = ids.empty();
  if (!from_backlog) return ids;
  if (backlog.empty() && scanning) KADENZA_TRY_VOID(scan_for_backlog());
  if (!backlog.empty()) {
    ids.push_back(backlog.back());
    backlog.pop_back();
  }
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
    for (const auto id : std::exchange(unindexed, {})) {
      if (!stopping) (void)co_await seek_tables.own(id, std::nullopt, core::Deadline::max());
    }
    const auto ids = co_await core::run_on(parts.blocking, [this] { return next_batch(); });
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
      const auto pause = kAnalysisRetry.next(failed ? retry : core::Duration());
      if (!notified) co_await wait_until(SteadyClock::now() + pause);
      idle = false;
      retry = notified ? core::Duration() : pause;
      if (notified) continue;
      postponed.clear();
      backlog = std::exchange(postponed_sounds, {});
      failed = false;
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
      if (error && !state->stopping) std::rethrow_exception(error);
    };
    core::spawn(state->strand, state->run(), ended, state->cancel.slot());
  });
}

void Analyser::share_with(AnalysisPeers& peers) noexcept {
  state_->peers = &peers;
}

core::Task<std::optional<core::DerivedFacts>> Analyser::serve(Request request) {
  auto stored = co_await state_->load(request.song);
  const auto has_file = [&] { return stored && stored->song.audio == request.audio; };
  if (has_file() && !stored->facts && request.compute) {
    co_await state_->compute(request.song);
    stored = co_await state_->load(request.song);
  }
  if (has_file() && stored->facts) co_return stored->facts;
  co_return co_await state_->cached(request.recording);
}

core::Task<std::optional<core::SoundVector>> Analyser::serve_sound(core::SoundKey key,
                                                                   std::optional<core::SongId> compute) {
  auto known = co_await state_->stored_sound(key);
  if (known || !compute) co_return known;
  const auto stored = co_await state_->load(*compute);
  if (!stored || core::sound_key(stored->song) != key) co_return std::nullopt;
  if (!stored->facts) co_await state_->compute(*compute);
  co_await state_->compute_sound(stored->song);
  co_return co_await state_->stored_sound(key);
}

SoundStore& Analyser::sounds() {
  return state_->sounds;
}

SeekTableStore& Analyser::seek_tables() {
  return state_->seek_tables;
}

void Analyser::State::wake() {
  notified = true;
  if (idle) wakeup.cancel();
}

void Analyser::notify() {
  asio::post(state_->strand, [state = state_] { state->wake(); });
}

core::Task<bool> Analyser::is_idle() {
  co_return co_await core::await_on(
      state_->strand, [state = state_]() -> core::Task<bool> { co_return state->idle && !state->notified; });
}

void Analyser::note_probe(const core::Digest& audio, const blobs::ReferenceStore::OpenFile& opened,
                          const media::Probe& probe) {
  if (probe.properties.duration <= kCachedDurationMin) return;
  if (const auto key = recording_key(probe, opened.file)) state_->scanned.put(audio, {opened.version, *key});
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
  co_await core::await_on(state_->strand, [state = state_] { return state->stop(); });
}

}  // namespace kadenza::services::library
