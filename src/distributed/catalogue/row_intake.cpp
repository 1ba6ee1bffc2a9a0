// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/catalogue/row_intake.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "distributed/catalogue/limits.hpp"
#include "distributed/messages/song_message.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::distributed::catalogue {

using core::Errc;
using core::Result;
using core::Song;

void fill(RowIntake::Messages& messages, const std::vector<Song>& rows) {
  for (const auto& row : rows) messages::to_message(row, *messages.Add());
}

Result<std::vector<Song>> RowIntake::checked(const Messages& messages) {
  if (std::cmp_greater(messages.size(), kRowsPerMessage))
    return core::fail(Errc::kInvalidArgument, "a message has too many rows");
  const auto latest = clock_.wall_now() + kStoredDateAheadMax;
  std::vector<Song> rows;
  for (const auto& message : messages) {
    auto row = messages::song_from(message);
    const bool stored = row && row->first_stored > core::WallTime{} && row->first_stored <= latest;
    if (stored) {
      rows.push_back(std::move(*row));
      continue;
    }
    refuse(message,
           row ? core::message("row_date_invalid", "its date is missing or years ahead of this node's clock")
               : row.error().detail);
  }
  return rows;
}

void RowIntake::refuse(const v1::Song& message, const core::Message& cause) {
  ++counters_.refused;
  // A removed song keeps its row, and removal is the remedy.
  if (const auto row = services::formats::from_proto(message); row && row->hidden()) return;
  const auto id = messages::id_from<core::SongId>(message.id()).value_or(core::SongId()).text();
  refusals_.note(
      id,
      core::message(
          "row_refused",
          "This node neither lists nor copies song {} of another node: {}. Check the clocks and upgrade all "
          "nodes. If that does not help, download the song from the node that lists it and remove it there.",
          id, cause));
}

core::Task<Result<std::vector<Song>>> RowIntake::take(const Messages& messages) {
  KADENZA_CO_TRY(auto rows, checked(messages));
  co_return co_await merge(std::move(rows));
}

core::Task<Result<std::vector<Song>>> RowIntake::merge(std::vector<Song> rows) {
  std::map<core::SongId, Song> best;
  for (const auto& row : rows) {
    const auto [there, first] = best.emplace(row.id, row);
    if (!first && services::catalogue::wins_over(row, there->second)) there->second = row;
  }
  std::vector<Song> winners;
  if (rows.empty()) co_return winners;
  auto merged = co_await rows_.merge(std::move(rows));
  if (!merged) co_return std::unexpected(std::move(merged).error());
  counters_.added += merged->added;
  counters_.superseded += merged->superseded.size();
  if (on_superseded_) {
    for (const auto& loser : merged->superseded) on_superseded_(loser, best.at(loser.id));
  }
  co_return std::move(merged->stale);
}

}  // namespace kadenza::distributed::catalogue
