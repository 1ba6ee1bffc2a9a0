// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners.hpp"
#include "core/task.hpp"
#include "views/environment.hpp"

/// Removes unknown items from batch writes. Clients write from cached lists, so a batch may name a song that
/// has since been removed. The rest of the batch should still apply.
namespace kadenza::views {

/// The songs, albums and artists that a write may skip because they are proven absent. Empty if that would
/// leave nothing, so that the write fails as it does for one unknown item. Errors are the library's.
core::Task<core::Result<std::set<core::ItemRef>>> skippable_items(Environment& environment,
                                                                  std::set<core::ItemRef> items,
                                                                  core::Deadline deadline);

inline core::ItemRef item_of(const core::ItemRef& item) {
  return item;
}
inline core::ItemRef item_of(const core::SongId& song) {
  return core::ItemRef::of(song);
}
inline core::ItemRef item_of(const core::Play& play) {
  return core::ItemRef::of(play.song);
}
inline core::ItemRef item_of(const core::Mark& mark) {
  return mark.item;
}

/// Erases the skippable elements.
template <class Element>
core::Task<core::Result<void>> drop_missing(Environment& environment, std::vector<Element>& batch,
                                            core::Deadline deadline) {
  std::set<core::ItemRef> items;
  for (const auto& element : batch) items.insert(item_of(element));
  KADENZA_CO_TRY(const auto missing, co_await skippable_items(environment, std::move(items), deadline));
  std::erase_if(batch, [&missing](const Element& element) { return missing.contains(item_of(element)); });
  co_return core::Result<void>();
}

/// The same for the songs that an edit sets or adds.
core::Task<core::Result<void>> drop_missing(Environment& environment, core::PlaylistEdit& edit,
                                            core::Deadline deadline);

}  // namespace kadenza::views
