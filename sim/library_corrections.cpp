// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_corrections.hpp"

#include <deque>
#include <map>

#include "core/sha256.hpp"
#include "services/library/editing/editor.hpp"
#include "services/library/editing/filed_upload.hpp"
#include "services/library/editing/maintenance.hpp"
#include "sim/library_checks.hpp"
#include "sim/library_world.hpp"

namespace kadenza::sim {
namespace {

using core::Correction;
using core::Task;
using namespace std::chrono_literals;

constexpr int kCorrectionRounds = 6;
constexpr int kCorrectionsPerRound = 8;
constexpr std::uint16_t kEqualTitles = 3;
constexpr core::Duration kOperationTimeout = 40s;

/// What the users were told about one track.
struct TrackModel {
  std::string album;
  std::uint16_t number = 0;
  std::vector<std::vector<std::uint8_t>> files;  ///< the first upload, and every replacement that was tried
  bool stored = false;
  bool uncertain = false;                        ///< a restore failed, which a replica may have received
  std::pair<std::uint64_t, std::string> year{};  ///< stamp and value of the latest edit
  std::map<core::Digest, std::uint64_t>
      removed{};               ///< stamp of the latest removal, by the file that it named
  std::uint64_t restored = 0;  ///< and of the latest restore

  bool is_removed(const core::Digest& file) const {
    return removed.contains(file) && removed.at(file) > restored;
  }
  bool is(const core::Song& row) const { return row.tags.album == album && row.tags.track == number; }
};

class CorrectionsRun {
 public:
  explicit CorrectionsRun(std::uint64_t seed)
      : world_(seed, {.hosts = 6}), random_(world_.engine().random().fork()) {
    // Replicas of removed and replaced songs rightly go; check_tracks() finds those that must not.
    for (auto& host : world_.hosts()) host.disk.on_removed = {};
  }

  CorrectionsReport run() {
    world_.form();
    for (int round = 0; round < kCorrectionRounds; ++round) play_round(round);
    settle("after the partitions");
    for (auto& track : tracks_) {
      if (track.stored) world_.spawn([this, &track] { return upload(some_process(), track, {}); });
    }
    settle("after a repeated upload");
    let_retention_pass();
    for (auto& track : tracks_) world_.spawn([this, &track] { return restore_freed(track); });
    settle("after restoring from the files");
    return {world_.violations(), world_.events()};
  }

 private:
  MemberProcess& some_process() {
    const auto running = world_.running();
    return *running[random_.below(running.size())]->running();
  }

  static std::vector<core::Song> rows_of(const LibraryHost& host, const TrackModel& track) {
    std::vector<core::Song> rows;
    for (const auto& [id, row] : host.rows.all()) {
      if (track.is(row)) rows.push_back(row);
    }
    if (rows.size() > 1)
      std::erase_if(rows, [&host](const core::Song& row) { return is_withdrawn(row, host.rows); });
    return rows;
  }

  void play_round(int round) {
    auto& network = world_.network();
    if (random_.chance(0.7)) {
      for (const auto& host : world_.hosts()) network.set_group(host.address, random_.chance(0.5) ? 1 : 0);
      network.cut(0, 1);
      network.cut(1, 0);
      world_.run_for(30s);
    }
    auto* crashed = random_.chance(0.4) ? &world_.hosts()[random_.below(world_.hosts().size())] : nullptr;
    if (crashed != nullptr) world_.crash(*crashed);
    for (std::uint16_t number = 1; number <= kEqualTitles; ++number) {
      auto& track =
          tracks_.emplace_back(TrackModel{.album = fmt::format("Album {}", round), .number = number});
      world_.spawn([this, &track] { return upload(some_process(), track, {}); });
    }
    world_.run_for(kOperationTimeout);
    for (int i = 0; i < kCorrectionsPerRound; ++i) world_.spawn([this] { return correct_something(); });
    world_.run_for(kOperationTimeout + 5s);
    if (random_.chance(0.6) || round + 1 == kCorrectionRounds) network.heal();
    if (crashed != nullptr) world_.start(*crashed);
    world_.run_for(std::chrono::seconds(random_.between(1, 40)));
  }

