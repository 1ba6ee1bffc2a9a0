// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/remote_songs.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "distributed/placement/partition.hpp"
#include "distributed/streaming/downloader.hpp"
#include "distributed/streaming/hedge.hpp"
#include "distributed/streaming/remote_audio_stream.hpp"
#include "distributed/streaming/verify_chunks.hpp"
#include "distributed/transfer/local_covers.hpp"
#include "services/blobs/disk.hpp"
#include "services/library/local_audio_stream.hpp"

namespace kadenza::distributed::streaming {
namespace {

using core::Errc;
using core::Result;

/// Between two rounds over all sources when none of them could serve.
constexpr auto kRoundPause = std::chrono::milliseconds(100);

/// For a node that is known to be offline, and for one of which nothing is known, which may need a relay.
constexpr core::Duration kOfflineProbeTimeout = std::chrono::seconds(1),
                         kUnknownProbeTimeout = std::chrono::seconds(4);
/// For the first reply of a node that seemed online, besides the time that a slow link needs for the record.
constexpr core::Duration kFirstReplyTimeout = std::chrono::milliseconds(3500);
constexpr std::uint64_t kSlowLinkBytesPerSecond = 50'000;
constexpr core::Duration kHedgeDelayMax = std::chrono::seconds(1);

/// Counts a hedged request towards what its source owes, however its coroutine ends.
class Owed {
 public:
  /// `size` gives the request's bytes from the source's estimate and the time.
  template <class Size>
  Owed(Downloader& downloader, const Source& source, Size size)
      : downloader_(downloader.shared_from_this()), node_(source.contact.id) {
    downloader_->with_estimate(node_, [&](SourceEstimate& estimate, core::Instant now) {
      bytes_ = size(estimate, now);
      sent_at_ = now;
      estimate.sent(bytes_, now);
    });
  }
  Owed(const Owed&) = delete;
  Owed& operator=(const Owed&) = delete;
  ~Owed() {
    downloader_->with_estimate(node_, [this](SourceEstimate& estimate, core::Instant now) {
      if (!received_) return estimate.abandoned(bytes_, now);
      if (*received_ == bytes_) return estimate.answered(bytes_, sent_at_, now);
      estimate.failed(bytes_, now);
    });
  }

  std::uint64_t bytes() const { return bytes_; }
  void replied(std::uint64_t received) { received_ = received; }

 private:
  const std::shared_ptr<Downloader> downloader_;
  const core::NodeId node_;
  std::uint64_t bytes_ = 0;
  core::Instant sent_at_{};
  std::optional<std::uint64_t> received_;
};

bool is_no_reply(const core::Error& error) {
  return !is_folder_offline(error) &&
         (error.code == Errc::kUnavailable || error.code == Errc::kDeadlineExceeded ||
          error.code == Errc::kCancelled);
}

/// The first chunk of the range that the cache lacks, if the listener will need it within seconds.
std::optional<std::uint64_t> first_uncached(const CachedSong& song, core::ByteRange range) {
  const auto size = song.record()->song.size;
  const auto end = std::min(size, range.offset + std::min(range.length, 2 * SongDownload::kAheadMax));
  for (auto chunk = range.offset / core::kChunkBytes; chunk * core::kChunkBytes < end; ++chunk) {
    if (!song.marks()->test(chunk)) return chunk;
  }
  return std::nullopt;
}

/// A node of class 0 is in no directory; the dialer finds it by its id.
kademlia::Contact contact_of(const placement::Directory& directory, const core::NodeId& node) {
  return directory.contact(node).value_or(kademlia::Contact{.id = node, .endpoint = {}, .capacity_class = 0});
}

Downloader::Parts downloader_parts(const RemoteSongs::Parts& parts) {
  auto listener = [&directory = parts.directory](const core::NodeId& node) {
    return Source{contact_of(directory, node), Source::Role::kListener, false, directory.round_trip(node)};
  };
  auto shares = [given = parts.cache != nullptr ? parts.shares_cache : nullptr] { return given && given(); };
  return {parts.replicas,
          parts.clock,
          parts.timers,
          parts.cache,
          parts.executor,
          parts.blocking,
          parts.directory.self().id,
          std::move(listener),
          std::move(shares)};
}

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
  std::uint64_t chunk = 0;
  core::Deadline deadline;
};

/// The outcomes of one hedged round over a song's sources.
struct RemoteSongs::Round {
  void note(const Source& source, const core::Error& error) {
    if (error.code == Errc::kNotFound) {
      ++not_found;
    } else if (error.code == Errc::kCorrupted) {
      ++corrupt;
    } else if (is_folder_offline(error)) {
      ++folder_offline;
    } else if (source.role != Source::Role::kFallback) {
      ++replicas_failed;
    }
  }

