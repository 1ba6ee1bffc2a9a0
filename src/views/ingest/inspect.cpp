// SPDX-License-Identifier: AGPL-3.0-or-later
// POST /api/v1/uploads/inspect: reads tags and text files from the parts that a client sends.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/library_plan.hpp"
#include "views/ingest/facts_json.hpp"
#include "views/ingest/routes.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

using rules::ingest::Excerpts;
using rules::ingest::FileFacts;
using rules::ingest::FileRole;
using rules::ingest::kExcerptBytesMax;
using rules::ingest::kExcerptsMax;

constexpr std::size_t kInspectedFilesMax = 256;
constexpr std::size_t kInspectHeaderBytesMax = 1U << 20U;
constexpr std::size_t kInspectedTextBytesMax = 16U << 20U;  ///< in one answer
constexpr std::uint64_t kReadAheadBytes = 64U << 10U;

std::unexpected<core::Error> bad_inspection(std::string_view why) {
  return core::fail(core::Errc::kInvalidArgument,
                    fmt::format("The files to inspect are malformed: {}.", why));
}

core::Result<std::vector<core::ByteRange>> ranges_of(const boost::json::object& file) {
  const std::uint64_t size = fact_number(file, "size");
  std::vector<core::ByteRange> ranges;
  std::uint64_t total = 0;
  for (const auto& item : core::json_items(file, "ranges")) {
    const auto* const pair = item.if_array();
    if (pair == nullptr || pair->size() != 2 || !(*pair)[0].is_int64() || !(*pair)[1].is_int64())
      return bad_inspection("a range is [offset, length]");
    const core::ByteRange range{static_cast<std::uint64_t>((*pair)[0].get_int64()),
                                static_cast<std::uint64_t>((*pair)[1].get_int64())};
    if (range.offset > size || range.length > size - range.offset)
      return bad_inspection("a range is outside its file");
    total += range.length;
    ranges.push_back(range);
    if (total > kExcerptBytesMax || ranges.size() > kExcerptsMax)
      return bad_inspection(
          fmt::format("a file is limited to {} ranges and {} MiB", kExcerptsMax, kExcerptBytesMax >> 20U));
  }
  return ranges;
}

std::uint64_t total_length(std::span<const core::ByteRange> ranges) {
  std::uint64_t total = 0;
  for (const core::ByteRange& range : ranges) total += range.length;
  return total;
}

/// The text from its start up to the first gap.
std::string joined_start(Excerpts excerpts) {
  std::ranges::sort(excerpts.parts, {}, &Excerpts::Part::offset);
  std::string text;
  for (const auto& part : excerpts.parts) {
    if (part.offset > text.size()) break;
    const auto fresh = std::span(part.bytes).subspan(std::min(part.bytes.size(), text.size() - part.offset));
    text.append(fresh.begin(), fresh.end());
  }
  return text;
}

/// The facts of a file, or the part of it that is needed first.
struct Finding {
  FileFacts facts;
  std::optional<core::ByteRange> missing;
};

Finding inspect_text(Excerpts excerpts, FileRole role) {
  Finding finding;
  const auto size = excerpts.file_size;
  const auto bytes = joined_start(std::move(excerpts));
  if (bytes.size() < size && size <= rules::ingest::text_bytes_max(role))
    finding.missing = {bytes.size(), size - bytes.size()};
  finding.facts = rules::ingest::text_facts(role, size, bytes);
  return finding;
}

class Inspector {
 public:
  Inspector(Environment& environment, Request& request) : environment_(environment), request_(request) {}

  core::Task<core::Result<std::string>> run() {
    KADENZA_CO_TRY(media_, media_reader(environment_));
    KADENZA_CO_TRY_VOID(request_.body.limit(environment_.options.limits.upload_bytes + kExcerptBytesMax));
    KADENZA_CO_TRY(const auto header, co_await read_header());
    const auto files = core::json_items(header, "files");
    if (files.size() > kInspectedFilesMax)
      co_return bad_inspection(fmt::format("send at most {} at once", kInspectedFilesMax));
    json_.begin_object().key("files").begin_array();
    for (const auto& file : files) KADENZA_CO_TRY_VOID(co_await inspect_file(core::json_object(file)));
    co_return json_.end_array().end_object().take();
  }