  Task<void> upload(MemberProcess& process, TrackModel& track, core::TagOverrides overrides) {
    const bool replacing = overrides.replace.has_value();
    if (track.files.empty() || replacing) {
      track.files.push_back(pretended_audio("Allegro", "Quartet", track.album, random_.next(), 70'000));
    }
    const auto file = replacing ? track.files.back() : track.files.front();
    const auto editing = process.member().replicator()->editing();
    const auto deadline = world_.now() + kOperationTimeout;
    auto purpose = services::library::SongStore::Purpose::upload("ana");
    auto incoming = co_await editing->songs.receive(file.size(), std::move(purpose), deadline);
    if (!incoming) co_return;
    services::library::FiledUpload filed(editing, std::move(*incoming), "ana");
    (void)co_await filed.write(file, deadline);
    overrides.track = track.number;
    const auto outcome = co_await filed.finish(std::move(overrides), deadline);
    if (!outcome) co_return;
    if (!track.is(outcome->song))
      world_.violation("track {} of {} was taken for another one", track.number, track.album);
    track.stored = true;
    note(track, outcome->song);
    world_.happened(replacing ? "replacements" : "uploads");
  }

  static void note(TrackModel& track, const core::Song& song) {
    if (const auto* made = core::find_amendment(song, "year"))
      track.year = std::max(track.year, {made->stamp, made->value});
    if (const auto* made = core::find_amendment(song, "removed")) {
      auto& latest = made->value.empty() ? track.restored : track.removed[song.audio];
      latest = std::max(latest, made->stamp);
    }
  }

  Task<void> correct_something() {
    const auto running = world_.running();
    auto& host = *running[random_.below(running.size())];
    auto& track = tracks_[random_.below(tracks_.size())];
    const auto rows = rows_of(host, track);
    if (rows.empty() || !track.stored) co_return;
    const auto& row = rows.front();
    Correction correction{.target = row.id, .by = {"ana", core::Role::kUploader}};
    std::string what = "edits";
    if (row.removed) {
      correction.change = Correction::Restore{};
      what = "restores";
    } else if (random_.chance(0.45)) {
      correction.change = Correction::Remove{};
      what = "removals";
    } else if (random_.chance(0.3)) {
      core::TagOverrides overrides{.replace = row.id};
      co_return co_await upload(*host.running(), track, std::move(overrides));
    } else {
      correction.change = Correction::SetTags{{{"year", std::to_string(random_.between(1900, 2000))}}};
    }
    services::library::Editor editor(host.running()->member().replicator()->editing());
    const auto songs = co_await editor.correct(std::move(correction), world_.now() + kOperationTimeout);
    track.uncertain = track.uncertain || (!songs && row.removed);
    if (!songs) co_return;
    note(track, songs->front());
    world_.happened(what);
  }

  std::optional<std::string> check_tracks() {
    for (const auto& track : tracks_) {
      if (!track.stored) continue;
      const auto name = fmt::format("track {} of {}", track.number, track.album);
      const auto rows = rows_of(*world_.running().front(), track);
      if (rows.size() != 1) {
        auto text = fmt::format("{} has {} rows", name, rows.size());
        for (const auto& row : rows) {
          text +=
              fmt::format("; qualifier '{}', generation {}, audio {:.6}, stored {}", row.tags.title_qualifier,
                          row.generation, row.audio.text(), row.first_stored.time_since_epoch().count());
        }
        return text;
      }
      const auto& row = rows.front();
      if (track.year.second != (row.tags.year == 0 ? "" : std::to_string(row.tags.year)))
        return name + " lacks its latest edit";
      if (!track.uncertain && row.removed.has_value() != track.is_removed(row.audio))
        return name + (row.removed ? " is removed" : " has returned");
      const auto copies = std::ranges::count_if(world_.hosts(), [&](const LibraryHost& host) {
        return host.disk.holds(row.id) && core::sha256(*host.disk.audio(row.id)) == row.audio &&
               std::ranges::contains(track.files, *host.disk.audio(row.id));
      });
      const bool freed = row.removed && retention_over_;
      if (freed ? copies != 0 : std::cmp_less(copies, world_.options().settings.replicas))
        return fmt::format("{} has {} copies", name, copies);
    }
    return std::nullopt;
  }

  void settle(std::string_view when) {
    world_.run_for(kOperationTimeout + 5s);
    std::optional<std::string> missing;
    for (const auto end = world_.now() + world_.options().healing; world_.now() < end; world_.run_for(5s)) {
      missing = what_is_missing(world_);
      if (!missing) missing = check_tracks();
      if (!missing) return;
    }
    world_.violation("{}: {}", when, missing.value_or(""));
  }

  void age_all(core::Duration elapsed) {
    for (auto* host : world_.running()) {
      world_.spawn([editing = host->running()->member().replicator()->editing(), elapsed]() -> Task<void> {
        (void)co_await services::library::expire_removals(*editing, elapsed);
      });
    }
    world_.run_for(1min);
  }

  /// One host misses the end of it, and returns with its copies.
  void let_retention_pass() {
    age_all(core::kRetention - 24h);
    age_all(0s);
    settle("a day before the retention ends");
    auto& absent = world_.hosts()[random_.below(world_.hosts().size())];
    world_.crash(absent);
    world_.run_for(2min);
    age_all(48h);
    age_all(0s);
    world_.start(absent);
    world_.run_for(2min);
    age_all(48h);
    age_all(0s);
    retention_over_ = true;
    settle("after the retention");
  }

  Task<void> restore_freed(TrackModel& track) {
    const auto rows = rows_of(*world_.running().front(), track);
    if (!track.stored || rows.empty() || !rows.front().removed) co_return;
    services::library::Editor editor(some_process().member().replicator()->editing());
    Correction restore{rows.front().id, Correction::Restore{}, {"ana", core::Role::kUploader}};
    const auto restored = co_await editor.correct(std::move(restore), world_.now() + kOperationTimeout);
    if (restored) world_.violation("a song was restored without its audio");
    core::TagOverrides overrides{.restore = true};
    co_await upload(some_process(), track, std::move(overrides));
    if (track.is_removed(rows.front().audio)) world_.violation("an upload did not restore its song");
    world_.happened("restores from the file");
  }

  std::deque<TrackModel> tracks_;  ///< outlives the world's coroutines
  LibraryWorld world_;
  Random random_;
  bool retention_over_ = false;
};

}  // namespace

CorrectionsReport run_corrections(std::uint64_t seed) {
  return CorrectionsRun(seed).run();
}

}  // namespace kadenza::sim
