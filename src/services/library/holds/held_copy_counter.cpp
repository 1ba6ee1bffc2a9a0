// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/held_copy_counter.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/holds.hpp"
#include "core/sha256.hpp"
#include "services/library/copy_count.hpp"
#include "services/library/file_references.hpp"

namespace kadenza::services::library {

using core::Result;
using core::Task;

namespace {

/// Streams that share the thread get it after this many files.
constexpr std::size_t kCountedAtOnce = 2000;

}  // namespace

Task<Result<std::vector<bool>>> HeldCopyCounter::are_active(std::string folder,
                                                            std::span<const core::SongId> holds) {
  constexpr std::size_t kHoldRowsAtOnce = 500;
  // Before the rows, so that a change during the read invalidates the result.
  KADENZA_CO_TRY(const auto head, co_await editing_.rows.head());
  core::Sha256 hash;
  hash.update(std::to_string(head.sequence));
  for (const auto& id : holds) hash.update(id.bytes);
  const auto inputs = hash.finish();
  {
    const std::lock_guard lock(mutex_);
    if (const Remembered& last = remembered_[folder]; last.inputs == inputs) co_return last.active;
  }
  std::vector<bool> active;
  while (!holds.empty()) {
    const auto page = holds.first(std::min(holds.size(), kHoldRowsAtOnce));
    holds = holds.subspan(page.size());
    std::vector ids(page.begin(), page.end());
    KADENZA_CO_TRY(const auto rows, co_await editing_.rows.rows(std::move(ids)));
    std::set<core::SongId> found;
    for (const core::Song& row : rows) {
      if (core::is_active_hold(row)) found.insert(row.id);
    }
    for (const auto& id : page) active.push_back(found.contains(id));
  }
  const std::lock_guard lock(mutex_);
  remembered_[folder] = {inputs, active};
  co_return active;
}

Task<Result<std::vector<Backup::File>>> HeldCopyCounter::count(std::string folder,
                                                               std::span<const FileSong> files,
                                                               std::span<const NodeInventory> others) {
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
      for (const std::size_t node : copies.stored) state.copies += others[node].node.stores ? 1 : 0;
    }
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
