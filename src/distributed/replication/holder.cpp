// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/holder.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/multiple_exceptions.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/planted_bugs.hpp"
#include "distributed/catalogue/limits.hpp"
#include "distributed/messages/packed.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/replication/methods.hpp"
#include "distributed/replication/puller.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "distributed/transfer/delta.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/library/file_references.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::distributed::replication {

using core::Errc;
using core::Result;
using services::library::HeldSong;
using services::library::OnConflict;

namespace {

/// Between two looks at a song that another call is storing.
constexpr auto kStoringPause = std::chrono::milliseconds(20);
/// A copy of other audio for the same song may be left over from a dead uploader; the caller moves on.
constexpr auto kOtherAudioTimeout = std::chrono::seconds(2);

/// How long a read waits for late listeners. Read-ahead is only slowed down, and no copy times out.
constexpr auto kReadAheadYieldMax = std::chrono::milliseconds(500),
               kBackgroundYieldMax = std::chrono::milliseconds(3000);
constexpr auto kYieldStep = std::chrono::milliseconds(100);

Result<kademlia::Contact> source_from(const std::string& bytes) {
  const auto contact = kademlia::Contact::from_field(bytes);
  if (!contact) return core::fail(Errc::kInvalidArgument, "a source is not a valid 52-byte contact");
  return *contact;
}

Result<std::vector<kademlia::Contact>> sources_from(const v1::StoreRequest& request) {
  if (request.sources_size() < 1 || request.sources_size() > static_cast<int>(Holder::kSourcesMax)) {
    return core::fail(Errc::kInvalidArgument,
                      fmt::format("a song must be copied from 1 to {} sources", Holder::kSourcesMax));
  }
  std::vector<kademlia::Contact> sources;
  for (const auto& bytes : request.sources()) {
    KADENZA_TRY(sources.emplace_back(), source_from(bytes));
  }
  return sources;
}

Result<std::optional<core::Digest>> audio_from(const std::string& bytes) {
  if (bytes.empty()) return std::nullopt;
  KADENZA_TRY(const auto audio, messages::id_from<core::Digest>(bytes));
  return audio;
}

std::string text_of(const std::vector<std::uint8_t>& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::unexpected<core::Error> not_held() {
  return core::fail(Errc::kNotFound, "this node has no replica of the song");
}

/// After kUnavailable the entry node would try to resume here. A failed disk must send it to the next node.
std::unexpected<core::Error> store_failure(core::Error error, const services::library::SongStore& store) {
  if (!core::is_writable(store.disk().state)) error.code = Errc::kNoSpace;
  return std::unexpected(std::move(error));
}

/// Bytes past the end are left out.
Result<core::ByteRange> inside(core::ByteRange range, std::uint64_t size) {
  if (range.offset >= size) {
    return core::fail(
        Errc::kInvalidArgument,
        fmt::format("the audio is {} bytes long; offset {} is out of range", size, range.offset));
  }
  return core::ByteRange{range.offset, std::min(range.length, size - range.offset)};
}

/// Repair asks for a record together with one byte, which it ignores. Of a file in a library folder, that
/// byte would cost an open and the verification of a chunk, for the song and again for its hold.
bool wants_only_record(const v1::ReadRequest& request, const core::Song& song,
                       services::library::SongStore& store) {
  return request.background() && request.with_record() && request.length() == 1 &&
         store.references() != nullptr &&
         store.references()->state(song.audio) == services::blobs::ReferenceState::kAvailable;
}

v1::CoverReply cover_reply(const core::Image& image, const v1::CoverRequest& request) {
  const auto size = image.bytes.size();
  const auto offset = std::min<std::uint64_t>(request.offset(), size);
  const auto length = std::min<std::uint64_t>(request.length() == 0 ? size : request.length(), size - offset);
  v1::CoverReply reply;
  reply.set_content_type(image.content_type);
  reply.set_image(std::string(reinterpret_cast<const char*>(image.bytes.data()) + offset, length));
  reply.set_size(size);
  reply.set_more(offset + length < size);
  return reply;
}

core::Task<Result<HeldSong>> pull_and_commit(Puller& puller, Transfer& transfer,
                                             const core::SongRecord& record,
                                             const std::vector<kademlia::Contact>& sources,
                                             const std::vector<kademlia::Contact>& all_nodes,
                                             OnConflict on_conflict) {
  KADENZA_CO_TRY(auto cover, co_await puller.pull(sources, all_nodes));
  transfer.writable = false;
  co_return co_await transfer.file->commit(record, std::move(cover), on_conflict, core::Deadline::max());
}

}  // namespace

/// The right to store a song: one call at a time has it.
class Holder::Storing {
 public:
  Storing(Holder& holder, const core::SongId& id) : holder_(holder), id_(id) {}
  Storing(const Storing&) = delete;
  ~Storing() {
    if (!mine_) return;
    const std::lock_guard lock(holder_.mutex_);
    holder_.storing_.erase(id_);
  }
  enum class Begin { kMine, kAnothers, kTooMany };
  /// `at_once`: of all songs.
  Begin begin(std::size_t at_once) {
    const std::lock_guard lock(holder_.mutex_);
    if (holder_.storing_.contains(id_)) return Begin::kAnothers;
    if (holder_.storing_.size() >= at_once) return Begin::kTooMany;
    holder_.storing_.insert(id_);
    mine_ = true;
    return Begin::kMine;
  }

