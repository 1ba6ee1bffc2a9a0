// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/music.hpp"

#include <algorithm>
#include <functional>
#include <mutex>
#include <system_error>
#include <utility>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "app/cluster.hpp"
#include "core/attachments.hpp"
#include "core/blocking.hpp"
#include "core/features.hpp"
#include "core/log.hpp"
#include "core/system_timers.hpp"
#include "distributed/analysis/shared_analysis.hpp"
#include "distributed/analysis/sound_exchange.hpp"
#include "distributed/catch_up/catch_up_file.hpp"
#include "distributed/cluster/cluster_accounts.hpp"
#include "distributed/cluster_health.hpp"
#include "distributed/distributed_library.hpp"
#include "distributed/drain_command.hpp"
#include "distributed/kademlia_routing.hpp"
#include "distributed/member.hpp"
#include "distributed/member_book.hpp"
#include "distributed/member_upkeep.hpp"
#include "distributed/network_view.hpp"
#include "distributed/peers/node_methods.hpp"
#include "distributed/replication_command.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "distributed/search/cluster_search.hpp"
#include "distributed/seed_command.hpp"
#include "distributed/song_holders.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "distributed/uplink_command.hpp"
#include "operations/zones/own_marks.hpp"
#include "services/blobs/store_state.hpp"
#include "services/library/local_library.hpp"
#include "services/library/scrub/local_scrub.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::app {
namespace {

using namespace distributed;
using core::Result;
using core::Task;

/// Surplus copies are retained while at least this part of the disk is free.
constexpr std::uintmax_t kSpareDiskPart = 10;
/// For so many times the grace period a song is promised to whoever drops it.
constexpr int kPromisedGraces = 4;
/// So long a node that is empty waits: whoever emptied it asks every second, and shall hear of it.
constexpr auto kFarewell = std::chrono::seconds(3);

/// Also a node that has just been enrolled, and that this one does not list yet.
bool may_store(const cluster::View& view, const core::NodeId& id) {
  const cluster::Member* listed = view.find(id);
  return listed != nullptr ? !listed->record.no_replicas : !view.removed.contains(id);
}

CatchUpFile open_catch_up_file(const std::filesystem::path& data, const cluster::View& view,
                               const core::NodeId& self) {
  CatchUpFile file(data, fmt::format("{} {}", view.state.cluster.text(), self.text()));
  const auto own = std::ranges::find(view.members, self, &cluster::Member::id);
  constexpr core::FeatureLevel kFirstLevelWithThatFile = 8;
  // If that fails, the node waits for a neighbour as a new one does.
  if (own != view.members.end() && !own->record.http_urls.empty() &&
      own->record.feature_level < kFirstLevelWithThatFile)
    (void)file.adopt_upgraded();
  return file;
}

}  // namespace

/// In the order of construction; what is below uses what is above it.
struct Music::Parts {
  explicit Parts(Options given) : options(std::move(given)), clock(*options.clock) {}

  Result<void> open();
  Result<void> open_member();
  void open_search();
  Task<Result<std::string>> read_lyrics(core::SongId song, core::Digest lyrics, core::Deadline deadline);
  Result<void> open_accounts();
  void open_view();
  void open_health();
  void serve_describe();
  bool keep_own_record(bool met_others);
  Task<void> publish_own_record();
  Task<void> keep_books();
  bool has_spare_space() const;
  bool stores_nothing() const { return options.self.capacity_class == 0; }
  void end_when_drained();

  const Options options;
  const core::Clock& clock;
  const core::Instant started = clock.now();
  core::SystemTimers timers;
  rpc::SecureRandom random;

  std::unique_ptr<streaming::SongCache> cache;
  std::unique_ptr<KademliaRouting> routing;
  std::unique_ptr<Member> member;
  std::unique_ptr<MemberUpkeep> upkeep;
  std::unique_ptr<search::ClusterSearch> searcher;
  std::unique_ptr<SharedAnalysis> analysis;
  std::unique_ptr<SoundExchange> sounds;
  std::unique_ptr<DistributedLibrary> library;
  std::unique_ptr<cluster::ClusterAccounts> accounts;
  std::unique_ptr<MemberBook> members;
  std::unique_ptr<NetworkView> view;
  std::unique_ptr<ClusterHealth> health;
  std::unique_ptr<services::library::ReferencedSongs> referenced_songs;

