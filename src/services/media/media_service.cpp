// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/media_service.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <span>
#include <system_error>
#include <utility>

#include <boost/asio.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/semaphore.hpp"
#include "core/sha256.hpp"
#include "core/unique_fd.hpp"
#include "services/media/early_probe.hpp"
#include "services/media/job_reply.hpp"
#include "services/media/media_process.hpp"
#include "services/media/messages.hpp"
#include "services/media/reference_file.hpp"

namespace kadenza::services::media {
namespace {

namespace asio = boost::asio;
using core::Errc;
using Bytes = std::vector<std::uint8_t>;

constexpr std::chrono::hours kLongest{24};
constexpr std::uint64_t kCutBytesMax = std::uint64_t{2} << 30U;

core::Result<core::UniqueFd> in_memory_file(std::span<const std::uint8_t> bytes) {
  core::UniqueFd file(::memfd_create("media", MFD_CLOEXEC));
  std::size_t written = 0;
  while (file && written < bytes.size()) {
    const auto put = ::write(file.get(), bytes.data() + written, bytes.size() - written);
    if (put < 0 && errno != EINTR) break;
    written += static_cast<std::size_t>(std::max<ssize_t>(put, 0));
  }
  if (!file || written < bytes.size()) {
    return core::fail(Errc::kUnavailable, fmt::format("cannot create an in-memory file (memfd_create): {}",
                                                      std::generic_category().message(errno)));
  }
  return file;
}

core::Error queue_error(Errc code) {
  if (code == Errc::kTooManyRequests)
    return {code, core::message("parser_queue_full",
                                "too many files are waiting to be parsed; try again in a moment")};
  if (code == Errc::kCancelled) return {code, "the call was cancelled"};
  return {code, "the file timed out in the parsing queue"};
}

template <class T>
std::optional<core::Error> error_of(const core::Result<T>& result) {
  if (result) return std::nullopt;
  return result.error();
}

std::uint64_t size_of(int file) noexcept {
  struct stat status {};
  return ::fstat(file, &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : 0;
}

/// What the media process knows uploaders by. Hashed so that nobody can choose another's.
std::uint64_t number_of(std::string_view uploader) {
  if (uploader.empty()) return 0;
  std::uint64_t number = 0;
  std::memcpy(&number, core::sha256(uploader).bytes.data(), sizeof number);
  return number;
}

}  // namespace

class MediaService::Impl {
 public:
  Impl(const core::Clock& clock, MediaOptions options)
      : clock_(clock),
        options_(std::move(options)),
        process_(options_.program, options_.idle_exit),
        foreground_(options_.foreground_jobs, options_.waiting_jobs),
        early_(options_.early_jobs, 0),
        background_(options_.background_jobs, options_.waiting_jobs),
        cuts_(options_.cut_jobs, options_.waiting_jobs) {}

  /// Does one job and gives the body of its reply.
  core::Task<core::Result<Bytes>> run(JobKind kind, int file, std::string uploader, std::uint32_t pixels,
                                      core::Deadline deadline) {
    const bool background = kind == JobKind::kAnalyse || kind == JobKind::kVerify;
    auto& slots = kind == JobKind::kVerify ? cuts_ : background ? background_ : foreground_;
    const auto slot = co_await slots.acquire(time_left(deadline));
    if (!slot) co_return std::unexpected(queue_error(slot.error().code));
    // A second time when the media process was just ending, being idle, or was killed, or when a worker that
    // had seen files before did not like this one: then by one that has seen none.
    for (int attempt = 0; attempt < 2; ++attempt) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(time_left(deadline));
      if (left.count() <= 0) co_return core::fail(Errc::kDeadlineExceeded, "parsing the file timed out");
      const auto limit = std::min(left, background ? options_.background_limit : options_.foreground_limit);
      auto job = job_of(kind, limit);
      job.pixels = pixels;
      job.file_bytes = size_of(file);
      job.uploader = attempt == 0 ? number_of(uploader) : 0;
      KADENZA_CO_TRY(auto socket, process_.submit(job, file));
      KADENZA_CO_TRY(auto body, co_await read_reply(std::move(socket)));
      if (!body.empty()) co_return body;
    }
    co_return core::fail(Errc::kUnavailable, "the media process exited without responding; check its log");
  }

