// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/seed_command.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include <sys/stat.h>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/json_getters.hpp"
#include "core/lru_cache.hpp"
#include "distributed/repair/duties.hpp"
#include "distributed/transfer/local_covers.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/chunk_hasher.hpp"
#include "services/library/file_references.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::distributed {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using services::catalogue::RowQuery;
using services::library::IncomingSong;

class Seeder {
 public:
  explicit Seeder(SeedParts parts) : parts_(std::move(parts)) {}

  Task<Result<boost::json::value>> wanted() {
    KADENZA_CO_TRY(const auto inventory, co_await parts_.songs.inventory());
    KADENZA_CO_TRY(const auto head, co_await parts_.rows.head());
    std::vector<std::uint32_t> shards(services::catalogue::kShards);
    std::iota(shards.begin(), shards.end(), 0U);
    std::set<std::uint64_t> sizes;
    std::set<core::Digest> stored;
    std::map<core::Digest, std::uint64_t> left;
    for (std::uint64_t after = 0; after < head.sequence;) {
      KADENZA_CO_TRY(const auto page, co_await parts_.rows.changes(after, shards, kRowsAtOnce));
      if (page.last <= std::exchange(after, page.last)) break;
      for (const core::Song& row : page.songs) {
        if (std::ranges::binary_search(inventory, services::library::copy_fingerprint(row))) {
          stored.insert(row.audio);
          continue;
        }
        const bool assigned = co_await is_assigned(row);
        if (assigned) sizes.insert(row.size);
        if (assigned && !row.missing) left.emplace(row.audio, row.size);
      }
    }
    std::erase_if(left, [&stored](const auto& file) { return stored.contains(file.first); });
    std::uint64_t bytes = 0;
    for (const auto& file : left) bytes += file.second;
    boost::json::object answer;
    answer["files_left"] = left.size();
    answer["bytes_left"] = bytes;
    answer["sizes"] = boost::json::array(sizes.begin(), sizes.end());
    co_return answer;
  }

  Task<Result<boost::json::value>> take(int descriptor) {
    KADENZA_CO_TRY(const auto file,
                   co_await core::run_on(parts_.blocking, [descriptor] { return describe(descriptor); }));
    const auto query = RowQuery::of(RowQuery::By::kAudio, file.song.audio, kRowsAtOnce);
    KADENZA_CO_TRY(auto rows, co_await parts_.rows.find(query));
    // Songs first: they need the file for their cover, and their holds then need no second copy of it.
    std::ranges::stable_partition(rows, [](const core::Song& row) { return !row.attachment; });
    bool taken = false;
    Result<void> outcome;
    for (const core::Song& row : rows) {
      const bool needed = co_await is_needed(row);
      if (!needed || row.size != file.song.size) continue;
      const core::SongRecord record{core::as_stored(row), file.chunks, {}};
      if (taken) {
        const bool adopted = co_await parts_.member.holder().adopt(record);
        if (adopted) continue;
      }
      outcome = co_await store(descriptor, record);
      taken = taken || outcome.has_value();
    }
    // Once the bytes are here, repair adds any other record without sending them.
    if (!taken && !outcome) co_return std::unexpected(outcome.error());
    boost::json::object answer;
    answer["taken"] = taken;
    co_return answer;
  }

 private:
  static constexpr std::uint32_t kRowsAtOnce = 500;
  static constexpr std::uint64_t kReadBytes = 16 * core::kChunkBytes;
  static constexpr std::size_t kCoversRemembered = 64;

  core::Deadline deadline() const { return parts_.clock.now() + std::chrono::minutes(1); }

  static Result<std::vector<std::uint8_t>> read_piece(int descriptor, std::uint64_t offset,
                                                      std::uint64_t size) {
    return services::blobs::read_range(descriptor, {offset, std::min(kReadBytes, size - offset)});
  }

