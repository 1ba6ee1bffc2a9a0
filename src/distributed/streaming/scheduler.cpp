// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/scheduler.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

#include "core/random.hpp"
#include "distributed/streaming/verify_chunks.hpp"

namespace kadenza::distributed::streaming {
namespace {

using namespace std::chrono_literals;
using core::kChunkBytes;

/// The replicas keep up while they deliver this many times the song's rate.
constexpr double kSupplyMargin = 1.5;
/// Bytes per second from which a duplicate costs nothing that anybody needs.
constexpr double kPlentifulSupply = 4e6;
constexpr core::Duration kUrgentSlack = 1s, kLateSlack = 5s, kAheadSlack = 15s;
/// How long a reader waits for other listeners' nodes before idle replicas are asked, and, if it is about to
/// run dry, before they are asked ahead of its own share.
constexpr core::Duration kWaitForOthers = 1s, kUrgentWaitForOthers = 500ms;
/// A listener's node that is slower has no uplink to spare: its own requests would queue behind its replies.
constexpr double kListenerRateMin = 24'000;
/// The same while the replicas deliver about the song's rate without it.
constexpr double kSpareListenerRateMin = 50'000, kNearlySustained = 0.85;
constexpr core::Duration kSlowListenerDelay = 1min;
constexpr core::Duration kReadersInterval = 500ms;

/// Beyond this silence a source's blocks are requested elsewhere whatever the budget; sooner if urgent.
constexpr core::Duration kLongSilence = 1s, kLongUrgentSilence = 700ms;
/// Other duplicates may cost a byte in so many.
constexpr std::uint64_t kBytesPerDuplicate = 32;
constexpr std::uint64_t kDuplicateBudgetMax = 2 * kRequestBytesMax;

/// What a source that sent wrong bytes is taken to need for a block, so that the others go first for a while.
constexpr core::Duration kWrongBytesPenalty = 1s;
constexpr core::Duration kPlanIntervalMin = 10ms, kPlanIntervalMax = 100ms;
constexpr core::Duration kIdleDownloadLifetime = 30s;
constexpr std::size_t kIdleDownloadsMax = 16;

std::uint64_t rank_for(const core::NodeId& node, std::uint64_t chunk) {
  std::uint64_t seed = 0;
  std::memcpy(&seed, node.bytes.data(), sizeof seed);
  return core::SeededRandom(seed + chunk).next();
}

bool is_too_slow(const SongDownload& download, const SourceState& listener, core::Instant now) {
  const auto supply = download.sources.supply(false, now).value_or(0);
  const bool is_spare = supply >= kNearlySustained * download.bytes_per_second();
  const auto rate = listener.estimate->rate(now);
  return rate && *rate < (is_spare ? kSpareListenerRateMin : kListenerRateMin);
}

bool is_corrupt_on(const ChunkState& state, const SourceState& source) {
  return std::ranges::contains(state.corrupt_on, source.source.contact.id);
}

bool is_asked_for(const ChunkState& state, const SourceState& source, unsigned block) {
  return std::ranges::any_of(state.flights, [&](const Flight& flight) {
    return flight.source == &source && (flight.blocks >> block & 1U) != 0;
  });
}

/// Calls `visit` with each chunk that the range touches, and the part of the range that lies in it.
template <class Visit>
void for_each_chunk(core::ByteRange range, Visit visit) {
  const auto end = range.offset + range.length;
  for (auto at = range.offset; at < end; at = (at / kChunkBytes + 1) * kChunkBytes)
    visit(at / kChunkBytes, core::ByteRange{at, std::min(end, (at / kChunkBytes + 1) * kChunkBytes) - at});
}

}  // namespace

CheckedReply::CheckedReply(const ScheduledRead& read, RemotePiece piece)
    : bytes(std::make_shared<const std::vector<std::uint8_t>>(std::move(piece.bytes))),
      cached_chunks(piece.cached_chunks),
      cached(piece.cached) {
  const auto asked = read.request.range;
  if (read.is_probe || bytes->size() != asked.length) return;
  for_each_chunk(asked, [&](std::uint64_t chunk, core::ByteRange part) {
    if (part != read.download->range_of(chunk)) return;
    const auto content = std::span(*bytes).subspan(part.offset - asked.offset, part.length);
    if (verify_chunks(*read.download->record, part.offset, content)) {
      intact.push_back({chunk, bytes, content});
    } else {
      corrupt.push_back(chunk);
    }
  });
}

/// A chunk that is not done.
struct Scheduler::Need {
  /// Whether storing nodes are asked for it, or it is left to other listeners' nodes.
  enum class FromReplicas : std::uint8_t { kYes, kIfIdle, kNo };

