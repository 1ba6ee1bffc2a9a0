// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/supervisor.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <iterator>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "services/media/worker/worker.hpp"

namespace kadenza::services::media {
namespace {

/// After a job, before more than the next worker is forked, which would take the processor from that job; and
/// before a fork that failed is tried again.
constexpr auto kForkPause = std::chrono::milliseconds(100);

/// Analyses run when nobody else wants the processor. In this time even a machine that is always busy lends
/// them some seconds of it, enough for a song; how much they may use is limited besides.
constexpr std::chrono::hours kIdlePatience{1};

/// A worker's last word when it could not say one itself. The socket's buffer is empty unless the worker was
/// up to something, so a reply that does not fit at once is not owed.
void report(int reply, const core::Error& error) {
  const auto body = encode_failure(error);
  const auto header = encode_header(body.size());
  std::vector<std::uint8_t> bytes(header.begin(), header.end());
  bytes.insert(bytes.end(), body.begin(), body.end());
  static_cast<void>(::send(reply, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
}

core::Error cause_of_death(int status) {
  if (!WIFSIGNALED(status))
    return {core::Errc::kUnavailable, "the worker process for the file exited; try again"};
  const int signal = WTERMSIG(status);
  switch (signal) {
    case SIGSYS:
      return {kParserFailed,
              core::message("parser_sandbox_violation",
                            "the parser was stopped because the file triggered a forbidden system call")};
    case SIGXCPU:
      return {core::Errc::kDeadlineExceeded,
              core::message("parser_timeout", "the file takes too long to parse")};
    case SIGABRT:
    case SIGBUS:
    case SIGFPE:
    case SIGILL:
    case SIGSEGV:
    case SIGTRAP:
      return {kParserFailed,
              core::message("parser_crashed",
                            "the file crashed the parser (signal {}); it is corrupt or malicious", signal)};
    default:
      return {core::Errc::kUnavailable,
              core::message(
                  "media_worker_killed",
                  "this node's media worker was killed (signal {}), perhaps for lack of memory; try again",
                  signal)};
  }
}

/// A worker that spent most of its time waiting for the CPU or the disk has shown nothing about its file.
core::Error cause_of_timeout(std::chrono::milliseconds time_limit, const rusage& usage) {
  const std::chrono::seconds cpu_rounded_up(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec + 1);
  if (2 * cpu_rounded_up < time_limit)
    return {core::Errc::kUnavailable,
            core::message("media_worker_overloaded",
                          "this node is too busy to parse the file in time; try again later")};
  return {core::Errc::kDeadlineExceeded, core::message("parser_timeout", "the file takes too long to parse")};
}

}  // namespace

Supervisor::Supervisor(core::UniqueFd node, Sandbox sandbox, Options options)
    : node_(std::move(node)), sandbox_(std::move(sandbox)), options_(options) {}

std::size_t Supervisor::fresh_count() const {
  const auto is_fresh = [](const Worker& worker) { return !worker.reply && worker.uploader == 0; };
  return static_cast<std::size_t>(std::ranges::count_if(workers_, is_fresh));
}

bool Supervisor::all_idle() const {
  return std::ranges::none_of(workers_, [](const Worker& worker) { return bool(worker.reply); });
}

void Supervisor::run() {
  std::vector<pollfd> watched;
  for (;;) {
    keep_workers_ready();
    watched.assign(1, {node_.get(), POLLIN, 0});
    for (const auto& worker : workers_) {
      watched.push_back({worker.jobs.get(), POLLIN, 0});
      watched.push_back({worker.reply.get(), 0, 0});
    }
    const auto ready = ::poll(watched.data(), watched.size(), static_cast<int>(time_to_wait().count()));
    if (ready < 0 && errno != EINTR) return;

    std::size_t place = 1;
    for (auto worker = workers_.begin(); worker != workers_.end(); place += 2) {
      const int of_worker = watched[place].revents, of_caller = watched[place + 1].revents;
      const bool ended = (of_worker & ~POLLIN) != 0;
      const bool goes_on = (of_worker == 0 && of_caller == 0) || (!ended && stays(*worker));
      worker = goes_on ? std::next(worker) : end(worker);
    }
    if (watched[0].revents != 0 && !take_job()) return;
    end_overdue();
    if (all_idle() && Clock::now() - last_job_ >= options_.idle_exit) return;
  }
}

std::size_t Supervisor::wanted_idle() const {
  const bool quiet = Clock::now() - last_job_ >= kForkPause;
  return quiet ? options_.idle_workers : std::min<std::size_t>(options_.idle_workers, 1);
}

void Supervisor::keep_workers_ready() {
  for (auto idle = fresh_count(), wanted = wanted_idle(); idle < wanted; ++idle) {
    if (!fork_worker()) return;
  }
}

bool Supervisor::fork_worker() {
  auto sockets = make_socket_pair(SOCK_SEQPACKET);
  if (!sockets.ours) return false;
  const pid_t pid = ::_Fork();
  if (pid < 0) return false;
  if (pid == 0) {
    // Nothing of the parent's is left to the child: neither the node's socket nor other workers'.
    ::dup2(sockets.theirs.get(), kJobsDescriptor);
    ::close(kFileDescriptor);
    ::close(kReplyDescriptor);
    ::closefrom(kJobsDescriptor + 1);  // unlike close_range(), works before Linux 5.9
    static_cast<void>(sockets.ours.release());
    static_cast<void>(sockets.theirs.release());
    work(sandbox_);
  }
  workers_.push_back({.pid = pid, .jobs = std::move(sockets.ours), .reply = {}});
  return true;
}

bool Supervisor::take_job() {
  auto received = receive_job(node_.get());
  if (!received) return false;
  last_job_ = Clock::now();
  dispatch(std::move(*received));
  return true;
}

void Supervisor::dispatch(ReceivedJob received) {
  const auto free_worker_of = [this](std::uint64_t uploader) {
    return std::ranges::find_if(
        workers_, [uploader](const Worker& worker) { return !worker.reply && worker.uploader == uploader; });
  };
  auto worker = free_worker_of(received.job.uploader);
  if (worker == workers_.end()) worker = free_worker_of(0);
  if (worker == workers_.end()) {
    if (!fork_worker()) {
      report(received.reply.get(),
             {core::Errc::kUnavailable, "cannot start a worker process to parse the file"});
      return;
    }
    worker = std::prev(workers_.end());
  }
  if (send_job(worker->jobs.get(), received.job, received.file.get(), received.reply.get()) != 0) {
    // The worker has died since the last poll. Without a reply, the node retries with another one.
    end(worker);
    return;
  }
  worker->reply = std::move(received.reply);
  worker->uploader = received.job.uploader;
  const auto limit = received.job.kind == JobKind::kAnalyse
                         ? std::chrono::milliseconds(kIdlePatience)
                         : std::chrono::milliseconds(received.job.limit_ms);
  worker->time_limit = limit;
  worker->must_end = Clock::now() + limit + std::chrono::milliseconds(received.job.arrival_ms);
}

bool Supervisor::stays(Worker& worker) noexcept {
  char word = 0;
  if (!worker.reply || worker.uploader == 0) return false;
  if (::recv(worker.jobs.get(), &word, 1, MSG_DONTWAIT) != 1) return false;
  worker.reply.reset();
  ++worker.jobs_before;
  return true;
}

void Supervisor::end_overdue() {
  const auto now = Clock::now();
  for (auto worker = workers_.begin(); worker != workers_.end();) {
    worker->out_of_time = worker->must_end <= now;
    worker = worker->out_of_time ? end(worker) : std::next(worker);
  }
}

Supervisor::Workers::iterator Supervisor::end(Workers::iterator worker) {
  ::kill(worker->pid, SIGKILL);
  int status = 0;
  rusage usage{};
  while (::wait4(worker->pid, &status, 0, &usage) < 0 && errno == EINTR) {
  }
  const bool answered = WIFEXITED(status) && WEXITSTATUS(status) == 0;
  // What it died of may lie in an earlier file. Told nothing, the node tries once more, with another worker.
  const bool may_be_innocent = worker->jobs_before > 0 && !worker->out_of_time;
  if (worker->reply && !answered && !may_be_innocent) {
    report(worker->reply.get(),
           worker->out_of_time ? cause_of_timeout(worker->time_limit, usage) : cause_of_death(status));
  }
  return workers_.erase(worker);
}

std::chrono::milliseconds Supervisor::time_to_wait() const {
  auto until = last_job_ + options_.idle_exit;
  if (!all_idle()) until = Clock::time_point::max();
  for (const auto& worker : workers_) until = std::min(until, worker.must_end);
  if (fresh_count() < options_.idle_workers) until = std::min(until, Clock::now() + kForkPause);
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
  return std::clamp(left, std::chrono::milliseconds(0), std::chrono::milliseconds(60'000));
}

}  // namespace kadenza::services::media