 private:
  Holder& holder_;
  const core::SongId id_;
  bool mine_ = false;
};

template <class Request, class Reply>
core::Task<Result<Reply>> Holder::limited(core::Task<Result<Reply>> (Holder::*serve)(Request),
                                          Request request) {
  const bool background = request.background();
  const bool urgent =
      background && (request.urgent() || (parts_.directory && parts_.directory->is_leaving()));
  auto serving = (this->*serve)(std::move(request));
  if (!background) co_return co_await std::move(serving);
  const auto traffic = urgent ? Traffic::kUrgent : Traffic::kBackground;
  KADENZA_CO_TRY_VOID(uplink_.check(traffic));
  co_await yield_to_listeners(kBackgroundYieldMax);
  KADENZA_CO_TRY(auto reply, co_await std::move(serving));
  KADENZA_CO_TRY(const auto turn, uplink_.reserve(reply.ByteSizeLong()));
  if (turn > parts_.clock.now()) {
    co_await parts_.timers.sleep_until(turn);
    KADENZA_CO_TRY_VOID(uplink_.check(traffic));
  }
  co_return reply;
}

void Holder::add_methods(peers::Handlers& handlers) {
  using peers::Caller;
  handlers.add<v1::ClaimRequest>([this](Caller, v1::ClaimRequest r) { return serve_claim(std::move(r)); });
  handlers.add<v1::StoreRequest>(
      [this](Caller caller, v1::StoreRequest r) { return serve_store(caller, std::move(r)); });
  handlers.add<v1::ProgressRequest>(
      [this](Caller, v1::ProgressRequest r) { return serve_progress(std::move(r)); });
  handlers.add<v1::ReadRequest>([this](Caller caller, v1::ReadRequest r) {
    // Proof of a copy is never paused, so that the copy still counts.
    if (r.verify_chunks() > 0 && r.length() == 1) return serve_read(std::move(r));
    if (!r.background()) return serve_reader(caller, std::move(r));
    return limited(&Holder::serve_read, std::move(r));
  });
  handlers.add<v1::DeltaRequest>(
      [this](Caller, v1::DeltaRequest r) { return limited(&Holder::serve_delta, std::move(r)); });
  handlers.add<v1::CoverRequest>(
      [this](Caller, v1::CoverRequest r) { return limited(&Holder::serve_cover, std::move(r)); });
  handlers.add<v1::FactsRequest>([this](Caller, v1::FactsRequest r) { return serve_facts(std::move(r)); });
}

core::Task<Result<ClaimOutcome>> Holder::claim(core::SongId song, core::Digest upload) {
  const auto record = co_await parts_.store.record(song);
  if (record) co_return ClaimOutcome((*record)->song);
  if (record.error().code != Errc::kNotFound) co_return std::unexpected(record.error());
  const auto claimed = claims_.claim(song, upload);
  if (!claimed) co_return std::unexpected(claimed.error());
  if (const auto* other = std::get_if<core::Digest>(&*claimed)) co_return ClaimOutcome(*other);
  co_return ClaimOutcome(std::get<core::WallTime>(*claimed));
}

Result<void> Holder::check_time(core::WallTime first_stored) const {
  const bool to_come = first_stored > parts_.clock.wall_now() + kClockErrorMax;
  if (to_come && !core::planted(core::PlantedBug::kTrustsFutureClocks)) {
    return core::fail(
        Errc::kInvalidArgument,
        core::message("song_timestamp_ahead",
                      "the song's timestamp is ahead of this node's clock; synchronize the nodes' clocks"));
  }
  return {};
}

Result<void> Holder::check_date(const core::Song& song, OnConflict on_conflict) const {
  const bool is_new = on_conflict == OnConflict::kKeep && song.generation == 0 && song.stamp == 0;
  return check_time(is_new ? song.first_stored : song.first_stored - catalogue::kStoredDateAheadMax);
}

core::Task<Result<HeldSong>> Holder::store(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                           OnConflict on_conflict, core::Deadline deadline) {
  return store(std::move(record), std::move(sources), on_conflict, deadline, parts_.replicas, {});
}

core::Task<Result<HeldSong>> Holder::store(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                           OnConflict on_conflict, core::Deadline deadline,
                                           RemoteReplicas& through,
                                           std::vector<kademlia::Contact> all_nodes) {
  const auto& song = record.song;
  KADENZA_CO_TRY_VOID(check_date(song, on_conflict));
  Storing storing(*this, song.id);
  auto give_up = parts_.clock.now() + kOtherAudioTimeout;
  while (true) {
    const auto held = co_await parts_.store.record(song.id);
    if (held && services::library::stays((*held)->song, song, on_conflict))
      co_return HeldSong{(*held)->song, false};
    if (!held && held.error().code != Errc::kNotFound) co_return std::unexpected(held.error());
    const auto begun = storing.begin(kStoresAtOnce);
    if (begun == Storing::Begin::kMine) break;
    if (begun == Storing::Begin::kTooMany) {
      co_return core::fail(Errc::kTooManyRequests,
                           core::message("concurrent_writes_limit",
                                         "this node has reached its limit of concurrent song writes"));
    }
    if (transfers_.received(song.audio)) give_up = deadline;
    KADENZA_CO_TRY_VOID(co_await wait_for_another(std::min(deadline, give_up)));
  }
  if (admit_) KADENZA_CO_TRY_VOID(co_await admit_(song, on_conflict));
  // Nobody waits for a new version of a file in a library folder.
  const auto traffic =
      on_conflict == OnConflict::kMerge && song.source ? Traffic::kBackground : through.traffic();
  auto stored = co_await copy(record, std::move(sources), on_conflict, deadline, through, traffic,
                              std::move(all_nodes));
  if (stored) claims_.release(song.id, upload_of(song));
  co_return stored;
}

core::Task<Result<HeldSong>> Holder::store(const Offer& offer, core::SongRecord record,
                                           core::Deadline deadline, OnConflict on_conflict) {
  // A folder's file is dated by this node's clock, or by a row that the catalogue has accepted.
  const auto date_rule = offer.bytes->is_reference() ? OnConflict::kMerge : on_conflict;
  KADENZA_CO_TRY_VOID(check_date(record.song, date_rule));
  Storing storing(*this, record.song.id);
  while (storing.begin(SIZE_MAX) != Storing::Begin::kMine) {
    KADENZA_CO_TRY_VOID(co_await wait_for_another(deadline));
  }
  if (admit_) KADENZA_CO_TRY_VOID(co_await admit_(record.song, on_conflict));
  auto stored = co_await offer.bytes->commit(record, offer.cover, on_conflict, deadline);
  if (stored) claims_.release(record.song.id, upload_of(record.song));
  co_return stored;
}

core::Task<bool> Holder::adopt(core::SongRecord record) {
  auto admitted = check_date(record.song, OnConflict::kMerge);
  if (admitted && admit_) admitted = co_await admit_(record.song, OnConflict::kMerge);
  if (!admitted) co_return false;
  co_return co_await parts_.store.adopt(std::move(record));
}

/// For a moment, if there is time for it.
core::Task<Result<void>> Holder::wait_for_another(core::Deadline deadline) {
  if (parts_.clock.now() + kStoringPause >= deadline) {
    co_return core::fail(Errc::kDeadlineExceeded, "the song is still being stored for another request");
  }
  co_await parts_.timers.sleep_until(parts_.clock.now() + kStoringPause);
  co_return Result<void>();
}

core::Task<Result<void>> Holder::mend(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                      core::Deadline deadline, RemoteReplicas& through, Traffic traffic) {
  auto copying = copy(record, std::move(sources), OnConflict::kKeep, deadline, through, traffic, {});
  const auto copied = co_await std::move(copying);
  if (!copied) co_return std::unexpected(copied.error());
  co_return Result<void>();
}

core::Task<Result<HeldSong>> Holder::copy(const core::SongRecord& record,
                                          std::vector<kademlia::Contact> sources, OnConflict on_conflict,
                                          core::Deadline deadline, RemoteReplicas& through, Traffic traffic,
                                          std::vector<kademlia::Contact> all_nodes) {
  const auto executor = co_await boost::asio::this_coro::executor;
  const auto transfer = transfers_.begin(record.song.audio);
  if (!transfer->file) {
    KADENZA_CO_TRY(transfer->file, co_await allocate(record.song, deadline));
  }
  const Puller::Parts means{through,       parts_.store,    parts_.rows, transfers_,  parts_.clock,
                            parts_.timers, parts_.blocking, traffic,     source_turn_};
  Puller puller(means, record, *transfer);
  try {
    auto stored = co_await pull_and_commit(puller, *transfer, record, sources, all_nodes, on_conflict);
    if (!stored) transfers_.suspend(transfer, executor);
    co_return stored;
  } catch (const boost::asio::multiple_exceptions& both) {  // audio and cover were cancelled
    transfers_.suspend(transfer, executor);
    std::rethrow_exception(both.first_exception());
  } catch (const boost::system::system_error&) {  // cancelled, as when the caller's connection breaks
    transfers_.suspend(transfer, executor);
    throw;
  }
}

core::Task<Result<std::unique_ptr<services::library::IncomingSong>>> Holder::allocate(
    const core::Song& song, core::Deadline deadline) {
  using Purpose = services::library::SongStore::Purpose;
  while (true) {
    auto file = co_await parts_.store.receive(song.size, Purpose::replica(song.audio), deadline);
    if (file || file.error().code != Errc::kNoSpace || !transfers_.discard_suspended()) co_return file;
  }
}

std::size_t Holder::stores_under_way() const {
  const std::lock_guard lock(mutex_);
  return storing_.size();
}

void Holder::locate(std::vector<kademlia::Contact>& sources) const {
  for (auto& source : sources) {
    if (source.endpoint.usable() || !parts_.directory) continue;
    if (const auto known = parts_.directory->contact(source.id)) source.endpoint = known->endpoint;
  }
}

core::Task<Result<v1::ClaimReply>> Holder::serve_claim(v1::ClaimRequest request) {
  KADENZA_CO_TRY(const auto song, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto upload, messages::id_from<core::Digest>(request.upload()));
  const auto outcome = co_await claim(song, upload);
  if (!outcome) co_return std::unexpected(outcome.error());
  v1::ClaimReply reply;
  if (const auto* granted = std::get_if<core::WallTime>(&*outcome)) {
    reply.set_first_stored_ms(static_cast<std::uint64_t>(granted->time_since_epoch().count()));
  } else if (const auto* other = std::get_if<core::Digest>(&*outcome)) {
    reply.set_claimed_by(messages::bytes_of(*other));
  } else {
    messages::to_message(std::get<core::Song>(*outcome), *reply.mutable_held());
  }
  co_return reply;
}

core::Task<Result<v1::StoreReply>> Holder::serve_store(peers::Caller caller, v1::StoreRequest request) {
  if (parts_.directory && parts_.directory->is_leaving()) {
    co_return core::fail(Errc::kUnavailable,
                         core::message("node_draining", "this node is draining and accepts no new data"));
  }
  KADENZA_CO_TRY(auto record, messages::record_from(request.record()));
  KADENZA_CO_TRY(auto sources, sources_from(request));
  locate(sources);
  const auto held = co_await store(record, sources, OnConflict::kKeep, caller.deadline);
  if (!held) co_return store_failure(held.error(), parts_.store);
  if (!held->added && held->song.audio == record.song.audio) {
    const auto whole = co_await make_whole(std::move(record), std::move(sources), caller.deadline);
    if (!whole) co_return store_failure(whole.error(), parts_.store);
  }
  v1::StoreReply reply;
  messages::to_message(held->song, *reply.mutable_held());
  reply.set_added(held->added);
  co_return reply;
}

/// What somebody uploads again may be the last whole copy: who holds the song looks at its own first.
core::Task<Result<void>> Holder::make_whole(core::SongRecord record, std::vector<kademlia::Contact> sources,
                                            core::Deadline deadline) {
  const bool whole =
      co_await services::library::has_whole_copy(parts_.store, record.song, parts_.clock, deadline);
  if (whole) co_return Result<void>();
  co_return co_await mend(std::move(record), std::move(sources), deadline, parts_.replicas,
                          Traffic::kForeground);
}

core::Task<Result<v1::ProgressReply>> Holder::serve_progress(v1::ProgressRequest request) {
  KADENZA_CO_TRY(const auto audio, messages::id_from<core::Digest>(request.audio()));
  v1::ProgressReply reply;
  reply.set_received(transfers_.received(audio).value_or(0));
  reply.set_wants_source(transfers_.wants_source(audio));
  co_return reply;
}

core::Task<void> Holder::yield_to_listeners(core::Duration limit) {
  const auto until = parts_.clock.now() + limit;
  while (readers_.has_late_listener(parts_.clock.now()) && parts_.clock.now() < until)
    co_await parts_.timers.sleep_until(parts_.clock.now() + kYieldStep);
}

core::Task<Result<v1::ReadReply>> Holder::serve_reader(peers::Caller caller, v1::ReadRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  if (request.urgency() == v1::ReadRequest::URGENCY_LATE) readers_.note_late(parts_.clock.now());
  if (request.urgency() == v1::ReadRequest::URGENCY_AHEAD) co_await yield_to_listeners(kReadAheadYieldMax);
  const bool with_readers = request.with_readers(), shares = request.shares();
  auto reply = co_await serve_read(std::move(request));
  if (reply && with_readers) {
    for (const auto& reader : readers_.exchange(id, caller.id, shares, parts_.clock.now()))
      reply->add_readers(messages::bytes_of(reader));
  }
  co_return reply;
}

core::Task<Result<v1::ReadReply>> Holder::serve_read(v1::ReadRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto audio, audio_from(request.audio()));
  if (request.length() == 0 || request.length() > peers::kPieceBytes) {
    co_return core::fail(Errc::kInvalidArgument,
                         fmt::format("a read must request 1 to {} bytes", peers::kPieceBytes));
  }
  core::ByteRange range{request.offset(), request.length()};
  // An offer's record has no time yet.
  const auto offer = audio && !request.with_record() ? parts_.offers.find(*audio) : nullptr;
  const ServedTime::Call call(served_, !request.background());
  v1::ReadReply reply;
  if (offer) {
    KADENZA_CO_TRY(range, inside(range, offer->record.song.size));
    const auto bytes = co_await offer->bytes->read(range);
    if (!bytes) co_return std::unexpected(bytes.error());
    reply.set_bytes(text_of(*bytes));
    co_return reply;
  }
  auto record = co_await parts_.store.record(id);
  const auto cached = !record && parts_.cache ? parts_.cache->find(id) : nullptr;
  if (cached) record = cached->record();
  if (audio && !(record && (*record)->song.audio == *audio)) {
    if (request.with_record()) co_return not_held();
    // Who knows the record listened to it before it gave way.
    const auto rest = co_await parts_.store.read_file(*audio, range);
    if (!rest) co_return std::unexpected(rest.error());
    reply.set_bytes(text_of(*rest));
    co_return reply;
  }
  if (!record) co_return std::unexpected(record.error());
  KADENZA_CO_TRY(range, inside(range, (*record)->song.size));
  if (request.verify_chunks() > 0) {
    const bool stored = co_await services::library::is_in_store(parts_.store, (*record)->song.audio);
    if (!stored) {
      // Starts the repair of a file that was deleted while it was open, which no read notices.
      (void)co_await parts_.store.verify(id, 0, 0);
      co_return not_held();
    }
    const std::uint64_t count = std::min(request.verify_chunks(), kVerifiedChunksMax);
    KADENZA_CO_TRY_VOID(co_await parts_.store.verify(id, range.offset / core::kChunkBytes, count));
  }
  Result<std::vector<std::uint8_t>> bytes;
  if (cached) {
    bytes = co_await read_cached(id, range, **record);
    reply.set_cached(true);
  } else if (!wants_only_record(request, (*record)->song, parts_.store)) {
    bytes = co_await parts_.store.read(id, range);
  }
  if (!bytes) co_return std::unexpected(bytes.error());
  reply.set_bytes(text_of(*bytes));
  if (request.with_record()) messages::to_message(**record, *reply.mutable_record());
  co_return reply;
}