  const std::shared_ptr<SongDownload>* download = nullptr;
  std::uint64_t chunk = 0;
  ChunkState* state = nullptr;
  core::Instant due = core::Instant::max();
  bool urgent = false;  ///< a listener is about to wait for this very chunk
  FromReplicas replicas = FromReplicas::kYes;
};

/// One run of plan().
class Scheduler::Plan {
 public:
  Plan(Scheduler& scheduler, core::Instant now) : scheduler_(scheduler), now_(now) {}

  std::vector<ScheduledRead> run() {
    for (const auto& entry : scheduler_.downloads_) {
      if (!entry.download->readers.empty()) survey(entry.download);
    }
    std::ranges::stable_sort(needs_, {}, &Need::due);
    for (const auto& need : needs_) place_blocks(need);
    for (auto need : needs_) {
      if (std::exchange(need.replicas, FromReplicas::kYes) == FromReplicas::kIfIdle) place_blocks(need);
    }
    for (const auto& need : first_needs_) probe(need);
    return std::move(reads_);
  }

 private:
  using FromReplicas = Need::FromReplicas;
  struct Choice {
    SourceState* source = nullptr;
    core::Duration time = core::Duration::max();
  };

  void survey(const std::shared_ptr<SongDownload>& owner) {
    auto& download = *owner;
    const auto supply = download.sources.supply(false, now_);
    download.behind = supply && *supply < kSupplyMargin * download.bytes_per_second();
    if (supply) download.plentiful = !download.behind && !download.sharing && *supply >= kPlentifulSupply;
    if (download.behind && !download.sharing && download.sources.listeners() > 0) {
      download.sharing = true;
      for (auto& reader : download.readers) scheduler_.extend_window(download, reader);
    }
    std::optional<Need> first;
    for (auto& [chunk, state] : download.chunks) {
      if (state.done) continue;
      auto& need = needs_.emplace_back(need_of(owner, chunk, state));
      if (download.sharing && is_left_to_others(need))
        need.replicas = fallback_for(need, supply.value_or(0) >= download.bytes_per_second());
      if (!first || need.due < first->due) first = need;
    }
    if (!first) return;
    first_needs_.push_back(*first);
    download.sources.spare_caches(first->state->corrupt_on);
  }

  Need need_of(const std::shared_ptr<SongDownload>& owner, std::uint64_t chunk, ChunkState& state) const {
    const auto& download = *owner;
    Need need{.download = &owner, .chunk = chunk, .state = &state};
    for (const auto& reader : download.readers) {
      const auto due = download.due(reader, chunk, now_);
      need.due = std::min(need.due, due);
      need.urgent |= due < now_ + kUrgentSlack && download.first_missing(reader) == chunk &&
                     !download.is_buffering(reader, now_);
    }
    return need;
  }

  /// Whether another listener's node has the chunk, or is the one to fetch it.
  bool is_left_to_others(const Need& need) const {
    const bool is_begun = !need.state->partial.empty() || !need.state->flights.empty();
    const auto own_rank = rank_for(scheduler_.self_, need.chunk);
    return std::ranges::any_of((*need.download)->sources.all(), [&](const SourceState& source) {
      if (!source.is_listener() || source.status != SourceState::Status::kServing) return false;
      return source.can_serve(need.chunk) || (!is_begun && source.cached.is_fetching(need.chunk) &&
                                              rank_for(source.source.contact.id, need.chunk) < own_rank);
    });
  }

