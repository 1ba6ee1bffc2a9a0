// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/source_set.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "core/message_ids.hpp"
#include "services/blobs/disk.hpp"

namespace kadenza::distributed::streaming {
namespace {

using namespace std::chrono_literals;
using Status = SourceState::Status;

constexpr core::Duration kProbeSpacing = 25ms, kFailedProbeDelay = 100ms, kLackingProbeDelay = 2s;
/// While other sources serve, a failed one is only wanted for its rate.
constexpr core::Duration kSpareProbeDelay = 1s;
/// Twice the usual number of replicas, and a library folder's node.
constexpr std::size_t kSpareSourcesMax = 7;
constexpr core::Duration kListenerProbeMin = 200ms, kListenerProbeMax = 2400ms, kFailedListenerDelay = 10s;
constexpr double kRecentSeconds = 3;

bool has_nothing_to_give(const SourceState& state) {
  return state.is_listener() && state.requests == 0 && state.status != Status::kUnknown &&
         (state.status != Status::kServing || state.probe_interval >= kListenerProbeMax);
}

}  // namespace

bool is_folder_offline(const core::Error& error) {
  return error.detail.is(core::message_ids::kLibraryFolderOffline);
}

core::Error corrupt_everywhere_error() {
  return {core::Errc::kCorrupted,
          core::message("song_corrupt_everywhere",
                        "Every copy of this song is corrupt at the same place. Upload the file again, with "
                        "“kadenza upload --verify FILE”.")};
}

void SourceState::note_bytes(std::uint64_t count, core::Instant now) {
  recent_bytes = recent_rate(now) * kRecentSeconds + static_cast<double>(count);
  recent_at = now;
  bytes += count;
}

double SourceState::recent_rate(core::Instant now) const {
  const std::chrono::duration<double> age = now - recent_at;
  return recent_bytes * std::exp(-age.count() / kRecentSeconds) / kRecentSeconds;
}

void SourceSet::add(const Source& source, SourceEstimate& estimate) {
  estimate.set_round_trip(source.round_trip);
  const bool is_listener = source.role == Source::Role::kListener;
  if (auto* known = find(source.contact.id, is_listener)) {
    known->source = source;
    return;
  }
  if (is_listener && std::cmp_greater_equal(listeners(), kListenersMax)) {
    const auto useless = std::ranges::find_if(sources_, has_nothing_to_give);
    if (useless == sources_.end()) return;
    sources_.erase(useless);
  }
  const bool trusted = source.role == Source::Role::kReplica && !source.offline;
  sources_.push_back(
      {.source = source, .estimate = &estimate, .status = trusted ? Status::kServing : Status::kUnknown});
}

SourceState* SourceSet::find(const core::NodeId& node, bool as_listener) {
  const auto found = std::ranges::find_if(sources_, [&](const SourceState& state) {
    return state.source.contact.id == node && state.is_listener() == as_listener;
  });
  return found == sources_.end() ? nullptr : &*found;
}

std::ptrdiff_t SourceSet::listeners() const {
  return std::ranges::count_if(sources_, &SourceState::is_listener);
}

void SourceSet::note_cached(SourceState& state, CachedChunks cached, core::Duration round_trip,
                            core::Instant now) {
  const auto shift = cached.first - state.cached.first;
  const auto known = cached.first >= state.cached.first && shift < 64 ? state.cached.mask >> shift : 0;
  const bool has_news = (cached.mask & ~known) != 0 || (cached.fetching & ~cached.mask) != 0;
  state.probe_interval = has_news
                             ? kListenerProbeMin
                             : std::clamp(state.probe_interval * 3 / 2, kListenerProbeMin, kListenerProbeMax);
  state.cached = cached;
  state.probe_at = now + std::max(state.probe_interval, 2 * round_trip);
}

void SourceSet::drop_listener(SourceState& state, core::Instant until) {
  state.status = Status::kFailed;
  state.cached = {};
  state.probe_at = std::max(state.probe_at, until);
}

void SourceSet::note_error(SourceState& state, const core::Error& error, core::Instant now) {
  if (state.is_listener()) return drop_listener(state, now + kFailedListenerDelay);
  state.status = error.code == core::Errc::kNotFound ? Status::kLacksSong : Status::kFailed;
  if (is_folder_offline(error)) state.status = Status::kFolderOffline;
  if (state.status == Status::kFailed) {
    last_error_ = error;
    state.probe_at = now + kFailedProbeDelay;
  } else {
    next_probe_at_ = now;
    state.probe_at = now + kLackingProbeDelay;
  }
}

void SourceSet::spare_caches(const std::vector<core::NodeId>& corrupt_on) {
  const bool is_stored = std::ranges::any_of(sources_, [&corrupt_on](const SourceState& state) {
    return state.status == Status::kServing && !state.is_listener() && !state.cache_only &&
           !std::ranges::contains(corrupt_on, state.source.contact.id);
  });
  for (auto& state : sources_) state.spared = is_stored && state.cache_only;
}

std::optional<double> SourceSet::supply(bool with_listeners, core::Instant now) const {
  double total = 0;
  for (const auto& state : sources_) {
    if (state.is_listener()) {
      if (with_listeners) total += state.recent_rate(now);
    } else if (state.status == Status::kServing && !state.spared) {
      const auto rate = state.estimate->rate(now);
      if (!rate) return std::nullopt;
      total += *rate;
    }
  }
  return total;
}

SourceState* SourceSet::next_probe(bool starved, core::Instant now) {
  if (now < next_probe_at_) return nullptr;
  SourceState* next = nullptr;
  std::size_t rank = 0;
  for (auto& state : sources_) {
    if (state.is_listener()) continue;
    const bool is_spare = rank++ < kSpareSourcesMax &&
                          (state.status == Status::kUnknown ||
                           (state.status == Status::kFailed && now >= state.probe_at + kSpareProbeDelay));
    const bool is_due = state.status != Status::kServing && state.requests == 0 && now >= state.probe_at;
    if (is_due && (starved || is_spare) && (next == nullptr || state.probe_at < next->probe_at))
      next = &state;
  }
  if (next != nullptr) next_probe_at_ = now + kProbeSpacing;
  return next;
}

std::optional<core::Error> SourceSet::final_error(std::uint64_t chunk,
                                                  const std::vector<core::NodeId>& corrupt_on) const {
  bool folder_offline = false;
  for (const auto& state : sources_) {
    if (std::ranges::contains(corrupt_on, state.source.contact.id)) continue;
    if (state.can_serve(chunk)) return std::nullopt;
    if (state.is_listener() || state.status == Status::kLacksSong) continue;
    folder_offline |= state.status == Status::kFolderOffline;
    // An absent node that should not have the song does not delay the verdict on those that do.
    const bool is_bystander = state.source.role == Source::Role::kFallback &&
                              (state.status == Status::kFailed || state.source.offline);
    if (state.status != Status::kFolderOffline && (corrupt_on.empty() || !is_bystander)) return std::nullopt;
  }
  if (folder_offline) return services::blobs::folder_offline_error();
  if (!corrupt_on.empty()) return corrupt_everywhere_error();
  return core::Error{core::Errc::kNotFound, core::message("replica_not_found", "no node has this song")};
}

}  // namespace kadenza::distributed::streaming
