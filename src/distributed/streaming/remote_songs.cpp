// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/remote_songs.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "distributed/placement/partition.hpp"
#include "distributed/streaming/hedge.hpp"
#include "distributed/streaming/remote_audio_stream.hpp"
#include "distributed/streaming/verify_chunks.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/disk.hpp"
#include "services/library/local_audio_stream.hpp"

namespace kadenza::distributed::streaming {
namespace {

using core::Errc;
using core::Result;

/// Between two rounds over all sources when none of them could serve.
constexpr auto kRoundPause = std::chrono::milliseconds(100);

/// What a source that gave wrong bytes is taken to need, so that the others are asked first for a while.
constexpr auto kWrongBytesPenalty = std::chrono::seconds(1);

/// What a slow disk may leave waiting in memory to be cached; with more under way, pieces are not kept.
constexpr std::size_t kKeepingMax = 16 << 20;

/// For a node that is known to be offline, and for one of which nothing is known, which may need a relay.
constexpr core::Duration kOfflineProbeTimeout = std::chrono::seconds(1),
                         kUnknownProbeTimeout = std::chrono::seconds(5);

/// Tells the book how long a source kept us waiting, unless it answered.
class Waiting {
 public:
  Waiting(SourceBook& book, const core::Clock& clock, const Source& source)
      : book_(book), clock_(clock), source_(source), begun_(clock.now()) {}
  Waiting(const Waiting&) = delete;
  ~Waiting() {
    if (!over_) book_.slower_than(source_.contact.id, clock_.now() - begun_);
  }
  void answered(std::uint32_t load) {
    over_ = true;
    book_.answered(source_, clock_.now() - begun_, load);
  }
  void not_to_blame() { over_ = true; }

 private:
  SourceBook& book_;
  const core::Clock& clock_;
  const Source source_;
  const core::Instant begun_;
  bool over_ = false;
};

/// Asking again within one request would not help: a disk or mount does not come back that soon.
bool is_folder_offline(const core::Error& error) {
  return error.detail.is(core::message_ids::kLibraryFolderOffline);
}

/// The answers of the sources that will not serve a song.
struct Refusals {
  std::size_t not_found = 0, offline = 0;
  std::vector<core::NodeId> offline_nodes;
};

core::Error node_offline_error(const std::vector<core::NodeId>& nodes,
                               const std::map<core::NodeId, std::string>& members) {
  constexpr std::size_t kNamesMax = 10;
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const auto& node : nodes) names.push_back(members.contains(node) ? members.at(node) : node.text());
  std::ranges::sort(names);
  names.resize(std::min(names.size(), kNamesMax));
  return {Errc::kUnavailable,
          core::message(core::message_ids::kSongNodeOffline,
                        "No online node has this song. Offline: {}. Start the missing nodes and try again.",
                        fmt::format("{}", fmt::join(names, ", ")))};
}

/// A record from elsewhere that can be worked with: it is of this song, and its chunks cover its size.
bool usable(const core::SongRecord& record, const core::SongId& id) {
  const auto chunks = (record.song.size + core::kChunkBytes - 1) / core::kChunkBytes;
  return record.song.id == id && record.song.size > 0 && record.chunks.size() == chunks;
}

}  // namespace

struct RemoteSongs::Request {
  core::SongId id;
  std::optional<core::Digest> audio;               ///< none: whatever the holder has
  std::shared_ptr<const core::SongRecord> record;  ///< none: the holder's
  core::ByteRange range;  ///< from a chunk's first byte; whole chunks when the record is known
  core::Deadline deadline;
};

core::Task<Result<std::unique_ptr<core::AudioStream>>> RemoteSongs::open(core::SongId id, core::Digest audio,
                                                                         core::ByteRange range,
                                                                         core::Deadline deadline) {
  auto cached = parts_.cache ? parts_.cache->find(id) : nullptr;
  if (cached && cached->record()->song.audio != audio) cached.reset();
  std::shared_ptr<const core::SongRecord> record = cached ? cached->record() : nullptr;
  std::optional<Piece> first;
  // Once the stream is open, an error can only break the connection and names no node.
  if (!record ||
      (range.offset < record->song.size && !cached->holds({range.offset, 1}) && offline_members_error())) {
    KADENZA_CO_TRY(first, co_await fetch_first(id, audio, range.offset, deadline));
    record = first->record;
  }
  const auto size = record->song.size;
  if (range.offset > size || range.length > size - range.offset) {
    co_return core::fail(Errc::kInvalidArgument,
                         fmt::format("the audio is {} bytes long; bytes {} to {} are out of range", size,
                                     range.offset, range.offset + range.length));
  }
  if (cached && cached->holds(range)) {
    co_return std::make_unique<services::library::LocalAudioStream>(
        record, services::blobs::DiskFile(cached->file()), cached->marks(), range, parts_.blocking);
  }
  co_return std::make_unique<RemoteAudioStream>(shared_from_this(), std::move(record), range,
                                                std::move(first));
}