  std::optional<core::Instant> drained;  ///< since when; used by keep_books() alone
  bool ended = false;                    ///< likewise
  std::mutex urls_mutex;                 ///< guards the one below
  std::vector<std::string> http_urls;
};

Result<void> Music::Parts::open() {
  KADENZA_TRY_VOID(open_member());
  KADENZA_TRY_VOID(open_accounts());
  open_view();
  open_health();
  serve_describe();
  options.cluster.set_health_check([this] { return health->check(); });
  member->serve(options.cluster.handlers());
  auto others_can_invite = [&document = options.cluster.document(), self = options.self.id] {
    return std::ranges::any_of(document.view()->members, [&](const cluster::Member& other) {
      return other.id != self && !other.authority.empty();
    });
  };
  auto can_read_audio = [this] { return core::is_readable(options.local.songs().disk().state); };
  auto attic_bytes = [this] {
    const auto store = options.local.blob_store().open_state();
    return store ? (*store)->attic().bytes() : 0;
  };
  add_drain_commands(options.cluster.control(),
                     {.member = *member,
                      .clock = clock,
                      .timers = timers,
                      .others_can_invite = std::move(others_can_invite),
                      .can_read_audio = std::move(can_read_audio),
                      .superseded = [this] { return options.local.songs().superseded(); },
                      .check_health = [this] { return health->check(); },
                      .attic_bytes = std::move(attic_bytes)});
  add_seed_commands(options.cluster.control(),
                    {*member, options.local.songs(), options.local.rows(), clock, options.blocking});
  add_uplink_command(options.cluster.control(), {member->holder().uplink(), options.data, clock,
                                                 options.blocking, [this] { member->request_repair(); }});
  add_replication_command(options.cluster.control(), {*member, options.cluster.document(),
                                                      options.cluster.exchange(), options.blocking});
  return {};
}