  /// Replicas that cannot sustain every reader must first serve each one's own share, or all would fetch the
  /// same chunk, have nothing to exchange, and never catch up.
  FromReplicas fallback_for(const Need& need, bool is_sustained) const {
    const auto& download = **need.download;
    auto& awaited_since = need.state->awaited_since;
    bool is_soon = false;
    for (const auto& reader : download.readers) {
      if (!awaited_since && download.first_missing(reader) == need.chunk) awaited_since = now_;
      is_soon |= download.due(reader, need.chunk, now_) < now_ + kLateSlack / 2 &&
                 !download.is_buffering(reader, now_);
    }
    const auto waited = now_ - awaited_since.value_or(now_);
    if (need.urgent && (is_sustained || waited >= kUrgentWaitForOthers)) return FromReplicas::kYes;
    // Or everybody would queue at the one node that was first, while the replicas are idle.
    const auto has_it = [&need](const SourceState& one) {
      return one.is_listener() && one.can_serve(need.chunk);
    };
    const bool is_spare = is_sustained && std::ranges::any_of(download.sources.all(), has_it);
    return is_soon || is_spare || waited >= kWaitForOthers ? FromReplicas::kIfIdle : FromReplicas::kNo;
  }

  /// The source that would deliver the block first, of those that have not been asked for it.
  Choice fastest(const Need& need, unsigned block) {
    Choice best;
    for (auto& source : (*need.download)->sources.all()) {
      if ((need.replicas != FromReplicas::kYes && !source.is_listener()) || !source.can_serve(need.chunk) ||
          is_corrupt_on(*need.state, source) || is_asked_for(*need.state, source, block))
        continue;
      const auto time = source.estimate->time_for(backlog_[source.estimate] + kBlockBytes, now_);
      if (time < best.time) best = {&source, time};
    }
    return best;
  }

  /// How the requests that are under way for a block are doing.
  struct Coming {
    core::Duration time = core::Duration::max();     ///< until the first of them arrives
    core::Duration silence = core::Duration::max();  ///< the shortest; zero unless all are silent
  };

  Coming coming(const ChunkState& state, unsigned block) const {
    Coming result;
    for (const auto& flight : state.flights) {
      if ((flight.blocks >> block & 1U) == 0) continue;
      const auto& estimate = *flight.source->estimate;
      // A guess is no reason for a duplicate.
      result.time = std::min(result.time, estimate.rate(now_) ? estimate.time_until(flight.place, now_) : 0s);
      result.silence = std::min(result.silence, estimate.is_silent(now_) ? estimate.silence(now_) : 0s);
    }
    return result;
  }

  void place_blocks(const Need& need) {
    for (unsigned block = 0; need.state->missing >> block != 0; ++block) {
      if ((need.state->missing >> block & 1U) != 0) place(need, block);
    }
  }

  void place(const Need& need, unsigned block) {
    const auto& download = **need.download;
    const auto [remaining, silence] = coming(*need.state, block);
    const bool is_duplicate = remaining != core::Duration::max();
    const bool is_free =
        silence >= (need.urgent ? kLongUrgentSilence : kLongSilence) || (silence > 0s && download.plentiful);
    if (!is_free) {
      const bool is_wanted =
          silence > 0s || (need.urgent && now_ + remaining > need.due && !download.whole_chunks);
      const bool is_soon = need.due < now_ + kLateSlack;
      if (!is_wanted || !is_soon || scheduler_.duplicate_budget_ < kBlockBytes) return;
    }
    const auto [source, time] = fastest(need, block);
    if (source == nullptr) return;
    auto& estimate = *source->estimate;
    if (is_duplicate && (time > remaining / 2 || estimate.is_silent(now_))) return;
    // Together, many readers would overflow a source's queue, and lost packets stall a connection for
    // seconds.
    const bool is_crowded = !need.urgent && download.is_crowded(now_);
    if (estimate.owed() > 0 && estimate.owed() + kBlockBytes > estimate.window(now_) / (is_crowded ? 2 : 1)) {
      backlog_[&estimate] += kBlockBytes;
      return;
    }
    const auto range = run_from(need, block, *source, !is_free);
    send(need, *source, range, false);
    scheduler_.counters_.hedged += is_duplicate ? 1 : 0;
    if (!is_free) scheduler_.duplicate_budget_ -= std::min(scheduler_.duplicate_budget_, range.length);
  }

