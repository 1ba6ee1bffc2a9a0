// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/node.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <prometheus/registry.h>
#include <spdlog/spdlog.h>

#include "app/cluster.hpp"
#include "app/music.hpp"
#include "app/network.hpp"
#include "app/personal_data.hpp"
#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/log.hpp"
#include "core/loopback.hpp"
#include "core/plausible_time.hpp"
#include "core/shell_word.hpp"
#include "core/spawn.hpp"
#include "core/system_timers.hpp"
#include "distributed/attic/changed_documents.hpp"
#include "distributed/attic/cluster_journals.hpp"
#include "distributed/control/account_commands.hpp"
#include "distributed/documents/copies.hpp"
#include "distributed/member_upkeep.hpp"
#include "distributed/notices/exchange.hpp"
#include "distributed/other_nodes.hpp"
#include "distributed/playable_songs.hpp"
#include "interface/i18n.hpp"
#include "interface/stopped_node.hpp"
#include "middleware/token_store.hpp"
#include "operations/attic/attic_commands.hpp"
#include "operations/doctor/doctor.hpp"
#include "operations/domain/domain.hpp"
#include "operations/folders/library_folders.hpp"
#include "operations/health/health_monitor.hpp"
#include "operations/https/https.hpp"
#include "operations/https/public_urls.hpp"
#include "operations/joining/finish.hpp"
#include "operations/joining/reverse_join.hpp"
#include "operations/joining/standing.hpp"
#include "operations/joining/successor.hpp"
#include "operations/metadata.hpp"
#include "operations/problems/monitor.hpp"
#include "operations/scrobbling.hpp"
#include "operations/settle.hpp"
#include "operations/storage/ballast.hpp"
#include "operations/storage/data_folder.hpp"
#include "services/accounts/local_accounts.hpp"
#include "services/accounts/user_manager.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/folders/restore/restore_state.hpp"
#include "services/formats/song_limits.hpp"
#include "services/library/analyser.hpp"
#include "services/library/analysis/seek_table_store.hpp"
#include "services/library/holds/ownership.hpp"
#include "services/library/local_library.hpp"
#include "services/library/scrub/local_scrub.hpp"
#include "services/listeners/eraser.hpp"
#include "services/radio/recommender.hpp"
#include "services/shown_music/profile_filter.hpp"
#include "services/transcoding/sandbox_transcoder.hpp"
#include "views/http_server.hpp"
#include "web/site.hpp"

namespace kadenza::app {
namespace asio = boost::asio;
using core::Result;

namespace {

/// Uploads wait on their thread for the disk's fsync; there are enough for searches to pass them.
constexpr std::size_t kBlockingThreads = 16;
constexpr std::size_t kFolderThreads = 4;

/// How long a node that joins others waits for them before it says that it is ready to serve what it has.
constexpr auto kJoinPatience = std::chrono::seconds(5);
/// A node that cannot load its documents in this time starts all the same, and plays music meanwhile.
constexpr auto kDocumentLoadTimeout = std::chrono::seconds(10);
constexpr auto kDocumentLoadPoll = std::chrono::milliseconds(2);

/// kadenza-media is installed beside kadenza.
std::filesystem::path media_program() {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path() / "kadenza-media";
}

Result<std::uint64_t> space_for(const interface::ServeOptions& options) {
  if (options.capacity) return *options.capacity;
  std::error_code error;
  const auto space = std::filesystem::space(options.audio.value_or(options.data), error);
  if (error) {
    return core::fail(core::Errc::kInternal,
                      core::message("disk_size_unknown", "Cannot determine the disk size for {}: {}.",
                                    options.data.string(), error.message()));
  }
  return space.capacity;
}

views::HttpOptions http_options(const interface::ServeOptions& options, std::optional<views::TlsFiles> tls) {
  views::HttpOptions http;
  for (const auto& address : options.http) {
    http.listen.push_back({address.host, address.port, tls.has_value()});
  }
  http.tls = std::move(tls);
  http.limits.upload_bytes = std::min(options.upload_limit, services::formats::kSongBytesMax);
  if (options.public_url) http.public_url = options.public_url->url;
  http.trusted_proxies = options.trusted_proxies;
  http.insecure_http = options.insecure_http || options.trusted_proxies.empty();
  http.version = KADENZA_VERSION;
  return http;
}

operations::HostCommand host_command(const std::filesystem::path& data) {
  if (interface::is_service_folder(data)) return {"sudo kadenza"};
  if (data == interface::default_data_folder()) return {};
  return {"kadenza", " --data " + core::shell_word(std::filesystem::absolute(data).string())};
}

/// Where this machine's command line finds a listener.
middleware::Endpoint seen_from_here(const views::BoundAddress& address) {
  std::string host = address.host;
  if (core::is_unspecified(host)) host = host.find(':') == std::string::npos ? "127.0.0.1" : "::1";
  return {.tls = address.tls, .host = std::move(host), .port = address.port, .prefix = {}};
}

/// A first start needs certificates, and none is issued until the clock is set.
void wait_for_clock(const interface::ServeOptions& options, const core::Clock& clock) {
  const auto checked = distributed::identity::check_clock(clock.wall_now());
  if (checked) return;
  core::log::warn("{}", checked.error().detail);
  const distributed::enrolment::IdentityFiles files(options.data);
  std::error_code unknown;
  if ((!options.network || exists(files.membership, unknown)) &&
      (!options.https || exists(files.web_certificate, unknown)))
    return;
  core::log::warn("waiting until the clock is set");
  while (!core::is_plausible(clock.wall_now())) std::this_thread::sleep_for(std::chrono::seconds(1));
}

/// A thread with an event loop of its own: what happens there wakes no other thread.
class Loop {
 public:
  ~Loop() { stop(); }
  asio::any_io_executor executor() { return io_.get_executor(); }