Result<void> Music::Parts::open_member() {
  KADENZA_TRY(cache, streaming::SongCache::open({.folder = options.data / "cache"}));
  routing = std::make_unique<KademliaRouting>(options.kademlia);
  auto& document = options.cluster.document();
  const auto other_stores = [this](const cluster::Member& other) {
    return other.id != options.self.id && other.stores();
  };
  if (const auto listed = document.view();
      stores_nothing() && std::ranges::none_of(listed->members, other_stores)) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("storage_node_required",
                                    "--no-replicas needs another node that stores the songs. Join a cluster, "
                                    "or leave the option out."));
  }
  const repair::Retention::Options retention{
      .intermittent = [this, &document] { return intermittent_members(*document.view(), clock.wall_now()); },
      .has_spare_space = [this] { return has_spare_space(); }};
  const CatchUpFile caught_up = open_catch_up_file(options.data, *document.view(), options.self.id);
  member = std::make_unique<Member>(Member::Parts{
      .self = options.self,
      .peers = options.cluster.peers(),
      .routing = *routing,
      .songs = options.local.songs(),
      .rows = options.local.rows(),
      .documents = options.local.documents(),
      .cache = cache.get(),
      .clock = clock,
      .timers = timers,
      .random = random,
      .executor = options.io,
      .blocking = options.blocking,
      .settings = document.view()->settings,
      .grace = options.grace,
      .repair = {.schedule = {.promise = kPromisedGraces * options.grace},
                 .bytes_per_second = options.repair_rate,
                 .scrubbed_per_second = 0,  // the library has its own scrub
                 .scrub_every = options.scrub_every,
                 .retention = retention,
                 .is_deferred = options.is_deferred,
                 .own_folders = options.own_folders},
      .is_member = [&document](const core::NodeId& id) { return may_store(*document.view(), id); },
      .enrolled = [&document, self = options.self.id] { return document.view()->active_members(self); },
      .quorum_advice =
          [this, &document](core::Message refusal) {
            if (options.cluster.cut_off()) {
              refusal = core::message(
                  "quorum_without_relay",
                  "{}. No member of the cluster is reachable, so nodes behind routers have no relay",
                  refusal);
            }
            return quorum_advice(std::move(refusal), *document.view(), member->directory());
          },
      .is_removed = [&document](const core::NodeId& id) { return document.view()->removed.contains(id); },
      .is_admin =
          [this](const std::string& owner) {
            const auto principal = accounts->principal_of(owner);
            return principal && principal->role == core::Role::kAdmin;
          },
      .on_round = [this](unsigned) { return keep_books(); },
      .member_names = [&document] { return member_names(*document.view()); },
      .needs_relay = [this] { return options.cluster.connectivity().own_record().unreachable(); },
      .caught_up = caught_up.load(),
      .save_caught_up = [caught_up](const CatchUpRecord& record) { return caught_up.save(record); }});
  auto marks = [this] {
    return operations::own_marks(options.zone, options.cluster.connectivity().own_record());
  };
  upkeep =
      std::make_unique<MemberUpkeep>(MemberUpkeep::Parts{*member, document, options.cluster.exchange(), clock,
                                                         options.blocking, marks, options.fetches_metadata});
  open_search();
  analysis = std::make_unique<SharedAnalysis>(
      SharedAnalysis::Parts{options.local.analyser(), member->directory(), options.cluster.peers(), clock,
                            [this] { return member->settings(); }, *member->remote_songs()});
  analysis->serve(options.cluster.handlers());
  sounds = std::make_unique<SoundExchange>(
      SoundExchange::Parts{options.local.analyser().sounds(), options.cluster.peers(),
                           [this] { return member->directory().neighbours(); }, options.local.rows(), clock,
                           timers, boost::asio::make_strand(options.io), options.blocking});
  sounds->serve(options.cluster.handlers());
  library = std::make_unique<DistributedLibrary>(options.local, member->replicator(), member->remote_songs(),
                                                 *searcher, member->catch_up());
  return {};
}

/// For the search index, which keeps the text, so the cache of songs need not.
Task<Result<std::string>> Music::Parts::read_lyrics(core::SongId song, core::Digest lyrics,
                                                    core::Deadline deadline) {
  auto text = co_await library->lyrics(song, deadline);
  co_await core::run_on(options.blocking,
                        [this, lyrics] { cache->remove(core::attachment_id(lyrics), lyrics); });
  co_return text;
}

void Music::Parts::open_search() {
  auto& document = options.cluster.document();
  searcher = std::make_unique<search::ClusterSearch>(search::SearchParts{
      .index = options.local.search_shards(),
      .catalogue = member->shared_catalogue(),
      .directory = member->directory(),
      .peers = member->peers(),
      .clock = clock,
      .timers = timers,
      .executor = options.io,
      .budget = options.search_budget,
      .grace = options.grace,
      .settings = [this] { return member->settings(); },
      .enrolled = [&document, self = options.self.id] { return document.view()->active_members(self); },
      .name_of =
          [&document](const core::NodeId& id) {
            const auto listed = document.view();
            const cluster::Member* found = listed->find(id);
            return found != nullptr ? found->record.name : std::string();
          },
      .read_lyrics = std::bind_front(&Parts::read_lyrics, this)});
  searcher->serve(options.cluster.handlers());
}

Result<void> Music::Parts::open_accounts() {
  cluster::ClusterAccounts::Config config;
  config.document = &options.cluster.document();
  config.exchange = &options.cluster.exchange();
  config.accounts.blocking = options.blocking;
  config.accounts.clock = &clock;
  config.keys = options.cluster.account_keys();
  if (options.cluster.founder()) config.created_in = options.data;
  KADENZA_TRY(accounts, cluster::ClusterAccounts::open(std::move(config)));
  return {};
}