core::Task<Result<std::vector<std::uint8_t>>> Holder::read_cached(core::SongId id, core::ByteRange range,
                                                                  const core::SongRecord& record) {
  const auto song = parts_.cache->find(id);
  if (!song || song->record()->song.audio != record.song.audio || !song->holds(range)) {
    co_return not_held();
  }
  co_return co_await core::run_on(parts_.blocking, [file = song->file(), range] {
    return services::blobs::read_range(file->get(), range);
  });
}

core::Task<Result<v1::DeltaReply>> Holder::serve_delta(v1::DeltaRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto audio, messages::id_from<core::Digest>(request.audio()));
  if (request.length() == 0 || request.length() > transfer::kSegmentBytesMax || request.limit() == 0 ||
      request.limit() > peers::kPieceBytes) {
    co_return core::fail(Errc::kInvalidArgument,
                         fmt::format("a delta must cover 1 to {} bytes, with a limit of 1 to {}",
                                     transfer::kSegmentBytesMax, peers::kPieceBytes));
  }
  const core::ByteRange range{request.offset(), request.length()};
  const auto offer = parts_.offers.find(audio);
  const auto record = co_await parts_.store.record(id);
  const bool held = record && (*record)->song.audio == audio;
  auto reading = offer  ? offer->bytes->read(range)
                 : held ? parts_.store.read(id, range)
                        : parts_.store.read_file(audio, range);
  KADENZA_CO_TRY(const auto segment, co_await std::move(reading));
  auto work = [&] {
    return transfer::make_delta(messages::bytes_in(request.signature()), segment, request.limit());
  };
  KADENZA_CO_TRY(const auto delta, co_await core::run_on(parts_.blocking, work));
  v1::DeltaReply reply;
  reply.set_delta(text_of(delta));
  co_return reply;
}