  /// `last`: of the attempt that failed last.
  core::Error verdict(core::Error last, const MemberNames& member_names) const {
    const auto refused = not_found + corrupt + folder_offline;
    if (not_found == sources.size())
      return {Errc::kNotFound, core::message("replica_not_found", "no node has this song")};
    if (corrupt > 0 && folder_offline == 0 && replicas_failed == 0) return corrupt_everywhere_error();
    if (refused == sources.size()) return services::blobs::folder_offline_error();
    if (refused + offline_nodes.size() == sources.size())
      return node_offline_error(offline_nodes, member_names());
    if (last.code != Errc::kNotFound && last.code != Errc::kCorrupted && !is_folder_offline(last))
      return last;
    return {
        Errc::kUnavailable,
        core::message(
            "song_lookup_incomplete",
            "{} of the {} nodes that may have this song did not respond; start them, or run “kadenza health”",
            sources.size() - refused, sources.size())};
  }

  std::vector<Source> sources;
  core::Instant began{};
  std::size_t not_found = 0, corrupt = 0, folder_offline = 0, replicas_failed = 0;
  std::vector<core::NodeId> offline_nodes = {};
};

RemoteSongs::RemoteSongs(Parts parts)
    : parts_(std::move(parts)), downloader_(std::make_shared<Downloader>(downloader_parts(parts_))) {}

core::Task<Result<std::unique_ptr<core::AudioStream>>> RemoteSongs::open(core::SongId id, core::Digest audio,
                                                                         core::ByteRange range,
                                                                         core::Deadline deadline) {
  auto cached = parts_.cache ? parts_.cache->find(id) : nullptr;
  if (cached && cached->record()->song.audio != audio) cached.reset();
  Piece first{.record = cached ? cached->record() : nullptr};
  // Once the stream is open, an error can only break the connection and names no cause.
  if (const auto chunk = cached ? first_uncached(*cached, range) : range.offset / core::kChunkBytes) {
    Request request{id, audio, first.record, *chunk, deadline};
    auto fetched = co_await fetch_first(std::move(request));
    if (!fetched && fetched.error().code == Errc::kCorrupted) note_corrupt(id);
    KADENZA_CO_TRY(first, std::move(fetched));
  }
  const auto size = first.record->song.size;
  if (range.offset > size || range.length > size - range.offset) {
    co_return core::fail(Errc::kInvalidArgument,
                         fmt::format("the audio is {} bytes long; bytes {} to {} are out of range", size,
                                     range.offset, range.offset + range.length));
  }
  if (cached && cached->holds(range)) {
    co_return std::make_unique<services::library::LocalAudioStream>(
        first.record, services::blobs::DiskFile(cached->file()), cached->marks(), range, parts_.blocking);
  }
  const auto all = co_await sources(id, deadline);
  const auto executor = co_await boost::asio::this_coro::executor;
  auto cursor = downloader_->open(first, all, range, executor);
  co_return std::make_unique<RemoteAudioStream>(shared_from_this(), id, std::move(cursor), range);
}

core::Task<Result<std::shared_ptr<const core::SongRecord>>> RemoteSongs::record(core::SongId id,
                                                                                core::Deadline deadline) {
  if (const auto cached = parts_.cache ? parts_.cache->find(id) : nullptr) co_return cached->record();
  Request request{id, std::nullopt, nullptr, 0, deadline};
  KADENZA_CO_TRY(const auto piece, co_await fetch_first(std::move(request)));
  co_return piece.record;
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
  const bool failed = !reply && is_no_reply(reply.error()) && reply.error().code != Errc::kCancelled;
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

core::Task<std::optional<core::Song>> RemoteSongs::row_of(core::SongId id) {
  if (parts_.rows == nullptr) co_return std::nullopt;
  std::vector ids{id};
  auto rows = co_await parts_.rows->rows(std::move(ids));
  if (!rows || rows->empty()) co_return std::nullopt;
  co_return std::move(rows->front());
}

void RemoteSongs::note_corrupt(const core::SongId& id) {
  found_corrupt_.put(id, parts_.clock.now());
}

core::SongSources RemoteSongs::sources_of(const core::SongId& id) const {
  constexpr auto kCorruptionReportedFor = std::chrono::seconds(30);
  auto sources = downloader_->sources_of(id);
  const auto found = found_corrupt_.get(id);
  sources.corrupt = found && parts_.clock.now() - *found < kCorruptionReportedFor;
  return sources;
}

std::uint64_t RemoteSongs::fetching(const core::SongId& id, std::uint64_t first) const {
  return parts_.cache != nullptr ? downloader_->fetching(id, first) : 0;
}

core::Task<std::vector<Source>> RemoteSongs::sources(core::SongId id, core::Deadline deadline) {
  const auto partition = placement::partition_of(id, parts_.settings.partition_bits);
  auto order = co_await parts_.directory.order(partition, deadline);
  const auto row = co_await row_of(id);
  const auto origin = row ? row->source : std::nullopt;
  const auto is_origin = [&origin](const placement::Candidate& one) { return one.contact.id == origin; };
  const auto source_of = [this](const placement::Candidate& one, Source::Role role) {
    return Source{one.contact, role, one.silent, parts_.directory.round_trip(one.contact.id)};
  };
  std::vector<std::pair<core::Duration, Source>> replicas;
  for (const auto& one :
       std::span(order).first(std::min<std::size_t>(parts_.settings.replicas(), order.size()))) {
    if (one.self || is_origin(one)) continue;
    const auto source = source_of(one, Source::Role::kReplica);
    const auto time = downloader_->with_estimate(one.contact.id, [&](auto& estimate, core::Instant now) {
      estimate.set_round_trip(source.round_trip);
      return estimate.time_for(kBlockBytes, now);
    });
    replicas.emplace_back(time, source);
  }
  std::ranges::stable_sort(replicas, {},
                           [](const auto& one) { return std::pair(one.second.offline, one.first); });
  std::vector<Source> result;
  result.reserve(order.size() + 1);
  for (const auto& [time, source] : replicas) result.push_back(source);
  // The node with the library folder comes after the live replicas: its uplink is busy with the backup.
  if (origin && origin != parts_.directory.self().id && !(parts_.is_removed && parts_.is_removed(*origin))) {
    const auto listed = std::ranges::find_if(order, is_origin);
    const auto node = listed != order.end()
                          ? *listed
                          : placement::Candidate{.contact = contact_of(parts_.directory, *origin)};
    const auto place = node.silent ? result.end() : std::ranges::find(result, true, &Source::offline);
    result.insert(place, source_of(node, Source::Role::kOrigin));
  }
  for (const auto& candidate : placement::by_liveness(std::move(order))) {
    const bool there = std::ranges::any_of(
        result, [&](const auto& source) { return source.contact.id == candidate.contact.id; });
    if (!candidate.self && !there) result.push_back(source_of(candidate, Source::Role::kFallback));
  }
  co_return result;
}

core::Task<Result<Piece>> RemoteSongs::fetch_first(Request request) {
  const SharedFetches::Key key{request.id, request.audio.value_or(core::Digest{}), request.chunk};
  SharedFetches::Fetch from_others = [self = shared_from_this(), request] {
    return self->fetch_from_others(request);
  };
  co_return co_await fetches_.run(key, request.deadline, std::move(from_others));
}

core::Task<Result<Piece>> RemoteSongs::fetch_from_others(Request request) {
  std::optional<core::Duration> timeout = kFirstReplyTimeout;
  if (!request.record) {
    const auto row = co_await row_of(request.id);
    const auto record_bytes = row ? row->size / core::kChunkBytes * sizeof(core::Digest) : 0;
    *timeout += std::chrono::milliseconds(record_bytes * 1000 / kSlowLinkBytesPerSecond);
  }
  const auto ask_source = [self = shared_from_this(), request](Source source, core::Deadline by) {
    return self->ask(request, source, by);
  };
  while (true) {
    // A node that is busy but not offline gets all the time in the next round.
    auto piece = co_await ask_any<Piece>(request.id, request.deadline, ask_source,
                                         std::exchange(timeout, std::nullopt));
    if (piece) {
      downloader_->keep(piece->record,
                        piece->chunk.bytes.empty() ? std::vector<Chunk>() : std::vector{piece->chunk});
      co_return piece;
    }
    const auto& error = piece.error();
    const bool final = error.code == Errc::kNotFound || error.code == Errc::kInvalidArgument ||
                       error.code == Errc::kCorrupted || is_folder_offline(error);
    const bool give_up = error.detail.is(core::message_ids::kSongNodeOffline) ||
                         parts_.clock.now() + kRoundPause >= request.deadline;
    if (final || (give_up && !core::planted(core::PlantedBug::kEndlessFetch))) co_return piece;
    co_await parts_.timers.sleep_until(parts_.clock.now() + kRoundPause);
  }
}

template <class T, class Ask>
core::Task<Result<T>> RemoteSongs::ask_any(core::SongId id, core::Deadline deadline, Ask ask,
                                           std::optional<core::Duration> timeout) {
  const auto round = std::make_shared<Round>();
  round->sources = co_await sources(id, deadline);
  round->began = parts_.clock.now();
  if (round->sources.empty()) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("no_known_peers", "this node does not have the song and knows no other node"));
  }
  // Each further source is waited for half as long, so that even a long list is through within two seconds.
  typename Hedge<T>::Patience patience = [self = shared_from_this(), round](std::size_t index) {
    const auto& source = round->sources[index];
    const auto wait = self->downloader_->with_estimate(source.contact.id, [&](auto& estimate, auto now) {
      estimate.set_round_trip(source.round_trip);
      return estimate.time_for(0, now) + estimate.silence_timeout(now);
    });
    return std::min<core::Duration>(wait, kHedgeDelayMax / (1U << std::min<std::size_t>(index, 6)));
  };
  typename Hedge<T>::Attempt attempt = [self = shared_from_this(), round, id, deadline, timeout,
                                        ask = std::move(ask)](std::size_t index) -> core::Task<Result<T>> {
    const auto source = round->sources[index];
    const auto& parts = self->parts_;
    if (index == 1) self->downloader_->count({.hedged = 1});
    Result<T> result = core::fail(Errc::kUnavailable, "the node is offline");
    bool offline = co_await self->is_offline(source.contact, id, deadline);
    if (!offline) {
      const auto began = parts.clock.now();
      const bool is_timed = timeout && parts.member_names && parts.directory.contact(source.contact.id);
      const auto by =
          is_timed ? std::max(round->began + *timeout, began + 2 * kOfflineProbeTimeout) : deadline;
      result = co_await ask(source, std::min(by, deadline));
      offline = is_timed && !result && is_no_reply(result.error()) &&
                parts.clock.now() - began >= kOfflineProbeTimeout &&
                !parts.directory.is_online(source.contact.id);
    }
    if (offline) round->offline_nodes.push_back(source.contact.id);
    if (!result) round->note(source, result.error());
    co_return result;
  };
  auto result = co_await Hedge<T>::run(parts_.clock, parts_.timers, round->sources.size(),
                                       std::move(patience), std::move(attempt));
  if (result) co_return result;
  co_return std::unexpected(round->verdict(std::move(result).error(), parts_.member_names));
}