  /// What was begun there stays unfinished, and may still be destroyed.
  void stop() {
    io_.stop();
    if (thread_.joinable()) thread_.join();
  }

 private:
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  std::jthread thread_{[this] { io_.run(); }};
};

}  // namespace

struct Node::Parts {
  Parts(unsigned http_threads, std::function<void()> when_drained)
      : on_drained(std::move(when_drained)),
        work(io.get_executor()),
        blocking(kBlockingThreads),
        http_loops(http_threads),
        control(io.get_executor()),
        tokens(middleware::TokenStore::of_user()) {
    for (unsigned i = 0; i < http_threads; ++i) threads.emplace_back([this] { io.run(); });
  }

  Result<void> start(const interface::ServeOptions& options);
  Result<void> start_network(const interface::ServeOptions& options);
  Result<void> check_writable();
  void start_eraser();
  void open_personal_data(const interface::ServeOptions& options);
  void open_recommender();
  void open_attic(const interface::ServeOptions& options);
  Result<void> open_folders(const interface::ServeOptions& options);
  Result<void> open_https(const interface::ServeOptions& options);
  Result<void> start_control(const interface::ServeOptions& options);
  std::vector<operations::WorkQueue> queues();
  Result<void> start_http(const interface::ServeOptions& options);
  core::Task<void> await_documents();
  core::Task<void> ready_when_joined();
  services::accounts::PasswordAccounts& accounts();
  std::string name() const { return cluster ? cluster->name() : asio::ip::host_name(); }
  std::vector<std::string> urls() const;
  void announce_urls(const interface::ServeOptions& options);
  void leave_local_tokens();
  void remove_local_tokens();

  /// Runs a coroutine on the node's threads and waits for its end; for the main thread.
  template <class T>
  T wait_for(core::Task<T> task) {
    return core::spawn_future(asio::make_strand(io), std::move(task)).get();
  }

  const std::function<void()> on_drained;
  core::SystemClock clock;
  asio::io_context io;
  asio::executor_work_guard<asio::io_context::executor_type> work;
  asio::thread_pool blocking;
  std::optional<asio::thread_pool> audio_waiters;  ///< only for audio on a separate disk
  asio::thread_pool folder_readers{kFolderThreads};
  std::vector<std::jthread> threads;
  std::vector<Loop> http_loops;
  distributed::control::ControlServer control;

