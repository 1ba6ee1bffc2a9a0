// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/batch.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>

#include "core/await_tuple.hpp"
#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "interface/i18n.hpp"
#include "interface/upload/file_memory.hpp"
#include "interface/upload/sender.hpp"
#include "interface/upload/upload_cache.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::interface {
namespace {

namespace asio = boost::asio;

/// An upload below both limits is quick enough without the cache, and so always verifies the stored copies.
constexpr std::size_t kUncachedFilesMax = 200;
constexpr std::uint64_t kUncachedBytesMax = 256U << 20U;
constexpr std::size_t kCheckedSongsMax = 1000, kParallelChecks = 4;
constexpr std::size_t kQueuedJobsMax = 256;

core::Task<void> run_all(std::vector<core::Task<void>> tasks) {
  const auto executor = co_await asio::this_coro::executor;
  using Started = decltype(asio::co_spawn(executor, std::move(tasks.front()), asio::deferred));
  std::vector<Started> started;
  started.reserve(tasks.size());
  for (auto& task : tasks) started.push_back(asio::co_spawn(executor, std::move(task), asio::deferred));
  auto group = asio::experimental::make_parallel_group(std::move(started));
  const auto ended = co_await group.async_wait(asio::experimental::wait_for_one_error(), asio::use_awaitable);
  for (const std::size_t index : std::get<0>(ended)) {
    if (const std::exception_ptr& thrown = std::get<1>(ended)[index]) std::rethrow_exception(thrown);
  }
}

/// One batch: first the files that the cache knows are checked, then one coroutine plans folder after folder
/// while the others send. All on one thread.
class UploadRun {
 public:
  UploadRun(const UploadBatch& batch, std::vector<bool> pending, Progress& progress,
            const asio::any_io_executor& executor)
      : batch_(batch),
        progress_(progress),
        retry_(batch, progress),
        throttle_(batch, progress, executor),
        pending_(std::move(pending)),
        used_(batch.sidecars.size()),
        groups_(group_by_folder(batch.files, batch.sidecars)),
        changed_(executor, asio::steady_timer::time_point::max()) {}
  UploadRun(const UploadRun&) = delete;
  UploadRun& operator=(const UploadRun&) = delete;
  /// Saves in the destructor, so that progress is kept after Ctrl-C too.
  ~UploadRun() {
    memory_.save();
    if (cache_) cache_->save(!complete_ || batch_.options.watch || batch_.options.update);
  }

  core::Task<core::Result<void>> run(bool with_cache) {
    std::vector<core::Task<void>> tasks;
    if (with_cache) {
      read_cache();
      for (std::size_t i = 0; i < kParallelChecks; ++i) tasks.push_back(check_known_files());
      co_await run_all(std::move(tasks));
      tasks = std::vector<core::Task<void>>();
    }
    if (std::ranges::any_of(pending_, std::identity())) memory_.find_vanished(batch_.options.paths);
    if (batch_.options.update && !batch_.options.dry_run) co_await claim_songs();
    tasks.push_back(plan_groups());
    for (unsigned i = 0; i < batch_.options.jobs; ++i) tasks.push_back(send_jobs());
    co_await run_all(std::move(tasks));
    if (retry_.stopped) co_return std::unexpected(*retry_.stopped);
    complete_ = true;
    if (!batch_.options.watch) report_unused_sidecars();
    co_return core::Result<void>();
  }

 private:
  /// Songs that are sent one after the other: those with equal names, or the tracks of images.
  using Job = std::vector<PlannedUpload>;

  std::size_t index_of(const UploadFile* file) const {
    return static_cast<std::size_t>(file - batch_.files.data());
  }

  /// The node's plan could name a sidecar as a song.
  bool is_audio(const UploadFile* file) const { return index_of(file) < batch_.files.size(); }

