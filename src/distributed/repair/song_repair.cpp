// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/song_repair.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/planted_bugs.hpp"
#include "distributed/repair/lanes.hpp"
#include "distributed/repair/methods.hpp"
#include "distributed/repair/repair_messages.hpp"

namespace kadenza::distributed::repair {

using core::Result;

namespace {

namespace asio = boost::asio;

constexpr std::size_t kSongsPerPage = 1000;
/// Copied from one node before the others are compared with, so that what is known stays fresh.
constexpr std::size_t kSongsPerRound = 500;
/// The time of a smaller file goes into round trips and fsyncs. Sixteen are copied at once and share those.
constexpr std::uint64_t kBatchedBytesMax = 32 << 10;
/// A new file of this size in a library folder is worth a round of its own.
constexpr std::uint64_t kHurriedBytesMin = 1 << 20;
constexpr auto kOrderTime = std::chrono::seconds(5);
/// Until a song that could not be copied is tried again.
constexpr auto kPostponed = std::chrono::seconds(30);
constexpr std::size_t kPostponedMax = 10'000;
/// Copies from one node begin for so long in a round. Over a slow link, kSongsPerRound would take a day.
constexpr auto kCopyingPerRound = std::chrono::minutes(1);
/// Files of library folders are offered a window at a time, 48 KiB a replica, so that the offers do not fill
/// the uplink. It moves on after some rounds even if they are not confirmed.
constexpr std::size_t kBackupWindow = 1024;
constexpr unsigned kRoundsPerBackupWindow = 4;
/// A round compares every file that a backup still lacks, for days. The replicas pull at their own pace, so
/// beyond this many files, each adds to the pause after a round.
constexpr std::ptrdiff_t kBacklogWithoutPause = 10'000;
constexpr core::Duration kPausePerBackloggedFile = std::chrono::milliseconds(2);

std::function<core::Duration()> served_by(const replication::Holder& holder) {
  return [&holder] { return holder.served(); };
}

}  // namespace

SongRepair::SongRepair(Parts parts)
    : parts_(std::move(parts)),
      held_(parts_.settings.partition_bits),
      duties_(parts_.directory, parts_.settings),
      copying_(parts_.clock, parts_.timers, parts_.options.bytes_per_second, served_by(parts_.holder)),
      reading_(parts_.clock, parts_.timers, parts_.options.bytes_per_second, served_by(parts_.holder)),
      paced_(parts_.peers, copying_, parts_.clock),
      records_(parts_.peers, true),
      replicas_(paced_, true),
      fetcher_({parts_.holder, parts_.songs, parts_.rows, parts_.directory, records_, replicas_, parts_.clock,
                parts_.settings}),
      mender_(fetcher_, book_, parts_.clock, parts_.timers),
      promises_(parts_.clock, parts_.options.schedule.promise),
      referenced_({parts_.songs.references(), parts_.rows, parts_.directory, held_, promises_, parts_.clock,
                   parts_.grace, parts_.settings}),
      deleted_({parts_.rows, parts_.songs, held_, referenced_, promises_, parts_.clock,
                parts_.options.own_folders}),
      declined_({parts_.rows, parts_.directory, held_, referenced_, parts_.clock,
                 parts_.settings.partition_bits, parts_.grace,
                 [this](std::uint64_t file, const std::string& folder) {
                   return parts_.options.is_deferred(file, folder) || deleted_.declines(file);
                 }}),
      custody_(
          {parts_.directory, held_, referenced_, promises_, parts_.songs, reading_, parts_.clock,
           parts_.timers, parts_.settings,
           [this](kademlia::Contact source, HeldCopy song, bool extra) -> core::Task<void> {
             (void)co_await copy(source, song, extra);
           },
           [this](const core::SongId& id, const kademlia::Contact& source) { mender_.offer(id, source); },
           &declined_}),
      handoff_source_({parts_.directory, parts_.peers, parts_.songs, held_, book_, parts_.clock, parts_.rows,
                       promises_, [this](const core::SongId& id) { return hand_over_.is_safe(id); }}),
      hand_over_({parts_.directory, handoff_source_, promises_, parts_.clock, parts_.settings}),
      retention_(parts_.options.retention, parts_.settings, parts_.clock, parts_.options.scrub_every),
      occasions_({parts_.directory, parts_.clock, parts_.timers, parts_.random, parts_.options.schedule}),
      background_(asio::make_strand(parts_.executor)) {}

void SongRepair::add_methods(peers::Handlers& handlers) {
  handlers.add<v1::CompareRequest>(
      [this](peers::Caller caller, v1::CompareRequest request) -> core::Task<Result<v1::CompareReply>> {
        parts_.directory.note_caller(caller.id);
        parts_.directory.note_leaving(caller.id, false);
        if (request.disk_changed())
          background_.spawn([this, id = caller.id] { return note_disk_change(id); });
        // Without its disk this node shows no songs. The others offer them, get NO_ROOM and turn to the next.
        if (!core::is_readable(parts_.songs.disk().state)) co_return answer_comparison(request, held_, {});
        co_return answer_comparison(request, held_, *duties_.shared_with(caller.id), declined_.of(caller.id));
      });
  handlers.add<v1::KeepRequest>([this](peers::Caller caller, v1::KeepRequest request) {
    return custody_.serve(caller, std::move(request));
  });
}

void SongRepair::start() {
  parts_.songs.watch({.stored =
                          [this](const core::Song& song) {
                            referenced_.note(song);
                            held_.put(song);
                            declined_.forget(song);
                            if (song.size >= kHurriedBytesMin && referenced_.is_reference(song.id))
                              occasions_.hurry();
                            promises_.stored(song.id);
                            occasions_.note_write();
                          },
                      .rotten =
                          [this](core::SongId id) {
                            doubt_file_of(id);
                            mender_.note(id);
                          },
                      .removed = [this](const core::Song& song) { note_removed(song); },
                      .disk_changed = [this] { occasions_.request_round(); },
                      .referenced =
                          [this](const core::Song& song) {
                            referenced_.note(song);
                            occasions_.note_write();
                          },
                      .references_changed = [this] { occasions_.note_write(); }});
  background_.spawn([this] { return run(); });
  background_.spawn([this] { return mender_.run(); });
  background_.spawn([this] { return custody_.run(); });
}

void SongRepair::note_removed(const core::Song& song) {
  if (referenced_.note_removed(song)) {
    declined_.note_gone(song);
    // If the file returns to its folder, the replicas may have deleted their copies meanwhile.
    background_.spawn([this, version = held_song(song).version]() -> core::Task<void> {
      const Duty nobody;
      retention_.note_confirmed(version, nobody);
      co_return;
    });
    occasions_.note_write();
  }
  held_.erase(held_song(song).version);
  if (lacks_space_.exchange(false)) {
    space_freed_ = true;
    occasions_.note_write();
  }
}

/// A song and its holds share one file, so none of them may be leased once it is found corrupt.
void SongRepair::doubt_file_of(const core::SongId& id) {
  promises_.doubted(id);
  const auto corrupt = held_.find(id);
  if (!corrupt) return;
  for (const auto& copy : held_.songs(placement::partition_of(id, parts_.settings.partition_bits))) {
    if (copy.version.version == corrupt->version.version) promises_.doubted(copy.version.id);
  }
}

core::Task<void> SongRepair::stop() {
  parts_.songs.watch({});
  co_await background_.stop();
}

core::RepairState SongRepair::state() const {
  auto state = book_.read();
  state.songs = held_.total().songs.count;
  // Comparisons and offers mostly name the same songs, and either may come first.
  state.bytes_to_move = std::max(state.bytes_to_move, custody_.bytes_to_copy());
  if (const auto rate = paced_.bytes_per_second(); rate && state.bytes_to_move > 0) {
    const std::chrono::duration<double> left(static_cast<double>(state.bytes_to_move) / *rate);
    state.time_left = std::chrono::duration_cast<core::Duration>(left);
  }
  return state;
}

void SongRepair::leave() {
  parts_.directory.set_leaving(true);
  book_.write([](auto& state) {
    if (!state.departure) state.departure.emplace();
  });
}

void SongRepair::stay() {
  parts_.directory.set_leaving(false);
  book_.write([](auto& state) { state.departure.reset(); });
}

core::Task<void> SongRepair::load() {
  std::optional<core::SongId> after;
  while (true) {
    const auto page = co_await parts_.songs.held(after, kSongsPerPage);
    if (!page) {
      core::log::error("cannot list the local songs for repair: {}", page.error().detail);
      co_await parts_.timers.sleep_until(parts_.clock.now() + kPostponed);
      continue;
    }
    for (const auto& song : *page) {
      if (!held_.find(song.id)) referenced_.note(song);
      held_.put_if_absent(song);
    }
    if (page->size() < kSongsPerPage) co_return;
    after = page->back().id;
  }
}

core::Task<void> SongRepair::run() {
  co_await load();
  const services::library::ScrubOptions scrub{parts_.options.scrub_every, parts_.options.scrubbed_per_second};
  if (scrub.bytes_per_second > 0)
    background_.spawn(
        [this, scrub] { return scrub_store(parts_.songs, book_, parts_.clock, parts_.timers, scrub); });
  while (true) {
    auto others = occasions_.begin();
    if (occasions_.members_changed()) mender_.retry_now();
    auto round = co_await compare_with(std::move(others));
    const bool moves = co_await hand_over(round);
    const bool frees = co_await make_room(round);
    const bool at_once = round.more;
    const auto backlog = std::ranges::count_if(
        round.lacking, [this](const auto& song) { return referenced_.is_reference(song.first); });
    const auto rest = std::min((backlog - kBacklogWithoutPause) * kPausePerBackloggedFile,
                               parts_.options.schedule.interval);
    note(std::move(round));
    if (at_once) {
      occasions_.go_on();
    } else {
      if (rest > core::Duration::zero()) co_await parts_.timers.sleep_until(parts_.clock.now() + rest);
      co_await occasions_.wait(moves || frees);
    }
  }
}

core::Task<SongRepair::Round> SongRepair::compare_with(std::vector<kademlia::Contact> others) {
  const bool lost_reference = co_await referenced_.refresh();
  co_await deleted_.refresh();
  const bool undecided = co_await declined_.refresh();
  if (undecided) occasions_.note_write();
  if (space_freed_.exchange(false)) postponed_.clear();
  co_await duties_.renew(declined_.partitions(), parts_.clock.now() + kOrderTime);
  Round round;
  const auto disk = parts_.songs.disk().state;
  if (std::exchange(disk_readable_, core::is_readable(disk)) != core::is_readable(disk) || lost_reference)
    co_await announce_disk_change(others);
  if (parts_.directory.is_leaving() || !core::is_readable(disk)) co_return round;
  for (const auto& other : others) co_await compare_with(other, round);
  co_return round;
}

core::Task<void> SongRepair::note_disk_change(core::NodeId other) {
  hand_over_.forget_leases_of(other);
  occasions_.request_round();
  co_return;
}

/// A node that misses this notices at its next round.
core::Task<void> SongRepair::announce_disk_change(const std::vector<kademlia::Contact>& others) {
  v1::CompareRequest request;
  request.set_disk_changed(true);
  to_message(Branch{}, Summary{}, *request.add_branches());
  for (const auto& other : others)
    (void)co_await peers::call(parts_.peers, other, request, parts_.clock.now() + kOrderTime);
}

core::Task<void> SongRepair::compare_with(kademlia::Contact other, Round& round) {
  const auto shared = duties_.shared_with(other.id);
  TreeComparison comparison(
      {.ask = [this](kademlia::Contact to, v1::CompareRequest request,
                     core::Deadline by) { return peers::call(parts_.peers, to, std::move(request), by); },
       .held = held_,
       .shared = *shared,
       .clock = parts_.clock,
       .limit = kSongsPerRound,
       .postponed = [this](const core::SongId& id) { return is_postponed(id); },
       .declined = declined_.of(other.id),
       .filter = [this, id = other.id](Differences& so_far) { return filter(id, so_far); }});
  auto found = co_await comparison.with(other);
  if (!found) {
    core::log::debug("cannot compare songs with node {}: {}", other.id.text(), found.error().detail);
    occasions_.note_failure(other.id);
    co_return;
  }
  if (!found->lacking.empty() || found->bytes > 0) occasions_.note_difference(other.id);
  for (const auto& id : found->lacking) round.lacking[id].insert(other.id);
  round.bytes += found->bytes;
  if (!core::is_writable(parts_.songs.disk().state)) co_return;
  auto wanted = co_await own(std::move(found->missing), round);
  book_.write([&](auto& state) { state.bytes_to_move = std::max(state.bytes_to_move, round.bytes); });
  co_await fetch_all(other, wanted, round);
}

core::Task<void> SongRepair::filter(core::NodeId other, Differences& found) {
  co_await declined_.filter(other, found);
  std::vector<HeldCopy> fitting;
  for (const HeldCopy& song : found.missing) {
    if (!has_room_for_extra(parts_.songs, song.bytes) && !held_.find(song.version.id)) {
      const auto partition = placement::partition_of(song.version.id, parts_.settings.partition_bits);
      const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kOrderTime);
      if (duty_of(order, parts_.settings).is_extra(parts_.directory.self().id)) {
        found.bytes -= std::min(found.bytes, song.bytes);
        continue;
      }
    }
    fitting.push_back(song);
  }
  found.missing = std::move(fitting);
}

