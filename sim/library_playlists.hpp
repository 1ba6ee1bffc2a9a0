// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "core/ids.hpp"
#include "core/listeners.hpp"
#include "core/task.hpp"
#include "sim/library_accounts.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"
#include "sim/visit.hpp"

namespace kadenza::sim {

/// People's playlists and share links, which others can see too. Lives as long as the world runs.
class LibraryPlaylists {
 public:
  /// `songs` is not empty by the first request, and outlives it.
  LibraryPlaylists(LibraryWorld& world, const std::vector<core::SongId>& songs)
      : world_(world), songs_(songs), random_(world.engine().random().fork()) {}

  core::Task<void> prepare(Visit& visit, const Person& person);
  /// One random request of this person.
  core::Task<void> request(Visit& visit, const Person& person);
  core::Task<void> survey(Visit& visit, const std::deque<Person>& people);

 private:
  struct List {
    std::string label;  ///< in the history's keys
    const Person* owner = nullptr;
    core::PlaylistId id;
    std::set<std::size_t> added;  ///< indexes of songs; each is added once at most, so its removal is final
    bool ever_shared = false;
  };
  struct Link {
    std::string label;
    const Person* owner = nullptr;
    core::Share share;
  };

  template <class T>
  T* some_of(std::deque<T>& items, const Person& person);
  Visit::Writes begin_edit(Visit& visit, List& list, const core::PlaylistEdit& edit);

  core::Task<void> create_list(Visit& visit, const Person& person, core::Visibility visibility);
  core::Task<void> edit_list(Visit& visit, List& list);
  core::Task<void> remove_list(Visit& visit, const List& list);
  core::Task<void> open_list(Visit& visit, const List& list);
  core::Task<void> open_as(Visit& visit, const List& list, const Person& reader);
  core::Task<void> read_lists(Visit& visit, const Person& reader);

  core::Task<void> create_link(Visit& visit, const Person& person);
  core::Task<void> change_link(Visit& visit, const Link& link);
  core::Task<void> open_link(Visit& visit, const Link& link);
  core::Task<void> read_links(Visit& visit, const Person& person);

  LibraryWorld& world_;
  const std::vector<core::SongId>& songs_;
  Random random_;
  std::deque<List> lists_;
  std::deque<Link> links_;
  std::size_t serial_ = 0;
};

}  // namespace kadenza::sim
