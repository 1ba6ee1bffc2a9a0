// SPDX-License-Identifier: AGPL-3.0-or-later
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

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/progress.hpp"
#include "interface/upload_report.hpp"
#include "middleware/file_body.hpp"

namespace kadenza::interface {
namespace {

namespace asio = boost::asio;

using Clock = std::chrono::steady_clock;

/// An upload outlasts a node's restart, a line that drops, and others' uploads that take all places.
constexpr std::chrono::minutes kPatience{5};
constexpr std::chrono::seconds kPause{1};

/// These may be over in a moment.
bool may_pass(core::Errc code) {
  return code == core::Errc::kUnavailable || code == core::Errc::kDeadlineExceeded ||
         code == core::Errc::kTooManyRequests;
}

/// After these the next file would fare no better.
bool stops_all(core::Errc code) {
  return may_pass(code) || code == core::Errc::kUnauthenticated || code == core::Errc::kForbidden ||
         code == core::Errc::kNoSpace;
}

/// What the workers share; all on one thread.
struct UploadRun {
  middleware::Client& client;
  const middleware::TokenStore& tokens;
  const UploadOptions& options;
  const std::vector<UploadFile>& files;
  UploadReport& report;
  Progress& progress;
  std::size_t next = 0;
  std::optional<Clock::time_point> served{};  ///< when a node last judged a file, or retries began
  bool waiting = false;
  unsigned log_ins = 0;  ///< how often they were read anew

  /// Whether to send a file once more, which was sent with `shown`. Of a server that was never reached people
  /// hear at once.
  bool outlasts(const core::Error& error, unsigned shown) {
    if (error.code == core::Errc::kUnauthenticated) {
      renew_log_ins();
      return served && log_ins != shown;
    }
    if (!may_pass(error.code)) return false;
    const auto now = Clock::now();
    if (error.code == core::Errc::kTooManyRequests && !served) served = now;
    if (served && !waiting) served = now;  // one file may take longer than the whole retry period
    if (!served || now - *served >= kPatience || report.stopped) return false;
    if (!std::exchange(waiting, true)) {
      progress.say(trf("{} Trying again for {} minutes.", describe(error), kPatience.count()));
    }
    return true;
  }

  /// The token that a node leaves for its own account is another one after a restart.
  void renew_log_ins() {
    middleware::NodeBook& book = client.nodes().book();
    for (std::size_t i = 0; i < book.nodes().size(); ++i) {
      auto token = tokens.load(book[i].endpoint);
      if (!token || *token == book[i].token) continue;
      book.set_token(i, std::move(*token));
      ++log_ins;
    }
  }
};

core::Task<core::Result<middleware::UploadAnswer>> upload_one(UploadRun& run, const UploadFile& file) {
  Progress& progress = run.progress;
  auto moved = [&progress](std::int64_t bytes) { progress.moved(bytes); };
  KADENZA_CO_TRY(const std::unique_ptr<middleware::FileBody> body,
                 middleware::FileBody::open(file.path, moved));
  const UploadOptions& options = run.options;
  middleware::UploadDetails details{.title = options.title,
                                    .artist = options.artist,
                                    .album = options.album,
                                    .path = file.telling_path,
                                    .guess = options.guess};
  unsigned shown = run.log_ins;
  auto answer = co_await run.client.upload(*body, details);
  while (!answer && run.outlasts(answer.error(), shown)) {
    asio::steady_timer pause(co_await asio::this_coro::executor, kPause);
    co_await pause.async_wait(asio::use_awaitable);
    shown = run.log_ins;
    answer = co_await run.client.upload(*body, details);
  }
  if (answer || !may_pass(answer.error().code)) {
    run.served = Clock::now();
    run.waiting = false;
  }
  if (answer && answer->sent) run.report.bytes += file.size;
  if (answer && !answer->sent) progress.skipped(file.size);
  co_return answer;
}

void record(UploadRun& run, const UploadFile& file, core::Result<middleware::UploadAnswer> answer) {
  UploadResult result;
  result.path = file.path;
  if (answer) {
    using Kind = UploadResult::Kind;
    result.kind = answer->added ? Kind::kAdded : answer->same_audio ? Kind::kAlreadyThere : Kind::kOtherAudio;
    result.song = std::move(answer->song);
    result.searchable = answer->searchable;
    result.guessed = answer->guessed;
  } else {
    result.error = std::move(answer).error();
  }
  run.report.results.push_back(std::move(result));
  run.progress.item_done();
}

core::Task<void> work(UploadRun& run) {
  while (run.next < run.files.size() && !run.report.stopped) {
    const UploadFile& file = run.files[run.next++];
    core::Result<middleware::UploadAnswer> answer = co_await upload_one(run, file);
    if (!answer && answer.error().code == core::Errc::kCancelled) co_return;
    if (!answer && stops_all(answer.error().code)) {
      if (!run.report.stopped) run.report.stopped = answer.error();
      co_return;
    }
    record(run, file, std::move(answer));
  }
}

core::Task<core::Result<void>> upload_all(UploadRun& run, std::size_t jobs) {
  const auto executor = co_await asio::this_coro::executor;
  using Worker = decltype(asio::co_spawn(executor, work(run), asio::deferred));
  std::vector<Worker> workers;
  for (std::size_t i = 0; i < std::min(jobs, run.files.size()); ++i) {
    workers.push_back(asio::co_spawn(executor, work(run), asio::deferred));
  }
  if (workers.empty()) co_return core::Result<void>();
  auto group = asio::experimental::make_parallel_group(std::move(workers));
  const auto ended = co_await group.async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
  for (const std::exception_ptr& thrown : std::get<1>(ended)) {
    if (thrown) std::rethrow_exception(thrown);
  }
  co_return core::Result<void>();
}

}  // namespace

ExitCode run_upload(const CommandLine& line, Console& console, const middleware::TokenStore& tokens) {
  UploadReport report;
  const std::vector<UploadFile> files = files_to_upload(line.upload_options.paths, report);
  if (!line.upload_options.title.empty() && files.size() > 1) {
    print_error(console, {core::Errc::kInvalidArgument, tr("--title is the title of one file")},
                line.client.json);
    return ExitCode::kUsage;
  }
  std::uint64_t bytes = 0;
  for (const UploadFile& file : files) bytes += file.size;
  report.results.reserve(report.files);

  const auto start = Progress::Clock::now();
  core::Result<void> ended;
  {
    Progress progress(console, bytes, files.size(), start);
    ended =
        run_client(line.client, tokens, [&](middleware::Client& client) -> core::Task<core::Result<void>> {
          UploadRun run{client, tokens, line.upload_options, files, report, progress};
          co_return co_await upload_all(run, line.upload_options.jobs);
        });
  }
  report.time = Progress::Clock::now() - start;
  if (!ended) report.stopped = ended.error();

  const bool json = line.client.json;
  json ? report.print_json(console) : report.print(console);
  if (report.stopped && !json) return failed(console, *report.stopped, false);
  return report.exit_code();
}

}  // namespace kadenza::interface
