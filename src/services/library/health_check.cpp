// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/health_check.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <tuple>
#include <utility>

#include "core/blocking.hpp"
#include "services/library/file_references.hpp"

namespace kadenza::services::library {
namespace {

constexpr std::size_t kHealthRowsPerPage = 2000;

struct ListedSong {
  core::SongId id;
  std::uint64_t fingerprint = 0;
  std::uint64_t bytes = 0;
  bool attachment = false;
  bool removed = false;
};

/// In the order of their changes, so a row that changes meanwhile comes twice.
core::Task<core::Result<std::vector<ListedSong>>> list_catalogue(RowStore& rows) {
  std::vector<std::uint32_t> shards(catalogue::kShards);
  std::iota(shards.begin(), shards.end(), 0U);
  KADENZA_CO_TRY(const auto head, co_await rows.head());
  std::vector<ListedSong> listed;
  for (std::uint64_t after = 0;;) {
    KADENZA_CO_TRY(const auto page, co_await rows.changes(after, shards, kHealthRowsPerPage));
    for (const auto& song : page.songs)
      listed.push_back(
          {song.id, copy_fingerprint(song), song.size, song.attachment, song.removed.has_value()});
    after = page.last;
    if (page.songs.size() < kHealthRowsPerPage && after >= head.sequence) co_return listed;
  }
}

void add_to(core::SongSet& set, const ListedSong& song, std::size_t names_max) {
  ++set.count;
  set.bytes += song.bytes;
  if (set.names.size() < names_max) set.names.emplace_back().id = song.id;
}

/// The names have only their ids yet.
core::LibraryHealth count_copies(std::vector<ListedSong> listed, std::vector<NodeInventory> nodes,
                                 std::uint32_t replicas) {
  core::LibraryHealth health;
  health.replicas = replicas;
  health.by_copies.resize(replicas + 1);
  struct Copy {
    std::uint64_t fingerprint = 0;
    std::uint32_t node = 0;
    bool in_place = false, offline = false;
  };
  std::vector<Copy> copies;
  bool all_counted = true;
  for (auto& [node, inventory, in_place, offline] : nodes) {
    for (const auto fingerprint : inventory) {
      copies.push_back({fingerprint, static_cast<std::uint32_t>(health.nodes.size()),
                        std::ranges::binary_search(in_place, fingerprint),
                        std::ranges::binary_search(offline, fingerprint)});
    }
    all_counted &= node.counted || !node.stores;
    health.nodes.push_back(std::move(node));
  }
  std::ranges::sort(copies, {}, &Copy::fingerprint);
  std::ranges::stable_sort(listed, {}, &ListedSong::id);
  for (auto song = listed.begin(); song != listed.end(); ++song) {
    const bool changed_again = song + 1 != listed.end() && (song + 1)->id == song->id;
    if (changed_again || song->attachment) continue;
    const auto found = std::ranges::equal_range(copies, song->fingerprint, {}, &Copy::fingerprint);
    if (found.size() == 1) add_to(health.nodes[found.front().node].only_here, *song, kOnlyHereNamesMax);
    if (song->removed) continue;  // it matters only for as long as a copy can restore it
    ++health.songs;
    // Several nodes may refer to one file on a shared mount, so all references are one copy.
    auto count = static_cast<std::size_t>(std::ranges::count(found, false, &Copy::in_place));
    if (std::ranges::any_of(found, [](const Copy& copy) { return copy.in_place && !copy.offline; })) ++count;
    if (count >= health.by_copies.size()) health.by_copies.resize(count + 1);
    ++health.by_copies[count];
    for (const Copy& copy : found) health.nodes[copy.node].songs += copy.offline ? 0 : 1;
    if (count == 0)
      add_to(all_counted && found.empty() ? health.lost : health.unavailable, *song, kMissingNamesMax);
  }
  return health;
}

core::Task<core::Result<void>> fill_in_names(RowStore& rows, core::SongSet& set) {
  if (set.names.empty()) co_return core::Result<void>();
  std::vector<core::SongId> ids;
  ids.reserve(set.names.size());
  for (const auto& name : set.names) ids.push_back(name.id);
  KADENZA_CO_TRY(const auto songs, co_await rows.rows(std::move(ids)));
  set.names.clear();
  for (const auto& song : songs)
    set.names.push_back({song.id, song.tags.qualified_title(), song.tags.artist, song.tags.album});
  std::ranges::sort(set.names, {},
                    [](const core::SongName& name) { return std::tie(name.artist, name.album, name.title); });
  co_return core::Result<void>();
}

}  // namespace

core::Task<NodeInventory> own_inventory(SongStore& songs) {
  auto copies = co_await songs.inventory();
  NodeInventory own;
  own.node.status = core::NodeHealth::Status::kOnline;
  own.node.disk = songs.disk();
  own.node.counted = copies.has_value();
  if (!copies) co_return own;
  own.copies = std::move(*copies);
  if (songs.references() == nullptr) co_return own;
  const auto referenced = co_await songs.references()->inventory();
  own.node.counted = referenced.has_value();
  if (!referenced) co_return own;
  std::ranges::set_difference(referenced->unavailable, own.copies, std::back_inserter(own.offline));
  own.in_place = own.offline;
  std::ranges::set_difference(referenced->available, own.copies, std::back_inserter(own.in_place));
  std::ranges::sort(own.in_place);
  own.copies.insert(own.copies.end(), own.in_place.begin(), own.in_place.end());
  std::ranges::sort(own.copies);
  co_return own;
}

core::Task<core::Result<core::LibraryHealth>> check_health(RowStore& rows, std::uint32_t replicas,
                                                           ListNodes list_nodes,
                                                           boost::asio::any_io_executor blocking) {
  KADENZA_CO_TRY(auto listed, co_await list_catalogue(rows));
  auto nodes = co_await list_nodes();
  auto count = [&] { return count_copies(std::move(listed), std::move(nodes), replicas); };
  auto health = co_await core::run_on(std::move(blocking), count);
  KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, health.lost));
  KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, health.unavailable));
  for (auto& node : health.nodes) {
    KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, node.only_here));
  }
  co_return health;
}

}  // namespace kadenza::services::library