  std::atomic<bool> folders_held = false;  ///< for the threads of `library`
  std::unique_ptr<services::library::LocalLibrary> library;
  std::unique_ptr<services::accounts::LocalAccounts> own_accounts;  ///< none: the cluster's
  std::unique_ptr<NodeNetwork> network;                             ///< none: --standalone
  std::unique_ptr<Cluster> cluster;                                 ///< likewise
  std::shared_ptr<services::folders::DeferredFiles> deferred_files =
      std::make_shared<services::folders::DeferredFiles>();
  std::unique_ptr<Music> music;                        ///< likewise
  std::unique_ptr<operations::Domain> cluster_domain;  ///< likewise
  std::unique_ptr<services::accounts::UserManager> users;
  core::SystemTimers timers;
  std::unique_ptr<services::shown_music::ProfileFilter> music_filter;
  std::unique_ptr<distributed::PlayableSongs> playable_songs;
  std::unique_ptr<services::radio::Recommender> recommender;
  std::unique_ptr<services::listeners::Eraser> eraser;
  std::unique_ptr<core::Background> erasing;
  bool began_cluster = false;
  bool is_new_successor = false;
  std::unique_ptr<PersonalData> personal_data;
  std::unique_ptr<distributed::notices::Exchange> notices;  ///< none: --standalone
  std::unique_ptr<operations::Scrobbling> scrobbling;
  std::unique_ptr<operations::Metadata> metadata;
  std::unique_ptr<distributed::OtherNodes> other_nodes;  ///< none: --standalone
  const asio::any_io_executor folder_strand = asio::make_strand(io);
  std::unique_ptr<services::attic::Keeper> attic;          ///< none: --standalone
  std::unique_ptr<distributed::ClusterJournals> journals;  ///< likewise
  std::unique_ptr<operations::LibraryFolders> folders;
  std::unique_ptr<services::transcoding::SandboxTranscoder> transcoder;
  std::atomic<bool> has_transcoder = false;  ///< the folders start before it
  std::unique_ptr<operations::Https> https;
  std::optional<operations::Ballast> ballast;
  std::unique_ptr<operations::HealthMonitor> health;
  std::unique_ptr<operations::Doctor> doctor;
  std::unique_ptr<operations::ProblemMonitor> problems;
  std::unique_ptr<views::HttpServer> http;
  std::vector<std::string> public_urls;  ///< set before `listening`
  std::atomic<bool> listening = false;   ///< `http` has its addresses
  std::mutex announcing;                 ///< keeps an older list from overwriting a newer one