/// A fast source sends the whole chunk. Of a slow one, that would keep the others idle, and a hedged request
/// would duplicate it.
core::Task<Result<Piece>> RemoteSongs::ask(Request request, Source source, core::Deadline deadline) {
  Owed owed(*downloader_, source, [](const SourceEstimate& estimate, core::Instant now) -> std::uint64_t {
    return estimate.request_bytes(now) >= core::kChunkBytes ? core::kChunkBytes : 1;
  });
  const core::ByteRange range{request.chunk * core::kChunkBytes, owed.bytes()};
  const PieceRequest read{
      .song = request.id,
      .audio = request.audio,
      .range = range,
      .with_record = request.record == nullptr,
      .with_readers = request.audio.has_value(),
      .shares = request.audio && parts_.cache && parts_.shares_cache && parts_.shares_cache()};
  auto reply = co_await parts_.replicas.read(source.contact, read, deadline);
  if (reply || !is_no_reply(reply.error())) owed.replied(reply ? reply->bytes.size() : 0);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  Piece piece{request.record ? request.record : reply->record, source.contact, {}, std::move(reply->readers)};
  piece.cached = reply->cached;
  const auto buffer = std::make_shared<const std::vector<std::uint8_t>>(std::move(reply->bytes));
  bool right = piece.record && usable(*piece.record, request.id) &&
               piece.record->song.audio == request.audio.value_or(piece.record->song.audio);
  if (right && range.length > 1) {
    right = !buffer->empty() && buffer->size() == whole_chunks(range, piece.record->song.size).length &&
            verify_chunks(*piece.record, range.offset, *buffer);
    piece.chunk = {request.chunk, buffer, *buffer};
  }
  if (!right) {
    downloader_->count({.corrupt = 1});
    core::log::warn("node {} returned corrupt data for song {}; failing over to another replica",
                    source.contact.id.text(), request.id.text());
    co_return core::fail(Errc::kCorrupted, "a replica's bytes do not match their hashes");
  }
  downloader_->count({.pieces = 1, .bytes = piece.chunk.bytes.size()});
  co_return piece;
}

