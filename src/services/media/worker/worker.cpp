// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/worker.hpp"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <ctime>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include "services/media/job_socket.hpp"
#include "services/media/worker/cover.hpp"
#include "services/media/worker/jobs.hpp"
#include "services/media/worker/transcode.hpp"

namespace kadenza::services::media {
namespace {

/// How long a worker waits for another file of its uploader.
constexpr std::chrono::seconds kNextJobWait{1};
/// A worker that has used more of the processor ends, so that its limit leaves the next file enough.
constexpr std::chrono::seconds kTimeForNext{1};

void send_reply(std::span<const std::uint8_t> bytes) {
  while (!bytes.empty()) {
    const auto put = ::write(kReplyDescriptor, bytes.data(), bytes.size());
    if (put < 0 && errno == EINTR) continue;
    if (put <= 0) ::_exit(1);
    bytes = bytes.subspan(static_cast<std::size_t>(put));
  }
}

void send_message(std::span<const std::uint8_t> body) {
  send_reply(encode_header(body.size()));
  send_reply(body);
}

struct Done {
  bool succeeded;
  std::vector<std::uint8_t> body;
};

Done refusal(core::Errc code, core::Message detail) {
  return {false, encode_failure({code, std::move(detail)})};
}

template <class T>
Done done(const core::Result<T>& result) {
  return {result.has_value(), result ? encode_reply(*result) : encode_failure(result.error())};
}

std::vector<std::uint8_t> whole_file(FileSource& source) {
  std::vector<std::uint8_t> bytes(source.size());
  bytes.resize(source.read(0, bytes));
  return bytes;
}

void send_cut_piece(std::span<const std::uint8_t> frames) {
  const auto body = encode_reply(CutPiece{{frames.begin(), frames.end()}, false});
  send_reply(encode_header(body.size()));
  send_reply(body);
}

Done parse(const Job& job, FileSource& source) try {
  switch (job.kind) {
    case JobKind::kProbe:
      return done(probe(source));
    case JobKind::kTranscode: {
      const auto ended = transcode(job.transcode, job.file_bytes, kReplyDescriptor, send_message);
      if (!ended) return {false, encode_failure(ended.error())};
      return {true, {std::to_underlying(TranscodeMessage::kEnd)}};
    }
    case JobKind::kAnalyse:
      return done(analyse(source));
    case JobKind::kSeekTable:
      return done(seek_table(source));
    case JobKind::kVerify:
      return done(verify(source));
    case JobKind::kResize:
      return done(resize(source, job.pixels));
    case JobKind::kCollage:
      return done(collage(decode_tiles(whole_file(source)), job.pixels));
    case JobKind::kFitCover:
      return done(fit_cover(whole_file(source)));
    case JobKind::kInspect:
      return done(inspect(decode_excerpts(whole_file(source))));
    case JobKind::kCut:
      return done(cut(source, job.range, send_cut_piece));
  }
  return refusal(core::Errc::kInternal, "unknown job type");
} catch (const std::bad_alloc&) {
  return refusal(kParserFailed,
                 core::message("parser_memory_exceeded",
                               "parsing the file exceeds the memory limit; it is corrupt or malicious"));
} catch (const std::exception&) {
  return refusal(kParserFailed,
                 core::message("parser_failed", "the file could not be parsed; it is corrupt or malicious"));
}

Done do_job(const Job& job) {
  FileSource source(kFileDescriptor, job.file_bytes, job.arriving ? kReplyDescriptor : -1);
  auto result = parse(job, source);
  if (source.read_error() == 0) return result;
  // strerror() may open a message catalogue, which the sandbox forbids.
  const char* const cause = ::strerrordesc_np(source.read_error());
  return refusal(core::Errc::kUnavailable,
                 core::message("media_file_unreadable",
                               "this node cannot read its copy of the file ({}); check its disk",
                               cause != nullptr ? cause : "?"));
}

/// The processor time that this process has used.
std::chrono::nanoseconds time_used() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

/// The next job, whose descriptors the kernel puts at their places, which are the lowest free ones.
ReceivedJob next_job() {
  auto received = receive_job(kJobsDescriptor);
  if (!received) ::_exit(0);
  if (received->file.get() != kFileDescriptor || received->reply.get() != kReplyDescriptor) ::_exit(1);
  return std::move(*received);
}

void confine(const Job& job, const Sandbox& sandbox) {
  if (job.kind == JobKind::kAnalyse) sandbox.lower_priority();
  const timeval wait{.tv_sec = kNextJobWait.count(), .tv_usec = 0};
  ::setsockopt(kJobsDescriptor, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
  const auto confined = sandbox.enter({job.memory_bytes, (job.limit_ms + 999) / 1000});
  if (confined) return;
  const auto body = encode_failure(confined.error());
  send_reply(encode_header(body.size()));
  send_reply(body);
  ::_exit(0);
}

}  // namespace

void work(const Sandbox& sandbox) {
  bool is_fresh = true;
  for (;; is_fresh = false) {
    const auto [job, file, reply] = next_job();
    if (is_fresh) confine(job, sandbox);
    const auto done = do_job(job);
    // Only who has seen nothing else refuses a file. Told nothing, the node tries another worker.
    if (!done.succeeded && !is_fresh) ::_exit(0);
    const bool stays = done.succeeded && job.uploader != 0 && time_used() < kTimeForNext;
    if (stays && ::write(kJobsDescriptor, "", 1) != 1) ::_exit(1);
    send_message(done.body);
    if (!stays) ::_exit(0);
  }
}

}  // namespace kadenza::services::media