 private:
  core::Task<core::Result<std::vector<std::uint8_t>>> read(std::size_t length) {
    std::vector<std::uint8_t> bytes(length);
    if (length == 0) co_return bytes;
    KADENZA_CO_TRY(const auto got, co_await request_.body.read(bytes));
    if (got < length) co_return bad_inspection("the body is too short");
    co_return bytes;
  }

  core::Task<core::Result<boost::json::object>> read_header() {
    KADENZA_CO_TRY(const auto prefix, co_await read(4));
    std::size_t length = 0;
    for (const auto byte : prefix) length = length << 8U | byte;
    if (length > kInspectHeaderBytesMax) co_return bad_inspection("the JSON is larger than 1 MiB");
    KADENZA_CO_TRY(const auto text, co_await read(length));
    co_return parse_json_object(std::string(text.begin(), text.end()));
  }

  core::Task<core::Result<void>> inspect_file(const boost::json::object& file) {
    KADENZA_CO_TRY(const auto ranges, ranges_of(file));
    const auto sent = total_length(ranges);
    auto& budget = environment_.budgets.upload_cover_bytes;
    const auto memory = co_await budget.acquire(environment_.options.timeouts.store,
                                                std::min<std::size_t>(sent, budget.capacity()));
    if (!memory) co_return std::unexpected(overloaded());
    Excerpts excerpts{fact_number(file, "size"), {}};
    for (const core::ByteRange& range : ranges) {
      KADENZA_CO_TRY(auto bytes, co_await read(range.length));
      excerpts.parts.push_back({range.offset, std::move(bytes)});
    }
    const auto size = excerpts.file_size;
    Finding finding;
    if (const auto role = rules::ingest::role_of(core::json_text(file, "path")); role == FileRole::kAudio) {
      KADENZA_CO_TRY(finding, co_await inspect_audio(std::move(excerpts)));
    } else {
      finding = inspect_text(std::move(excerpts), role);
    }
    text_bytes_ += finding.facts.text.size();
    if (text_bytes_ > kInspectedTextBytesMax)
      co_return core::fail(core::Errc::kTooLarge, "Inspect at most 16 MiB of text in one request.");
    write_finding(finding, size, ranges);
    co_return core::Result<void>();
  }

  core::Task<core::Result<Finding>> inspect_audio(Excerpts excerpts) {
    const auto deadline = environment_.clock.now() + environment_.options.timeouts.store;
    auto print = rules::ingest::audio_print(excerpts);
    auto found = co_await media_->inspect(std::move(excerpts), request_.principal->key(), deadline);
    if (!found && !is_fault_of_file(found.error())) co_return std::unexpected(found.error());
    Finding finding;
    if (!found) {
      finding.facts.error = found.error();
      co_return finding;
    }
    finding.missing = found->missing;
    finding.facts = rules::ingest::audio_facts(std::move(*found), std::move(print));
    co_return finding;
  }

  /// Asks for more each time, so that tags which are spread over a large area take few rounds. Beyond the
  /// limits, the file is planned with what was found.
  void write_finding(const Finding& finding, std::uint64_t size, std::span<const core::ByteRange> sent) {
    json_.begin_object();
    const auto room = kExcerptBytesMax - total_length(sent);
    if (const auto& missing = finding.missing;
        missing && missing->offset < size && missing->length <= room && sent.size() < kExcerptsMax) {
      const auto ahead = kReadAheadBytes << (std::max<std::size_t>(sent.size(), 2) - 2);
      const auto end = std::min(size, missing->offset + std::min(missing->length + ahead, room));
      // Near the end, parsers search backwards.
      const auto length =
          end == size ? std::min({size, room, size - missing->offset + ahead}) : end - missing->offset;
      json_.key("need").begin_array().value(end - length).value(length).end_array();
    } else {
      write_facts(json_.key("facts"), finding.facts);
    }
    json_.end_object();
  }

  Environment& environment_;
  Request& request_;
  rules::ingest::MediaReader* media_ = nullptr;
  JsonWriter json_;
  std::size_t text_bytes_ = 0;
};

}  // namespace

core::Task<Response> post_inspect(Environment& environment, Request& request) {
  const auto slot = environment.uploads.take(request.principal->key());
  if (!slot) co_return problem(overloaded());
  Inspector inspector(environment, request);
  auto answer = co_await inspector.run();
  co_return answer ? json_response(std::move(*answer)) : problem(answer.error());
}

}  // namespace kadenza::views