  core::Task<core::Result<Bytes>> cut(int file, rules::ingest::CueRange range, Sink sink,
                                      core::Deadline deadline) {
    const auto slot = co_await cuts_.acquire(time_left(deadline));
    if (!slot) co_return std::unexpected(queue_error(slot.error().code));
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(time_left(deadline));
    auto job =
        job_of(JobKind::kCut, std::clamp(left, std::chrono::milliseconds(1), options_.background_limit));
    job.range = range;
    job.file_bytes = size_of(file);
    KADENZA_CO_TRY(const auto socket, process_.submit(job, file));
    for (std::uint64_t size = 0; size <= kCutBytesMax;) {
      core::UniqueFd borrowed(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0));
      if (!borrowed)
        co_return core::fail(Errc::kUnavailable,
                             core::message("too_many_open_files", "the node has too many open files"));
      KADENZA_CO_TRY(const auto body, co_await read_reply(std::move(borrowed)));
      if (body.empty())
        co_return core::fail(Errc::kUnavailable,
                             "the media process exited without responding; check its log");
      KADENZA_CO_TRY(auto piece, decode_cut_piece(body));
      if (piece.last) co_return std::move(piece.bytes);
      size += piece.bytes.size();
      KADENZA_CO_TRY_VOID(co_await sink(piece.bytes));
    }
    co_return core::fail(Errc::kTooLarge, core::message("track_too_large", "the track is larger than 2 GiB"));
  }

  std::unique_ptr<EarlyProbe> probe_early(int file, std::uint64_t size, std::string_view uploader) {
    auto place = early_.try_acquire();
    if (!place) return nullptr;
    auto job = job_of(JobKind::kProbe, options_.foreground_limit);
    job.uploader = number_of(uploader);
    job.file_bytes = size;
    job.arriving = true;
    job.arrival_ms = static_cast<std::uint32_t>(options_.arrival_limit.count());
    auto socket = process_.submit(job, file);
    if (!socket) return nullptr;
    const auto give_up_at = clock_.now() + options_.arrival_limit;
    return std::make_unique<EarlyProbe>(std::move(*place), std::move(*socket), clock_, give_up_at);
  }

  core::Result<core::UniqueFd> start_transcode(const TranscodeJob& transcode, std::uint64_t file_bytes) {
    const std::chrono::milliseconds duration(transcode.duration_ms);
    auto job = job_of(JobKind::kTranscode,
                      options_.foreground_limit + std::min<std::chrono::milliseconds>(duration, kLongest));
    job.transcode = transcode;
    job.file_bytes = file_bytes;
    job.arrival_ms = std::chrono::milliseconds(kLongest).count();  // the listener sets the pace
    KADENZA_TRY(const auto no_file, in_memory_file({}));
    return process_.submit(job, no_file.get());
  }

  /// Runs the reference file through a fresh worker. `kind` is kProbe or kAnalyse.
  core::Task<core::Result<void>> self_test(JobKind kind, core::Deadline deadline) {
    KADENZA_CO_TRY(const auto file, in_memory_file(reference_file()));
    KADENZA_CO_TRY(const auto body, co_await run(kind, file.get(), {}, 0, deadline));
    const auto error =
        kind == JobKind::kAnalyse ? error_of(decode_facts(body)) : error_of(decode_probe(body));
    if (!error) co_return core::Result<void>();
    if (error->code == Errc::kUnavailable) co_return std::unexpected(*error);
    if (error->code == Errc::kDeadlineExceeded)
      co_return core::fail(Errc::kDeadlineExceeded, "parsing the file timed out");
    co_return core::fail(
        Errc::kUnavailable,
        core::message("sandbox_self_test_failed",
                      "this node's media sandbox fails even on a valid test file; check the system call "
                      "filter and the memory limit of its service or container"));
  }

  /// Decides whether a failed job is the file's fault. A timeout is, unless the caller's deadline caused it.
  /// A crash is, unless the reference file fails too.
  template <class T>
  core::Task<core::Result<T>> judged(core::Result<T> result, JobKind test, core::Deadline deadline) {
    if (result) co_return std::move(result);
    auto& code = result.error().code;
    if (code == kParserFailed) {
      auto control = co_await self_test(test, deadline);
      if (!control) co_return std::unexpected(std::move(control).error());
      code = Errc::kDamagedMedia;
    }
    if (code == Errc::kDeadlineExceeded && clock_.now() < deadline) code = Errc::kDamagedMedia;
    co_return std::move(result);
  }

 private:
  Job job_of(JobKind kind, std::chrono::milliseconds limit) const {
    return {.kind = kind,
            .limit_ms = static_cast<std::uint32_t>(limit.count()),
            .memory_bytes = options_.memory_bytes};
  }

  core::Duration time_left(core::Deadline deadline) const {
    const auto now = clock_.now();
    return deadline > now + kLongest ? core::Duration(kLongest) : deadline - now;
  }

  const core::Clock& clock_;
  const MediaOptions options_;
  MediaProcess process_;
  core::Semaphore foreground_, early_, background_, cuts_;
};