void RemoteSongs::forget(const core::Song& loser) {
  if (!parts_.cache) return;
  boost::asio::post(parts_.blocking, [self = shared_from_this(), id = loser.id, audio = loser.audio] {
    self->parts_.cache->remove(id, audio);
  });
}

/// In parts, so that on a slow link a large picture is not sent by every replica, ahead of the music.
core::Task<Result<core::Image>> RemoteSongs::cover(core::SongId id, core::Digest cover,
                                                   core::Deadline deadline) {
  RecentCovers::Fetch fetch = [this, id, cover, deadline]() -> core::Task<Result<core::Image>> {
    core::Image image;
    for (bool more = true; more && image.bytes.size() <= transfer::kCoverBytesMax;) {
      auto part = co_await ask_any<PartialCover>(
          id, deadline, [this, id, offset = image.bytes.size()](const Source& source, core::Deadline by) {
            return ask_for_cover_part(id, offset, source, by);
          });
      if (!part) co_return std::unexpected(std::move(part).error());
      image.content_type = part->image.content_type;
      image.bytes.insert(image.bytes.end(), part->image.bytes.begin(), part->image.bytes.end());
      more = part->more;
    }
    if (core::sha256(image.bytes) == cover) co_return image;
    // The replicas have different covers, so one of them must send all of it.
    co_return co_await ask_any<core::Image>(id, deadline,
                                            [this, id, cover](const Source& source, core::Deadline by) {
                                              return ask_for_cover(id, cover, source, by);
                                            });
  };
  const auto downloader = downloader_;
  co_return co_await downloader->covers().get(cover, deadline, std::move(fetch));
}