  /// Only size and hashes are set. Blocking.
  static Result<core::SongRecord> describe(int descriptor) {
    struct stat status {};
    if (::fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode))
      return core::fail(Errc::kInvalidArgument, "pass an open regular file with the request");
    const auto size = static_cast<std::uint64_t>(status.st_size);
    services::blobs::ChunkHasher hasher;
    for (std::uint64_t offset = 0; offset < size; offset += kReadBytes) {
      KADENZA_TRY(const auto bytes, read_piece(descriptor, offset, size));
      hasher.update(bytes);
    }
    auto digests = hasher.finish();
    return core::SongRecord{.song = {.size = size, .audio = digests.whole},
                            .chunks = std::move(digests.chunks)};
  }

  /// Whether the row's file belongs in this node's store. Those of its own folders do not.
  Task<bool> is_assigned(const core::Song& row) {
    auto& directory = parts_.member.directory();
    const auto self = directory.self().id;
    const auto release = core::release_of(row);
    if (core::is_expired(row) || (release && (row.missing || release->folder_node == self))) co_return false;
    if (row.source.value_or(self) == self &&
        parts_.songs.references()->state(row.audio) != services::blobs::ReferenceState::kNone)
      co_return false;
    const cluster::LiveSettings settings(parts_.member.settings());
    const auto partition = placement::partition_of(row.id, settings.partition_bits);
    const auto order = co_await directory.order(partition, deadline());
    co_return repair::duty_of(order, settings).keeps(self);
  }

  Task<bool> is_needed(const core::Song& row) {
    const bool assigned = co_await is_assigned(row);
    const bool stored = co_await services::library::is_in_store(parts_.songs, row.audio);
    if (!assigned || !stored) co_return assigned;
    const bool whole =
        co_await services::library::has_whole_copy(parts_.songs, row, parts_.clock, deadline());
    co_return !whole;
  }

  /// The store hashes the bytes again, so a file that changes meanwhile is refused.
  Task<Result<void>> store(int descriptor, const core::SongRecord& record) {
    const core::Song& song = record.song;
    const auto purpose = services::library::SongStore::Purpose::replica(song.audio);
    replication::Offer offer;
    KADENZA_CO_TRY(offer.bytes, co_await parts_.songs.receive(song.size, purpose, deadline()));
    for (std::uint64_t offset = 0; offset < song.size; offset += kReadBytes) {
      KADENZA_CO_TRY(const auto bytes, co_await core::run_on(parts_.blocking, [&] {
                       return read_piece(descriptor, offset, song.size);
                     }));
      const auto chunks = std::span(record.chunks)
                              .subspan(offset / core::kChunkBytes,
                                       (bytes.size() + core::kChunkBytes - 1) / core::kChunkBytes);
      KADENZA_CO_TRY_VOID(co_await offer.bytes->write_verified(bytes, chunks, deadline()));
    }
    if (song.cover) {
      KADENZA_CO_TRY(offer.cover, co_await find_cover(song, *offer.bytes));
      cover_sizes_.put(*song.cover, offer.cover->bytes.size());
    }
    KADENZA_CO_TRY_VOID(co_await parts_.member.holder().store(offer, record, deadline(),
                                                              services::library::OnConflict::kMerge));
    co_return Result<void>();
  }

  Task<Result<core::Image>> find_cover(const core::Song& song, IncomingSong& file) {
    const auto query = RowQuery::of(RowQuery::By::kAudio, *song.cover, 1);
    KADENZA_CO_TRY(const auto pictures, co_await parts_.rows.find(query));
    const auto size = pictures.empty() ? cover_sizes_.get(*song.cover).value_or(0) : pictures.front().size;
    auto image = co_await transfer::stored_cover(parts_.songs, *song.cover, size);
    if (!image) image = co_await transfer::embedded_cover(file, song, parts_.clock);
    if (image) co_return std::move(*image);
    co_return co_await parts_.member.replicator()->stored_cover(song, deadline());
  }

  const SeedParts parts_;
  core::LruCache<core::Digest, std::uint64_t> cover_sizes_{kCoversRemembered};
};

}  // namespace

void add_seed_commands(control::ControlServer& control, SeedParts parts) {
  const auto seeder = std::make_shared<Seeder>(std::move(parts));
  control.add("seed.wanted", [seeder](const boost::json::object&) { return seeder->wanted(); });
  control.add("seed.file", [seeder](const boost::json::object& params) {
    return seeder->take(core::json_number_as<int>(core::json_member(params, "descriptor")).value_or(-1));
  });
}

}  // namespace kadenza::distributed