void Music::Parts::open_view() {
  members = std::make_unique<MemberBook>(options.cluster.document(), member->directory(), member->peers(),
                                         clock, timers, boost::asio::make_strand(options.io));
  NetworkView::Above above;
  above.members = [this] {
    auto all = members->members(options.local.songs().used_bytes());
    // Clients would fail over to them.
    for (auto& one : all) {
      if (options.cluster.status().is_outdated(one.id)) one.http.clear();
    }
    return all;
  };
  above.holders = [this](core::SongId id, core::Deadline deadline) {
    return song_holders(id, options.local.songs(), member->replicas(), member->directory(),
                        member->settings(), deadline);
  };
  above.sources = [this](core::SongId id) {
    return song_sources(id, options.local.songs(), *member->remote_songs());
  };
  above.repair = [this] {
    auto state = member->repair_state();
    options.local.scrub().status().copy_to(state);
    return state;
  };
  above.search = [this] { return searcher->state(); };
  above.has_quorum = [this] { return member->documents().has_quorum(); };
  above.refusals = [this] { return options.cluster.refusals(); };
  above.refresh = [this] { return members->refresh(); };
  above.settings = [this] {
    const auto settings = member->settings();
    return core::NetworkSettings{settings.replicas, settings.write_quorum, settings.candidates,
                                 settings.partitions()};
  };
  above.connectivity = [this](core::NetworkSnapshot& snapshot) { options.cluster.describe_paths(snapshot); };
  view = std::make_unique<NetworkView>(options.kademlia, std::move(above));
}

void Music::Parts::open_health() {
  auto find = [this](core::NodeId id, core::Deadline by) { return options.cluster.find_contact(id, by); };
  health = std::make_unique<ClusterHealth>(ClusterHealth::Parts{
      options.cluster.document(), options.cluster.peers(), find, options.local.songs(), options.local.rows(),
      member->catch_up(), clock, options.io, options.blocking, options.data / "blobs"});
  health->serve(options.cluster.handlers());
  referenced_songs = services::library::make_referenced_songs(
      member->replicator()->editing(), member->replicator(), [this] { return health->inventories(); });
}

void Music::Parts::serve_describe() {
  options.cluster.handlers().add<v1::DescribeRequest>(
      [this](peers::Caller, v1::DescribeRequest) -> Task<Result<v1::DescribeReply>> {
        v1::DescribeReply reply;
        reply.set_version(options.version);
        {
          const std::lock_guard lock(urls_mutex);
          for (const auto& url : http_urls) reply.add_http_urls(url);
        }
        reply.set_name(options.cluster.name());
        reply.set_capacity_bytes(stores_nothing() ? 0 : options.capacity);
        reply.set_used_bytes(options.local.songs().used_bytes());
        reply.set_search_shards(searcher->state().indexed);
        const auto repair = member->repair_state();
        const auto& documents = repair.documents;
        const bool unreplicated = options.cluster.document().view()->settings.replicas == 1;
        const auto undelivered = unreplicated ? documents.held : documents.surplus;
        // A draining node keeps the copies that it has delivered.
        reply.set_undelivered_documents(repair.departure ? documents.unsafe : undelivered);
        reply.set_uptime_ms(static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::milliseconds>(clock.now() - started).count()));
        co_return reply;
      });
}

/// Writes down where this node's listeners are, once it is listed as a member. True: the others are to know.
bool Music::Parts::keep_own_record(bool met_others) {
  auto& document = options.cluster.document();
  const auto shown = document.view();
  const auto listed = std::ranges::find(shown->members, options.self.id, &cluster::Member::id);
  if (listed == shown->members.end() || (listed->pending() && !met_others)) return false;
  auto record = listed->record;
  {
    const std::lock_guard lock(urls_mutex);
    record.http_urls = http_urls;
  }
  record.capacity_bytes = stores_nothing() ? 0 : options.capacity;
  record.no_replicas = stores_nothing();
  record.feature_level = core::kFeatureLevel;
  if (record == listed->record || record.http_urls.empty()) return false;
  if (const auto written = document.write(cluster::put_member(options.self.id, record)); !written) {
    core::log::warn("cannot announce this node's addresses to the other members: {}", written.error().detail);
    return false;
  }
  return true;
}

