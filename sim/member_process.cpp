// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/member_process.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/spawn.hpp"
#include "distributed/cluster/document_book.hpp"
#include "distributed/replication/replicated_upload.hpp"
#include "distributed/streaming/failover_stream.hpp"

namespace kadenza::sim {

using core::Result;
using core::Task;
using distributed::kademlia::Contact;
using services::library::SongStore;

namespace {

constexpr std::size_t kUploadPiece = 16 << 10;
constexpr auto kPieceTime = std::chrono::milliseconds(20);
/// The least that Argon2id allows.
constexpr services::accounts::PasswordCost kCheapestHash{.passes = 1, .memory_bytes = 8 << 10};
/// For invitations, which are files and not simulated.
constexpr auto kNoDirectory = "/nonexistent";

/// A song from the disk of the process itself.
class DiskStream final : public core::AudioStream {
 public:
  DiskStream(SongStore& songs, core::SongId id, core::Digest audio, core::ByteRange range)
      : songs_(songs), id_(id), audio_(audio), left_(range) {}

  Task<Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline) override {
    const auto size = std::min<std::uint64_t>(out.size(), left_.length);
    if (size == 0) co_return std::size_t{0};
    // A real stream is bound to its file, even if that is handed off or loses its id meanwhile.
    const auto record = co_await songs_.record(id_);
    if (!record || (*record)->song.audio != audio_)
      co_return core::fail(core::Errc::kUnavailable, "the song has another file here now, or none");
    const auto bytes = co_await songs_.read(id_, {left_.offset, size});
    if (!bytes) co_return std::unexpected(bytes.error());
    std::ranges::copy(*bytes, out.begin());
    left_.offset += size;
    left_.length -= size;
    co_return size;
  }

 private:
  SongStore& songs_;
  const core::SongId id_;
  const core::Digest audio_;
  core::ByteRange left_;
};

}  // namespace

class MemberProcess::Rows final : public services::library::RowStore {
 public:
  explicit Rows(const MemberProcess& process) : process_(process) {}

  Task<Result<Merged>> merge(std::vector<core::Song> songs) override {
    if (!process_.alive_) co_return process_ended();
    co_return co_await rows().merge(std::move(songs));
  }
  Task<Result<std::vector<services::catalogue::RowsDigest>>> digests() override { return rows().digests(); }
  Task<Result<std::vector<services::catalogue::RowVersion>>> versions(std::uint32_t shard, core::SongId after,
                                                                      std::size_t limit) override {
    return rows().versions(shard, after, limit);
  }
  Task<Result<std::vector<core::Song>>> rows(std::vector<core::SongId> ids) override {
    return rows().rows(std::move(ids));
  }
  Task<Result<Changes>> changes(std::uint64_t after, std::vector<std::uint32_t> shards,
                                std::size_t limit) override {
    return rows().changes(after, std::move(shards), limit);
  }
  Task<Result<std::vector<core::Song>>> find(services::catalogue::RowQuery query) override {
    return rows().find(std::move(query));
  }
  Task<Result<std::vector<core::Song>>> age_removals(core::Duration elapsed, core::Duration age) override {
    return rows().age_removals(elapsed, age);
  }
  Task<Result<Head>> head() override { return rows().head(); }
  void on_change(std::function<void()> listener) override {
    if (process_.alive_) rows().on_change(std::move(listener));
  }

 private:
  MemoryRowStore& rows() const { return process_.parts_.rows; }

  const MemberProcess& process_;
};

/// What is written takes the disk its time; when the process ends meanwhile, it may be there or not.
class MemberProcess::Documents final : public services::documents::DocumentStore {
 public:
  explicit Documents(const MemberProcess& process) : process_(process) {}

  Task<Result<State>> find(core::DocumentId id) override { return store().find(id); }
  Task<Result<void>> update(core::DocumentId id, Change change) override {
    const auto& parts = process_.parts_;
    const MemoryDisk::Syncing syncing(parts.disk, [&] { (void)store().apply(id, change); });
    co_await parts.timers.sleep_until(parts.engine.now() + parts.disk.sync);
    if (!process_.alive_) co_return process_ended();
    co_return store().apply(id, change);
  }
  Task<Result<std::vector<Stored>>> page(std::optional<core::DocumentId> after, std::size_t limit) override {
    return store().page(after, limit);
  }