  void read_cache() {
    cache_.emplace(batch_.options);
    keys_.resize(batch_.files.size());
    sidecar_keys_.resize(batch_.sidecars.size());
    for (const FolderGroup& group : groups_) {
      const std::string context = cache_->context(group);
      for (const UploadFile* file : group.audio) keys_[index_of(file)] = cache_->key(context, *file);
      for (const UploadFile* file : group.sidecars) {
        const auto& key = sidecar_keys_[static_cast<std::size_t>(file - batch_.sidecars.data())] =
            cache_->key(context, *file);
        if (!cache_->find(key).empty()) mark_used(file);
      }
    }
  }

  void mark_used(const UploadFile* sidecar) {
    const auto index = static_cast<std::size_t>(sidecar - batch_.sidecars.data());
    if (index >= used_.size() || used_[index]) return;
    used_[index] = true;
    if (cache_) cache_->add(sidecar_keys_[index], {});
  }

  /// A file whose songs the node does not confirm stays pending.
  core::Task<void> check_known_files() {
    while (next_checked_ < keys_.size() && !retry_.stopped) {
      std::vector<std::size_t> files;
      boost::json::array ids;
      for (; next_checked_ < keys_.size(); ++next_checked_) {
        const auto known = cache_->find(keys_[next_checked_]);
        if (!pending_[next_checked_] || known.empty() || known.size() > kCheckedSongsMax) continue;
        if (ids.size() + known.size() > kCheckedSongsMax) break;
        files.push_back(next_checked_);
        for (const auto& entry : known) ids.emplace_back(entry.song.text());
      }
      if (files.empty()) co_return;
      const boost::json::object request{{"songs", ids}, {"full", batch_.report.is_json()}};
      const auto answer = co_await retry_.run([&] {
        return batch_.client.call_json(boost::beast::http::verb::post, "/api/v1/uploads/check", request);
      });
      if (!answer && stops_batch(answer.error().code)) stop(answer.error());
      if (answer && core::json_items(*answer, "songs").size() == ids.size())
        take_confirmed(files, core::json_items(*answer, "songs"));
    }
  }

  void take_confirmed(const std::vector<std::size_t>& files, std::span<const boost::json::value> songs) {
    for (const std::size_t index : files) {
      const auto known = cache_->find(keys_[index]);
      const auto own = songs.first(known.size());
      songs = songs.subspan(known.size());
      if (std::ranges::any_of(own, [](const auto& song) { return song.is_bool() && !song.get_bool(); }))
        continue;
      const UploadFile& file = batch_.files[index];
      for (const auto& song : own) {
        middleware::UploadAnswer answer;
        if (song.is_object()) answer.song.json = song.get_object();
        batch_.report.add(file.path, answer);
      }
      for (const auto& entry : known) cache_->add(entry.key, entry.song);
      if (memory_.find(file.path) == nullptr) {
        rules::ingest::KnownFile cached;
        cached.stamp = file.stamp;
        for (const auto& entry : known) cached.songs.emplace_back().song = entry.song;
        memory_.remember(file.path, std::move(cached));
      }
      progress_.skipped(file.stamp.size);
      finish(file, nullptr);
    }
  }

  /// Lets each new file claim its song before any is sent. Otherwise an update could retag an album's song
  /// from a compilation that is uploaded earlier.
  core::Task<void> claim_songs() {
    UploadPlanner planner(batch_.client, batch_.options);
    const auto is_new = [this](const UploadFile* file) {
      return pending_[index_of(file)] && memory_.find(file->path) == nullptr;
    };
    for (const FolderGroup& group : groups_) {
      if (&group == groups_.data() || std::ranges::none_of(group.audio, is_new)) continue;
      const auto plan = co_await retry_.run([&] { return planner.plan(group); });
      if (plan) claim(*plan);
      if (!plan && stops_batch(plan.error().code)) co_return stop(plan.error());
    }
  }

  void claim(const GroupPlan& plan) {
    for (const PlannedUpload& song : plan.songs) {
      if (song.source && !song.cut && memory_.find(song.file->path) == nullptr)
        memory_.claim(song.file->path, *song.source, song.duration);
    }
  }