/// Those that this node shall hold, as it sees it itself: the other one may know less of the members.
core::Task<SongRepair::Wanted> SongRepair::own(std::vector<HeldCopy> missing, Round& round) {
  Wanted wanted;
  std::map<placement::Partition, bool> mine;
  for (const auto& song : missing) {
    const auto partition = placement::partition_of(song.version.id, parts_.settings.partition_bits);
    const auto [known, is_new] = mine.try_emplace(partition, false);
    if (is_new) {
      const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kOrderTime);
      const auto duty = duty_of(order, parts_.settings);
      known->second = duty.keeps(parts_.directory.self().id);
      if (duty.is_extra(parts_.directory.self().id)) round.extra.insert(partition);
    }
    if (known->second) wanted.push_back(song);
  }
  co_return wanted;
}

core::Task<void> SongRepair::fetch_all(kademlia::Contact source, Wanted& wanted, Round& round) {
  // Each replica starts elsewhere, so that they can fetch most songs from each other.
  const auto start = wanted.size() * parts_.directory.self().id.bytes.back() / 256;
  std::ranges::rotate(wanted, wanted.begin() + static_cast<std::ptrdiff_t>(start));
  const auto until = parts_.clock.now() + kCopyingPerRound;
  std::ranges::stable_partition(wanted, [](const HeldCopy& song) { return song.bytes <= kBatchedBytesMax; });
  bool batching = true;
  const std::function<core::Task<bool>()> step = [this, source, until, &batching, &wanted,
                                                  &round]() -> core::Task<bool> {
    if (wanted.empty() || (batching && wanted.front().bytes > kBatchedBytesMax)) co_return false;
    if (parts_.clock.now() > until) {
      round.more = true;
      co_return false;
    }
    // A song and its holds are neighbours and share one file, so a second worker would only wait for it.
    const auto file = wanted.front().version.version;
    std::vector<HeldCopy> records;
    for (; !wanted.empty() && wanted.front().version.version == file; wanted.pop_front())
      records.push_back(wanted.front());
    for (const HeldCopy& record : records) co_await fetch_one(source, record, round);
    co_return true;
  };
  const std::function<core::Task<bool>()> batch = [&step]() -> core::Task<bool> {
    co_await in_lanes(step);
    co_return false;
  };
  co_await in_lanes(batch);
  batching = false;
  co_await in_lanes(step);
}

