// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_playlists.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace kadenza::sim {
namespace {

using core::Task;
using core::Visibility;

std::string entry_key(const std::string& list, std::size_t song) {
  return fmt::format("{}: song {}", list, song);
}

}  // namespace

template <class T>
T* LibraryPlaylists::some_of(std::deque<T>& items, const Person& person) {
  std::vector<T*> own;
  for (auto& item : items) {
    if (item.owner == &person) own.push_back(&item);
  }
  return own.empty() ? nullptr : own[random_.below(own.size())];
}

Task<void> LibraryPlaylists::prepare(Visit& visit, const Person& person) {
  co_await create_list(visit, person, Visibility::kPrivate);
  co_await create_list(visit, person, Visibility::kShared);
  co_await create_link(visit, person);
}

Task<void> LibraryPlaylists::request(Visit& visit, const Person& person) {
  auto* list = some_of(lists_, person);
  const auto* link = some_of(links_, person);
  const auto choice = random_.below(100);
  if (choice < 8 || list == nullptr) {
    const auto visibility = random_.chance(0.5) ? Visibility::kPrivate : Visibility::kShared;
    co_await create_list(visit, person, visibility);
  } else if (choice < 46) {
    co_await edit_list(visit, *list);
  } else if (choice < 51) {
    co_await remove_list(visit, *list);
  } else if (choice < 61) {
    co_await open_list(visit, *list);
  } else if (choice < 67) {
    co_await open_as(visit, lists_[random_.below(lists_.size())], person);
  } else if (choice < 77) {
    co_await read_lists(visit, person);
  } else if (choice < 81 || link == nullptr) {
    co_await create_link(visit, person);
  } else if (choice < 91) {
    co_await change_link(visit, *link);
  } else if (choice < 96) {
    co_await open_link(visit, *link);
  } else {
    co_await read_links(visit, person);
  }
}

Task<void> LibraryPlaylists::survey(Visit& visit, const std::deque<Person>& people) {
  // The lists come last, since opening a playlist corrects its entries in them.
  for (const auto& list : lists_) co_await open_list(visit, list);
  for (const auto& link : links_) co_await open_link(visit, link);
  for (const auto& person : people) {
    co_await read_lists(visit, person);
    co_await read_links(visit, person);
  }
}

// ---- playlists

Visit::Writes LibraryPlaylists::begin_edit(Visit& visit, List& list, const core::PlaylistEdit& edit) {
  Visit::Writes writes;
  if (edit.name) writes.push_back(visit.begin(list.label + ": name", *edit.name));
  if (edit.visibility) {
    const bool shared = edit.visibility != Visibility::kPrivate;
    list.ever_shared = list.ever_shared || shared;
    writes.push_back(visit.begin(list.label + ": shared", flag(shared)));
    writes.push_back(visit.begin(list.label + ": in the shared list", flag(shared)));
  }
  for (const auto& song : edit.add) {
    const auto index = static_cast<std::size_t>(std::ranges::find(songs_, song) - songs_.begin());
    list.added.insert(index);
    writes.push_back(visit.begin(entry_key(list.label, index), flag(true)));
  }
  return writes;
}

Task<void> LibraryPlaylists::create_list(Visit& visit, const Person& person, Visibility visibility) {
  List list{.label = fmt::format("playlist {}", ++serial_), .owner = &person};
  core::PlaylistEdit content{.name = list.label, .visibility = visibility};
  content.add.push_back(songs_.front());
  auto writes = begin_edit(visit, list, content);
  writes.push_back(visit.begin(list.label, flag(true)));
  writes.push_back(visit.begin(list.label + ": in its owner's list", flag(true)));
  const auto created = co_await visit.process().listeners().create_playlist(
      visit.request_of(person.principal), std::move(content), visit.deadline());
  if (!visit.end("playlists created", writes, created)) co_return;
  list.id = created->info.id;
  lists_.push_back(std::move(list));
}

