// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/health_check.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "services/library/copy_count.hpp"
#include "services/library/file_references.hpp"

namespace kadenza::services::library {
namespace {

constexpr std::size_t kHealthRowsPerPage = 2000;

struct ListedSong {
  enum class State : std::uint8_t { kActive, kInTrash, kIgnored };

  core::SongId id;
  core::Digest file;
  std::uint64_t fingerprint = 0;
  std::uint64_t bytes = 0;
  std::optional<core::Hold> hold;
  std::optional<core::SongId> retag;  ///< the hold of a later version with the same audio
  State state = State::kActive;
  bool has_retagged_copy = false;

  explicit ListedSong(const core::Song& row)
      : id(row.id),
        file(row.audio),
        fingerprint(copy_fingerprint(row)),
        bytes(row.size),
        hold(core::Hold::of(row)) {
    if (!row.hidden()) return;
    if ((row.attachment && !hold) || row.missing || core::is_expired(row)) {
      state = State::kIgnored;
    } else if (!core::is_active_hold(row)) {
      state = State::kInTrash;
    }
    if (const auto release = core::release_of(row);
        release && release->proof == core::Release::Proof::kSameAudio)
      retag = release->successor;
  }
  bool is_active() const { return state == State::kActive; }
};

/// Lists the rows that changed after the sequence number `after`, and advances it. They are in the order of
/// their changes, so a row that changes meanwhile comes twice.
core::Task<core::Result<std::vector<ListedSong>>> list_catalogue(RowStore& rows, std::uint64_t& after) {
  std::vector<std::uint32_t> shards(catalogue::kShards);
  std::iota(shards.begin(), shards.end(), 0U);
  KADENZA_CO_TRY(const auto head, co_await rows.head());
  KADENZA_CO_TRY(const auto digests, co_await rows.digests());
  std::size_t expected = kHealthRowsPerPage;
  for (const auto& digest : digests) expected += digest.count;
  std::vector<ListedSong> listed;
  if (after == 0) listed.reserve(expected);  // growing would need the memory twice
  while (true) {
    KADENZA_CO_TRY(const auto page, co_await rows.changes(after, shards, kHealthRowsPerPage));
    for (const auto& song : page.songs) listed.emplace_back(song);
    after = page.last;
    if (page.songs.size() < kHealthRowsPerPage && after >= head.sequence) co_return listed;
  }
}

void add_to(core::SongSet& set, const ListedSong& song, std::size_t names_max) {
  ++set.count;
  set.bytes += song.bytes;
  if (set.names.size() < names_max) set.names.emplace_back().id = song.id;
}

/// An offline node's published site tells whether it has room.
bool takes_extra_replica(const core::NodeHealth& node, std::uint64_t bytes) {
  return node.takes_extras && (!node.counted || (node.disk && node.disk->free_bytes >= bytes));
}

/// Whether a file lacks a copy in a second zone, although the cluster has one.
enum class SecondZone : std::uint8_t { kNotLacking, kHasRoom, kLacksRoom };

/// An offline node elsewhere is taken to have no copy, so the counts are upper bounds then. Zone 0 is a
/// node that has not published its site yet.
SecondZone second_zone_for(const core::LibraryHealth& health, std::uint64_t bytes, const CopyCount& count) {
  using enum SecondZone;
  if (count.readable() == 0 || health.replicas < 2) return kNotLacking;
  const auto zone = health.nodes[count.stored.empty() ? count.referenced.front() : count.stored.front()].zone;
  const auto is_elsewhere = [&](std::size_t node) { return health.nodes[node].zone != zone; };
  if (zone == 0 || std::ranges::any_of(count.stored, is_elsewhere) ||
      std::ranges::any_of(count.referenced, is_elsewhere))
    return kNotLacking;
  bool has_other_zone = false, has_room = false;
  for (const core::NodeHealth& node : health.nodes) {
    if (!node.stores || node.zone == 0 || node.zone == zone) continue;
    has_other_zone = true;
    has_room |= takes_extra_replica(node, bytes);
  }
  if (!has_other_zone) return kNotLacking;
  return has_room ? kHasRoom : kLacksRoom;
}

/// Whether there are storing nodes that are off less often than all with a copy, and each is online and full.
bool lacks_room_on_steadier_node(const core::LibraryHealth& health, std::uint64_t bytes,
                                 const CopyCount& count) {
  if (count.stored.empty() || health.replicas < 2) return false;
  const auto absence = [](const core::NodeHealth& node) {
    return std::pair(node.often_off, node.lately_off);
  };
  auto least = std::pair(true, true);
  for (const auto* holders : {&count.stored, &count.referenced}) {
    for (const auto node : *holders) {
      if (health.nodes[node].stores) least = std::min(least, absence(health.nodes[node]));
    }
  }
  bool any = false;
  for (const core::NodeHealth& node : health.nodes) {
    if (!node.stores || node.zone == 0 || absence(node) >= least) continue;
    if (!node.counted || takes_extra_replica(node, bytes)) return false;
    any = true;
  }
  return any;
}

void add_listed_song(core::LibraryHealth& health, const ListedSong& song, const CopyCount& count) {
  ++health.songs;
  if (count.readable() >= health.by_copies.size()) health.by_copies.resize(count.readable() + 1);
  ++health.by_copies[count.readable()];
  const auto second_zone = second_zone_for(health, song.bytes, count);
  if (second_zone != SecondZone::kNotLacking) ++health.in_one_zone;
  if (second_zone == SecondZone::kLacksRoom) ++health.in_one_zone_without_room;
  if (lacks_room_on_steadier_node(health, song.bytes, count)) ++health.only_on_absent_nodes;
  for (const auto node : count.stored) ++health.nodes[node].songs;
  for (const auto node : count.referenced) ++health.nodes[node].songs;
  if (count.readable() == 0)
    add_to(count.unreachable ? health.unavailable : health.lost, song, kMissingNamesMax);
}

/// `rows` name one file, songs first.
void add_if_held_in_one_zone(core::LibraryHealth& health, std::span<const ListedSong> rows,
                             const CopyCount& count) {
  const auto active = std::ranges::find_if(rows, &ListedSong::is_active);
  if (active == rows.end()) return;
  const auto second_zone = second_zone_for(health, active->bytes, count);
  if (second_zone == SecondZone::kNotLacking) return;
  std::set<std::string> folders;
  for (const ListedSong& row : rows) {
    if (row.is_active() && row.hold && !row.hold->folder.empty()) folders.insert(row.hold->folder);
  }
  for (const auto& folder : folders) ++health.in_one_zone_by_folder[folder];
  if (!active->hold) return;
  ++health.files_in_one_zone;
  if (second_zone == SecondZone::kLacksRoom) ++health.files_in_one_zone_without_room;
}

/// `rows` name one file, songs first. A song plays only from its own records, but any record keeps the file.
void add_file(core::LibraryHealth& health, std::span<const ListedSong> rows,
              std::span<const NodeInventory> nodes) {
  std::vector<std::uint64_t> fingerprints;
  std::set<std::size_t> counted_as_song;
  for (const ListedSong& row : rows) {
    fingerprints.push_back(row.fingerprint);
    if (row.hold) continue;
    const auto count = count_copies(std::span(&row.fingerprint, 1), nodes);
    if (row.is_active()) add_listed_song(health, row, count);
    for (const auto node : count.last_holders()) {
      add_to(health.nodes[node].only_here, row, kOnlyHereNamesMax);
      counted_as_song.insert(node);
    }
  }

  // A folder's node does not store these, so one copy is all that two nodes have.
  if (std::ranges::all_of(rows, &ListedSong::has_retagged_copy)) return;
  const auto count = count_copies(fingerprints, nodes);
  add_if_held_in_one_zone(health, rows, count);
  for (const auto node : count.last_holders()) {
    if (!counted_as_song.contains(node)) ++health.nodes[node].files_only_here;
  }
  const auto active = std::ranges::find_if(rows, &ListedSong::is_active);
  if (count.readable() > 0 || active == rows.end()) return;
  for (const auto node : count.unreadable) ++health.nodes[node].unreadable_only_here;
  if (!active->hold) return;
  auto& set = count.unreachable ? health.unavailable_files : health.lost_files;
  ++set.count;
  set.bytes += active->bytes;
  if (set.files.size() < kMissingNamesMax)
    set.files.push_back({active->file, active->hold->song, active->hold->folder});
}

/// Whether a chain of retags leads from the row to an active hold with a copy. `listed` is sorted by id.
bool leads_to_copy(const ListedSong& row, std::span<const ListedSong> listed,
                   std::span<const NodeInventory> nodes) {
  constexpr int kRetagsMax = 100;  // a version that has returned closes a cycle
  const ListedSong* version = &row;
  for (int step = 0; version->retag && step < kRetagsMax; ++step) {
    const auto next = std::ranges::lower_bound(listed, *version->retag, {}, &ListedSong::id);
    if (next == listed.end() || next->id != *version->retag) break;
    version = &*next;
    if (version->is_active()) return count_copies(std::span(&version->fingerprint, 1), nodes).readable() > 0;
  }
  return false;
}

/// A file that was given up or replaced while the nodes listed their copies is not lost.
void ignore_superseded(std::span<ListedSong> listed, std::vector<ListedSong> changed,
                       std::span<const NodeInventory> nodes) {
  std::ranges::sort(changed, {}, &ListedSong::id);
  for (ListedSong& row : listed) {
    const auto supersedes = [&row](const ListedSong& later) {
      return later.file != row.file || !later.is_active();
    };
    if (!row.is_active() ||
        std::ranges::none_of(std::ranges::equal_range(changed, row.id, {}, &ListedSong::id), supersedes))
      continue;
    const auto count = count_copies(std::span(&row.fingerprint, 1), nodes);
    if (count.readable() == 0 && !count.unreachable) row.state = ListedSong::State::kIgnored;
  }
}

/// The names have only their ids yet.
core::LibraryHealth health_of(std::vector<ListedSong> listed, std::span<const NodeInventory> nodes,
                              std::uint32_t replicas) {
  core::LibraryHealth health;
  health.replicas = replicas;
  health.by_copies.resize(replicas + 1);
  for (const auto& inventory : nodes) health.nodes.push_back(inventory.node);

  std::ranges::reverse(listed);  // so that the last version of a row stays
  std::ranges::stable_sort(listed, {}, &ListedSong::id);
  listed.erase(std::ranges::unique(listed, {}, &ListedSong::id).begin(), listed.end());
  for (ListedSong& row : listed) row.has_retagged_copy = leads_to_copy(row, listed, nodes);
  std::erase_if(listed, [](const ListedSong& row) { return row.state == ListedSong::State::kIgnored; });
  std::ranges::sort(listed, {},
                    [](const ListedSong& row) { return std::pair(row.file, row.hold.has_value()); });
  for (auto first = listed.begin(); first != listed.end();) {
    const auto last =
        std::find_if(first, listed.end(), [&](const ListedSong& row) { return row.file != first->file; });
    add_file(health, {first, last}, nodes);
    first = last;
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
  own.by_reference = own.offline;
  std::ranges::set_difference(referenced->available, own.copies, std::back_inserter(own.by_reference));
  std::ranges::sort(own.by_reference);
  own.copies.insert(own.copies.end(), own.by_reference.begin(), own.by_reference.end());
  std::ranges::sort(own.copies);
  co_return own;
}

core::Task<core::Result<core::LibraryHealth>> check_health(RowStore& rows, std::uint32_t replicas,
                                                           ListNodes list_nodes,
                                                           boost::asio::any_io_executor blocking) {
  std::uint64_t sequence = 0;
  KADENZA_CO_TRY(auto listed, co_await list_catalogue(rows, sequence));
  auto nodes = co_await list_nodes();
  KADENZA_CO_TRY(auto changed, co_await list_catalogue(rows, sequence));
  auto health = co_await core::run_on(std::move(blocking), [&] {
    ignore_superseded(listed, std::move(changed), nodes);
    return health_of(std::move(listed), nodes, replicas);
  });
  KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, health.lost));
  KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, health.unavailable));
  for (auto& node : health.nodes) {
    KADENZA_CO_TRY_VOID(co_await fill_in_names(rows, node.only_here));
  }
  co_return health;
}

}  // namespace kadenza::services::library