core::Task<void> SongRepair::fetch_one(kademlia::Contact source, HeldCopy wanted, Round& round) {
  const std::span<const HeldCopy> only(&wanted, 1);
  const auto deferred = co_await declined_.deferred_among(only);
  if (!deferred.empty()) co_return;  // since the comparison
  const auto partition = placement::partition_of(wanted.version.id, parts_.settings.partition_bits);
  const auto copied = co_await copy(source, wanted, round.extra.contains(partition));
  if (copied == 0) co_return;
  round.more = true;
  round.bytes -= std::min(round.bytes, wanted.bytes);
}

/// How many bytes this node no longer lacks.
core::Task<std::uint64_t> SongRepair::copy(kademlia::Contact source, HeldCopy wanted, bool extra) {
  if (core::planted(core::PlantedBug::kNoRepair)) co_return 0;
  const auto& id = wanted.version.id;
  if (parts_.songs.used_bytes() > parts_.songs.capacity_bytes() && !held_.find(id)) co_return 0;
  if (extra && !has_room_for_extra(parts_.songs, wanted.bytes) && !held_.find(id)) co_return 0;
  const bool beside = referenced_.kind(id) == ReferencedCopies::Kind::kUncounted;
  // It has come with its hold, or through an offer.
  if (const auto ours = held_.find(id); !beside && ours && ours->version == wanted.version)
    co_return wanted.bytes;
  // By partition, because a song and its holds share one file.
  const core::SongId partition{placement::partition_of(id, parts_.settings.partition_bits).key.bytes};
  if (beside && !copying_beside_.insert(partition).second) co_return 0;
  auto fetching = beside ? fetcher_.fetch_beside_reference(wanted, source) : fetcher_.fetch(wanted, source);
  const auto copied = co_await std::move(fetching);
  if (beside) copying_beside_.erase(partition);
  // A hold whose file was here already needs no copy.
  if (const auto ours = held_.find(id); copied && *copied == 0 && ours && ours->version == wanted.version)
    co_return wanted.bytes;
  if (!copied || *copied == 0) {
    if (postponed_.size() >= kPostponedMax) postponed_.clear();
    postponed_[wanted.version.id] = parts_.clock.now() + kPostponed;
  }
  if (!copied) {
    core::log::debug("song {} cannot be copied yet: {}", wanted.version.id.text(), copied.error().detail);
    if (copied.error().code == core::Errc::kNoSpace) {
      custody_.note_no_room();
      if (!extra) lacks_space_ = true;  // nothing is deleted to make room for an extra replica
    }
    book_.write([](auto& state) { ++state.copies_failed; });
    co_return 0;
  }
  if (*copied == 0) co_return 0;
  book_.write([&](auto& state) {
    ++state.songs_copied;
    state.bytes_copied += *copied;
    state.bytes_to_move -= std::min(state.bytes_to_move, wanted.bytes);
  });
  co_return *copied;
}

