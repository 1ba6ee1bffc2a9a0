// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/cache_service.hpp"

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/replication/methods.hpp"
#include "distributed/streaming/remote_songs.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "services/blobs/blob_store.hpp"

namespace kadenza::distributed::replication {

void CacheService::add_methods(peers::Handlers& handlers) {
  handlers.add<v1::ReadCachedRequest>(
      [this](peers::Caller, v1::ReadCachedRequest r) { return serve_read(std::move(r)); });
}

core::Task<core::Result<v1::ReadCachedReply>> CacheService::serve_read(v1::ReadCachedRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto audio, messages::id_from<core::Digest>(request.audio()));
  if (request.length() > peers::kPieceBytes) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         fmt::format("a read must request at most {} bytes", peers::kPieceBytes));
  }
  KADENZA_CO_TRY_VOID(parts_.uplink.check(transfer::Traffic::kBackground));
  v1::ReadCachedReply reply;
  reply.set_fetching(parts_.remote.fetching(id, request.first_chunk()));
  const auto song = parts_.cache != nullptr ? parts_.cache->find(id) : nullptr;
  if (!song || song->record()->song.audio != audio) co_return reply;
  const core::ByteRange range{request.offset(), request.length()};
  const auto size = song->record()->song.size;
  if (range.length > 0 && range.offset < size && range.length <= size - range.offset && song->holds(range)) {
    KADENZA_CO_TRY(const auto turn, parts_.uplink.reserve(range.length));
    if (turn > parts_.clock.now()) co_await parts_.timers.sleep_until(turn);
    KADENZA_CO_TRY(const auto bytes, co_await core::run_on(parts_.blocking, [file = song->file(), range] {
                     return services::blobs::read_range(file->get(), range);
                   }));
    reply.set_bytes(bytes.data(), bytes.size());
  }
  reply.set_chunks(song->chunks_from(request.first_chunk()));
  co_return reply;
}

}  // namespace kadenza::distributed::replication