MediaService::MediaService(const core::Clock& clock, MediaOptions options)
    : impl_(std::make_unique<Impl>(clock, std::move(options))) {}
MediaService::~MediaService() = default;

core::Task<core::Result<void>> MediaService::self_test() {
  return impl_->self_test(JobKind::kProbe, core::Deadline::max());
}

core::Task<core::Result<Probe>> MediaService::probe(int file, std::string uploader, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto body,
                 co_await impl_->run(JobKind::kProbe, file, std::move(uploader), 0, deadline));
  auto probed = decode_probe(body);
  co_return co_await impl_->judged(std::move(probed), JobKind::kProbe, deadline);
}

std::unique_ptr<EarlyProbe> MediaService::probe_early(int file, std::uint64_t size,
                                                      std::string_view uploader) {
  return impl_->probe_early(file, size, uploader);
}

core::Result<core::UniqueFd> MediaService::start_transcode(const TranscodeJob& job,
                                                           std::uint64_t file_bytes) {
  return impl_->start_transcode(job, file_bytes);
}

core::Task<core::Result<core::Analysis>> MediaService::analyse(int file, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto body, co_await impl_->run(JobKind::kAnalyse, file, {}, 0, deadline));
  auto facts = decode_facts(body);
  co_return co_await impl_->judged(std::move(facts), JobKind::kAnalyse, deadline);
}

core::Task<core::Result<core::SeekTable>> MediaService::seek_table(int file, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto body, co_await impl_->run(JobKind::kSeekTable, file, {}, 0, deadline));
  co_return co_await impl_->judged(decode_seek_table(body), JobKind::kProbe, deadline);
}

core::Task<core::Result<void>> MediaService::verify(int file, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto body, co_await impl_->run(JobKind::kVerify, file, {}, 0, deadline));
  auto facts = decode_facts(body);
  KADENZA_CO_TRY_VOID(co_await impl_->judged(std::move(facts), JobKind::kProbe, deadline));
  co_return core::Result<void>();
}

core::Task<core::Result<core::Image>> MediaService::resize(std::vector<std::uint8_t> image,
                                                           std::uint32_t pixels, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto file, in_memory_file(image));
  image = Bytes();  // up to 16 MiB, not needed while the job waits and runs
  KADENZA_CO_TRY(const auto body, co_await impl_->run(JobKind::kResize, file.get(), {}, pixels, deadline));
  auto resized = decode_image(body);
  co_return co_await impl_->judged(std::move(resized), JobKind::kProbe, deadline);
}

core::Task<core::Result<core::Image>> MediaService::collage(CollageTiles tiles, std::uint32_t pixels,
                                                            core::Deadline deadline) {
  KADENZA_CO_TRY(const auto file, in_memory_file(encode_tiles(tiles)));
  tiles = CollageTiles();
  KADENZA_CO_TRY(const auto body, co_await impl_->run(JobKind::kCollage, file.get(), {}, pixels, deadline));
  auto joined = decode_image(body);
  co_return co_await impl_->judged(std::move(joined), JobKind::kProbe, deadline);
}

core::Task<core::Result<rules::ingest::Inspection>> MediaService::inspect(rules::ingest::Excerpts excerpts,
                                                                          std::string uploader,
                                                                          core::Deadline deadline) {
  KADENZA_CO_TRY(const auto file, in_memory_file(encode_excerpts(std::exchange(excerpts, {}))));
  KADENZA_CO_TRY(const auto body,
                 co_await impl_->run(JobKind::kInspect, file.get(), std::move(uploader), 0, deadline));
  auto inspection = decode_inspection(body);
  co_return co_await impl_->judged(std::move(inspection), JobKind::kProbe, deadline);
}

core::Task<core::Result<core::Image>> MediaService::prepare_cover(std::vector<std::uint8_t> picture,
                                                                  std::string uploader,
                                                                  core::Deadline deadline) {
  KADENZA_CO_TRY(const auto file, in_memory_file(std::exchange(picture, {})));
  KADENZA_CO_TRY(const auto body,
                 co_await impl_->run(JobKind::kFitCover, file.get(), std::move(uploader), 0, deadline));
  auto cover = decode_image(body);
  co_return co_await impl_->judged(std::move(cover), JobKind::kProbe, deadline);
}

core::Task<core::Result<std::vector<std::uint8_t>>> MediaService::cut(int file, rules::ingest::CueRange range,
                                                                      Sink sink, core::Deadline deadline) {
  auto stream_info = co_await impl_->cut(file, range, std::move(sink), deadline);
  co_return co_await impl_->judged(std::move(stream_info), JobKind::kProbe, deadline);
}

}  // namespace kadenza::services::media