Task<void> LibraryPlaylists::edit_list(Visit& visit, List& list) {
  auto& listeners = visit.process().listeners();
  const auto who = visit.request_of(list.owner->principal);
  const auto song = random_.below(songs_.size());
  const auto choice = random_.below(3);
  core::PlaylistEdit edit;
  if (choice == 0) {
    // Often an earlier name, which a stale node takes for the current one.
    edit.name = random_.chance(0.5) ? list.label : fmt::format("name {}", ++serial_);
  } else if (choice == 1) {
    edit.visibility = random_.chance(0.5) ? Visibility::kPrivate : Visibility::kShared;
  } else if (!list.added.contains(song)) {
    edit.add.push_back(songs_[song]);
  } else {
    const auto shown = co_await listeners.playlist(who, list.id, visit.deadline());
    if (!visit.answered(list.label, shown, true) || !shown) co_return;
    for (const auto& entry : shown->entries) {
      if (entry.song.id == songs_[song]) edit.remove_entries.push_back(entry.id);
    }
    if (edit.remove_entries.empty()) co_return;
  }
  auto writes = begin_edit(visit, list, edit);
  if (!edit.remove_entries.empty()) writes.push_back(visit.begin_deletion(entry_key(list.label, song)));
  const auto name = edit.name;
  const bool adds = !edit.add.empty();  // then the song may be what is not found
  const auto edited = co_await listeners.edit_playlist(who, list.id, std::move(edit), visit.deadline());
  if (visit.end("playlist edits", writes, edited)) {
    if (name && edited->info.name != *name)
      world_.violation("{} answers a rename with another name", list.label);
  } else if (!edited && edited.error().code == core::Errc::kNotFound && !adds) {
    saw_personal(visit, *list.owner, list.label, flag(false));
  }
}

Task<void> LibraryPlaylists::remove_list(Visit& visit, const List& list) {
  const Visit::Writes writes{visit.begin_deletion(list.label),
                             visit.begin_deletion(list.label + ": in its owner's list"),
                             visit.begin_deletion(list.label + ": in the shared list")};
  const auto removed = co_await visit.process().listeners().remove_playlist(
      visit.request_of(list.owner->principal), list.id, visit.deadline());
  visit.end("playlists removed", writes, removed);
}

Task<void> LibraryPlaylists::open_list(Visit& visit, const List& list) {
  const auto has_row = [&](const core::SongId& song) { return visit.host().rows.row(song).has_value(); };
  const bool shows_all = std::ranges::all_of(songs_, has_row);  // songs that the node lacks are hidden
  const auto shown = co_await visit.process().listeners().playlist(visit.request_of(list.owner->principal),
                                                                   list.id, visit.deadline());
  if (!visit.answered(list.label, shown, true)) co_return;
  saw_personal(visit, *list.owner, list.label, flag(shown.has_value()));
  if (!shown) co_return;
  visit.saw(list.label + ": name", shown->info.name);
  visit.saw(list.label + ": shared", flag(shown->info.visibility != Visibility::kPrivate));
  for (std::size_t i = 0; shows_all && i < songs_.size(); ++i) {
    const auto is_song = [&](const core::PlaylistEntry& entry) { return entry.song.id == songs_[i]; };
    const auto times = std::ranges::count_if(shown->entries, is_song);
    visit.saw(entry_key(list.label, i), times > 1 ? "twice" : flag(times == 1));
  }
}

Task<void> LibraryPlaylists::open_as(Visit& visit, const List& list, const Person& reader) {
  if (list.owner == &reader) co_return;
  const auto shown = co_await visit.process().listeners().playlist(visit.request_of(reader.principal),
                                                                   list.id, visit.deadline());
  if (!visit.answered(list.label, shown, true) || !shown) co_return;
  if (!list.ever_shared || shown->info.owned)
    world_.violation("{} has the private {} of {}", reader.label, list.label, list.owner->label);
}