  /// The block, and as many following ones as make a request of the right size for the source.
  core::ByteRange run_from(const Need& need, unsigned block, const SourceState& source, bool alone) const {
    const auto& download = **need.download;
    if (download.whole_chunks) return download.range_of(need.chunk);
    const auto begin = need.chunk * kChunkBytes + block * kBlockBytes;
    auto limit = begin + (alone ? kBlockBytes : source.estimate->request_bytes(now_));
    // Whole chunks need no copying, and the first one should not wait for those behind it.
    if (block > 0 || need.urgent || download.sharing) limit = std::min(limit, (need.chunk + 1) * kChunkBytes);
    auto end = begin + kBlockBytes;
    while (end < limit && is_open(download, end, source)) end += kBlockBytes;
    return {begin, std::min(end, download.record->song.size) - begin};
  }

  /// Whether the source may be asked for the block at this offset: nobody has been, or only silent ones
  /// while bandwidth is plentiful.
  bool is_open(const SongDownload& download, std::uint64_t offset, const SourceState& source) const {
    const auto found = download.chunks.find(offset / kChunkBytes);
    if (found == download.chunks.end()) return false;
    const auto& state = found->second;
    const auto bit = 1U << (offset % kChunkBytes / kBlockBytes);
    const auto is_coming = [&](const Flight& flight) {
      return (flight.blocks & bit) != 0 &&
             (flight.source == &source || !download.plentiful || !flight.source->estimate->is_silent(now_));
    };
    return !state.done && (state.missing & bit) != 0 && source.can_serve(found->first) &&
           !is_corrupt_on(state, source) && std::ranges::none_of(state.flights, is_coming);
  }

  /// Looks for further sources of a download; `need` is the one that is due first.
  void probe(const Need& need) {
    auto& download = **need.download;
    const bool starved = std::ranges::none_of(download.sources.all(), [&](const SourceState& source) {
      return source.can_serve(need.chunk) && !is_corrupt_on(*need.state, source) &&
             !source.estimate->is_silent(now_);
    });
    const auto offset = need.chunk * kChunkBytes;
    if (auto* source = starved || download.behind ? download.sources.next_probe(starved, now_) : nullptr)
      send(need, *source, {offset, 1}, true);
    if (!download.sharing) return;
    for (auto& source : download.sources.all()) {
      if (source.is_listener() && source.requests == 0 && now_ >= source.probe_at)
        send(need, source, {offset, 0}, true);
    }
  }

  Urgency urgency_of(const Need& need) const {
    const auto& download = **need.download;
    // In a crowd, one that has begun to play goes before those that are still buffering.
    const auto is_buffering = [&](const Reader& reader) { return download.is_buffering(reader, now_); };
    if (need.due > now_ + (download.sharing ? kLateSlack : kAheadSlack) ||
        (download.sharing && std::ranges::all_of(download.readers, is_buffering)))
      return Urgency::kAhead;
    const bool is_late =
        download.behind && need.due < now_ + (download.sharing ? kLateSlack / 2 : kLateSlack);
    return is_late ? Urgency::kLate : Urgency::kNormal;
  }

