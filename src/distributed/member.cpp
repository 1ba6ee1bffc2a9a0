// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/member.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include <boost/asio/strand.hpp>

#include "core/blocking.hpp"
#include "core/date_added.hpp"
#include "core/log.hpp"
#include "core/test_node.hpp"
#include "distributed/replication/lost_winners.hpp"

namespace kadenza::distributed {
namespace {

using core::Task;

/// How often the members are looked for while nobody asks: so soon a new one is used and a dead one passed
/// by.
constexpr auto kAcquaintance = std::chrono::seconds(1);
const auto kLookupTimeout = core::scaled_timeout(std::chrono::seconds(2));

placement::Directory::Options places(const Member::Parts& parts) {
  placement::Directory::Options options;
  options.self = parts.self;
  options.candidates = parts.settings.candidates;
  options.grace = parts.grace;
  options.is_member = parts.is_member;
  return options;
}

}  // namespace

Member::Member(Parts parts)
    : parts_(std::move(parts)),
      settings_(parts_.settings),
      repair_settings_(parts_.settings),
      directory_(placement::Directory::create(places(parts_), parts_.executor, parts_.clock, parts_.routing)),
      catch_up_(
          {.clock = parts_.clock,
           .timers = parts_.timers,
           .is_alone = [this] { return parts_.enrolled() <= (parts_.self.capacity_class != 0 ? 1U : 0U); },
           .has_neighbours = [this] { return !directory_->neighbours().empty(); }},
          parts_.caught_up),
      peers_(parts_.peers, *directory_, parts_.clock),
      replicas_(peers_),
      holder_({parts_.songs, offers_, replicas_, parts_.clock, parts_.timers, parts_.blocking, parts_.cache,
               directory_.get(), &parts_.rows}),
      catalogue_(catalogue::SharedCatalogue::create(
          {.executor = parts_.executor,
           .rows = parts_.rows,
           .peers = peers_,
           .directory = *directory_,
           .clock = parts_.clock,
           .timers = parts_.timers,
           .random = parts_.random,
           .settings = settings_,
           .on_superseded = [this](const core::Song& loser,
                                   const core::Song& winner) { give_way(loser, winner); },
           .options = {},
           .catch_up = catch_up_})),
      replicator_(std::make_shared<replication::Replicator>(
          replication::Replicator::Parts{.directory = *directory_,
                                         .peers = peers_,
                                         .replicas = replicas_,
                                         .holder = holder_,
                                         .songs = parts_.songs,
                                         .rows = parts_.rows,
                                         .offers = offers_,
                                         .clock = parts_.clock,
                                         .timers = parts_.timers,
                                         .executor = parts_.executor,
                                         .settings = settings_,
                                         .enrolled = parts_.enrolled,
                                         .member_names = parts_.member_names,
                                         .announce =
                                             [this](core::Song song, core::Deadline deadline) {
                                               return catalogue_->announce(std::move(song), deadline);
                                             },
                                         .quorum_advice = parts_.quorum_advice,
                                         .is_removed = parts_.is_removed,
                                         .is_admin = parts_.is_admin})),
      remote_songs_(std::make_shared<streaming::RemoteSongs>(streaming::RemoteSongs::Parts{
          *directory_, replicas_, parts_.clock, parts_.timers, parts_.cache, parts_.executor, parts_.blocking,
          settings_, &parts_.rows, parts_.is_removed, parts_.member_names,
          [this] { return shares_cache(); }})),
      cache_service_(
          {parts_.cache, *remote_songs_, holder_.uplink(), parts_.clock, parts_.timers, parts_.blocking}),
      repair_random_(parts_.random.next()),
      repair_({.directory = *directory_,
               .peers = peers_,
               .holder = holder_,
               .songs = parts_.songs,
               .clock = parts_.clock,
               .timers = parts_.timers,
               .random = repair_random_,
               .executor = parts_.executor,
               .settings = repair_settings_,
               .options = parts_.repair,
               .rows = &parts_.rows,
               .grace = parts_.grace}),
      copies_({parts_.documents, parts_.clock, parts_.settings.partition_bits}),
      document_random_(parts_.random.next()),
      document_repair_(
          {.directory = *directory_,
           .peers = peers_,
           .copies = copies_,
           .clock = parts_.clock,
           .timers = parts_.timers,
           .random = document_random_,
           .executor = parts_.executor,
           .settings = repair_settings_,
           .schedule = parts_.repair.schedule,
           .is_synchronised = [this](const core::DocumentId& id) { return documents_->is_synchronised(id); },
           .catch_up = catch_up_}),
      documents_(documents::Documents::create({.directory = *directory_,
                                               .peers = peers_,
                                               .copies = copies_,
                                               .catch_up = catch_up_,
                                               .clock = parts_.clock,
                                               .timers = parts_.timers,
                                               .seed = parts_.random.next(),
                                               .executor = parts_.executor,
                                               .settings = settings_,
                                               .enrolled = parts_.enrolled,
                                               .grace = parts_.grace})),
      acquaintance_(boost::asio::make_strand(parts_.executor)) {}

bool Member::shares_cache() {
  return parts_.self.capacity_class != 0 && !holder_.uplink().state().is_stopped() &&
         !(parts_.needs_relay && parts_.needs_relay());
}

void Member::give_way(const core::Song& loser, const core::Song& winner) {
  if (core::differ_only_in_date_added(loser, winner)) return;
  if (loser.audio != winner.audio) remote_songs_->forget(loser);
  replicator_->take_winner(winner);
}

void Member::apply(const cluster::Settings& settings) {
  const std::lock_guard lock(leaving_mutex_);
  settings_.set(settings);
  update_repair_settings(directory_->is_leaving());
}

void Member::leave() {
  const std::lock_guard lock(leaving_mutex_);
  repair_.leave();
  update_repair_settings(true);
}

void Member::stay() {
  const std::lock_guard lock(leaving_mutex_);
  update_repair_settings(false);
  repair_.stay();
  may_leave_one_zone_ = false;
}

std::uint32_t Member::replicas_after_leaving() const {
  const std::size_t enrolled = parts_.enrolled();
  const std::size_t others = enrolled - (enrolled > 0 && parts_.self.capacity_class != 0 ? 1 : 0);
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(others, 1, settings_.replicas()));
}