 private:
  MemoryDocumentStore& store() const { return process_.parts_.documents; }

  const MemberProcess& process_;
};

class MemberProcess::Lookups final : public distributed::placement::Routing {
 public:
  explicit Lookups(const MemberProcess& process) : process_(process) {}

  Task<Result<std::vector<distributed::placement::Found>>> nearest(distributed::kademlia::Key key,
                                                                   std::size_t count,
                                                                   core::Deadline deadline) override {
    const auto& parts = process_.parts_;
    if (!process_.alive_) co_return process_ended();
    co_return co_await parts.lookups.nearest(parts.host, key, count, deadline);
  }

  Task<std::vector<Contact>> table() override { co_return live_contacts(); }

  std::vector<Contact> live_contacts() const {
    std::vector<Contact> live;
    if (!process_.alive_) return live;
    for (const auto& bucket : process_.parts_.swarm.node(process_.parts_.host).table().buckets()) {
      for (const auto& entry : bucket.live) {
        if (!entry.excluded()) live.push_back(entry.contact);
      }
    }
    return live;
  }

 private:
  const MemberProcess& process_;
};

MemberProcess::MemberProcess(Parts parts)
    : parts_(std::move(parts)),
      clock_(parts_.engine),
      songs_(parts_.disk, clock_, parts_.timers),
      rows_(std::make_unique<Rows>(*this)),
      documents_(std::make_unique<Documents>(*this)),
      calls_(parts_.peers, alive_),
      lookups_(std::make_unique<Lookups>(*this)),
      random_(parts_.random),
      enrolled_({.self = parts_.self,
                 .saved = parts_.cluster_document,
                 .alive = alive_,
                 .peers = calls_,
                 .clock = clock_,
                 .timers = parts_.timers,
                 .random = random_,
                 .executor = parts_.coroutines.context().get_executor(),
                 .contacts = [this] { return known_contacts(); }}),
      member_({.self = parts_.self,
               .peers = calls_,
               .routing = *lookups_,
               .songs = songs_,
               .rows = *rows_,
               .documents = *documents_,
               .cache = nullptr,
               .clock = clock_,
               .timers = parts_.timers,
               .random = random_,
               .executor = parts_.coroutines.context().get_executor(),
               .blocking = parts_.coroutines.context().get_executor(),
               .settings = enrolled_.document().view()->settings,
               .grace = parts_.grace,
               .repair = repair_options(),
               .is_member = [this](const core::NodeId& id) { return enrolled_.is_member(id); },
               .enrolled = [this] { return enrolled_.count(); },
               .is_removed = [this](const core::NodeId& id) { return enrolled_.document().is_removed(id); },
               .on_round = [this](unsigned) { return upkeep_.round(); },
               .member_names = [this] { return distributed::member_names(*enrolled_.document().view()); },
               .caught_up = parts_.caught_up,
               .save_caught_up =
                   [this](const distributed::CatchUpRecord& record) {
                     if (alive_) parts_.caught_up = record;
                     return Result<void>();
                   }}),
      upkeep_(
          {member_, enrolled_.document(), enrolled_.exchange(), clock_,
           parts_.coroutines.context().get_executor(),
           parts_.marks ? [this] { return *parts_.marks; } : std::function<distributed::zones::Marks()>()}),
      accounts_(
          std::make_shared<distributed::cluster::DocumentBook>(enrolled_.document(), enrolled_.exchange(),
                                                               parts_.account_keys),
          {.blocking = parts_.coroutines.context().get_executor(), .clock = &clock_, .cost = kCheapestHash}),
      users_(accounts_, {.directory = kNoDirectory, .urls = {}}),
      library_(parts_.rows, member_.catch_up()),
      personal_data_(member_.documents()),
      listeners_random_(random_.fork()),
      listeners_({personal_data_, library_, clock_, listeners_random_,
                  [this](std::string_view user) { return accounts_.principal_of(user); }}),
      eraser_({*documents_, clock_, parts_.timers, [this] { return accounts_.book().removed_accounts(); },
               std::bind_front(&MemberProcess::store_erased, this)}),
      erasing_(boost::asio::make_strand(parts_.coroutines.context().get_executor())) {
  member_.document_copies().set_filter(std::bind_front(&services::listeners::Eraser::filter, &eraser_));
  for (const auto& seed : parts_.seeds) contacts_[seed.id] = seed;
  enrolled_.serve(handlers_);
  member_.serve(handlers_);
  search_.serve(handlers_);
}