  /// Renumbering "01.flac", "02.flac" moves files to each other's paths, so that none of the paths vanishes.
  void find_displaced(const GroupPlan& plan) {
    for (const PlannedUpload& song : plan.songs) {
      const auto* known = memory_.find(song.file->path);
      if (known == nullptr || known->songs.size() != 1 || known->stamp == song.file->stamp) continue;
      const auto is_known = [known](const PlannedUpload& other) {
        return std::chrono::abs(other.duration - known->duration) <= core::kSameAudioTolerance &&
               known->songs[0].tags.has("title", other.title);
      };
      if (!is_known(song) && std::ranges::any_of(plan.songs, is_known)) memory_.displace(song.file->path);
    }
  }

  core::Task<void> plan_groups() {
    UploadPlanner planner(batch_.client, batch_.options, batch_.options.dry_run, &memory_);
    const auto is_pending = [this](const UploadFile* file) { return pending_[index_of(file)]; };
    for (const FolderGroup& group : groups_) {
      if (std::ranges::none_of(group.audio, is_pending)) continue;
      while (jobs_.size() >= kQueuedJobsMax && !retry_.stopped) co_await wait_for_change();
      if (retry_.stopped) break;
      auto plan = co_await retry_.run([&] { return planner.plan(group); });
      if (plan) {
        take_plan(std::move(*plan));
      } else if (stops_batch(plan.error().code)) {
        stop(plan.error());
      } else {
        refuse(group, plan.error());
      }
      changed_.cancel();
    }
    planned_ = true;
    changed_.cancel();
  }

  void refuse(const FolderGroup& group, const core::Error& error) {
    for (const UploadFile* file : group.audio) {
      if (!pending_[index_of(file)]) continue;
      batch_.report.add(file->path, std::unexpected(error));
      finish(*file, &error);
    }
  }

  void take_plan(GroupPlan plan) {
    for (const UploadFile* sidecar : plan.used_sidecars) mark_used(sidecar);
    for (const auto& [file, warning] : plan.warnings) batch_.report.warn(file->path, warning);
    find_displaced(plan);
    if (batch_.report.dry_run) return preview(plan);
    if (batch_.options.update) claim(plan);
    std::vector<Job> jobs;
    std::vector<std::size_t> job_of_song;
    std::optional<std::size_t> job_of_images;
    for (PlannedUpload& song : plan.songs) {
      if (song.cut && !job_of_images) job_of_images = jobs.size();
      const std::size_t job = song.cut ? *job_of_images : song.after ? job_of_song[*song.after] : jobs.size();
      if (job == jobs.size()) jobs.emplace_back();
      job_of_song.push_back(job);
      if (is_audio(song.file) && pending_[index_of(song.file)]) jobs[job].push_back(std::move(song));
    }
    for (Job& job : jobs) {
      if (!job.empty()) jobs_.push_back(std::move(job));
    }
  }

  void preview(const GroupPlan& plan) {
    UploadReport& report = batch_.report;
    for (const PlannedUpload& song : plan.songs) {
      const std::string& path = song.file->path;
      if (!is_audio(song.file)) continue;
      for (const core::Message& warning : song.warnings) report.warn(path, warning);
      if (const auto& error = song.error ? song.error : song.expected_error) {
        report.add(path, std::unexpected(*error));
      } else if (song.stored_lossless) {
        report.dry_run->add_stored(song, batch_.options.update);
      } else if (const std::string* twin = report.dry_run->add(song)) {
        report.warn(path, trf("it has the names and number of {}, so it will be skipped", *twin));
      }
      if (pending_[index_of(song.file)]) finish(*song.file, nullptr);
    }
  }