core::Task<Result<std::shared_ptr<const core::SongRecord>>> RemoteSongs::record(core::SongId id,
                                                                                core::Deadline deadline) {
  if (const auto cached = parts_.cache ? parts_.cache->find(id) : nullptr) co_return cached->record();
  auto piece = co_await fetch_first(id, std::nullopt, 0, deadline);
  if (!piece) co_return std::unexpected(std::move(piece).error());
  co_return piece->record;
}

std::optional<core::Error> RemoteSongs::offline_members_error() const {
  if (!parts_.member_names) return std::nullopt;
  const auto members = parts_.member_names();
  if (members.size() > parts_.settings.candidates) return std::nullopt;  // the directory knows only some
  const auto& directory = parts_.directory;
  std::vector<core::NodeId> offline;
  for (const auto& [id, name] : members) {
    if (id != directory.self().id && directory.is_member(id) && !directory.is_online(id))
      offline.push_back(id);
  }
  if (offline.empty()) return std::nullopt;
  return node_offline_error(offline, members);
}

core::Task<bool> RemoteSongs::is_offline(kademlia::Contact node, core::SongId id, core::Deadline deadline) {
  const auto& directory = parts_.directory;
  if (!parts_.member_names || directory.is_online(node.id)) co_return false;
  const bool known = directory.contact(node.id) || failed_probes_.get(node.id) ||
                     (directory.is_member(node.id) && offline_members_error());
  const auto by =
      std::min(deadline, parts_.clock.now() + (known ? kOfflineProbeTimeout : kUnknownProbeTimeout));
  // One byte, because a whole chunk takes longer than that on a slow link.
  const core::ByteRange first_byte{0, 1};
  const auto reply = co_await parts_.replicas.read(node, id, std::nullopt, first_byte, false, by);
  const bool failed =
      !reply && !is_folder_offline(reply.error()) &&
      (reply.error().code == Errc::kUnavailable || reply.error().code == Errc::kDeadlineExceeded);
  if (!failed || directory.is_online(node.id)) {
    failed_probes_.erase(node.id);
    co_return false;
  }
  failed_probes_.put(node.id, true);
  co_return true;
}

core::Task<void> RemoteSongs::look_around(core::SongId id, core::Deadline deadline) {
  if (offline_members_error()) deadline = std::min(deadline, parts_.clock.now() + kOfflineProbeTimeout);
  return parts_.directory.renew(placement::partition_of(id, parts_.settings.partition_bits), deadline);
}

core::Task<std::optional<core::NodeId>> RemoteSongs::source_node(core::SongId id) {
  if (parts_.rows == nullptr) co_return std::nullopt;
  std::vector ids{id};
  const auto rows = co_await parts_.rows->rows(std::move(ids));
  co_return rows && !rows->empty() ? rows->front().source : std::nullopt;
}

core::Task<std::vector<Source>> RemoteSongs::ranked_sources(core::SongId id, core::Deadline deadline) {
  const auto partition = placement::partition_of(id, parts_.settings.partition_bits);
  auto order = co_await parts_.directory.order(partition, deadline);
  // Those that should have it by speed, then everybody who may stand in for one, in the order in which they
  // would.
  const auto copies = std::max<std::size_t>(parts_.settings.replicas(), copies_.of(id));
  std::vector<placement::Candidate> first(
      order.begin(), order.begin() + static_cast<std::ptrdiff_t>(std::min(copies, order.size())));
  const auto origin = co_await source_node(id);
  const auto is_origin = [&origin](const placement::Candidate& one) { return one.contact.id == origin; };
  std::erase_if(first, is_origin);
  auto result = sources_.ranked(first, parts_.directory);
  // The node with the library folder comes after the live replicas: its uplink is busy with the backup.
  if (origin && origin != parts_.directory.self().id) {
    const auto listed = std::ranges::find_if(order, is_origin);
    // A node of class 0 is in no directory; the dialer finds it by its id.
    const kademlia::Contact unlisted{.id = *origin, .endpoint = {}, .capacity_class = 0};
    const placement::Candidate other{.contact = parts_.directory.contact(*origin).value_or(unlisted)};
    const auto& node = listed != order.end() ? *listed : other;
    const auto silent = node.silent ? 0 : std::ranges::count(first, true, &placement::Candidate::silent);
    if (!parts_.is_removed || !parts_.is_removed(*origin))
      result.insert(result.end() - std::min(silent, std::ssize(result)),
                    sources_.source(node, parts_.directory));
  }
  for (const auto& candidate : placement::by_liveness(std::move(order))) {
    const bool there = std::ranges::any_of(
        result, [&](const auto& source) { return source.contact.id == candidate.contact.id; });
    if (!candidate.self && !there) result.push_back(sources_.source(candidate, parts_.directory));
  }
  co_return result;
}