core::Task<bool> SongRepair::make_room(const Round& round) {
  const auto used = parts_.songs.used_bytes(), capacity = parts_.songs.capacity_bytes();
  if ((!lacks_space_ && used <= capacity) || used + round.bytes <= capacity || parts_.directory.is_leaving())
    co_return false;
  std::vector<kademlia::Contact> others;
  for (const auto& other : parts_.directory.nearby()) {
    if (!other.silent) others.push_back(other.contact);
  }
  co_return co_await deleted_.make_room(used + round.bytes - capacity, std::move(others), handoff_source_);
}

/// True when it goes on soon.
core::Task<bool> SongRepair::hand_over(const Round& round) {
  const bool leaving = parts_.directory.is_leaving();
  if (leaving) co_await handoff_source_.announce_leaving();
  auto here_too_many = surplus();
  auto offers = lacking(round);
  std::vector<Offer> backups;
  if (!leaving) backups = co_await take_referenced(here_too_many, offers);
  const auto surplus_songs = here_too_many.size();
  auto unconfirmed = co_await take_retained(here_too_many);
  std::ranges::move(uncompared(), std::back_inserter(unconfirmed));
  offers.insert(offers.end(), unconfirmed.begin(), unconfirmed.end());
  offers.insert(offers.end(), here_too_many.begin(), here_too_many.end());
  offers.insert(offers.end(), backups.begin(), backups.end());
  std::ranges::sort(offers, {}, [](const Offer& offer) { return offer.song.version.id; });
  const bool moves = co_await hand_over_.offer(offers);
  if (!leaving && core::is_writable(parts_.songs.disk().state)) co_await hand_over_.let_go(here_too_many);
  const auto duties = duties_.current();
  for (const auto& offer : unconfirmed) {
    const auto& id = offer.song.version.id;
    if (hand_over_.is_safe(id)) retention_.note_confirmed(offer.song.version, duty_in(*duties, id));
  }
  std::set<core::SongId> last_elsewhere;
  if (leaving) last_elsewhere = co_await hand_over_.last_copies_elsewhere(here_too_many);
  note_handed_over(here_too_many, surplus_songs - here_too_many.size(), last_elsewhere);
  // A backup may take days. Rounds follow each other quickly only while it advances as quickly.
  const bool confirmed = co_await confirm_backups(backups);
  co_return backups.empty() ? moves : confirmed;
}