core::Task<Result<PartialCover>> RemoteSongs::ask_for_cover_part(core::SongId id, std::uint64_t offset,
                                                                 Source source, core::Deadline deadline) {
  Owed owed(*downloader_, source,
            [](const SourceEstimate& estimate, core::Instant now) { return estimate.window(now); });
  const core::ByteRange range{offset, owed.bytes()};
  auto part = co_await parts_.replicas.cover_part(source.contact, id, range, deadline);
  if (part || !is_no_reply(part.error())) owed.replied(part ? part->image.bytes.size() : 0);
  co_return part;
}

core::Task<Result<core::Image>> RemoteSongs::ask_for_cover(core::SongId id, core::Digest cover, Source source,
                                                           core::Deadline deadline) {
  auto image = co_await parts_.replicas.cover(source.contact, id, deadline);
  if (image && core::sha256(image->bytes) != cover) {
    co_return core::fail(Errc::kNotFound, "the node has a different cover for this song");
  }
  co_return image;
}

core::Task<Result<std::string>> RemoteSongs::call_any(core::SongId id, Call call, core::Deadline deadline) {
  co_return co_await ask_any<std::string>(
      id, deadline,
      [call = std::move(call)](const Source& source, core::Deadline by) { return call(source.contact, by); });
}

core::Task<Result<core::DerivedFacts>> RemoteSongs::facts(core::SongId id, core::Deadline deadline) {
  co_return co_await ask_any<core::DerivedFacts>(id, deadline,
                                                 [this, id](const Source& source, core::Deadline by) {
                                                   return parts_.replicas.facts(source.contact, id, by);
                                                 });
}

}  // namespace kadenza::distributed::streaming