  void send(const Need& need, SourceState& source, core::ByteRange range, bool is_probe) {
    auto& download = **need.download;
    const auto& song = download.record->song;
    PieceRequest request{.song = song.id, .audio = song.audio, .range = range};
    request.urgency = urgency_of(need);
    if (source.is_listener()) {
      request.cached_from = std::ranges::find(first_needs_, need.download, &Need::download)->chunk;
    } else if (!is_probe && (source.bytes + source.requests == 0 ||
                             (download.behind && now_ - download.readers_asked_at >= kReadersInterval))) {
      request.with_readers = true;
      download.readers_asked_at = now_;
    }
    const auto id = ++scheduler_.last_request_;
    ++source.requests;
    reads_.push_back({id, *need.download, &source, source.source.contact, request, is_probe, now_});
    if (is_probe) return;
    const auto place = source.estimate->sent(range.length, now_);
    for_each_chunk(range, [&](std::uint64_t chunk, core::ByteRange part) {
      const auto count = (part.length + kBlockBytes - 1) / kBlockBytes;
      const unsigned blocks = ((1U << count) - 1) << (part.offset % kChunkBytes / kBlockBytes);
      download.chunks.at(chunk).flights.push_back({id, &source, place, blocks});
    });
  }

  Scheduler& scheduler_;
  const core::Instant now_;
  std::vector<Need> needs_, first_needs_;
  std::map<const SourceEstimate*, std::uint64_t> backlog_;  // placed, but beyond the source's window
  std::vector<ScheduledRead> reads_;
};

std::shared_ptr<SongDownload> Scheduler::download(const std::shared_ptr<const core::SongRecord>& record,
                                                  core::Instant now) {
  std::size_t idle = 0;
  std::erase_if(downloads_, [&](const Entry& entry) {
    return entry.download->readers.empty() &&
           (++idle > kIdleDownloadsMax || now - entry.used > kIdleDownloadLifetime);
  });
  const auto found = std::ranges::find_if(downloads_, [&](const Entry& entry) {
    const auto& song = entry.download->record->song;
    return song.id == record->song.id && song.audio == record->song.audio;
  });
  if (found == downloads_.end()) {
    downloads_.push_front({std::make_shared<SongDownload>(record)});
  } else {
    downloads_.splice(downloads_.begin(), downloads_, found);
  }
  downloads_.front().used = now;
  return downloads_.front().download;
}

const SongDownload* Scheduler::find(const core::SongId& song) const {
  const auto found = std::ranges::find_if(
      downloads_, [&song](const Entry& entry) { return entry.download->record->song.id == song; });
  return found == downloads_.end() ? nullptr : found->download.get();
}

void Scheduler::add_source(SongDownload& download, const Source& source) {
  download.sources.add(source, estimates_[source.contact.id]);
}

Reader& Scheduler::open(SongDownload& download, core::ByteRange range, core::Instant now) {
  auto& reader = download.readers.emplace_back(Reader{.begin = range.offset,
                                                      .position = range.offset,
                                                      .end = range.offset + range.length,
                                                      .window_end = range.offset,
                                                      .opened = now,
                                                      .dry_at = now});
  extend_window(download, reader);
  return reader;
}

void Scheduler::advance(SongDownload& download, Reader& reader, std::uint64_t bytes, core::Instant now) {
  read_ahead_ -= reader.read_ahead();
  download.advance(reader, bytes, now);
  read_ahead_ += reader.read_ahead();
  extend_window(download, reader);
  download.trim();
}

void Scheduler::close(SongDownload& download, Reader& reader) {
  read_ahead_ -= reader.read_ahead();
  download.readers.remove_if([&reader](const Reader& one) { return &one == &reader; });
  download.trim();
}

void Scheduler::extend_window(SongDownload& download, Reader& reader) {
  const bool may_read_ahead = read_ahead_ < kAheadBudget;
  read_ahead_ -= reader.read_ahead();
  download.extend_window(reader, may_read_ahead);
  read_ahead_ += reader.read_ahead();
}

std::vector<ScheduledRead> Scheduler::plan(core::Instant now) {
  return Plan(*this, now).run();
}

std::optional<core::Instant> Scheduler::next_plan(core::Instant now) const {
  std::optional<core::Duration> wait;
  for (const auto& entry : downloads_) {
    const auto& download = *entry.download;
    if (std::ranges::all_of(download.chunks, [](const auto& chunk) { return chunk.second.done; })) continue;
    wait = wait.value_or(kPlanIntervalMax);
    for (const auto& source : download.sources.all()) {
      if (source.requests == 0 || source.estimate->owed() == 0) continue;
      const auto silence = source.estimate->silence(now), timeout = source.estimate->silence_timeout(now);
      wait = std::min(*wait, silence < timeout ? timeout - silence : silence / 4);
    }
  }
  return wait ? std::optional(now + std::max(*wait, kPlanIntervalMin)) : std::nullopt;
}

std::vector<Chunk> Scheduler::answered(const ScheduledRead& read, const CheckedReply& reply,
                                       core::Instant now) {
  auto& download = *read.download;
  auto& source = *read.source;
  const auto asked = read.request.range;
  const bool is_whole = reply.bytes->size() == asked.length;
  if (!read.is_probe && !is_whole && !source.is_listener()) {
    failed(read, {core::Errc::kUnavailable, "a replica sent a reply of the wrong length"}, now);
    return {};
  }
  end(read);
  if (read.is_probe || !source.is_listener()) source.status = SourceState::Status::kServing;
  source.cache_only = reply.cached && !source.is_listener();
  if (source.is_listener() && source.status == SourceState::Status::kServing)
    SourceSet::note_cached(source, reply.cached_chunks, read.is_probe ? now - read.sent_at : 0s, now);
  if (read.is_probe) return {};
  if (!is_whole) {  // its cache has lost them
    source.cached = {};
    source.estimate->failed(asked.length, now);
    return {};
  }
  source.estimate->answered(asked.length, read.sent_at, now);
  source.note_bytes(asked.length, now);
  if (source.is_listener() && is_too_slow(download, source, now))
    SourceSet::drop_listener(source, now + kSlowListenerDelay);
  ++counters_.pieces;
  counters_.bytes += asked.length;
  duplicate_budget_ = std::min(duplicate_budget_ + asked.length / kBytesPerDuplicate, kDuplicateBudgetMax);
  for (const auto chunk : reply.corrupt) blame(read, chunk);
  if (!reply.corrupt.empty()) source.estimate->penalise(kWrongBytesPenalty, now);
  auto completed = reply.intact;
  for (const auto& chunk : completed) download.add_chunk(chunk);
  for_each_chunk(asked, [&](std::uint64_t chunk, core::ByteRange part) {
    if (part == download.range_of(chunk)) return;
    const auto bytes = std::span(*reply.bytes).subspan(part.offset - asked.offset, part.length);
    if (auto whole = download.add_blocks(part.offset, bytes)) completed.push_back(std::move(*whole));
  });
  return completed;
}

void Scheduler::failed(const ScheduledRead& read, const core::Error& error, core::Instant now) {
  const auto asked = read.request.range;
  end(read);
  if (!read.is_probe) read.source->estimate->failed(asked.length, now);
  if (error.code != core::Errc::kCorrupted || read.source->is_listener())
    return read.download->sources.note_error(*read.source, error, now);
  // The source has found its own copy corrupt. Its other chunks may be the only good ones.
  read.source->status = SourceState::Status::kServing;
  if (asked.offset % kChunkBytes + asked.length > kChunkBytes) {
    read.download->whole_chunks = true;
  } else {
    blame(read, asked.offset / kChunkBytes);
  }
}

void Scheduler::end(const ScheduledRead& read) {
  --read.source->requests;
  for_each_chunk(read.request.range, [&read](std::uint64_t chunk, core::ByteRange) {
    const auto found = read.download->chunks.find(chunk);
    if (found == read.download->chunks.end()) return;
    std::erase_if(found->second.flights, [&read](const Flight& flight) { return flight.request == read.id; });
  });
}

void Scheduler::blame(const ScheduledRead& read, std::uint64_t chunk) {
  ++counters_.corrupt;
  const auto found = read.download->chunks.find(chunk);
  if (found != read.download->chunks.end() && !is_corrupt_on(found->second, *read.source))
    found->second.corrupt_on.push_back(read.contact.id);
}

}  // namespace kadenza::distributed::streaming
