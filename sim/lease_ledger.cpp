// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/lease_ledger.hpp"

#include <chrono>

#include "core/check.hpp"
#include "distributed/repair/repair_messages.hpp"
#include "repair.pb.h"

namespace kadenza::sim {
namespace {

/// A lease begins when it is granted, which can be a call's timeout before the reply.
constexpr auto kReplyDelayMax = std::chrono::seconds(5);

}  // namespace

void LeaseLedger::note_reply(HostId host, const std::string& request, const std::string& reply,
                             core::Instant now) {
  v1::KeepRequest asked;
  v1::KeepReply answered;
  KADENZA_CHECK(asked.ParseFromString(request) && answered.ParseFromString(reply));
  const auto songs = distributed::repair::unpack_songs(asked.songs(), {});
  KADENZA_CHECK(songs.has_value());
  int index = 0;
  for (const auto& song : *songs) {
    if (answered.songs(index++) != v1::PROMISED) continue;
    until_[host][{song.version.id, song.version.version}] =
        now + std::chrono::milliseconds(answered.promise_ms()) - kReplyDelayMax;
  }
}

bool LeaseLedger::binds(HostId host, const core::Song& song, core::Instant now) const {
  const auto granted = until_.find(host);
  if (granted == until_.end()) return false;
  const auto lease = granted->second.find({song.id, distributed::repair::held_song(song).version.version});
  return lease != granted->second.end() && now < lease->second;
}

}  // namespace kadenza::sim