Task<void> LibraryPlaylists::read_lists(Visit& visit, const Person& reader) {
  const auto shown =
      co_await visit.process().listeners().playlists(visit.request_of(reader.principal), visit.deadline());
  if (!visit.answered("the playlists of " + reader.label, shown, !has_data(visit, reader)) || !shown)
    co_return;
  for (const auto& list : lists_) {
    const auto info = std::ranges::find(*shown, list.id, &core::PlaylistInfo::id);
    const bool listed = info != shown->end();
    if (list.owner == &reader) {
      saw_personal(visit, reader, list.label + ": in its owner's list", flag(listed));
    } else if (listed && (!list.ever_shared || info->owned)) {
      world_.violation("{} has the private {} of {}", reader.label, list.label, list.owner->label);
    } else if (visit.is_survey() && visit.value_of(list.label + ": shared").empty()) {
      if (listed) visit.not_yet(list.label + " is in the shared list, but private or deleted");
    } else if (has_data(visit, reader) && (listed || !visit.was_stale())) {
      // A node's last known state has only those owners' lists that it has seen.
      saw_personal(visit, *list.owner, list.label + ": in the shared list", flag(listed));
    }
  }
}

// ---- share links

Task<void> LibraryPlaylists::create_link(Visit& visit, const Person& person) {
  const auto label = fmt::format("link {}", ++serial_);
  const Visit::Writes writes{visit.begin(label, flag(true)), visit.begin(label + ": description", label),
                             visit.begin(label + ": in its owner's list", flag(true))};
  std::vector items(1, core::ItemRef::of(songs_.front()));
  core::ShareEdit settings{label, core::WallTime::max()};
  const auto created = co_await visit.process().listeners().create_share(
      visit.request_of(person.principal), std::move(items), std::move(settings), visit.deadline());
  if (visit.end("links created", writes, created)) links_.push_back({label, &person, *created});
}

Task<void> LibraryPlaylists::change_link(Visit& visit, const Link& link) {
  auto& listeners = visit.process().listeners();
  if (random_.chance(0.4)) {
    const Visit::Writes writes{visit.begin_deletion(link.label),
                               visit.begin_deletion(link.label + ": in its owner's list")};
    const auto removed = co_await listeners.remove_share(visit.request_of(link.owner->principal),
                                                         link.share.id, visit.deadline());
    visit.end("links revoked", writes, removed);
    co_return;
  }
  core::ShareEdit edit{fmt::format("description {}", ++serial_), std::nullopt};
  const auto write = visit.begin(link.label + ": description", *edit.description);
  const auto edited = co_await listeners.edit_share(visit.request_of(link.owner->principal), link.share.id,
                                                    std::move(edit), visit.deadline());
  visit.end("link edits", write, edited);
}

Task<void> LibraryPlaylists::open_link(Visit& visit, const Link& link) {
  // The links of a disabled account do not open. During faults that can change while the request runs.
  const auto account = account_of(visit, *link.owner);
  const bool must_open = link.owner->permanent || (visit.is_survey() && account && !account->disabled);
  const auto opened =
      co_await visit.process().listeners().open_share(link.share.token, !visit.is_survey(), visit.deadline());
  if (!visit.answered(link.label, opened, true)) co_return;
  if (opened || must_open) saw_personal(visit, *link.owner, link.label, flag(opened.has_value()));
  if (opened) visit.saw(link.label + ": description", (*opened)->share.description);
}

Task<void> LibraryPlaylists::read_links(Visit& visit, const Person& person) {
  const auto shown =
      co_await visit.process().listeners().shares(visit.request_of(person.principal), visit.deadline());
  if (!visit.answered("the links of " + person.label, shown, !has_data(visit, person)) || !shown) co_return;
  for (const auto& link : links_) {
    const bool listed = std::ranges::count(*shown, link.share.id, &core::Share::id) > 0;
    if (link.owner == &person) {
      saw_personal(visit, person, link.label + ": in its owner's list", flag(listed));
    } else if (listed) {
      world_.violation("{} has {} of {}", person.label, link.label, link.owner->label);
    }
  }
}

}  // namespace kadenza::sim
