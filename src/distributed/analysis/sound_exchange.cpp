// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/analysis/sound_exchange.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "analysis.pb.h"
#include "core/backoff.hpp"
#include "core/blocking.hpp"

KADENZA_METHOD(kadenza::v1::SoundsRequest, kadenza::v1::SoundsReply, "/kadenza.v1.Analysis/Sounds");

namespace kadenza::distributed {
namespace {

using services::library::SoundStore;

constexpr std::chrono::seconds kSoundTick{1}, kSoundPageTimeout{20};
constexpr core::Backoff kSoundRounds{std::chrono::seconds(2), std::chrono::days(1)};

void write_cursor(v1::SoundCursor& out, const SoundStore::Cursor& cursor) {
  out.set_log(cursor.log);
  out.set_row(cursor.row);
}

SoundStore::Cursor read_cursor(const v1::SoundCursor& cursor) {
  return {cursor.log(), cursor.row()};
}

core::Result<v1::SoundsReply> sound_page(SoundStore& store, const core::NodeId& caller,
                                         const v1::SoundsRequest& request) {
  v1::SoundsReply reply;
  if (request.version() != core::kSoundVersion) return reply;
  if (request.own_end().row() != 0 && store.cursor_of(caller) != read_cursor(request.own_end()))
    store.request_exchange();
  const auto page = store.read(read_cursor(request.after()));
  for (const auto& row : page.rows) {
    auto& out = *reply.add_rows();
    out.set_key(row.key);
    out.mutable_vector()->assign(row.vector.begin(), row.vector.end());
  }
  write_cursor(*reply.mutable_next(), page.next);
  return reply;
}

}  // namespace

void SoundExchange::serve(peers::Handlers& handlers) {
  handlers.add<v1::SoundsRequest>([this](const peers::Caller& caller, v1::SoundsRequest request) {
    // This node never reads the log of a caller that is no neighbour, so it would seem unread for ever.
    const auto neighbours = parts_.neighbours();
    if (!std::ranges::contains(neighbours, caller.id, &kademlia::Contact::id)) request.clear_own_end();
    return core::run_on(parts_.blocking,
                        [this, id = caller.id, request] { return sound_page(parts_.store, id, request); });
  });
}

void SoundExchange::start() {
  background_.spawn_restarting([this] { return run(); }, parts_.clock, parts_.timers);
}

core::Task<void> SoundExchange::run() {
  core::Duration pause{};
  core::Instant due{};
  std::uint64_t version = 0;
  for (;;) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kSoundTick);
    const auto head = co_await parts_.rows.head();
    const auto before = std::exchange(version, head ? head->sequence : 0);
    const bool has_news = parts_.store.take_request() || before != version;
    if (!has_news && parts_.clock.now() < due) continue;
    const auto neighbours = parts_.neighbours();
    for (const auto& peer : neighbours) co_await pull(peer);
    pause = kSoundRounds.next(has_news ? core::Duration() : pause);
    due = parts_.clock.now() + pause;
  }
}

core::Task<void> SoundExchange::pull(const kademlia::Contact& peer) {
  v1::SoundsRequest request;
  request.set_version(core::kSoundVersion);
  auto prepare = [&] {
    write_cursor(*request.mutable_after(), parts_.store.cursor_of(peer.id));
    write_cursor(*request.mutable_own_end(), parts_.store.end());
  };
  for (bool more = true; more;) {
    co_await core::run_on(parts_.blocking, prepare);
    const auto reply =
        co_await peers::call(parts_.peers, peer, request, parts_.clock.now() + kSoundPageTimeout);
    if (!reply || reply->rows().empty()) break;
    more = co_await core::run_on(parts_.blocking, [&] {
      SoundStore::Page page{{}, read_cursor(reply->next())};
      for (const auto& row : reply->rows())
        page.rows.push_back({row.key(), {row.vector().begin(), row.vector().end()}});
      return parts_.store.put_from(peer.id, page) && page.rows.size() == SoundStore::kPageRows;
    });
  }
}

}  // namespace kadenza::distributed