core::Task<Duty> SongRepair::backup_duty(const Offer& offer) {
  const auto partition = placement::partition_of(offer.song.version.id, parts_.settings.partition_bits);
  const auto duties = duties_.current();
  if (const auto known = duties->find(partition.key); known != duties->end() && !offer.no_room_here)
    co_return *known->second;
  const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kOrderTime);
  std::vector<core::NodeId> without;
  if (offer.no_room_here) without.push_back(parts_.directory.self().id);
  co_return duty_of(order, parts_.settings, without);
}

core::Task<std::vector<Offer>> SongRepair::take_referenced(std::vector<Offer>& surplus,
                                                           std::vector<Offer>& lacking) {
  std::vector<Offer> due;
  const auto id_of = [](const Offer& offer) { return offer.song.version.id; };
  for (auto* offers : {&surplus, &lacking}) {
    const auto by_reference = std::ranges::stable_partition(
        *offers, [this](const Offer& offer) { return !referenced_.is_reference(offer.song.version.id); });
    for (auto& offer : by_reference) {
      if (referenced_.kind(id_of(offer)) != ReferencedCopies::Kind::kCounted) continue;
      const auto duty = co_await backup_duty(offer);
      const bool confirmed = offers == &surplus && retention_.is_confirmed(offer.song.version, duty);
      if (!confirmed && !duty.keepers.empty()) due.push_back(std::move(offer));
    }
    offers->erase(by_reference.begin(), by_reference.end());
  }
  for (const auto& song : referenced_.uncounted()) {
    Offer offer{song, {}, parts_.settings.replicas() == 1};
    const auto duty = co_await backup_duty(offer);
    if (!duty.keepers.empty() && !retention_.is_confirmed(song.version, duty))
      due.push_back(std::move(offer));
  }
  if (due.size() <= kBackupWindow) co_return due;
  std::ranges::sort(due, {}, id_of);
  std::ranges::rotate(due, std::ranges::lower_bound(due, backup_from_, {}, id_of));
  if (++backup_rounds_ % kRoundsPerBackupWindow == 0) backup_from_ = id_of(due[kBackupWindow]);
  due.resize(kBackupWindow);
  co_return due;
}

