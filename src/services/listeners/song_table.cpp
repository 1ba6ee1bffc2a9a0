// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/song_table.hpp"

#include <utility>

#include <fmt/format.h>

namespace kadenza::services::listeners {

core::Task<core::Result<void>> SongTable::load(std::vector<core::SongId> ids, core::Deadline deadline) {
  core::LookupRequest request;
  for (const auto& id : ids) {
    if (songs_.try_emplace(id).second) request.songs.push_back(id);
  }
  if (request.songs.empty()) co_return core::Result<void>();
  KADENZA_CO_TRY(auto found, co_await library_.lookup(request, deadline));
  for (std::size_t i = 0; i < request.songs.size(); ++i) songs_[request.songs[i]] = std::move(found.songs[i]);
  co_return core::Result<void>();
}

core::Task<core::Result<void>> SongTable::require(std::vector<core::SongId> ids, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(co_await load(ids, deadline));
  for (const auto& id : ids) {
    if (find(id) == nullptr)
      co_return core::fail(core::Errc::kNotFound,
                           core::message("song_id_not_found", "There is no song with the id {}.", id.text()));
  }
  co_return core::Result<void>();
}

const core::Song* SongTable::find(const core::SongId& id) const {
  const auto found = songs_.find(id);
  if (found == songs_.end()) return nullptr;
  const auto& song = found->second;
  return song ? &*song : nullptr;
}

}  // namespace kadenza::services::listeners
