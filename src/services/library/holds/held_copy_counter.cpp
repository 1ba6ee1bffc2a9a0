// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/held_copy_counter.hpp"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/holds.hpp"
#include "services/library/copy_count.hpp"
#include "services/library/file_references.hpp"

namespace kadenza::services::library {

using core::Result;
using core::Task;

namespace {

/// Streams that share the thread get it after this many files.
constexpr std::size_t kCountedAtOnce = 2000;
constexpr std::size_t kHoldRowsAtOnce = 500;

}  // namespace

bool* HeldCopyCounter::Remembered::find(const core::SongId& id) {
  const auto found = std::ranges::lower_bound(holds, id, {}, &Hold::first);
  return found != holds.end() && found->first == id ? &found->second : nullptr;
}

Task<Result<HeldCopyCounter::Remembered>> HeldCopyCounter::recall(std::string folder) {
  Remembered known;
  {
    const std::lock_guard lock(mutex_);
    known = remembered_[folder];
  }
  KADENZA_CO_TRY(const auto head, co_await editing_.rows.head());
  // Reading the holds again is cheaper than following more changes than there are holds.
  if (head.sequence - known.sequence > known.holds.size()) known = {head.sequence, {}};
  std::vector<std::uint32_t> shards(catalogue::kShards);
  std::iota(shards.begin(), shards.end(), 0U);
  while (known.sequence < head.sequence) {
    KADENZA_CO_TRY(const auto page, co_await editing_.rows.changes(known.sequence, shards, kHoldRowsAtOnce));
    for (const core::Song& row : page.songs) {
      if (bool* active = known.find(row.id)) *active = core::is_active_hold(row);
    }
    if (std::exchange(known.sequence, page.last) == page.last) break;
  }
  co_return known;
}

Task<Result<std::vector<bool>>> HeldCopyCounter::are_active(std::string folder,
                                                            std::span<const core::SongId> holds) {
  KADENZA_CO_TRY(auto known, co_await recall(folder));
  Remembered now{known.sequence, {}};
  std::vector<core::SongId> unknown;
  for (const auto& id : holds) {
    const bool* was_active = known.find(id);
    now.holds.emplace_back(id, was_active != nullptr && *was_active);
    if (was_active == nullptr) unknown.push_back(id);
  }
  std::ranges::sort(now.holds);
  while (!unknown.empty()) {
    const auto page = std::span(unknown).last(std::min(unknown.size(), kHoldRowsAtOnce));
    std::vector ids(page.begin(), page.end());
    unknown.resize(unknown.size() - ids.size());
    KADENZA_CO_TRY(const auto rows, co_await editing_.rows.rows(std::move(ids)));
    for (const core::Song& row : rows) *now.find(row.id) = core::is_active_hold(row);
  }
  std::vector<bool> active;
  active.reserve(holds.size());
  for (const auto& id : holds) active.push_back(*now.find(id));
  const std::lock_guard lock(mutex_);
  // A count of a few files must not displace that of the whole folder.
  remembered_[folder] = std::move(2 * now.holds.size() < known.holds.size() ? known : now);
  co_return active;
}

Task<Result<std::vector<Backup::File>>> HeldCopyCounter::count(std::string folder,
                                                               std::span<const FileSong> files,
                                                               std::span<NodeInventory> others) {
  std::vector<Backup::File> states(files.size());
  if (files.empty()) co_return states;
  const auto executor = co_await boost::asio::this_coro::executor;
  std::vector<core::SongId> ids(files.size());
  std::vector<core::Digest> hashes(files.size());
  for (std::size_t i = 0; i < files.size(); ++i) {
    if ((i + 1) % kCountedAtOnce == 0) co_await boost::asio::post(executor, boost::asio::use_awaitable);
    ids[i] = core::Hold{files[i].id, folder}.id(files[i].audio);
    hashes[i] = files[i].audio;
  }
  KADENZA_CO_TRY(const auto stored, co_await editing_.songs.references()->stored(std::move(hashes)));
  KADENZA_CO_TRY(const auto active, co_await are_active(std::move(folder), ids));

  std::vector<NodeInventory> own;  // listed only if the other nodes lack a file
  const auto is_readable = [&](const core::Song& row) {
    return count_copies(row, others).readable() > 0 || count_copies(row, own).readable() > 0;
  };
  core::Song hold;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if ((i + 1) % kCountedAtOnce == 0) co_await boost::asio::post(executor, boost::asio::use_awaitable);
    Backup::File& state = states[i];
    state.stored_here = stored[i];
    state.held = active[i];
    hold.id = ids[i];
    hold.audio = files[i].audio;
    if (state.held) {
      const auto copies = count_copies(hold, others);
      for (const std::size_t node : copies.stored) {
        state.copies += others[node].node.stores ? 1 : 0;
        ++others[node].node.songs;
      }
    }
    if (files[i].only_copies) continue;
    if (state.copies == 0 && own.empty()) {
      auto listed = co_await own_inventory(editing_.songs);
      if (!listed.node.counted)
        co_return core::fail(core::Errc::kUnavailable,
                             "this node cannot list its files; run “kadenza doctor”");
      own.push_back(std::move(listed));
    }
    if (state.copies > 0 || (state.held && is_readable(hold))) {
      state.readable_as = hold.id;
      continue;
    }
    const core::Song song{.id = files[i].id, .audio = hold.audio};
    if (count_copies(song, own).readable() > 0) {  // as every file is between its scan and its hold
      state.readable_as = song.id;
      continue;
    }
    const auto query = RowQuery::of(RowQuery::By::kAudio, hold.audio);
    KADENZA_CO_TRY(auto rows, co_await editing_.rows.find(query));
    // Replicas keep the song's earlier file under its id until they have copied the later one.
    rows.push_back(song);
    rows.push_back(hold);  // a new node may not have the hold's row yet
    if (const auto row = std::ranges::find_if(rows, is_readable); row != rows.end())
      state.readable_as = row->id;
  }
  co_return states;
}

}  // namespace kadenza::services::library