core::Task<bool> SongRepair::confirm_backups(const std::vector<Offer>& offers) {
  bool any = false;
  for (const auto& offer : offers) {
    const auto& id = offer.song.version.id;
    const auto duty = co_await backup_duty(offer);
    const auto wanted = std::min<std::size_t>(duty.replicas(), parts_.settings.replicas());
    if (duty.is_compared(parts_.directory.self().id) || hand_over_.promises_for(id) < wanted) continue;
    retention_.note_confirmed(offer.song.version, duty);
    any = true;
  }
  co_return any;
}

const Duty& SongRepair::duty_in(const Duties::Map& duties, const core::SongId& id) const {
  return *duties.at(placement::partition_of(id, parts_.settings.partition_bits).key);
}

core::Task<std::vector<Offer>> SongRepair::take_retained(std::vector<Offer>& surplus) {
  std::vector<Offer> unconfirmed;
  const bool within_share =
      parts_.songs.used_bytes() <= parts_.songs.capacity_bytes() / 100 * kSpareCopiesPercent;
  if (!retention_.begin_round(within_share && !parts_.directory.is_leaving())) co_return unconfirmed;
  const auto duties = duties_.current();
  std::vector<Offer> going;
  for (auto& offer : surplus) {
    const auto id = offer.song.version.id;
    const auto partition = placement::partition_of(id, parts_.settings.partition_bits);
    const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kOrderTime);
    if (!retention_.retains(order, parts_.directory.self().id)) {
      going.push_back(std::move(offer));
    } else if (!retention_.is_confirmed(offer.song.version, duty_in(*duties, id))) {
      unconfirmed.push_back(std::move(offer));
    }
  }
  surplus = std::move(going);
  co_return unconfirmed;
}

/// Held here, though this node is no holder, or has less room than it holds.
std::vector<Offer> SongRepair::surplus() const {
  if (core::planted(core::PlantedBug::kStandInForgotten)) return {};
  const auto used = parts_.songs.used_bytes();
  const auto capacity = parts_.songs.capacity_bytes();
  auto too_many = used - std::min(used, capacity);
  const bool single = parts_.settings.replicas() == 1;
  const auto duties = duties_.current();
  std::vector<Offer> found;
  for (const auto& [key, duty] : *duties) {
    const bool holder = duty->keeps(parts_.directory.self().id);
    const bool compared = duty->is_compared(parts_.directory.self().id);
    if (compared && too_many == 0 && !single) continue;
    std::set<std::uint64_t> files;  // one is freed only with its song and all of its holds
    for (const auto& song : held_.songs(placement::Partition{key})) {
      // A reference takes no space. With one replica it does not count, and the next node stores the song.
      if (referenced_.is_reference(song.version.id)) {
        if (!compared || single) found.push_back({song, {}, compared});
        continue;
      }
      if (holder && too_many == 0 && !files.contains(song.version.version)) continue;
      found.push_back({song, {}, holder});
      if (files.insert(song.version.version).second) too_many -= std::min(too_many, song.bytes);
    }
  }
  return found;
}