  /// The parameters that tell the node which song the file is.
  std::string identity_of(const PlannedUpload& song, std::size_t index) {
    constexpr std::size_t kIdentityBytesMax = 4096;
    if (!song.source) return {};
    std::string query = "match=" + core::percent_encoded(song.match);
    if (song.lossless && added_lossy_.contains(song.source->song)) query += "&upgrade=1";
    for (const auto& file :
         memory_.previous(song.file->path, index, song.source->tags, song.duration, batch_.options.update)) {
      const auto parameter = "&previous=" + rules::ingest::encode_previous_file(file);
      if (query.size() + parameter.size() <= kIdentityBytesMax) query += parameter;
    }
    return query;
  }

  /// Whether to send the file even if the node already stores its bytes, because the outcome may differ.
  bool must_send(const PlannedUpload& song) {
    if (memory_.find(song.file->path) == nullptr)
      return song.match == "exact" || song.artist_picture != nullptr;
    if (song.artist_picture == nullptr) return false;
    const auto* picture = memory_.find(song.artist_picture->path);
    return picture == nullptr || picture->stamp != song.artist_picture->stamp || batch_.options.update;
  }

  /// Songs with equal names are sent in the order of their plans, also from different folders.
  core::Task<core::Result<middleware::UploadAnswer>> send_song(FileSender& sender, const PlannedUpload& song,
                                                               std::size_t index) {
    // Without qualifiers: only the audio shows that a folder which seems to be an edition is a copy.
    std::optional<core::SongId> names;
    if (song.source) names = core::song_id(song.title, song.artist, song.album);
    while (names && !sending_.insert(*names).second) co_await wait_for_change();
    auto answer = co_await sender.send(song, identity_of(song, index), must_send(song));
    if (!names) co_return answer;
    if (answer && answer->added && !song.lossless) added_lossy_.insert(song.source->song);
    sending_.erase(*names);
    changed_.cancel();
    co_return answer;
  }

  /// The identity that the node reports. A file that did not need sending is identical to the song's file.
  core::FileIdentity identity_from(const middleware::UploadAnswer& answer, const PlannedUpload& song) {
    if (auto source = rules::ingest::decode_previous_file(answer.source)) return std::move(source->identity);
    core::FileIdentity identity;
    identity.song = core::SongId::parse(answer.song.id).value_or(core::SongId{});
    if (!answer.sent) identity.file = core::Digest::parse(answer.song.audio_hash).value_or(core::Digest{});
    const auto* known = memory_.find(song.file->path);
    if (known != nullptr && known->songs.size() == 1 && known->songs[0].song == identity.song &&
        known->songs[0].file == identity.file)
      return known->songs[0];
    if (song.source) identity.tags = song.source->tags;
    return identity;
  }

  core::Task<void> send_jobs() {
    while (!retry_.stopped && (!jobs_.empty() || !planned_)) {
      if (jobs_.empty()) {
        co_await wait_for_change();
        continue;
      }
      const Job job = std::move(jobs_.front());
      jobs_.pop_front();
      if (jobs_.size() == kQueuedJobsMax - 1) changed_.cancel();
      for (auto first = job.begin(); first != job.end() && !retry_.stopped;) {
        const auto last =
            std::find_if(first, job.end(), [&](const auto& song) { return song.file != first->file; });
        const std::span<const PlannedUpload> songs(first, last);
        co_await send_file(songs);
        first = last;
      }
    }
  }