  const middleware::TokenStore tokens;
  std::vector<middleware::Endpoint> endpoints_with_token;
};

Result<void> Node::Parts::start(const interface::ServeOptions& options) {
  if (options.require_data) KADENZA_TRY_VOID(operations::check_has_node(options.data));
  KADENZA_TRY_VOID(operations::prepare_data_folder(options.data));
  operations::Ballast::make_room(options.data);
  if (const auto problem = operations::file_system_problem(options.data)) core::log::warn("{}", *problem);
  if (options.audio) KADENZA_TRY_VOID(operations::link_audio_folder(options.data, *options.audio));
  wait_for_clock(options, clock);

  services::library::LocalLibrary::Options library_options;
  library_options.data = options.data;
  library_options.capacity = options.capacity.value_or(UINT64_MAX);
  library_options.upload_limit = std::min(options.upload_limit, services::formats::kSongBytesMax);
  library_options.media_program = media_program();
  library_options.io = io.get_executor();
  library_options.blocking = blocking.get_executor();
  if (services::blobs::BlobStore::is_separate(options.data / "blobs"))
    library_options.audio = audio_waiters.emplace(kBlockingThreads).get_executor();
  library_options.clock = &clock;
  library_options.clustered = options.network.has_value();
  if (options.network) library_options.search_budget = options.search_index;
  library_options.are_folders_held = [this] { return folders_held.load(); };
  if (options.network) {
    library_options.purge = [this](std::string folder, std::vector<core::Digest> files) {
      return services::folders::purge_files(personal_data->store(), clock, std::move(folder),
                                            std::move(files));
    };
  }
  KADENZA_TRY(library, services::library::LocalLibrary::open(std::move(library_options)));

  if (options.network) {
    KADENZA_TRY_VOID(start_network(options));
  } else {
    KADENZA_TRY_VOID(open_https(options));
    KADENZA_TRY(own_accounts,
                services::accounts::LocalAccounts::open(
                    {.directory = options.data, .blocking = blocking.get_executor(), .clock = &clock}));
    start_eraser();
    open_personal_data(options);
  }
  KADENZA_TRY_VOID(open_folders(options));
  KADENZA_TRY_VOID(start_control(options));
  library->scrub().start(options.scrub_every);
  ballast.emplace(options.data);
  KADENZA_TRY_VOID(wait_for(https->prepare()));
  KADENZA_TRY_VOID(start_http(options));
  if (music) {
    const auto announce = [this, options] { announce_urls(options); };
    announce();
    cluster->watch_addresses(announce);
    cluster_domain->start(http->addresses(), *users, announce);
  }
  problems->start();
  return {};
}

void Node::Parts::announce_urls(const interface::ServeOptions& options) {
  using distributed::cluster::MemberRecord;
  const std::lock_guard lock(announcing);
  auto all = operations::public_urls(options, http->addresses());
  const auto named = cluster_domain->node_urls();
  all.insert(options.public_url ? all.end() : all.begin(), named.begin(), named.end());
  std::erase_if(all, [](const auto& url) { return url.size() > MemberRecord::kUrlBytesMax; });
  all.resize(std::min(all.size(), MemberRecord::kUrlsMax));
  music->announce_http(std::move(all));
}

Result<void> Node::Parts::start_network(const interface::ServeOptions& options) {
  KADENZA_TRY(const auto capacity, space_for(options));
  const auto& choice = options.network->cluster;
  KADENZA_TRY(const auto settings, operations::chosen_settings(choice));  // before anything is written
  KADENZA_TRY(auto domains, operations::web_domains(options));
  const auto contents = [&] { return wait_for(operations::contents_of(*library, options.data)); };
  KADENZA_TRY(auto standing, operations::take_standing(*options.network, options.data, clock, contents));
  began_cluster = standing.how == distributed::enrolment::Standing::How::kBegan;
  is_new_successor = options.network->join && operations::is_marked_as_successor(options.data);
  KADENZA_TRY(network, NodeNetwork::start({.network = *options.network,
                                           .id = standing.key->id(),
                                           .keys = standing.keys.cluster,
                                           .seeds = standing.identity.seeds,
                                           .data = options.data,
                                           .capacity = capacity,
                                           .io = io.get_executor(),
                                           .blocking = blocking.get_executor(),
                                           .clock = &clock}));
  KADENZA_TRY(cluster, Cluster::open({.standing = std::move(standing),
                                      .network = *options.network,
                                      .settings = settings,
                                      .data = options.data,
                                      .io = io.get_executor(),
                                      .blocking = blocking.get_executor(),
                                      .clock = &clock,
                                      .kademlia = network->kademlia(),
                                      .control = &control,
                                      .web_domains = std::move(domains),
                                      .version = KADENZA_VERSION}));
  const auto agreed = cluster->document().view();
  auto expected = choice;
  // The founder's configuration file may still have the numbers from before `kadenza cluster replication`.
  if (!agreed->quorum_change.empty()) expected.replicas = expected.write_quorum = std::nullopt;
  KADENZA_TRY_VOID(operations::check_confirmed(expected, agreed->settings));
  wait_for(operations::reconnect_issuer(*options.network, options.data, *cluster));
  KADENZA_TRY_VOID(wait_for(operations::finish_join(options.data, *library, *cluster, clock)));
  KADENZA_TRY_VOID(open_https(options));
  if (services::folders::has_restores(options.data / "folders")) deferred_files->defer_all();
  auto is_deferred = std::bind_front(&services::folders::DeferredFiles::contains, deferred_files);
  KADENZA_TRY(music, Music::open({.cluster = *cluster,
                                  .local = *library,
                                  .kademlia = network->kademlia(),
                                  .self = network->self(),
                                  .data = options.data,
                                  .capacity = capacity,
                                  .grace = options.grace,
                                  .repair_rate = options.repair_rate,
                                  .scrub_every = options.scrub_every,
                                  .search_budget = options.search_index,
                                  .version = KADENZA_VERSION,
                                  .io = io.get_executor(),
                                  .blocking = blocking.get_executor(),
                                  .clock = &clock,
                                  .on_drained = on_drained,
                                  .is_deferred = is_deferred,
                                  .own_folders = [files = deferred_files] { return files->own_folders(); },
                                  .zone = options.network->zone,
                                  .fetches_metadata = !options.metadata.contact.empty()}));
  cluster_domain = std::make_unique<operations::Domain>(operations::Domain::Parts{
      *cluster, music->network(), accounts(), options, io.get_executor(), blocking.get_executor(), clock});
  start_eraser();
  open_personal_data(options);
  open_attic(options);
  // Only a listed node can announce its addresses, which it does before it is ready.
  if (began_cluster) KADENZA_TRY_VOID(wait_for(cluster->register_self()));
  KADENZA_TRY_VOID(cluster->start());
  music->start();
  wait_for(await_documents());
  attic->start();
  return {};
}

/// Until they are loaded, a lone node fails every read of a playlist or a file list.
core::Task<void> Node::Parts::await_documents() {
  const auto deadline = clock.now() + kDocumentLoadTimeout;
  while (!music->document_copies().is_current() && clock.now() < deadline)
    co_await timers.sleep_until(clock.now() + kDocumentLoadPoll);
}

Result<void> Node::Parts::check_writable() {
  if (!cluster || !cluster->document().is_removed(cluster->document().self())) return {};
  return core::fail(core::Errc::kUnavailable,
                    core::message("write_after_removal",
                                  "This node was removed from the cluster, so no other node would get this "
                                  "change. Use another node, or see “kadenza doctor” on its host."));
}

void Node::Parts::start_eraser() {
  using services::listeners::Eraser;
  Eraser::Parts parts{library->documents(), clock, timers, [this] {
                        auto keys = accounts().book().removed_accounts();
                        // The local token of the command line goes on using this account's data.
                        std::erase(keys, services::accounts::kFirstUser);
                        return keys;
                      }};
  if (music) {
    parts.merge = [this](core::DocumentId id,
                         services::documents::Document erased) -> core::Task<Result<void>> {
      KADENZA_CO_TRY_VOID(co_await music->document_copies().merge(id, std::move(erased)));
      co_return Result<void>();
    };
  }
  eraser = std::make_unique<Eraser>(std::move(parts));
  if (music) music->document_copies().set_filter(std::bind_front(&Eraser::filter, eraser.get()));
  erasing = std::make_unique<core::Background>(asio::make_strand(io));
  erasing->spawn_restarting([this] { return eraser->run(); }, clock, timers);
}

void Node::Parts::open_recommender() {
  core::MusicLibrary& all = music ? music->library() : *library;
  // The users and the folders are opened later, but before any request.
  const auto profile_of = [this](const core::Principal& who) {
    return users->find(who.key()).value_or(core::UserInfo()).profile;
  };
  using services::shown_music::ProfileFilter;
  music_filter = std::make_unique<ProfileFilter>(ProfileFilter::Parts{
      all, profile_of, [this] { return folders->collections(); }, clock, blocking.get_executor()});
  playable_songs = std::make_unique<distributed::PlayableSongs>(library->songs(),
                                                                music ? &music->member() : nullptr, clock);
  recommender = std::make_unique<services::radio::Recommender>(
      services::radio::Recommender::Parts{
          all, personal_data->listeners(), personal_data->store(), library->analyser().sounds(),
          *music_filter, std::bind_front(&distributed::PlayableSongs::can_play, playable_songs.get()), clock,
          blocking.get_executor()},
      distributed::rpc::SecureRandom().next());
}

void Node::Parts::open_personal_data(const interface::ServeOptions& options) {
  personal_data = std::make_unique<PersonalData>(music ? &music->documents() : nullptr, library->documents(),
                                                 music ? music->library() : *library, accounts(), clock,
                                                 io.get_executor(), blocking.get_executor());
  open_recommender();
  metadata = std::make_unique<operations::Metadata>(operations::Metadata::Parts{
      options.metadata, music ? music->library() : *library, personal_data->store(), library->media(),
      cluster.get(), clock, io.get_executor()});
  if (!cluster) return;
  const auto members = [this] {
    const auto view = cluster->document().view();
    return std::vector<core::NodeId>(view->member_ids.begin(), view->member_ids.end());
  };
  using distributed::notices::Exchange;
  notices =
      std::make_unique<Exchange>(Exchange::Parts{personal_data->hub(), cluster->document().self(), members,
                                                 std::bind_front(&Cluster::find_contact, cluster.get()),
                                                 cluster->peers(), clock, timers},
                                 cluster->handlers());
}

void Node::Parts::open_attic(const interface::ServeOptions& options) {
  const auto backs_up = [this, stores = network->self().capacity_class !=
                                        0](const services::file_lists::ListedFolder& folder) {
    const auto self = cluster->document().self();
    return stores && services::library::responsible_member(
                         folder.node_id, folder.node, self,
                         distributed::member_names(*cluster->document().view())) != self;
  };
  attic = std::make_unique<services::attic::Keeper>(services::attic::Parts{
      library->blob_store(), library->rows(), personal_data->store(),
      std::bind_front(distributed::read_changed_document, std::ref(music->member()), std::cref(clock)),
      backs_up, options.attic_days, clock, timers, folder_strand, blocking.get_executor()});
  journals = std::make_unique<distributed::ClusterJournals>(distributed::ClusterJournals::Parts{
      *attic, cluster->document(), cluster->peers(), std::bind_front(&Cluster::find_contact, cluster.get())});
  journals->serve(cluster->handlers());
}

Result<void> Node::Parts::open_folders(const interface::ServeOptions& options) {
  core::MusicLibrary& everything = music ? music->library() : *library;
  const auto first_admin = [this] {
    std::string key;
    for (const auto& user : accounts().book().users()) {
      const bool is_first = key.empty() || user == accounts().book().host_admin();
      if (user.role == core::Role::kAdmin && !user.disabled && is_first) key = user.key();
    }
    return key;
  };
  std::vector<std::string> own;
  for (const auto& path : {options.data, options.data / "blobs"}) {
    std::error_code missing;
    if (const auto real = std::filesystem::canonical(path, missing); !missing) own.push_back(real.string());
  }
  services::folders::Context context{
      .library = everything,
      .referenced_songs = music ? music->referenced_songs() : library->referenced_songs(),
      .media = library->ingest(),
      .documents = personal_data->store(),
      .listeners = personal_data->listeners(),
      .accounts = accounts(),
      .clock = clock,
      .timers = timers,
      .strand = folder_strand,
      .blocking = blocking.get_executor(),
      .disk = folder_readers.get_executor(),
      .directory = options.data / "folders",
      .private_directories = std::move(own),
      .node = name(),
      .scan_every = options.scan_every,
      .first_admin = first_admin,
      .on_held = [this] { folders_held = true; }};
  if (music) {
    other_nodes = std::make_unique<distributed::OtherNodes>(music->member(), clock, timers);
    context.read_majority = std::bind_front(&distributed::OtherNodes::read_majority, other_nodes.get());
    context.check_caught_up = [this] { return music->check_caught_up(); };
  }
  context.check_writable = [this] { return check_writable(); };
  context.deferred_files = deferred_files;
  context.journals = journals.get();
  context.notifies = !options.notify.empty();
  if (cluster) context.self = cluster->document().self();
  if (cluster) context.members = [this] { return distributed::member_names(*cluster->document().view()); };
  context.scrub_passes = [this] { return library->scrub().status().passes; };
  context.users = [this] {
    std::vector<std::string> keys;
    for (const auto& user : accounts().book().users()) keys.push_back(user.key());
    return keys;
  };
  context.evict = [this](const core::Song& row) {
    if (music) music->evict(row);
    if (has_transcoder) transcoder->evict(row.audio);
  };
  KADENZA_TRY(auto service, services::folders::FolderService::open(std::move(context), options.folders));
  if (attic) operations::add_attic_commands(control, *attic, service->context());
  const operations::BackupMonitor::Options monitoring{music ? &music->uplink() : nullptr, other_nodes.get(),
                                                      options.check_every};
  folders = std::make_unique<operations::LibraryFolders>(std::move(service), monitoring,
                                                         host_command(options.data));
  folders->add_commands(control);
  wait_for(folders->start());
  return {};
}

/// What the person who runs this node may ask of it, also while it waits for its certificate.
Result<void> Node::Parts::start_control(const interface::ServeOptions& options) {
  control.add("ca", [this](boost::json::object) -> core::Task<Result<boost::json::value>> {
    co_return https->describe();
  });
  control.add("ca.rotate", [this](boost::json::object) { return https->rotate(); });
  operations::HealthMonitor::Parts health_parts{
      *library, {}, clock, io.get_executor(), blocking.get_executor()};
  if (music) health_parts.check_cluster = [this] { return music->check_health(); };
  health = std::make_unique<operations::HealthMonitor>(std::move(health_parts));
  control.add("health", [this](boost::json::object) { return health->check_as_json(); });
  doctor = std::make_unique<operations::Doctor>(
      operations::Doctor::Parts{.data = options.data,
                                .capacity = options.capacity,
                                .media_program = media_program(),
                                .library = *library,
                                .health = *health,
                                .folders = *folders,
                                .https = *https,
                                .cluster = cluster.get(),
                                .domain = cluster_domain.get(),
                                .network = music ? &music->network() : nullptr,
                                .member = music ? &music->member() : nullptr,
                                .accounts = accounts(),
                                .node = name(),
                                .clock = clock,
                                .io = io.get_executor(),
                                .blocking = blocking.get_executor()});
  problems = std::make_unique<operations::ProblemMonitor>(
      operations::ProblemMonitor::Parts{.doctor = *doctor,
                                        .folders = *folders,
                                        .data = options.data,
                                        .urls = options.notify,
                                        .voice = {name(), interface::translated, host_command(options.data)},
                                        .period = options.check_every,
                                        .clock = clock,
                                        .timers = timers,
                                        .io = io.get_executor(),
                                        .blocking = blocking.get_executor()});
  problems->add_commands(control);
  control.add("settle",
              [this](const boost::json::object&) { return operations::settle(queues(), clock, timers); });
  const auto known_urls = [this] {
    auto known = listening ? public_urls : std::vector<std::string>();
    const std::string outside = cluster_domain ? cluster_domain->best_url() : "";
    if (!outside.empty()) known.insert(known.begin(), outside);
    return known;
  };
  users = std::make_unique<services::accounts::UserManager>(
      accounts(), services::accounts::UserManager::Config{options.data, known_urls,
                                                          cluster ? &cluster->ledger() : nullptr});
  distributed::control::AccountParts account_parts{
      .accounts = accounts(), .users = *users, .urls = known_urls};
  account_parts.host_admin = [this] {
    const auto admin = accounts().book().host_admin();
    return admin ? admin->key() : std::string(services::accounts::kFirstUser);
  };
  account_parts.check_writable = [this] { return check_writable(); };
  account_parts.check_links = [this, address = operations::check_public_address(options)] {
    return cluster_domain && !cluster_domain->best_url().empty() ? Result<void>() : address;
  };
  if (cluster) account_parts.unreached = [this] { return cluster->status().unreached(); };
  distributed::control::add_account_commands(control, std::move(account_parts));
  return control.start(options.data);
}

std::vector<operations::WorkQueue> Node::Parts::queues() {
  std::vector<operations::WorkQueue> all{
      {"scans", [this]() -> core::Task<bool> { co_return !co_await folders->is_scanning(); }}};
  if (music) all.append_range(operations::cluster_queues(music->member(), cluster->exchange()));
  all.push_back({"search", [this] { return library->is_indexed(); }});
  all.push_back({"analysis", [this] { return library->analyser().is_idle(); }});
  return all;
}

services::accounts::PasswordAccounts& Node::Parts::accounts() {
  return music ? music->accounts() : *own_accounts;
}

std::vector<std::string> Node::Parts::urls() const {
  std::vector<std::string> result;
  for (const auto& address : http->addresses()) result.push_back(address.url());
  return result;
}

Result<void> Node::Parts::open_https(const interface::ServeOptions& options) {
  operations::Https::Options wanted{
      .serve = options, .io = io.get_executor(), .blocking = blocking.get_executor(), .clock = &clock};
  if (cluster) {
    wanted.sources = [this] { return cluster->web_sources(); };
    wanted.rotate = [this] { return cluster->rotate_web_authority(); };
  }
  KADENZA_TRY(https, operations::Https::open(std::move(wanted)));
  return {};
}

Result<void> Node::Parts::start_http(const interface::ServeOptions& options) {
  core::MusicLibrary& everything = music ? music->library() : *library;
  views::HttpDependencies dependencies{everything,
                                       accounts(),
                                       clock,
                                       std::make_shared<prometheus::Registry>(),
                                       spdlog::default_logger()->clone("http"),
                                       music ? &music->network() : nullptr,
                                       web::site(),
                                       [this] { return https->authority(); }};
  dependencies.health = health.get();
  dependencies.domain = cluster_domain.get();
  dependencies.ingest = &library->ingest();
  dependencies.check_writable = [this] { return check_writable(); };
  dependencies.announced_urls = [this] { return public_urls; };
  dependencies.problems = problems.get();
  dependencies.folders = folders.get();
  dependencies.listeners = &personal_data->listeners();
  dependencies.recommendations = recommender.get();
  dependencies.filter = music_filter.get();
  transcoder = std::make_unique<services::transcoding::SandboxTranscoder>(
      services::transcoding::SandboxTranscoder::Options{.library = everything,
                                                        .media = library->media(),
                                                        .clock = clock,
                                                        .strand = asio::make_strand(io),
                                                        .blocking = blocking.get_executor(),
                                                        .cache_folder = options.data / "transcodes",
                                                        .cache_bytes = options.transcode_cache,
                                                        .slots = options.transcodes});
  scrobbling = std::make_unique<operations::Scrobbling>(operations::Scrobbling::Parts{
      personal_data->listeners(), everything, accounts().book(), clock, io.get_executor(),
      blocking.get_executor(), options.data, options.public_url ? options.public_url->url : ""});
  dependencies.scrobbling = &scrobbling->scrobbler();
  dependencies.metadata = &metadata->lookups();
  dependencies.sessions = &personal_data->sessions();
  dependencies.transcoder = transcoder.get();
  dependencies.seek_tables = &library->analyser().seek_tables();
  has_transcoder = true;
  dependencies.users = users.get();
  if (cluster) {
    dependencies.invite_node = [this](std::string name, std::optional<std::string> user,
                                      std::chrono::seconds lifetime) -> core::Task<Result<std::string>> {
      boost::json::object params{{"name", name}, {"expires_seconds", lifetime.count()}};
      if (user) params["friend"] = *user;
      KADENZA_CO_TRY(const auto invitation, co_await control.call("invite", std::move(params)));
      co_return boost::json::serialize(invitation);
    };
  }
  auto http_settings = http_options(options, https->files());
  http_settings.ready = false;
  std::vector<asio::any_io_executor> loops;
  for (auto& loop : http_loops) loops.push_back(loop.executor());
  http = std::make_unique<views::HttpServer>(std::move(loops), std::move(dependencies),
                                             std::move(http_settings));
  KADENZA_TRY_VOID(http->listen());
  leave_local_tokens();  // who is refused with the token of the last start looks for the new one at once
  public_urls = operations::public_urls(options, http->addresses());
  http->start();
  listening = true;
  https->keep([this] { return http->reload_tls(); });
  return {};
}

core::Task<void> Node::Parts::ready_when_joined() {
  co_await network->joined(kJoinPatience);
  co_await music->complete_join();
  co_await music->first_catalogue();
  http->set_ready(true);
}

void Node::Parts::leave_local_tokens() {
  const std::string token = accounts().local_token();
  const std::string user = accounts().authenticate(token).value_or(core::Principal()).login();
  for (const auto& address : http->addresses()) {
    const middleware::Endpoint endpoint = seen_from_here(address);
    const auto held = tokens.load(endpoint);
    if (held && *held != token && accounts().authenticate(*held)) continue;  // somebody's own log-in
    if (auto saved = tokens.save(endpoint, token, user); !saved) {
      core::log::warn("the command line will have to log in, because its token cannot be saved: {}",
                      saved.error().detail);
      return;
    }
    endpoints_with_token.push_back(endpoint);
  }
}

void Node::Parts::remove_local_tokens() {
  for (const auto& endpoint : std::exchange(endpoints_with_token, {})) {
    if (tokens.load(endpoint) == accounts().local_token()) tokens.remove(endpoint);
  }
}

Node::Node(unsigned http_threads, std::function<void()> on_drained)
    : parts_(std::make_unique<Parts>(http_threads, std::move(on_drained))) {}

Node::~Node() {
  stop();
}

Result<void> Node::start(const interface::ServeOptions& options) {
  return parts_->start(options);
}

void Node::become_ready() {
  if (parts_->network && parts_->network->expects_others()) {
    core::spawn(parts_->io.get_executor(), parts_->ready_when_joined());
  } else {
    if (parts_->music) parts_->wait_for(parts_->music->complete_join());
    parts_->http->set_ready(true);
  }
}

std::vector<std::string> Node::urls() const {
  return parts_->urls();
}

std::vector<std::string> Node::public_urls() const {
  return parts_->public_urls;
}

std::optional<std::string> Node::network_endpoint() const {
  return parts_->network ? std::optional(parts_->network->endpoint()) : std::nullopt;
}

bool Node::began_cluster() const {
  return parts_->began_cluster;
}

bool Node::is_new_successor() const {
  return parts_->is_new_successor;
}

std::string Node::admin_name() const {
  const auto admin = parts_->accounts().book().host_admin();
  return admin ? admin->login() : std::string(services::accounts::kFirstUser);
}

std::optional<std::string> Node::take_generated_password() {
  if (parts_->music) return parts_->music->take_generated_password();
  return parts_->own_accounts ? parts_->own_accounts->take_generated_password() : std::nullopt;
}

Result<void> Node::reload_certificate() {
  return parts_->http->reload_tls();
}

void Node::stop() {
  auto& parts = *parts_;
  if (parts.threads.empty()) return;
  parts.remove_local_tokens();
  if (parts.https) parts.wait_for(parts.https->stop());
  // Before the server, which would wait for the long polls.
  if (parts.personal_data) parts.wait_for(parts.personal_data->sessions().stop());
  if (parts.http) parts.wait_for(parts.http->stop());
  if (parts.transcoder) parts.wait_for(parts.transcoder->stop());
  if (parts.problems) parts.wait_for(parts.problems->stop());
  if (parts.notices) parts.wait_for(parts.notices->stop());
  if (parts.scrobbling) parts.wait_for(parts.scrobbling->stop());
  if (parts.metadata) parts.wait_for(parts.metadata->stop());
  if (parts.cluster_domain) parts.wait_for(parts.cluster_domain->stop());
  if (parts.folders) parts.wait_for(parts.folders->stop());
  if (parts.journals) parts.wait_for(parts.journals->stop());
  if (parts.attic) parts.wait_for(parts.attic->stop());
  if (parts.erasing) parts.wait_for(parts.erasing->stop());
  if (parts.health) parts.wait_for(parts.health->stop());
  if (parts.music) parts.wait_for(parts.music->stop());
  parts.wait_for(parts.control.stop());
  if (parts.cluster) parts.wait_for(parts.cluster->stop());
  if (parts.network) parts.wait_for(parts.network->stop());
  if (parts.library) parts.wait_for(parts.library->stop());
  parts.work.reset();
  for (auto& loop : parts.http_loops) loop.stop();
  parts.io.stop();
  parts.threads.clear();
  parts.blocking.join();
  parts.folder_readers.join();
  if (parts.audio_waiters) parts.audio_waiters->join();
}

}  // namespace kadenza::app