void Member::update_repair_settings(bool leaving) {
  auto settings = settings_.get();
  if (leaving) {
    const std::uint32_t possible = replicas_after_leaving();
    for (auto* count : {&settings.replicas, &settings.write_quorum, &settings.previous_replicas,
                        &settings.previous_write_quorum})
      *count = std::min(*count, possible);
  }
  repair_settings_.set(settings);
}

bool Member::is_last_node_elsewhere() const {
  std::set<placement::ZoneId> others;
  for (const auto& other : directory_->members()) {
    if (!other.leaving && other.contact.capacity_class != 0)
      others.insert(directory_->site_of(other.contact.id).zone);
  }
  others.erase(placement::kNoZone);
  const auto own = directory_->site_of(directory_->self().id).zone;
  return own != placement::kNoZone && others.size() == 1 && !others.contains(own);
}

core::RepairState Member::repair_state() const {
  auto state = repair_.state();
  state.documents = document_repair_.state();
  state.refused_rows = catalogue_->refusals();
  if (!state.departure) return state;
  auto& departure = *state.departure;
  departure.documents_left = state.documents.unsafe;
  if (state.documents.unsafe > 0) departure.done = false;
  // Even a full node takes documents, so they stay in one zone only if there is no node elsewhere.
  const bool has_documents = state.documents.held > 0;
  departure.leaves_one_zone =
      departure.done && repair_settings_.replicas() > 1 && parts_.self.capacity_class != 0 &&
      (departure.songs_in_one_zone > 0 || (has_documents && is_last_node_elsewhere()));
  if (departure.leaves_one_zone && !may_leave_one_zone_) departure.done = false;
  return state;
}

Member::RepairRequest Member::request_repair() {
  return {repair_.occasions().request_round(), document_repair_.occasions().request_round()};
}

bool Member::is_complete(const RepairRequest& request) {
  return repair_.occasions().is_complete(request.songs) &&
         document_repair_.occasions().is_complete(request.documents);
}

void Member::serve(peers::Handlers& handlers) {
  holder_.add_methods(handlers);
  cache_service_.add_methods(handlers);
  repair_.add_methods(handlers);
  document_repair_.add_methods(handlers);
  documents_->add_methods(handlers);
  catalogue_->serve(handlers);
}

void Member::start() {
  catalogue_->start();
  repair_.start();
  document_repair_.start();
  acquaintance_.spawn([this] { return keep_acquainted(); });
  acquaintance_.spawn([this] { return replicator_->maintain(); });
  acquaintance_.spawn([this] { return replicator_->check_released_files(); });
  acquaintance_.spawn([this] {
    return replication::find_lost_winners(parts_.songs, parts_.rows, [this](core::Song winner) {
      replicator_->take_winner(std::move(winner));
    });
  });
}

Task<void> Member::stop() {
  co_await repair_.stop();
  co_await document_repair_.stop();
  co_await catalogue_->stop();
  co_await acquaintance_.stop();
  co_await save_catch_up();
}

Task<void> Member::save_catch_up() {
  documents_->report_progress();
  const auto record = catch_up_.record();
  if (record == saved_catch_up_ || !parts_.save_caught_up) co_return;
  const auto saved =
      co_await core::run_on(parts_.blocking, [this, record] { return parts_.save_caught_up(record); });
  if (saved) {
    saved_catch_up_ = record;
  } else {
    core::log::debug("cannot record that this node has caught up: {}", saved.error().detail);
  }
}

Task<void> Member::keep_acquainted() {
  std::size_t enrolled = 0;
  for (unsigned round = 0;; ++round) {
    if (const auto now = parts_.enrolled(); std::exchange(enrolled, now) != now) directory_->note_change();
    co_await directory_->maintain(parts_.clock.now() + kLookupTimeout);
    // The first lookup may precede Kademlia's join, and by the next routine one this node counts as cut off.
    const bool catching_up = catch_up_.record().rows ? !catch_up_.has_rows() : catch_up_.is_filling();
    if (catching_up && directory_->neighbours().empty()) {
      const placement::Partition own{parts_.self.id};
      co_await directory_->renew(own, parts_.clock.now() + kAcquaintance);
    }
    co_await save_catch_up();
    if (parts_.on_round) co_await parts_.on_round(round);
    co_await parts_.timers.sleep_until(parts_.clock.now() + kAcquaintance);
  }
}

}  // namespace kadenza::distributed