std::vector<Offer> SongRepair::uncompared() const {
  std::vector<Offer> found;
  if (parts_.songs.used_bytes() > parts_.songs.capacity_bytes()) return found;  // surplus() comes first
  const auto& self = parts_.directory.self().id;
  const auto duties = duties_.current();
  for (const auto& [key, duty] : *duties) {
    if (duty->is_compared(self) || !duty->keeps(self)) continue;
    for (const auto& song : held_.songs(placement::Partition{key})) {
      if (!referenced_.is_reference(song.version.id) && !retention_.is_confirmed(song.version, *duty))
        found.push_back({song, {}, false});
    }
  }
  return found;
}

/// What holders lack, as comparing showed: one of them may have no room.
std::vector<Offer> SongRepair::lacking(const Round& round) const {
  const auto duties = duties_.current();
  std::vector<Offer> found;
  for (const auto& [id, nodes] : round.lacking) {
    const auto duty = duties->find(placement::partition_of(id, parts_.settings.partition_bits).key);
    const auto song = held_.find(id);
    if (!song || duty == duties->end() || !duty->second->keeps(parts_.directory.self().id)) continue;
    Offer offer{*song, duty->second->keepers, false};
    std::erase_if(offer.have, [&nodes](const auto& node) { return nodes.contains(node); });
    found.push_back(std::move(offer));
  }
  return found;
}

void SongRepair::note_handed_over(const std::vector<Offer>& surplus, std::size_t retained,
                                  const std::set<core::SongId>& last_elsewhere) {
  struct File {
    std::uint64_t bytes = 0;
    bool safe = true, homeless = false, in_one_zone = false;
  };
  std::map<std::uint64_t, File> files;  // a song and its holds share one
  for (const auto& offer : surplus) {
    const auto& id = offer.song.version.id;
    File& file = files[offer.song.version.version];
    file.bytes = offer.song.bytes;
    file.safe &= hand_over_.is_safe(id);
    file.homeless |= hand_over_.is_homeless(id);
    file.in_one_zone |= last_elsewhere.contains(id);
  }
  core::Departure departure{.songs = files.size()};
  for (const auto& [version, file] : files) {
    departure.bytes += file.bytes;
    if (file.safe) {
      ++departure.safe_songs;
      departure.safe_bytes += file.bytes;
      if (file.in_one_zone) ++departure.songs_in_one_zone;
    } else if (file.homeless) {
      ++departure.homeless_songs;
    }
  }
  // What was stored meanwhile is looked at in the next round.
  departure.done = surplus.size() == held_.total().songs.count && departure.safe_songs == departure.songs &&
                   parts_.holder.stores_under_way() == 0;
  book_.write([&](auto& state) {
    state.surplus = surplus.size() + retained;
    if (state.departure) state.departure = departure;
  });
}

void SongRepair::note(Round round) {
  const auto duties = duties_.current();
  const auto& self = parts_.directory.self().id;
  std::uint64_t under_replicated = 0;
  for (const auto& [key, duty] : *duties) {
    if (duty->driver != self) continue;
    const bool all = duty->replicas() - duty->silent < parts_.settings.replicas();
    const auto is_extra = std::bind_front(&Duty::is_extra, duty);
    for (const auto& song : held_.songs(placement::Partition{key})) {
      const auto nodes = round.lacking.find(song.version.id);
      const bool lacking = nodes != round.lacking.end() && !std::ranges::all_of(nodes->second, is_extra) &&
                           hand_over_.promises_for(song.version.id) + 1 < parts_.settings.replicas();
      if (all || lacking) ++under_replicated;
    }
  }
  book_.write([&](auto& state) {
    state.under_replicated = under_replicated;
    state.bytes_to_move = round.bytes;
  });
}

bool SongRepair::is_postponed(const core::SongId& id) {
  const auto found = postponed_.find(id);
  if (found == postponed_.end()) return false;
  if (found->second > parts_.clock.now()) return true;
  postponed_.erase(found);
  return false;
}

}  // namespace kadenza::distributed::repair