  core::Task<void> send_file(std::span<const PlannedUpload> songs) {
    const UploadFile& file = *songs.front().file;
    if (batch_.may_send && !batch_.may_send(file)) {
      progress_.skipped(file.stamp.size);
      co_return;
    }
    FileSender sender(batch_, progress_, retry_, throttle_);
    std::optional<core::Error> refusal;
    std::vector<core::SongId> stored;
    rules::ingest::KnownFile known{.stamp = file.stamp, .songs = {}, .duration = songs.front().duration};
    for (const PlannedUpload& song : songs) {
      const auto answer = co_await send_song(sender, song, static_cast<std::size_t>(&song - songs.data()));
      // Planning has shown that this user may upload, so kForbidden is about another user's song.
      const bool is_foreign = !answer && answer.error().code == core::Errc::kForbidden &&
                              (batch_.options.update || batch_.options.restore);
      if (!answer && stops_batch(answer.error().code) && !is_foreign) co_return stop(answer.error());
      for (const core::Message& warning : song.warnings) {
        if (!answer || std::ranges::count(answer->warnings, warning) == 0)
          batch_.report.warn(file.path, warning);
      }
      batch_.report.add(file.path, answer);
      if (!answer) refusal = answer.error();
      if (answer) known.songs.push_back(identity_from(*answer, song));
      if (answer && song.artist_picture != nullptr)
        memory_.remember(song.artist_picture->path, {.stamp = song.artist_picture->stamp, .songs = {}});
      if (answer && is_settled(*answer))
        stored.push_back(core::SongId::parse(answer->song.id).value_or(core::SongId{}));
    }
    if (known.songs.size() == songs.size()) memory_.remember(file.path, std::move(known));
    if (cache_ && stored.size() == songs.size()) {
      for (const core::SongId& id : stored) cache_->add(keys_[index_of(&file)], id);
    }
    finish(file, refusal ? &*refusal : nullptr);
    co_await sender.finish(file);
  }

  /// Whether the next run has nothing to report about the file.
  static bool is_settled(const middleware::UploadAnswer& answer) {
    return answer.added || answer.updated ||
           (answer.same_audio && !answer.removed && answer.differences.empty());
  }

  void finish(const UploadFile& file, const core::Error* refusal) {
    if (!pending_[index_of(&file)]) return;
    pending_[index_of(&file)] = false;
    --batch_.report.left;
    if (batch_.on_outcome) batch_.on_outcome(file, refusal);
    progress_.item_done();
  }

  void stop(const core::Error& error) {
    if (!retry_.stopped) retry_.stopped = error;
    changed_.cancel();
  }

  core::Task<void> wait_for_change() { co_await changed_.async_wait(core::kAwaitTuple); }

  void report_unused_sidecars() {
    Exclusions unused;
    for (std::size_t i = 0; i < used_.size(); ++i) {
      const UploadFile& sidecar = batch_.sidecars[i];
      if (!used_[i] && !sidecar.loose)
        ++unused.other_files[rules::ingest::lower_extension(rules::ingest::name_of(sidecar.path))];
    }
    batch_.report.exclude(std::move(unused));
  }

  const UploadBatch& batch_;
  Progress& progress_;
  UploadRetry retry_;
  UploadThrottle throttle_;
  std::vector<bool> pending_, used_;  ///< by file; by sidecar
  const std::vector<FolderGroup> groups_;
  std::optional<UploadCache> cache_;
  FileMemory memory_;
  std::set<core::SongId> sending_, added_lossy_;  ///< by the ids of their names
  std::vector<UploadCache::Key> keys_, sidecar_keys_;
  std::size_t next_checked_ = 0;
  std::deque<Job> jobs_;
  asio::steady_timer changed_;  ///< never expires; cancelled to wake whoever waits for `jobs_` or `sending_`
  bool planned_ = false, complete_ = false;
};

}  // namespace

core::Task<core::Result<void>> send_batch(const UploadBatch& batch) {
  std::vector<bool> pending;
  std::uint64_t bytes = 0;
  std::size_t count = 0;
  for (const UploadFile& file : batch.files) {
    pending.push_back(!batch.is_selected || batch.is_selected(file));
    bytes += pending.back() ? file.stamp.size : 0;
    count += pending.back() ? 1U : 0U;
  }
  const auto start = Progress::Clock::now();
  Progress progress(batch.console, bytes, count, start);
  const auto executor = co_await asio::this_coro::executor;
  UploadRun run(batch, std::move(pending), progress, executor);
  const bool with_cache = !batch.options.dry_run && (count > kUncachedFilesMax || bytes > kUncachedBytesMax);
  auto ended = co_await run.run(with_cache);
  batch.report.time += Progress::Clock::now() - start;
  co_return ended;
}

}  // namespace kadenza::interface