core::Task<Result<Piece>> RemoteSongs::fetch(std::shared_ptr<const core::SongRecord> record,
                                             core::ByteRange range, core::Deadline deadline) {
  const auto& song = record->song;
  const Request request{song.id, song.audio, record, whole_chunks(range, song.size), deadline};
  co_return co_await fetch(std::make_shared<const Request>(request));
}

core::Task<Result<Piece>> RemoteSongs::fetch_first(core::SongId id, std::optional<core::Digest> audio,
                                                   std::uint64_t offset, core::Deadline deadline) {
  const core::ByteRange chunk{offset / core::kChunkBytes * core::kChunkBytes, core::kChunkBytes};
  const Request request{id, audio, nullptr, chunk, deadline};
  co_return co_await fetch(std::make_shared<const Request>(request));
}

core::Task<Result<Piece>> RemoteSongs::fetch(std::shared_ptr<const Request> request) {
  if (auto there = co_await cached(request)) co_return std::move(*there);
  const SharedFetches::Key key{request->id, request->audio.value_or(core::Digest{}), request->range.offset,
                               request->range.length};
  SharedFetches::Fetch from_others = [self = shared_from_this(), request] {
    return self->fetch_from_others(request);
  };
  co_return co_await fetches_.run(key, request->deadline, std::move(from_others));
}

/// What another listener fetched a moment ago.
core::Task<std::optional<Piece>> RemoteSongs::cached(std::shared_ptr<const Request> request) {
  if (!parts_.cache || !request->record) co_return std::nullopt;
  const auto song = parts_.cache->find(request->id);
  if (!song || song->record()->song.audio != request->record->song.audio || !song->holds(request->range)) {
    co_return std::nullopt;
  }
  auto read = [file = song->file(), range = request->range] {
    return services::blobs::read_range(file->get(), range);
  };
  auto bytes = co_await core::run_on(parts_.blocking, std::move(read));
  if (!bytes) co_return std::nullopt;
  co_return Piece{request->record, request->range.offset, std::move(*bytes)};
}

core::Task<Result<Piece>> RemoteSongs::fetch_from_others(std::shared_ptr<const Request> request) {
  while (true) {
    auto piece = co_await fetch_once(request);
    if (piece) {
      keep(*piece);
      co_return piece;
    }
    const bool final = piece.error().code == Errc::kNotFound ||
                       piece.error().code == Errc::kInvalidArgument || is_folder_offline(piece.error());
    const bool give_up = piece.error().detail.is(core::message_ids::kSongNodeOffline) ||
                         parts_.clock.now() + kRoundPause >= request->deadline;
    if (final || (give_up && !core::planted(core::PlantedBug::kEndlessFetch))) co_return piece;
    co_await parts_.timers.sleep_until(parts_.clock.now() + kRoundPause);
  }
}

core::Task<Result<Piece>> RemoteSongs::fetch_once(std::shared_ptr<const Request> request) {
  auto ask_source = [self = shared_from_this(), request](Source source) {
    return self->ask(request, source);
  };
  co_return co_await ask_any<Piece>(request->id, request->deadline, std::move(ask_source),
                                    request->record != nullptr);
}

template <class T, class Ask>
core::Task<Result<T>> RemoteSongs::ask_any(core::SongId id, core::Deadline deadline, Ask ask, bool playing) {
  auto sources = co_await ranked_sources(id, deadline);
  if (sources.empty()) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("no_known_peers", "this node does not have the song and knows no other node"));
  }
  const auto attempts = sources.size();
  typename Hedge<T>::Patience patience = [self = shared_from_this(), sources](std::size_t index) {
    return self->sources_.patience(sources[index]);
  };
  const auto refusals = std::make_shared<Refusals>();
  typename Hedge<T>::Attempt attempt = [self = shared_from_this(), sources = std::move(sources), refusals, id,
                                        deadline, playing,
                                        ask = std::move(ask)](std::size_t index) -> core::Task<Result<T>> {
    if (index == 1) ++self->counters_.hedged;
    bool offline = false;
    if (!playing) offline = co_await self->is_offline(sources[index].contact, id, deadline);
    if (offline) {
      refusals->offline_nodes.push_back(sources[index].contact.id);
      co_return core::fail(Errc::kUnavailable, "the node is offline");
    }
    auto result = co_await ask(sources[index]);
    if (!result && result.error().code == Errc::kNotFound) ++refusals->not_found;
    if (!result && is_folder_offline(result.error())) ++refusals->offline;
    co_return result;
  };
  auto result =
      co_await Hedge<T>::run(parts_.clock, parts_.timers, attempts, std::move(patience), std::move(attempt));
  if (!result && refusals->not_found == attempts) {
    co_return core::fail(Errc::kNotFound, core::message("replica_not_found", "no node has this song"));
  }
  const auto refused = refusals->not_found + refusals->offline;
  if (!result && refused == attempts) co_return std::unexpected(services::blobs::folder_offline_error());
  if (!result && refused + refusals->offline_nodes.size() == attempts)
    co_return std::unexpected(node_offline_error(refusals->offline_nodes, parts_.member_names()));
  if (!result && (result.error().code == Errc::kNotFound || is_folder_offline(result.error()))) {
    co_return core::fail(
        Errc::kUnavailable,
        core::message(
            "song_lookup_incomplete",
            "{} of the {} nodes that may have this song did not respond; start them, or run “kadenza health”",
            attempts - refused, attempts));
  }
  co_return result;
}