Task<void> Music::Parts::publish_own_record() {
  const auto seen = co_await options.kademlia->snapshot();
  const bool changed = co_await core::run_on(
      options.blocking, [this, joined = seen.joined] { return keep_own_record(joined); });
  if (changed) co_await options.cluster.exchange().spread();
}

bool Music::Parts::has_spare_space() const {
  std::error_code error;
  const auto space = std::filesystem::space(options.data, error);
  return !error && space.available >= space.capacity / kSpareDiskPart;
}

Task<void> Music::Parts::keep_books() {
  if (!stores_nothing() && options.cluster.document().view()->active_members(options.self.id) == 1)
    options.local.songs().note_alone();
  co_await publish_own_record();
  end_when_drained();
  co_await upkeep->round();
}

void Music::Parts::end_when_drained() {
  const auto departure = member->repair_state().departure;
  if (departure && options.cluster.document().is_removed(options.self.id)) {
    // Nobody takes its songs or renews its leases any more.
    if (!std::exchange(ended, true)) options.on_drained();
  } else if (!departure || !departure->done) {
    if (std::exchange(drained, std::nullopt) && departure)
      core::log::warn(
          "not shutting down yet: a node that took over songs is offline, or new data has arrived");
  } else if (!drained) {
    drained = clock.now();
    core::log::info("all {} songs of this node are stored on other nodes; shutting down", departure->songs);
  } else if (clock.now() - *drained >= kFarewell && !std::exchange(ended, true)) {
    options.on_drained();
  }
}

Music::Music(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
Music::~Music() = default;

Result<std::unique_ptr<Music>> Music::open(Options options) {
  auto parts = std::make_unique<Parts>(std::move(options));
  KADENZA_TRY_VOID(parts->open());
  return std::unique_ptr<Music>(new Music(std::move(parts)));
}

void Music::start() {
  parts_->member->start();
  parts_->searcher->start();
  parts_->options.local.analyser().share_with(*parts_->analysis);
  parts_->sounds->start();
  parts_->members->start();
}

Task<void> Music::stop() {
  co_await parts_->members->stop();
  co_await parts_->sounds->stop();
  co_await parts_->options.local.analyser().stop();
  co_await parts_->searcher->stop();
  co_await parts_->member->stop();
}

core::MusicLibrary& Music::library() {
  return *parts_->library;
}

Member& Music::member() {
  return *parts_->member;
}

const transfer::Uplink& Music::uplink() {
  return parts_->member->holder().uplink();
}

void Music::evict(const core::Song& row) {
  parts_->cache->remove(row.id, row.audio);
}

services::library::ReferencedSongs& Music::referenced_songs() {
  return *parts_->referenced_songs;
}

distributed::documents::Copies& Music::document_copies() {
  return parts_->member->document_copies();
}

distributed::documents::Documents& Music::documents() {
  return parts_->member->documents();
}

Task<Result<core::LibraryHealth>> Music::check_health() {
  return parts_->health->check();
}

core::Network& Music::network() {
  return *parts_->view;
}

services::accounts::PasswordAccounts& Music::accounts() {
  return *parts_->accounts;
}

std::optional<std::string> Music::take_generated_password() {
  return parts_->accounts->take_generated_password();
}

void Music::announce_http(std::vector<std::string> urls) {
  const std::lock_guard lock(parts_->urls_mutex);
  parts_->http_urls = std::move(urls);
}

Task<void> Music::first_catalogue() {
  constexpr auto kPoll = std::chrono::milliseconds(20);
  while (parts_->member->catch_up().is_filling())
    co_await parts_->timers.sleep_until(parts_->clock.now() + kPoll);
}

Task<Result<void>> Music::check_caught_up() {
  return parts_->member->catch_up().await_own_history();
}

Task<void> Music::complete_join() {
  return parts_->publish_own_record();
}

}  // namespace kadenza::app