core::Task<Result<v1::CoverReply>> Holder::serve_cover(v1::CoverRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto audio, audio_from(request.audio()));
  if (const auto offer = audio ? parts_.offers.find(*audio) : nullptr) {
    if (!offer->cover)
      co_return core::fail(Errc::kNotFound, core::message("song_cover_missing", "this song has no cover"));
    co_return cover_reply(*offer->cover, request);
  }
  const auto image = co_await parts_.store.cover_of(id);
  if (!image) co_return std::unexpected(image.error());
  co_return cover_reply(*image, request);
}

core::Task<Result<v1::FactsReply>> Holder::serve_facts(v1::FactsRequest request) {
  KADENZA_CO_TRY(const auto id, messages::id_from<core::SongId>(request.song()));
  const auto facts = co_await parts_.store.facts_of(id);
  if (!facts) co_return std::unexpected(facts.error());
  v1::FactsReply reply;
  if (facts->loudness) {
    reply.set_integrated_lufs(facts->loudness->integrated_lufs);
    reply.set_true_peak(facts->loudness->true_peak);
    reply.set_range_lu(facts->loudness->range_lu);
  }
  reply.set_waveform(text_of(facts->waveform));
  if (facts->damaged) reply.set_damaged(*facts->damaged);
  co_return reply;
}

}  // namespace kadenza::distributed::replication