core::Task<Result<Piece>> RemoteSongs::ask(std::shared_ptr<const Request> request, Source source) {
  Waiting waiting(sources_, parts_.clock, source);
  auto reply = co_await parts_.replicas.read(source.contact, request->id, request->audio, request->range,
                                             request->record == nullptr, request->deadline);
  if (!reply) {
    if (reply.error().code == Errc::kNotFound) waiting.not_to_blame();
    co_return std::unexpected(std::move(reply).error());
  }
  Piece piece{request->record ? request->record : reply->record, request->range.offset,
              std::move(reply->bytes)};
  const bool right = piece.record && usable(*piece.record, request->id) &&
                     piece.record->song.audio == request->audio.value_or(piece.record->song.audio) &&
                     !piece.bytes.empty() &&
                     piece.bytes.size() == whole_chunks(request->range, piece.record->song.size).length &&
                     verify_chunks(*piece.record, piece.offset, piece.bytes);
  if (!right) {
    ++counters_.corrupt;
    sources_.slower_than(source.contact.id, kWrongBytesPenalty);
    core::log::warn("node {} returned corrupt data for song {}; failing over to another replica",
                    source.contact.id.text(), request->id.text());
    co_return core::fail(Errc::kCorrupted, "a replica's bytes do not match their hashes");
  }
  waiting.answered(reply->load);
  if (reply->copies > 0) copies_.note(request->id, reply->copies);
  ++counters_.pieces;
  counters_.bytes += piece.bytes.size();
  co_return piece;
}

/// Beside the listener, who need not wait for our disk.
void RemoteSongs::keep(const Piece& piece) {
  if (!parts_.cache || keeping_ >= kKeepingMax) return;
  // A restore reads each byte once, and no listener asks for a folder's hold. Only the record is needed
  // again.
  const auto hold = core::Hold::of(piece.record->song);
  const bool is_restored = hold && !hold->folder.empty();
  if (is_restored && parts_.cache->find(piece.record->song.id)) return;
  keeping_ += piece.bytes.size();
  boost::asio::post(parts_.blocking, [self = shared_from_this(), piece, is_restored] {
    if (const auto song = self->parts_.cache->entry(piece.record); song && !is_restored)
      song->put(piece.offset, piece.bytes);
    self->keeping_ -= piece.bytes.size();
  });
}

void RemoteSongs::forget(const core::Song& loser) {
  if (!parts_.cache) return;
  boost::asio::post(parts_.blocking, [self = shared_from_this(), id = loser.id, audio = loser.audio] {
    self->parts_.cache->remove(id, audio);
  });
}

core::Task<Result<core::Image>> RemoteSongs::cover(core::SongId id, core::Digest cover,
                                                   core::Deadline deadline) {
  auto ask = [this, id, cover, deadline](const Source& source) {
    return ask_for_cover(id, cover, source, deadline);
  };
  co_return co_await ask_any<core::Image>(id, deadline, std::move(ask));
}

core::Task<Result<core::Image>> RemoteSongs::ask_for_cover(core::SongId id, core::Digest cover, Source source,
                                                           core::Deadline deadline) {
  auto image = co_await parts_.replicas.cover(source.contact, id, deadline);
  if (image && core::sha256(image->bytes) != cover) {
    co_return core::fail(Errc::kNotFound, "the node has a different cover for this song");
  }
  co_return image;
}

core::Task<Result<core::DerivedFacts>> RemoteSongs::facts(core::SongId id, core::Deadline deadline) {
  auto ask = [this, id, deadline](const Source& source) {
    return parts_.replicas.facts(source.contact, id, deadline);
  };
  co_return co_await ask_any<core::DerivedFacts>(id, deadline, std::move(ask));
}

}  // namespace kadenza::distributed::streaming
