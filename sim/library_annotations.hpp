// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/listeners.hpp"
#include "core/task.hpp"
#include "sim/library_accounts.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"
#include "sim/visit.hpp"

namespace kadenza::sim {

/// People's stars, ratings, plays, bookmarks and play queues. Lives as long as the world runs.
class LibraryAnnotations {
 public:
  /// `songs` is not empty by the first request, and outlives it.
  LibraryAnnotations(LibraryWorld& world, const std::vector<core::SongId>& songs)
      : songs_(songs), random_(world.engine().random().fork()) {}

  core::Task<void> prepare(Visit& visit, const Person& person);
  /// One random request of this person.
  core::Task<void> request(Visit& visit, const Person& person);
  core::Task<void> survey(Visit& visit, const Person& person);

 private:
  core::Task<void> mark(Visit& visit, const Person& person, std::size_t song, core::Mark change);
  core::Task<void> play(Visit& visit, const Person& person);
  core::Task<void> bookmark(Visit& visit, const Person& person, bool keep);
  core::Task<void> save_queue(Visit& visit, const Person& person);
  core::Task<void> read_annotations(Visit& visit, const Person& person);
  core::Task<void> read_positions(Visit& visit, const Person& person);
  void look_at(Visit& visit, const Person& person, const core::Annotations& annotations);

  const std::vector<core::SongId>& songs_;
  Random random_;
  std::map<std::string, std::set<core::WallTime>> plays_;  ///< by the person's label; no time occurs twice
  int serial_ = 0;
};

}  // namespace kadenza::sim
