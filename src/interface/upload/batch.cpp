// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/batch.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/progress.hpp"
#include "middleware/file_body.hpp"

namespace kadenza::interface {
namespace {

namespace asio = boost::asio;

/// Long enough for a node's restart, a dropped link, or other uploads that take all slots.
constexpr std::chrono::minutes kUploadRetryPeriod{5};
constexpr std::chrono::seconds kUploadRetryDelay{1};

bool is_transient(core::Errc code) {
  return code == core::Errc::kUnavailable || code == core::Errc::kDeadlineExceeded ||
         code == core::Errc::kTooManyRequests;
}

bool stops_batch(core::Errc code) {
  return is_transient(code) || code == core::Errc::kUnauthenticated || code == core::Errc::kForbidden ||
         code == core::Errc::kNoSpace || code == core::Errc::kCancelled;
}

/// The end of the path, from which the node may guess tags. Empty if it is not printable UTF-8.
std::string path_for_guessing(const UploadFile& file) {
  constexpr std::ptrdiff_t kFolders = 3;  // artist, album, disc
  std::string path = file.path.substr(file.root_length);
  while (std::ranges::count(path, '/') > kFolders) path.erase(0, path.find('/') + 1);
  return printable(path) == path ? path : std::string();
}

/// What the workers share; all on one thread.
struct UploadRun {
  const UploadBatch& batch;
  Progress& progress;
  std::size_t next = 0;
  std::optional<core::Error> stopped{};
  std::optional<Progress::Clock::time_point> served{};  ///< when a node last answered, or retries began
  bool waiting = false;
  unsigned token_version = 0;

  /// A server that was never reached is reported at once.
  bool should_retry(const core::Error& error, unsigned sent_token_version) {
    if (error.code == core::Errc::kUnauthenticated) {
      reload_tokens();
      return (served || batch.options.watch) && token_version != sent_token_version;
    }
    if (!is_transient(error.code)) return false;
    const bool busy = error.code == core::Errc::kTooManyRequests;
    if (batch.options.watch && !busy) return false;  // retried after the next scan: the file may change
    const auto now = Progress::Clock::now();
    if (busy && !served) served = now;
    if (served && !waiting) served = now;  // one file may take longer than the whole retry period
    if (!served || now - *served >= kUploadRetryPeriod || stopped) return false;
    if (!std::exchange(waiting, true)) {
      progress.say(trf("{} Trying again for {} minutes.", describe(error), kUploadRetryPeriod.count()));
    }
    return true;
  }

  /// A node writes a new local token at each start.
  void reload_tokens() {
    middleware::NodeBook& book = batch.client.nodes().book();
    for (std::size_t i = 0; i < book.nodes().size(); ++i) {
      auto token = batch.tokens.load(book[i].endpoint);
      if (!token || *token == book[i].token) continue;
      book.set_token(i, std::move(*token));
      ++token_version;
    }
  }
};

core::Task<core::Result<middleware::UploadAnswer>> upload_one(UploadRun& run, const UploadFile& file) {
  Progress& progress = run.progress;
  auto moved = [&progress](std::int64_t bytes) { progress.moved(bytes); };
  KADENZA_CO_TRY(const std::unique_ptr<middleware::FileBody> body,
                 middleware::FileBody::open(file.path, moved));
  const UploadOptions& options = run.batch.options;
  middleware::UploadDetails details{.title = options.title,
                                    .artist = options.artist,
                                    .album = options.album,
                                    .path = path_for_guessing(file),
                                    .guess = options.guess};
  unsigned token_version = run.token_version;
  auto answer = co_await run.batch.client.upload(*body, details);
  while (!answer && run.should_retry(answer.error(), token_version)) {
    asio::steady_timer pause(co_await asio::this_coro::executor, kUploadRetryDelay);
    co_await pause.async_wait(asio::use_awaitable);
    token_version = run.token_version;
    answer = co_await run.batch.client.upload(*body, details);
  }
  if (answer || !is_transient(answer.error().code)) {
    run.served = Progress::Clock::now();
    run.waiting = false;
  }
  if (answer && answer->sent) run.batch.report.bytes += file.stamp.size;
  if (answer && !answer->sent) progress.skipped(file.stamp.size);
  co_return answer;
}

core::Task<void> upload_worker(UploadRun& run) {
  const UploadBatch& batch = run.batch;
  while (run.next < batch.files.size() && !run.stopped) {
    const UploadFile& file = batch.files[run.next++];
    if (batch.may_send && !batch.may_send(file)) {
      run.progress.skipped(file.stamp.size);
      continue;
    }
    const auto answer = co_await upload_one(run, file);
    if (!answer && stops_batch(answer.error().code)) {
      if (!run.stopped) run.stopped = answer.error();
      co_return;
    }
    batch.report.add(file.path, answer);
    --batch.report.left;
    if (batch.on_outcome) batch.on_outcome(file, answer ? nullptr : &answer.error());
    run.progress.item_done();
  }
}

}  // namespace

core::Task<core::Result<void>> send_batch(const UploadBatch& batch) {
  if (batch.files.empty()) co_return core::Result<void>();
  std::uint64_t bytes = 0;
  for (const UploadFile& file : batch.files) bytes += file.stamp.size;
  const auto start = Progress::Clock::now();
  Progress progress(batch.console, bytes, batch.files.size(), start);
  UploadRun run{batch, progress};

  const auto executor = co_await asio::this_coro::executor;
  using Worker = decltype(asio::co_spawn(executor, upload_worker(run), asio::deferred));
  const std::size_t jobs = std::min<std::size_t>(batch.options.jobs, batch.files.size());
  std::vector<Worker> workers;
  workers.reserve(jobs);
  for (std::size_t i = 0; i < jobs; ++i) {
    workers.push_back(asio::co_spawn(executor, upload_worker(run), asio::deferred));
  }
  auto group = asio::experimental::make_parallel_group(std::move(workers));
  const auto ended = co_await group.async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
  batch.report.time += Progress::Clock::now() - start;
  for (const std::exception_ptr& thrown : std::get<1>(ended)) {
    if (thrown) std::rethrow_exception(thrown);
  }
  if (run.stopped) co_return std::unexpected(*run.stopped);
  co_return core::Result<void>();
}

}  // namespace kadenza::interface
