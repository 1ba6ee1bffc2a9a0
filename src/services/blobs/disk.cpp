// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/disk.hpp"

#include <algorithm>
#include <set>
#include <string>

#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "core/mount_table.hpp"

namespace kadenza::services::blobs {
namespace {

using core::DiskState;

constexpr int kTicksBetweenProbes = 2;
/// Counted in ticks, so that a suspended process does not blame the disk when it resumes.
constexpr int kProbeTimeoutTicks = 8;
constexpr int kFolderCallTimeoutTicks = 30;
constexpr std::size_t kDiskThreadsMax = 24;

}  // namespace

core::Error disk_error(DiskState state) {
  if (state == DiskState::kReadOnly) {
    return {core::Errc::kUnavailable,
            core::message("disk_read_only",
                          "this node's audio disk is read-only; run “kadenza doctor” on its host")};
  }
  if (state == DiskState::kNotResponding) {
    return {core::Errc::kUnavailable,
            core::message("disk_not_responding",
                          "this node's audio disk does not respond; run “kadenza doctor” on its host")};
  }
  return {core::Errc::kUnavailable,
          core::message("disk_missing",
                        "this node's audio disk is missing or failing; run “kadenza doctor” on its host")};
}

core::Error folder_offline_error() {
  return {core::Errc::kUnavailable,
          core::message(core::message_ids::kLibraryFolderOffline,
                        "the library folder is missing, empty or not responding; check its disk or mount")};
}

core::Error Disk::error_in(DiskState state) const {
  return options_.library_folder.empty() ? disk_error(state) : folder_offline_error();
}

void Disk::start(Prober prober) {
  const bool waits = options_.library_folder.empty();
  const auto first = waits ? prober(Probe::kLook) : DiskState::kWorking;
  Lock lock(mutex_);
  if (!waits) request(Probe::kLook);
  set_state(first, lock);
  monitor_ = std::thread([this, owned = std::move(prober)] { monitor(owned); });
}

void Disk::stop() {
  Lock lock(mutex_);
  stopping_ = true;
  for (auto* waiters : {&queued_, &progressed_, &probe_wanted_}) waiters->notify_all();
  lock.unlock();
  if (monitor_.joinable()) monitor_.join();
  lock.lock();
  if (state_ == DiskState::kNotResponding) return;
  progressed_.wait_for(lock, kProbeTimeoutTicks * options_.tick, [this] { return threads_ == 0; });
}

DiskState Disk::state() const {
  const Lock lock(mutex_);
  return state_;
}

DiskState Disk::probe(Probe depth) {
  Lock lock(mutex_);
  request(depth);
  progressed_.wait(lock, [this, next = probes_begun_ + 1] {
    return probes_done_ >= next || state_ == DiskState::kNotResponding || stopping_;
  });
  return state_;
}

void Disk::watch(std::function<void()> listener) {
  const Lock lock(listener_mutex_);
  listener_ = std::move(listener);
}

core::Result<void> Disk::check(Access access) const {
  const auto now = state();
  if (access == Access::kRead ? core::is_readable(now) : core::is_writable(now)) return {};
  return std::unexpected(error_in(now));
}

/// A file is absent or corrupt only if its disk is still there.
core::Error Disk::explain(Access access, core::Error error) {
  if (error.code == core::Errc::kInternal || error.detail.is(core::message_ids::kStoredFileUnreadable)) {
    probe(access == Access::kRead ? Probe::kAfterReadError : Probe::kSync);
  } else {
    probe(Probe::kLook);
  }
  auto allowed = check(access);
  return allowed ? std::move(error) : std::move(allowed).error();
}

core::Result<void> Disk::execute(std::function<void()> work) {
  Lock lock(mutex_);
  const auto job = enqueue(std::move(work), false);
  const auto over = [&] { return job->done || !core::is_readable(state_); };
  for (int ticks = 1; !progressed_.wait_for(lock, options_.tick, over); ++ticks) {
    request(Probe::kWrite);
    if (ticks == kFolderCallTimeoutTicks && !options_.library_folder.empty()) break;
  }
  if (job->done) return {};
  job->abandoned = true;
  if (job->started) ++abandoned_;
  return std::unexpected(error_in(state_));
}

void Disk::post(std::function<void()> work) {
  const Lock lock(mutex_);
  enqueue(std::move(work), false);
}

/// An urgent job gets a thread even if all others hang.
std::shared_ptr<Disk::Job> Disk::enqueue(std::function<void()> work, bool urgent) {
  auto job = std::make_shared<Job>();
  job->work = std::move(work);
  queue_.insert(urgent ? queue_.begin() : queue_.end(), job);
  const bool wants_thread = urgent
                                ? threads_ == running_
                                : threads_ < std::min(running_ + queue_.size(), kDiskThreadsMax + abandoned_);
  if (wants_thread) {
    ++threads_;
    // Detached, because a system call on a hung mount may never return.
    std::thread([self = shared_from_this()] { self->run_jobs(); }).detach();
  }
  queued_.notify_one();
  return job;
}

void Disk::request(Probe depth) {
  wanted_ = std::max(depth, wanted_.value_or(depth));
  probe_wanted_.notify_one();
}

void Disk::run_jobs() {
  Lock lock(mutex_);
  while (true) {
    queued_.wait(lock, [this] { return !queue_.empty() || stopping_; });
    if (queue_.empty()) break;
    const auto job = std::move(queue_.front());
    queue_.pop_front();
    job->started = !job->abandoned;
    const bool wanted = job->started;
    ++running_;
    lock.unlock();
    if (wanted) job->work();
    job->work = nullptr;  // what it owns may use the disk, or post
    lock.lock();
    --running_;
    job->done = true;
    if (job->started && job->abandoned) --abandoned_;
    progressed_.notify_all();
  }
  --threads_;
  progressed_.notify_all();
}

/// Calls may hang for ever on a mount that has been replaced. Those to a library folder only read, so they
/// are written off when the mounts change.
void Disk::monitor(const Prober& prober) {
  const auto read_mounts = [this] {
    return options_.library_folder.empty() ? std::set<std::string>() : core::mount_table();
  };
  auto mounts = read_mounts();
  std::size_t written_off = 0;
  const auto remounted = [&] {
    if (state_ != DiskState::kNotResponding) return false;
    const auto earlier = std::exchange(mounts, read_mounts());
    if (earlier != mounts) written_off = abandoned_;
    return earlier != mounts;
  };
  Lock lock(mutex_);
  while (true) {
    probe_wanted_.wait_for(lock, kTicksBetweenProbes * options_.tick,
                           [this] { return wanted_ || stopping_; });
    if (stopping_) return;
    request(core::is_writable(state_) ? Probe::kLook : Probe::kSync);
    const auto depth = *std::exchange(wanted_, std::nullopt);
    ++probes_begun_;
    const auto found = std::make_shared<DiskState>();
    const auto job = enqueue([prober, depth, found] { *found = prober(depth); }, true);
    const auto over = [&] { return job->done || stopping_; };
    for (int ticks = 1; !progressed_.wait_for(lock, options_.tick, over); ++ticks) {
      if (ticks == kProbeTimeoutTicks) set_state(DiskState::kNotResponding, lock);
      if (ticks > kProbeTimeoutTicks && remounted()) break;
    }
    if (stopping_) return;
    if (!remounted()) written_off = std::min(written_off, abandoned_);
    const bool hangs = !job->done || (core::is_readable(*found) && abandoned_ > written_off);
    set_state(hangs ? DiskState::kNotResponding : *found, lock);
    ++probes_done_;
    progressed_.notify_all();
  }
}

void Disk::set_state(DiskState state, Lock& lock) {
  if (std::exchange(state_, state) == state) return;
  progressed_.notify_all();
  lock.unlock();
  if (!options_.library_folder.empty()) {
    core::log::warn("the library folder {} is {}", options_.library_folder.string(),
                    state == DiskState::kWorking ? "online again" : "offline");
  } else if (state == DiskState::kWorking) {
    core::log::info("the audio disk is working again");
  } else if (state == DiskState::kFull) {
    core::log::warn("the audio disk is full; this node stores no more songs until space is freed");
  } else {
    core::log::error("{}", disk_error(state).detail);
  }
  {
    const Lock calling(listener_mutex_);
    if (listener_) listener_();
  }
  lock.lock();
}

}  // namespace kadenza::services::blobs
