// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <type_traits>
#include <utility>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/health.hpp"

namespace kadenza::services::blobs {

/// The state of the audio disk, and the threads that do its I/O. Thread-safe.
///
/// Only a probe changes the state. One runs every few seconds, after a call has failed, and while a call is
/// slow. A probe that does not return makes the disk kNotResponding, so a long fsync on a working disk fails
/// nothing. Callers are then released with an error, and their system calls are abandoned on the disk's
/// threads. The disk is used again only after those have ended, so that a late one cannot undo newer work.
class Disk : public std::enable_shared_from_this<Disk> {
 public:
  /// How thorough a probe is. Each level includes the checks of the previous ones. kLook must not wake a
  /// sleeping disk.
  enum class Probe : std::uint8_t { kLook, kWrite, kSync, kAfterReadError };
  enum class Access : std::uint8_t { kRead, kWrite };

  struct Options {
    /// False for the data folder's disk: if that hangs, so does the database, and calls save a thread switch.
    bool separate = false;
    core::Duration tick = std::chrono::seconds(1);
    /// Set for a library folder. It may hang from the start, and one of its files may hang while probes
    /// succeed, so start() does not wait and calls have a timeout.
    std::filesystem::path library_folder = {};
  };
  using Prober = std::function<core::DiskState(Probe)>;

  explicit Disk(Options options) : options_(std::move(options)) {}

  /// Probes once on this thread, then in the background until stop(). `prober` must own what it uses.
  void start(Prober prober);
  /// Waits for queued work, unless the disk hangs. Not thread-safe with start().
  void stop();

  bool is_separate() const noexcept { return options_.separate; }
  core::DiskState state() const;
  /// Waits for a new probe.
  core::DiskState probe(Probe depth);
  /// `listener` is called after each change of the state. Pass an empty function to unsubscribe.
  void watch(std::function<void()> listener);

  /// Blocks until `work` has returned its Result. kUnavailable if the disk does not allow `access`; that
  /// error also replaces an error of `work` that the disk's state explains. `work` may outlive the call, so
  /// it must own what it uses.
  template <class Work>
  std::invoke_result_t<Work&> run(Access access, Work work) {
    KADENZA_TRY_VOID(check(access));
    const auto result = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
    if (!options_.separate) {
      result->emplace(work());
    } else {
      KADENZA_TRY_VOID(execute([result, owned = std::move(work)]() mutable { result->emplace(owned()); }));
    }
    if (!**result) return std::unexpected(explain(access, (*result)->error()));
    return std::move(**result);
  }

  /// Shares an object whose destructor uses the disk, such as an open file. Its last owner never blocks on a
  /// separate disk.
  template <class T>
  std::shared_ptr<T> share(std::unique_ptr<T> object) {
    if (!options_.separate) return object;
    return {object.release(), [disk = shared_from_this()](T* last) { disk->post([last] { delete last; }); }};
  }

 private:
  struct Job {
    std::function<void()> work;
    bool started = false, done = false, abandoned = false;
  };
  using Lock = std::unique_lock<std::mutex>;

  core::Error error_in(core::DiskState state) const;
  core::Result<void> check(Access access) const;
  core::Error explain(Access access, core::Error error);
  core::Result<void> execute(std::function<void()> work);
  void post(std::function<void()> work);
  std::shared_ptr<Job> enqueue(std::function<void()> work, bool urgent);
  void request(Probe depth);
  void run_jobs();
  void monitor(const Prober& prober);
  void set_state(core::DiskState state, Lock& lock);

  const Options options_;
  std::mutex listener_mutex_;  // guards the listener, also while it is called
  std::function<void()> listener_;

  mutable std::mutex mutex_;  // guards all below
  std::condition_variable queued_, progressed_, probe_wanted_;
  core::DiskState state_ = core::DiskState::kWorking;
  std::deque<std::shared_ptr<Job>> queue_;
  std::size_t threads_ = 0, running_ = 0, abandoned_ = 0;
  std::optional<Probe> wanted_;
  std::uint64_t probes_begun_ = 0, probes_done_ = 0;
  bool stopping_ = false;
  std::thread monitor_;
};

/// kUnavailable, with the cause and the remedy, for a state that is not writable.
core::Error disk_error(core::DiskState state);
/// kUnavailable.
core::Error folder_offline_error();

}  // namespace kadenza::services::blobs