MemberProcess::~MemberProcess() = default;

std::vector<Contact> MemberProcess::known_contacts() {
  for (const auto& contact : lookups_->live_contacts()) contacts_[contact.id] = contact;
  std::vector<Contact> contacts;
  for (const auto& [id, contact] : contacts_) {
    if (!enrolled_.document().is_removed(id)) contacts.push_back(contact);
  }
  return contacts;
}

distributed::repair::SongRepair::Options MemberProcess::repair_options() {
  auto options = parts_.repair;
  if (parts_.retains_surplus) {
    options.retention.intermittent = [this] {
      return distributed::intermittent_members(*enrolled_.document().view(), clock_.wall_now());
    };
  }
  return options;
}

distributed::search::SearchParts MemberProcess::search_parts() {
  return {.index = shard_index_,
          .catalogue = member_.shared_catalogue(),
          .directory = member_.directory(),
          .peers = member_.peers(),
          .clock = clock_,
          .timers = parts_.timers,
          .executor = parts_.coroutines.context().get_executor(),
          .budget = 0,
          .grace = parts_.grace,
          .settings = [this] { return member_.settings(); },
          .enrolled = [this] { return enrolled_.count(); },
          .name_of = [](const core::NodeId&) { return std::string(); }};
}

void MemberProcess::start() {
  enrolled_.start();
  member_.start();
  if (parts_.partial_index) search_.start();
  erasing_.spawn([this] { return eraser_.run(); });
}

Task<Result<void>> MemberProcess::store_erased(core::DocumentId id, services::documents::Document document) {
  KADENZA_CO_TRY_VOID(co_await member_.document_copies().merge(id, std::move(document)));
  co_return Result<void>();
}

void MemberProcess::kill() {
  parts_.rows.on_change({});
  alive_ = false;
  auto stopping = [this] { return stop(); };
  core::spawn(parts_.coroutines.context().get_executor(), std::move(stopping));
}

Task<void> MemberProcess::stop() {
  co_await erasing_.stop();
  if (parts_.partial_index) co_await search_.stop();
  co_await member_.stop();
  co_await enrolled_.stop();
}

Task<Result<core::UploadOutcome>> MemberProcess::upload(std::vector<std::uint8_t> audio,
                                                        core::Deadline deadline,
                                                        core::TagOverrides overrides) {
  const auto replicator = member_.replicator();
  KADENZA_CO_TRY_VOID(co_await replicator->check_upload(overrides.receipt, deadline));
  auto incoming = co_await songs_.receive(audio.size(), SongStore::Purpose::upload("ana"), deadline);
  if (!incoming) co_return std::unexpected(std::move(incoming).error());
  distributed::replication::ReplicatedUpload upload(replicator, std::move(*incoming));
  for (std::size_t at = 0; at < audio.size(); at += kUploadPiece) {
    const auto piece = std::span(audio).subspan(at, std::min(kUploadPiece, audio.size() - at));
    KADENZA_CO_TRY_VOID(co_await upload.write(piece, deadline));
    co_await parts_.timers.sleep_until(clock_.now() + kPieceTime);
  }
  co_return co_await upload.finish(std::move(overrides), deadline);
}

Task<Result<std::unique_ptr<core::AudioStream>>> MemberProcess::open(core::SongId id, core::Digest audio,
                                                                     core::ByteRange range,
                                                                     core::Deadline deadline) {
  const auto record = co_await songs_.record(id);
  if (record && (*record)->song.audio == audio) {
    co_return std::make_unique<distributed::streaming::FailoverStream>(
        std::make_unique<DiskStream>(songs_, id, audio, range), member_.remote_songs(), id, audio, range);
  }
  co_return co_await member_.remote_songs()->open(id, audio, range, deadline);
}

}  // namespace kadenza::sim
