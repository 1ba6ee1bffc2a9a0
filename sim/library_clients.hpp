// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "sim/library_accounts.hpp"
#include "sim/library_annotations.hpp"
#include "sim/library_playlists.hpp"
#include "sim/library_tracks.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"
#include "sim/visit.hpp"
#include "sim/write_history.hpp"

namespace kadenza::sim {

/// Clients that use accounts, personal data and corrections through random nodes, and whose answers are
/// judged by one WriteHistory. Lives as long as the world runs.
class LibraryClients {
 public:
  explicit LibraryClients(LibraryWorld& world);

  /// Requests at the rate of the options until then.
  void begin(core::Instant until);
  bool has_ended() const { return under_way_ == 0; }
  /// Every replica has all writes so far.
  void settle() { history_.settle(); }

  // These run the world until they are done. They need a cluster without faults.

  /// Creates the first songs, accounts and personal data.
  void prepare();
  /// Makes requests that must succeed and supersede everything settled.
  void write_again();
  /// Reads everything through several nodes. Returns a wrong value, or one on which they disagree.
  std::optional<std::string> survey();

 private:
  void spawn(std::function<core::Task<void>()> body);
  void run_until_ended();
  LibraryHost* some_host();
  core::Task<void> request_now_and_then(core::Instant until);
  core::Task<void> request(Visit::Phase phase);
  core::Task<void> prepare_cluster();
  core::Task<void> prepare_person(const Person& person);
  core::Task<void> survey_node(Visit& visit, bool thorough);

  LibraryWorld& world_;
  Random random_;
  WriteHistory history_;
  LibraryTracks tracks_;
  LibraryAccounts accounts_;
  LibraryPlaylists playlists_;
  LibraryAnnotations annotations_;
  std::size_t under_way_ = 0;
};

}  // namespace kadenza::sim
