// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/branch.hpp"
#include "distributed/repair/declined_copies.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/pace.hpp"
#include "distributed/repair/promises.hpp"
#include "distributed/repair/referenced_copies.hpp"
#include "repair.pb.h"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::repair {

/// A node takes copies beyond the R replicas up to this share of its capacity. The rest is for its own.
inline constexpr std::uint64_t kSpareCopiesPercent = 80;

/// Whether the store takes an extra replica of so many bytes.
bool has_room_for_extra(const services::library::SongStore& songs, std::uint64_t bytes = 0);

/// This node as one that others hand songs over to: says whether it is a holder, copies what it lacks, reads
/// what it has, and promises to keep it. serve() and note_no_room() on any thread; run() is one coroutine.
class Custody {
 public:
  /// More songs than this are asked for again later.
  static constexpr std::size_t kPendingMax = 10'000;
  static constexpr std::size_t kInsteadOfMax = 40;

  struct Parts {
    placement::Directory& directory;
    const HeldCopies& held;
    const ReferencedCopies& referenced;
    Promises& promises;
    services::library::SongStore& songs;
    Pace& pace;
    const core::Clock& clock;
    core::Timers& timers;
    cluster::LiveSettings settings;
    /// Copies the song from there, as an extra replica or not; called on run()'s executor.
    std::function<core::Task<void>(kademlia::Contact, HeldCopy, bool extra)> copy;
    /// Called when this node's copy of a song that the other node hands off cannot be verified.
    std::function<void(const core::SongId&, const kademlia::Contact&)> on_unverified = {};
    DeclinedCopies* declined = nullptr;  ///< taken only from a node that drains
  };
  explicit Custody(Parts parts) : parts_(std::move(parts)) {}

  core::Task<core::Result<v1::KeepReply>> serve(peers::Caller caller, v1::KeepRequest request);
  core::Task<void> run();
  /// Of the songs that were offered and are not copied yet.
  std::uint64_t bytes_to_copy() const;

  /// The disk was full just now: for a while, nothing more is taken.
  void note_no_room();

 private:
  struct Errand {
    HeldCopy song;
    core::NodeId source;
    bool begun = false;
    bool brief = false;  ///< a verification or a small file, which must not wait for days of copying
    bool extra = false;
  };
  /// Consecutive errands that neither copied nor verified this version.
  struct Failures {
    std::uint64_t version = 0;
    unsigned count = 0;
  };
  v1::Keeping answer(const HeldCopy& song, const core::NodeId& source, bool extra);
  bool holds_too_much() const;
  bool has_room_for(std::uint64_t bytes);
  std::optional<Errand> next_errand();
  core::Task<bool> run_errand();
  void finish_errand(const RowVersion& song, bool succeeded);

  const Parts parts_;
  mutable std::mutex mutex_;  // guards all below
  std::map<core::SongId, Errand> pending_;
  std::map<core::SongId, Failures> failures_;
  core::Instant no_room_until_{};
};

}  // namespace kadenza::distributed::repair
