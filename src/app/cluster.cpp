// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/cluster.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/await_on.hpp"
#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/features.hpp"
#include "core/log.hpp"
#include "core/spawn.hpp"
#include "core/test_node.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "distributed/cluster/document_book.hpp"
#include "distributed/domain/records.hpp"
#include "distributed/enrolment/commands.hpp"
#include "distributed/enrolment/removal_risks.hpp"
#include "distributed/identity/secret_file.hpp"
#include "distributed/rpc/json_call.hpp"
#include "net/machine_addresses.hpp"
#include "operations/container.hpp"
#include "operations/health/member_probe.hpp"
#include "operations/joining/detach.hpp"
#include "operations/joining/standing.hpp"
#include "services/accounts/session_journal.hpp"

namespace kadenza::app {
namespace {

namespace asio = boost::asio;
namespace cluster = distributed::cluster;
namespace enrolment = distributed::enrolment;
namespace identity = distributed::identity;
namespace kademlia = distributed::kademlia;
namespace rpc = distributed::rpc;
using core::Errc;
using core::fail;
using core::Result;
using core::Task;

constexpr std::chrono::seconds kRound{1};
constexpr int kRoundsBetweenKeys = 10;  ///< comparisons of keys with another member
constexpr std::chrono::hours kRefreshInterval{1};
constexpr std::chrono::seconds kStopPatience{2};
constexpr std::chrono::seconds kAddressCheckInterval{5};
constexpr std::chrono::seconds kOwnRecordTimeout{2};
constexpr std::chrono::milliseconds kOwnRecordPoll{20};
constexpr std::chrono::seconds kCopyBackOffMax{30};
constexpr std::chrono::seconds kExchangeTimeout{2};
constexpr std::chrono::seconds kOutdatedCheckInterval{10};
constexpr std::size_t kSeedsMax = 20;

rpc::tls::Credentials credentials(const identity::NodeIdentity& own) {
  return {own.certificate.pem(), own.authorities_pem()};
}

asio::ip::tcp::endpoint tcp_endpoint(const kademlia::Endpoint& local) {
  const auto udp = rpc::to_asio(local);
  return {udp.address(), udp.port()};
}

/// The root of the HTTPS certificate in `file`, if `creator` made that authority. Blocking.
std::optional<core::Digest> web_root_made_by(const core::NodeId& creator, const std::filesystem::path& file) {
  const auto text = identity::read_secret_file(file);
  if (!text || !*text) return std::nullopt;
  const auto chain = identity::certificates_from_pem(**text);
  if (!chain || identity::web_issuer(chain->front()) != creator) return std::nullopt;
  return chain->back().fingerprint();
}

/// A join that was refused or given up leaves a member that stores nothing and never announces a level.
core::FeatureLevel level_of_joined_members(const cluster::View& view, core::WallTime now) {
  constexpr std::chrono::minutes kJoinTime{10};
  std::optional<core::FeatureLevel> lowest;
  for (const auto& member : view.members) {
    if (member.pending() && now - member.record.since > kJoinTime) continue;
    lowest = std::min(lowest.value_or(core::kFeatureLevel), member.record.feature_level);
  }
  return lowest.value_or(view.feature_level);
}

}  // namespace

Cluster::Cluster(Options options)
    : options_(std::move(options)),
      self_(options_.standing.key->id()),
      strand_(asio::make_strand(options_.io)),
      contacts_(options_.standing.identity.seeds),
      loops_(strand_) {}

Result<std::unique_ptr<Cluster>> Cluster::open(Options options) {
  std::unique_ptr<Cluster> made(new Cluster(std::move(options)));
  KADENZA_TRY_VOID(made->open_document());
  KADENZA_TRY_VOID(made->build());
  return made;
}

Result<void> Cluster::open_document() {
  const std::string file = operations::document_file(options_.data).string();
  cluster::ClusterDocument::Options document{
      .self = self_, .clock = options_.clock, .save = cluster::save_to(file)};
  document.append = [file](std::string_view delta) {
    return services::accounts::append_to_journal(file, delta);
  };
  KADENZA_TRY(const auto bytes, cluster::load_document(file));
  if (bytes) {
    KADENZA_TRY(document_, cluster::ClusterDocument::open(std::move(document), *bytes));
  } else {
    KADENZA_TRY(document_, cluster::ClusterDocument::create(
                               std::move(document), options_.standing.identity.cluster, options_.settings));
  }
  return {};
}

/// A newcomer is certified before the document that lists it has reached everybody. While the authority of a
/// removed issuer is believed, for those that it certified before, only listed members are let in.
rpc::tls::TlsIdentity::IsMember Cluster::member_check() {
  return [this](const core::NodeId& id) {
    return document_->is_member(id) || (!document_->is_removed(id) && !believes_removed_issuers());
  };
}

bool Cluster::believes_removed_issuers() const {
  const auto view = document_->view();
  const auto listed = [&](const identity::Certificate& authority) {
    return std::ranges::find(view->members, authority.der(), &cluster::Member::authority) !=
           view->members.end();
  };
  return !view->members.empty() && !std::ranges::all_of(identity_->contexts()->authorities, listed);
}

bool Cluster::founder() const {
  const auto& standing = options_.standing;
  return standing.authority && standing.authority->certificate().fingerprint() == standing.identity.cluster;
}

void Cluster::build_transport() {
  peers_ = std::make_unique<rpc::PeerConnections>(
      options_.io, *options_.clock, identity_,
      rpc::PeerTimes{.answer = core::scaled_timeout(rpc::PeerTimes().answer)});
  rpc::RpcServer::Options server{.listen = {tcp_endpoint(options_.kademlia->local())}};
  server.on_preamble = [this](rpc::Preamble preamble, rpc::Socket socket) {
    connectivity_->on_preamble(preamble, std::move(socket));
  };
  // A member that has just restarted may ask this node to fetch an upload from it at once.
  server.on_member = [this](const core::NodeId& id) { peers_->reset_back_off(id); };
  server.ask_version = std::bind_front(&Cluster::ask_version, this);
  server_ =
      std::make_unique<rpc::RpcServer>(options_.io, *options_.clock, identity_, handlers_, std::move(server));
  using distributed::connectivity::Connectivity;
  connectivity_ = std::make_unique<Connectivity>(Connectivity::Parts{
      .io = options_.io,
      .blocking = options_.blocking,
      .clock = *options_.clock,
      .timers = timers_,
      .key = options_.standing.key,
      .identity = identity_,
      .document = *document_,
      .peers = *peers_,
      .server = *server_,
      .kademlia = *options_.kademlia,
      .addresses = [this] { return addresses(); },
      .publish =
          [this](std::string record) { return write(cluster::put_address_record(self_, std::move(record))); },
      .compare_with = [this](kademlia::Contact member) { return exchange_->compare_with(member); },
      .port_mapping = options_.network.port_mapping,
      .relay_rate = options_.network.relay_rate});
  connectivity_->serve(handlers_);
}

void Cluster::build_admission() {
  join_dialer_ = std::make_unique<enrolment::JoinDialer>(
      enrolment::JoinDialer::Parts{*document_, *server_, *options_.clock, timers_, options_.blocking,
                                   [this] { return enrolment_->addresses_to_dial(); }});
  admission_ = std::make_unique<enrolment::Admission>(enrolment::Admission::Parts{
      .document = *document_,
      .accounts = std::make_shared<cluster::DocumentBook>(*document_, *exchange_, account_keys_),
      .dialer = *join_dialer_,
      .peers = *peers_,
      .find_contact =
          [this](core::NodeId id, core::Deadline deadline) {
            peers_->reset_back_off(id);  // an earlier failure must not pass for the node's silence
            return find_contact(id, deadline);
          },
      .cut_off = [this] { return cut_off(); },
      .clock = *options_.clock,
      .blocking = options_.blocking});
}

Result<void> Cluster::build() {
  use_account_keys(options_.standing.keys.account);
  KADENZA_TRY(identity_,
              rpc::tls::TlsIdentity::create(*options_.standing.key, credentials(options_.standing.identity),
                                            member_check(), options_.version));
  options_.kademlia->set_ignored([identity = identity_](const core::NodeId& id) {
    return identity->versions().admission(id) == rpc::Admission::kRefused;
  });
  identity_->require_level(document_->view()->feature_level);
  identity_->set_listing([this](const core::NodeId& id) {
    using Listing = rpc::tls::TlsIdentity::Listing;
    if (document_->is_member(id)) return Listing::kListed;
    return document_->is_removed(id) ? Listing::kRemoved : Listing::kUnknown;
  });
  build_transport();
  exchange_ = std::make_unique<cluster::ClusterExchange>(
      cluster::ClusterExchange::Parts{.document = *document_,
                                      .peers = *peers_,
                                      .clock = *options_.clock,
                                      .timers = timers_,
                                      .random = random_,
                                      .blocking = options_.blocking,
                                      .contacts = [this] { return known_contacts(); },
                                      .patience = core::scaled_timeout(kExchangeTimeout),
                                      .instance = random_.next(),
                                      .location = addresses().front() + " (" + options_.data.string() + ")"});
  ledger_ = std::make_unique<cluster::DocumentLedger>(*document_, *exchange_);
  status_ = std::make_unique<operations::ClusterStatus>(*document_, *exchange_, identity_->versions());
  membership_ = std::make_unique<enrolment::DocumentMembership>(*document_, options_.blocking,
                                                                [this] { return exchange_->spread(); });
  const enrolment::FindContact find = [this](core::NodeId id, core::Deadline deadline) {
    return find_contact(id, deadline);
  };
  const enrolment::IdentityFiles files(options_.data);
  keys_ = std::make_unique<enrolment::KeyKeeper>(
      enrolment::KeyKeeper::Options{.self = self_,
                                    .keys = options_.standing.keys,
                                    .file = files.keys,
                                    .blocking = options_.blocking,
                                    .peers = peers_.get(),
                                    .membership = membership_.get(),
                                    .find_contact = find,
                                    .clock = options_.clock,
                                    .changed = [this](const auto& keys) { keys_changed(keys); }});
  build_admission();
  KADENZA_TRY(enrolment_,
              enrolment::Enrolment::open({.files = files,
                                          .key = options_.standing.key,
                                          .identity = options_.standing.identity,
                                          .authority = options_.standing.authority,
                                          .addresses = [this] { return connectivity_->token_addresses(); },
                                          .blocking = options_.blocking,
                                          .membership = membership_.get(),
                                          .keys = keys_.get(),
                                          .peers = peers_.get(),
                                          .find_contact = find,
                                          .seeds = [this] { return seeds(); },
                                          .clock = options_.clock,
                                          .changed = [this](const auto& own) { identity_changed(own); },
                                          .show_to_joiners =
                                              [this](identity::Certificate own) {
                                                identity_->set_joining_certificate(std::move(own));
                                              },
                                          .ledger = ledger_.get(),
                                          .admission = admission_.get()}));
  web_issuer_ = std::make_unique<enrolment::WebIssuer>(
      enrolment::WebIssuer::Options{.self = self_,
                                    .file = files.web_authority,
                                    .domains = options_.web_domains,
                                    .check_issuer = [this] { return enrolment_->check_issuer(); },
                                    .blocking = options_.blocking,
                                    .clock = options_.clock,
                                    .fetch =
                                        [this](std::optional<core::Digest> own) {
                                          return enrolment::fetch_web_authority(web_issuers(), own);
                                        }});
  KADENZA_TRY_VOID(web_issuer_->load());

  exchange_->serve(handlers_);
  keys_->serve(handlers_);
  enrolment_->serve(handlers_);
  web_issuer_->serve(handlers_);
  enrolment_->serve_joining(*joining_);
  server_->set_joining(joining_);

  enrolment::add_cluster_commands(
      *options_.control, *enrolment_, *admission_, *membership_, self_,
      {.status = [this] { return status_->describe(); },
       .unreached = [this] { return status_->unreached(); },
       .check_removal = [this](enrolment::Member member) { return check_removal(std::move(member)); },
       .admins = [this] { return admin_names(); },
       .sign_out_all = [this] { return membership_->sign_out_all(); },
       .lan_only_advice =
           operations::container_address_warning(options_.network).or_else(operations::bridge_token_advice)});
  const enrolment::CallJson call = [this](kademlia::Contact to, std::string method, std::string request,
                                          core::Deadline deadline) {
    return rpc::call_json(*peers_, to, std::move(method), std::move(request), deadline);
  };
  const enrolment::FindContact find_any = [this](core::NodeId id,
                                                 core::Deadline deadline) -> Task<Result<kademlia::Contact>> {
    if (id == self_) co_return kademlia::Contact{self_, options_.kademlia->local().from_this_machine()};
    co_return co_await find_contact(id, deadline);
  };
  enrolment::add_rpc_command(*options_.control, *membership_, find_any, call, *options_.clock);
  options_.control->add("detach", [this](const boost::json::object&) { return detach_at_next_start(); });
  return {};
}

Task<Result<boost::json::value>> Cluster::detach_at_next_start() {
  if (!document_->is_removed(self_)) {
    co_return fail(Errc::kConflict,
                   core::message("detach_while_member",
                                 "This node is still a member. First run “kadenza cluster remove” for it on "
                                 "another node. If the others are gone for good, remove them here instead."));
  }
  KADENZA_CO_TRY_VOID(
      co_await core::run_on(options_.blocking, [this] { return operations::request_detach(options_.data); }));
  boost::json::object answer;
  answer["admins"] = admin_names();
  co_return answer;
}

boost::json::array Cluster::admin_names() {
  boost::json::array names;
  for (const auto& user : cluster::DocumentBook(*document_, *exchange_, account_keys_).users()) {
    if (user.role == core::Role::kAdmin && !user.disabled) names.emplace_back(user.login());
  }
  return names;
}

enrolment::WebIssuers Cluster::web_issuers() {
  return {*membership_,
          self_,
          *web_issuer_,
          *peers_,
          [this](core::NodeId id, core::Deadline deadline) { return find_contact(id, deadline); },
          *options_.clock};
}

std::vector<enrolment::WebSource> Cluster::web_sources() {
  return enrolment::web_sources(web_issuers());
}

Result<void> Cluster::start() {
  KADENZA_TRY_VOID(server_->start());
  connectivity_->start();
  loops_.spawn([this] { return keep_up(); });
  loops_.spawn([this] { return exchange_->run(); });
  loops_.spawn([this] { return join_dialer_->run(); });
  loops_.spawn([this] { return copy_web_authority(); });
  loops_.spawn([this] { return watch_outdated_members(); });
  return {};
}

void Cluster::watch_addresses(std::function<void()> changed) {
  loops_.spawn([this, changed = std::move(changed)]() -> Task<void> {
    for (auto seen = net::machine_addresses(true);;) {
      co_await timers_.sleep_until(options_.clock->now() + kAddressCheckInterval);
      const auto current = net::machine_addresses(true);
      if (std::exchange(seen, current) != current) changed();
    }
  });
}

Task<void> Cluster::stop() {
  co_await connectivity_->stop();
  co_await server_->stop(kStopPatience);
  co_await loops_.stop();
  co_await peers_->stop();
}

rpc::RefusalCounters::Snapshot Cluster::refusals() const {
  auto sum = server_->snapshot().refusals;
  const auto ours = peers_->snapshot().refusals;
  std::ranges::transform(sum, ours, sum.begin(), std::plus{});
  return sum;
}

void Cluster::identity_changed(const identity::NodeIdentity& own) {
  if (auto replaced = identity_->replace(credentials(own)); !replaced) {
    core::log::error("the new certificate cannot be used: {}", replaced.error().detail);
  }
}

void Cluster::keys_changed(const identity::ClusterKeys& keys) {
  core::spawn(options_.io, options_.kademlia->set_keys(keys.cluster));
  use_account_keys(keys.account);
}

void Cluster::use_account_keys(const identity::KeyRing& ring) {
  std::vector<services::accounts::AccountKeys::Key> keys;
  for (const identity::ClusterKey& key : ring.keys) keys.push_back(key.secret);
  account_keys_->set(std::move(keys));
  if (auto resealed = document_->write(cluster::reseal_app_passwords(account_keys_)); !resealed) {
    core::log::warn("cannot encrypt the app passwords with the new key: {}", resealed.error().detail);
  }
  const auto secrets = cluster::reseal_settings(account_keys_, cluster::kAccountSecretPrefix);
  if (auto resealed = document_->write(secrets); !resealed) {
    core::log::warn("cannot encrypt the scrobbling credentials with the new key: {}",
                    resealed.error().detail);
  }
  if (auto resealed = document_->write(distributed::domain::reseal(account_keys_)); !resealed) {
    core::log::warn("cannot encrypt the domain's secrets with the new key: {}", resealed.error().detail);
  }
}

Task<void> Cluster::keep_up() {
  asio::steady_timer timer(strand_);
  for (int round = 0;; ++round) {
    co_await note_contacts();
    co_await look_after_membership();
    co_await update_feature_level();
    co_await publish_web_authority();
    status_->log_new_warnings();
    if (round % kRoundsBetweenKeys == 0) co_await look_after_keys();
    timer.expires_after(kRound);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

Task<void> Cluster::look_after_membership() {
  if (identity_->revoked() && document_->is_member(self_)) co_await write(cluster::remove_member(self_));
  if (document_->is_removed(self_)) co_return;
  const auto view = document_->view();
  const core::WallTime now = options_.clock->wall_now();
  if (view->digest == seen_ && std::chrono::abs(now - refreshed_at_) < kRefreshInterval) co_return;
  for (const core::NodeId& id : view->removed) {
    peers_->drop(id);
    server_->drop(id);
  }
  auto registered = co_await enrolment_->register_self();
  if (!registered) core::log::warn("this node is not listed as a member: {}", registered.error().detail);
  const auto promoted = co_await enrolment_->promote();
  // The others should know the new authority before this node certifies a joiner with it.
  if (promoted && *promoted) (void)co_await exchange_->unreached();
  auto refreshed = co_await enrolment_->refresh();
  if (refreshed && !promoted) refreshed = std::unexpected(promoted.error());
  if (!refreshed) {
    if (std::exchange(refresh_error_, refreshed.error().detail) != refreshed.error().detail) {
      core::log::warn("the certificate is not renewed yet: {}", refreshed.error().detail);
    }
    co_return;
  }
  seen_ = view->digest;
  refreshed_at_ = now;
  refresh_error_.clear();
}

Task<void> Cluster::write(cluster::ClusterDocument::Write change) {
  const auto written = co_await core::run_on(
      options_.blocking, [this, change = std::move(change)] { return document_->write(change); });
  if (!written) core::log::warn("the cluster document cannot be updated: {}", written.error().detail);
  co_await exchange_->spread();
}

Task<void> Cluster::update_feature_level() {
  const auto view = document_->view();
  if (const auto supported = level_of_joined_members(*view, options_.clock->wall_now());
      supported > view->feature_level) {
    co_await write(cluster::raise_feature_level(supported));
  }
  const core::FeatureLevel level = document_->view()->feature_level;
  if (level != identity_->required_level()) core::log::info("the cluster is now at feature level {}", level);
  identity_->require_level(level);
}

/// Members replace an HTTPS certificate that is not from the published authority.
Task<void> Cluster::publish_web_authority() {
  const auto fingerprint = web_issuer_->fingerprint();
  const auto view = document_->view();
  const auto own = std::ranges::find(view->members, self_, &cluster::Member::id);
  if (!fingerprint || own == view->members.end() || own->web_authority == fingerprint) co_return;
  co_await write(cluster::put_web_authority(self_, *fingerprint));
}

Task<Result<identity::Certificate>> Cluster::rotate_web_authority() {
  const auto members = membership_->members();
  if (const auto* owner = enrolment::web_authority_owner(members); owner != nullptr && owner->id != self_) {
    co_return fail(Errc::kConflict,
                   core::message("web_authority_owned_elsewhere",
                                 "The nodes copy the web authority from {}. Run the command there, or remove "
                                 "that node first.",
                                 owner->name));
  }
  co_return co_await web_issuer_->rotate();
}

Task<void> Cluster::copy_web_authority() {
  std::optional<core::Digest> synchronised;
  std::string logged;
  constexpr core::Backoff kPauses{kRound, kCopyBackOffMax};
  for (core::Duration pause = kRound;; co_await timers_.sleep_until(options_.clock->now() + pause)) {
    const core::Digest digest = document_->view()->digest;
    if (digest == synchronised) continue;
    const auto copied = co_await web_issuer_->synchronise();
    pause = copied ? kPauses.first : kPauses.next(pause);
    if (copied) {
      synchronised = digest;
    } else if (std::exchange(logged, copied.error().detail) != copied.error().detail) {
      core::log::info("the web authority is not copied to this node yet: {}", logged);
    }
  }
}

Task<Result<void>> Cluster::check_removal(enrolment::Member member) {
  if (status_->is_outdated(member.id)) {
    co_return fail(
        Errc::kConflict,
        core::message("removal_of_outdated_member",
                      "{} is offline only until it is upgraded, and may have songs that no other node "
                      "has. Upgrade it first, or add --yes to give it up.",
                      member.name));
  }
  enrolment::RemovalFacts facts{.member = std::move(member), .members = membership_->members()};
  const operations::MemberProbe probe = co_await core::await_on(
      asio::make_strand(options_.io), [this] { return operations::probe_members(*this, *options_.clock); });
  facts.online[self_] = 0;
  for (const auto& [id, answer] : probe.answered) facts.online[id] = answer.undelivered_documents;
  const auto health = co_await check_health_();
  if (health) {
    auto node = health->of(facts.member.id);
    facts.songs = std::move(node.only_here);
    facts.held_files = node.files_only_here;
  } else {
    facts.songs = std::unexpected(health.error());
  }
  facts.web_root = co_await core::run_on(
      options_.blocking,
      [id = facts.member.id, file = enrolment::IdentityFiles(options_.data).web_certificate] {
        return web_root_made_by(id, file);
      });
  co_return enrolment::check_removal(facts);
}

std::optional<kademlia::Endpoint> Cluster::dialled_endpoint(const core::NodeId& member) const {
  const auto published = connectivity_->contact(member);
  return published && published->endpoint.usable() ? std::optional(published->endpoint) : std::nullopt;
}

Task<void> Cluster::ask_version(core::NodeId id, core::Deadline deadline) {
  const auto contact = co_await find_contact(id, deadline);
  if (contact) (void)co_await peers_->call(*contact, rpc::kDescribePath, {}, deadline);
}

/// A node that is upgraded to 0.9.0 does not announce that in its handshakes.
Task<void> Cluster::watch_outdated_members() {
  while (true) {
    const auto outdated = identity_->versions().refused();
    co_await timers_.sleep_until(options_.clock->now() + kOutdatedCheckInterval);
    for (const auto& [id, version] : outdated) {
      if (document_->is_removed(id)) continue;
      co_await ask_version(id, options_.clock->now() + kOutdatedCheckInterval);
      if (identity_->versions().admission(id) == rpc::Admission::kAccepted)
        options_.kademlia->link_restored(id);
    }
  }
}

Task<void> Cluster::look_after_keys() {
  auto contacts = exchange_->neighbours();
  if (!contacts.empty()) {
    const kademlia::Contact with = contacts[next_key_partner_++ % contacts.size()];
    (void)co_await keys_->exchange(with);  // whoever does not answer is followed by another
  }
  if (auto finished = co_await keys_->finish_rotation(); !finished) {
    core::log::warn("key rotation is stalled: {}", finished.error().detail);
  }
}

Task<void> Cluster::note_contacts() {
  const auto seen = co_await options_.kademlia->snapshot();
  std::vector<kademlia::Contact> found;
  for (const auto& bucket : seen.buckets) {
    for (const auto* views : {&bucket.contacts, &bucket.replacements}) {
      for (const auto& view : *views) found.push_back(view.contact);
    }
  }
  const std::lock_guard lock(contacts_mutex_);
  for (const kademlia::Contact& old : contacts_) {
    if (std::ranges::find(found, old.id, &kademlia::Contact::id) == found.end()) found.push_back(old);
  }
  std::erase_if(found, [&](const kademlia::Contact& one) {
    return one.id == self_ || document_->is_removed(one.id) || !one.endpoint.usable();
  });
  contacts_ = std::move(found);
}

std::vector<kademlia::Contact> Cluster::known_contacts() const {
  const std::lock_guard lock(contacts_mutex_);
  return contacts_;
}

Task<Result<kademlia::Contact>> Cluster::find_contact(core::NodeId id, core::Deadline deadline) {
  const auto known = known_contacts();
  const auto found = std::ranges::find(known, id, &kademlia::Contact::id);
  if (found != known.end()) co_return *found;
  if (const auto published = connectivity_->contact(id)) co_return *published;
  auto looked_up = co_await options_.kademlia->lookup(id, kademlia::LookupGoal::nearest(1), deadline);
  if (!looked_up) co_return std::unexpected(std::move(looked_up).error());
  for (const kademlia::Contact& contact : looked_up->contacts) {
    if (contact.id == id) co_return contact;
  }
  co_return fail(Errc::kUnavailable, core::message("node_unreachable", "The node is currently unreachable."));
}

std::vector<std::string> Cluster::addresses() const {
  return operations::own_addresses(options_.network, options_.kademlia->local().port);
}

/// Whoever starts from these may find nobody else alive, so they include whoever was met just now.
Task<std::vector<kademlia::Contact>> Cluster::seeds() {
  // Just after the first start: a joiner needs this node's address record, which alone carries a name.
  const core::Instant give_up = options_.clock->now() + kOwnRecordTimeout;
  while (!connectivity_->contact(self_) && options_.clock->now() < give_up)
    co_await timers_.sleep_until(options_.clock->now() + kOwnRecordPoll);
  co_await note_contacts();
  const auto seen = co_await options_.kademlia->snapshot();
  std::vector<kademlia::Contact> seeds;
  if (seen.self.endpoint.usable()) {
    seeds.push_back(seen.self);
  } else if (const auto local = options_.kademlia->local(); local.usable()) {
    seeds.push_back({self_, local, seen.self.capacity_class});
  } else {
    for (const std::string& address : addresses()) {
      if (const auto endpoint = kademlia::Endpoint::parse(address))
        seeds.push_back({self_, *endpoint, seen.self.capacity_class});
    }
  }
  for (const kademlia::Contact& contact : known_contacts()) {
    if (seeds.size() < kSeedsMax) seeds.push_back(contact);
  }
  co_return seeds;
}

}  // namespace kadenza::app
