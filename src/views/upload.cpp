// SPDX-License-Identifier: AGPL-3.0-or-later
// POST /api/v1/songs: a raw body or a form, written to the library piece by piece; and the question that
// spares it.
#include <algorithm>
#include <cstring>

#include "core/path_tags.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/media_reader.hpp"
#include "views/answer.hpp"
#include "views/handlers.hpp"
#include "views/ingest/routes.hpp"
#include "views/ingest/upload_parameters.hpp"
#include "views/multipart.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

namespace {

/// Of a body that comes fast, after the first piece: its audio is looked at while the others arrive.
constexpr std::size_t kPieceBytes = 1024 * 1024;
constexpr std::size_t kSmallPieceBytes = 256 * 1024;
constexpr auto kFast = std::chrono::milliseconds(50);
/// Of a slow body, so that a replica which copies it meanwhile sees progress.
constexpr std::size_t kSlowPieceBytes = 64 * 1024;
constexpr auto kSlow = std::chrono::seconds(1);
constexpr std::uint64_t kEmbeddedCoverBytesMax = 16 * 1024 * 1024;
constexpr std::chrono::seconds kBackstopMax = std::chrono::days(30);
constexpr std::chrono::minutes kCutTimeout{30};
constexpr std::size_t kFormFieldBytesMax = 8 * 1024;
constexpr std::string_view kNoFile = "The form has no part \"file\": send the audio in one.";
constexpr std::string_view kEmptyFile = "The file is empty.";

/// Replication fails by itself when it stalls. The deadline is only a backstop, at a rate below the share of
/// one copy when the maximum number of uploads is replicated over 0.5 Mbit/s.
std::chrono::seconds replication_backstop(std::uint64_t bytes) {
  constexpr std::uint64_t kBytesPerSecond = 100;
  return std::min(std::chrono::seconds(bytes / kBytesPerSecond), kBackstopMax);
}

/// One upload from the first byte to the answer.
class Receiver {
 public:
  Receiver(Environment& environment, Request& request) : environment_(environment), request_(request) {}

  core::Task<core::Result<core::UploadOutcome>> run() {
    const auto& limits = environment_.options.limits;
    KADENZA_CO_TRY_VOID(request_.body.limit(limits.upload_bytes));
    request_.body.allow_any_rate();
    for (const auto& [name, value] : request_.target.query)
      KADENZA_CO_TRY_VOID(parameters_.take(name, value));
    overrides_.by_admin = request_.principal->role == core::Role::kAdmin;
    overrides_.receipt = request_.receipt;

    const auto boundary = multipart_boundary(request_.field(http::field::content_type).value_or(""));
    if (boundary && boundary->empty())
      co_return fail(Errc::kInvalidArgument, "The form's Content-Type has no valid boundary.");
    core::Result<void> received;
    if (boundary) {
      received = co_await receive_form(*boundary);
    } else {
      KADENZA_CO_TRY_VOID(co_await receive_sidecars());
      received = co_await receive_raw();
    }
    if (!received) co_return std::unexpected(std::move(received).error());
    if (!upload_) co_return fail(Errc::kInvalidArgument, std::string(kNoFile));
    if (size_ == 0) co_return fail(Errc::kInvalidArgument, std::string(kEmptyFile));
    auto outcome = co_await store();
    if (outcome) outcome->warnings.insert(outcome->warnings.end(), warnings_.begin(), warnings_.end());
    co_return outcome;
  }

  /// What the file's path tells, when tags are missing and the uploader named it.
  const std::optional<core::Tags>& from_path() const { return from_path_; }
  /// Whether a name that the tags lack was taken from the path.
  bool guessed() const { return guessed_; }

 private:
  core::Task<core::Result<void>> read_exactly(std::span<std::uint8_t> out) {
    if (out.empty()) co_return core::Result<void>{};
    KADENZA_CO_TRY(const auto got, co_await request_.body.read(out));
    if (got < out.size())
      co_return fail(Errc::kInvalidArgument, "The body is shorter than cover_bytes and lyrics_bytes.");
    co_return core::Result<void>{};
  }

  /// A folder's picture and the lyrics precede the audio in the body.
  core::Task<core::Result<void>> receive_sidecars() {
    if (const auto bytes = parameters_.cover_bytes + parameters_.artist_picture_bytes; bytes > 0)
      KADENZA_CO_TRY_VOID(co_await reserve_cover_memory(bytes));
    KADENZA_CO_TRY_VOID(co_await receive_picture(parameters_.cover_bytes, overrides_.cover));
    KADENZA_CO_TRY_VOID(
        co_await receive_picture(parameters_.artist_picture_bytes, overrides_.artist_picture));
    if (parameters_.lyrics_bytes == 0) co_return core::Result<void>{};
    std::vector<std::uint8_t> bytes(parameters_.lyrics_bytes);
    KADENZA_CO_TRY_VOID(co_await read_exactly(bytes));
    overrides_.lyrics.emplace(bytes.begin(), bytes.end());
    if (!rules::ingest::is_utf8(*overrides_.lyrics))
      co_return fail(Errc::kInvalidArgument,
                     core::message("upload_lyrics_not_utf8", "The lyrics are not UTF-8."));
    co_return core::Result<void>{};
  }

  /// A bad picture does not keep the song out.
  core::Task<core::Result<void>> receive_picture(std::size_t bytes, std::optional<core::Image>& image) {
    if (bytes == 0) co_return core::Result<void>{};
    KADENZA_CO_TRY(auto* const media, media_reader(environment_));
    std::vector<std::uint8_t> picture(bytes);
    KADENZA_CO_TRY_VOID(co_await read_exactly(picture));
    auto cover =
        co_await media->prepare_cover(std::move(picture), request_.principal->key(), piece_deadline());
    if (cover) {
      image = std::move(*cover);
    } else if (is_fault_of_file(cover.error())) {
      warnings_.push_back(cover.error().detail);
    } else {
      co_return std::unexpected(cover.error());
    }
    co_return core::Result<void>{};
  }

  /// Once for each upload: a second wait could deadlock.
  core::Task<core::Result<void>> reserve_cover_memory(std::size_t bytes) {
    if (cover_memory_) co_return core::Result<void>{};
    auto& covers = environment_.budgets.upload_cover_bytes;
    auto memory = co_await covers.acquire(kBackstopMax, std::min(bytes, covers.capacity()));
    if (!memory) co_return std::unexpected(overloaded());
    cover_memory_.emplace(std::move(*memory));
    co_return core::Result<void>{};
  }

  core::Task<core::Result<void>> receive_track() {
    KADENZA_CO_TRY(auto* const media, media_reader(environment_));
    KADENZA_CO_TRY(auto tags, core::checked_tags(overrides_.apply_to({})));
    KADENZA_CO_TRY_VOID(co_await start(std::nullopt));
    rules::ingest::CueTrack track{std::move(tags), parameters_.range};
    const auto deadline = environment_.clock.now() + kCutTimeout;
    KADENZA_CO_TRY(size_, co_await media->cut(parameters_.image, request_.principal->key(), std::move(track),
                                              *upload_, deadline));
    co_return core::Result<void>{};
  }

  core::Task<core::Result<core::UploadOutcome>> store() {
    // The cover stays in memory until the song is replicated, and only the file's size bounds it beforehand.
    KADENZA_CO_TRY_VOID(co_await reserve_cover_memory(std::min(size_, kEmbeddedCoverBytesMax)));
    const auto deadline =
        environment_.clock.now() + environment_.options.timeouts.store + replication_backstop(size_);
    auto outcome = co_await upload_->finish(overrides_, deadline);
    if (outcome || outcome.error().code != Errc::kMissingTags || parameters_.path.empty()) co_return outcome;
    from_path_ = core::tags_from_path(parameters_.path);
    if (!parameters_.guess) co_return outcome;
    const auto missing = missing_tags(outcome.error());
    for (const auto tag : missing) {
      if (tag == "title") overrides_.title = from_path_->title;
      if (tag == "artist")
        overrides_.artist =
            from_path_->artist.empty() ? core::kUnknownArtist : std::string_view(from_path_->artist);
    }
    if (missing.size() == 2) fill_in_album();
    outcome = co_await upload_->finish(overrides_, deadline);
    guessed_ = outcome.has_value();
    co_return outcome;
  }

  /// A file with neither title nor artist has no tags.
  void fill_in_album() {
    if (!overrides_.album && !from_path_->album.empty()) overrides_.album = from_path_->album;
    if (!overrides_.track && from_path_->track > 0) overrides_.track = from_path_->track;
    if (!overrides_.disc && from_path_->disc > 0) overrides_.disc = from_path_->disc;
    if (!overrides_.year && from_path_->year > 0) overrides_.year = from_path_->year;
    if (!overrides_.album_artist && !from_path_->album_artist.empty())
      overrides_.album_artist = from_path_->album_artist;
  }

  core::Deadline piece_deadline() const {
    return environment_.clock.now() + environment_.options.timeouts.call;
  }

  core::Task<core::Result<void>> start(std::optional<std::uint64_t> expected_size) {
    auto upload = co_await environment_.library.start_upload(
        expected_size, core::owner_key(*request_.principal), piece_deadline());
    if (!upload) co_return std::unexpected(std::move(upload).error());
    upload_ = std::move(*upload);
    co_return co_await upload_->check_quorum(request_.receipt, piece_deadline());
  }

  core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes) {
    size_ += bytes.size();
    co_return co_await upload_->write(bytes, piece_deadline());
  }

  core::Task<core::Result<void>> receive_raw() {
    if (!parameters_.image.empty()) co_return co_await receive_track();
    auto length = request_.body.length();
    if (length)
      *length -= parameters_.cover_bytes + parameters_.artist_picture_bytes + parameters_.lyrics_bytes;
    if (length == 0) co_return fail(Errc::kInvalidArgument, std::string(kEmptyFile));
    auto started = co_await start(length);
    if (!started) co_return started;
    const auto large = environment_.budgets.large_upload_buffers.try_acquire();
    std::vector<std::uint8_t> piece(
        std::min<std::uint64_t>(length.value_or(kPieceBytes), large ? kPieceBytes : kSmallPieceBytes));
    for (std::size_t wanted = kSmallPieceBytes;;) {
      const auto room = std::span(piece).first(std::min(piece.size(), wanted));
      const auto asked = environment_.clock.now();
      auto got = co_await request_.body.read(room);
      const auto took = environment_.clock.now() - asked;
      wanted = took < kFast ? kPieceBytes : took < kSlow ? kSmallPieceBytes : kSlowPieceBytes;
      if (!got) co_return std::unexpected(std::move(got).error());
      if (*got == 0) co_return core::Result<void>{};
      auto written = co_await write(room.first(*got));
      if (!written) co_return written;
    }
  }

  core::Task<core::Result<void>> receive_form(std::string boundary) {
    MultipartParser parser(boundary);
    for (;;) {
      const auto event = parser.next();
      if (!event) co_return std::unexpected(event.error());
      if (event->kind == MultipartParser::Kind::kEnd) break;
      if (event->kind != MultipartParser::Kind::kNeedMore) {
        auto handled = co_await handle(*event);
        if (!handled) co_return handled;
        continue;
      }
      auto got = co_await request_.body.read(parser.prepare(kSmallPieceBytes));
      if (!got) co_return std::unexpected(std::move(got).error());
      if (*got == 0)
        co_return fail(Errc::kInvalidArgument, "The form is truncated: its closing boundary is missing.");
      parser.commit(*got);
    }
    co_return co_await skip_epilogue();
  }

  core::Task<core::Result<void>> handle(MultipartParser::Event event) {
    using Kind = MultipartParser::Kind;
    if (event.kind == Kind::kPartBegin) {
      part_ = event.text;
      value_.clear();
      if (part_ != "file") co_return core::Result<void>{};
      if (upload_) co_return fail(Errc::kInvalidArgument, "The form has more than one part \"file\".");
      co_return co_await start(std::nullopt);
    }
    if (event.kind == Kind::kData && part_ == "file") {
      const std::span bytes(reinterpret_cast<const std::uint8_t*>(event.text.data()), event.text.size());
      co_return co_await write(bytes);
    }
    if (event.kind == Kind::kData) {
      if (value_.size() + event.text.size() > kFormFieldBytesMax)
        co_return fail(Errc::kInvalidArgument, "The form field " + part_ + " is too long.");
      value_ += event.text;
    }
    if (event.kind == Kind::kPartEnd && part_ != "file") co_return parameters_.take(part_, std::move(value_));
    co_return core::Result<void>{};
  }

  core::Task<core::Result<void>> skip_epilogue() {
    std::array<std::uint8_t, 1024> rest;
    for (;;) {
      auto got = co_await request_.body.read(rest);
      if (!got) co_return std::unexpected(std::move(got).error());
      if (*got == 0) co_return core::Result<void>{};
    }
  }

  Environment& environment_;
  Request& request_;
  UploadParameters parameters_;
  core::TagOverrides& overrides_ = parameters_.overrides;
  std::optional<core::Semaphore::Permit> cover_memory_;
  std::vector<core::Message> warnings_;
  std::optional<core::Tags> from_path_;
  bool guessed_ = false;
  std::unique_ptr<core::Upload> upload_;
  std::uint64_t size_ = 0;
  std::string part_, value_;  ///< of the form's part under way
};

}  // namespace

core::Task<Response> post_song(Environment& environment, Request& request) {
  const auto place = environment.uploads.take(request.principal->key());
  if (!place) {
    // 503: another node may have a place; the code tells those who know one node only to wait for theirs.
    auto busy = problem(
        http::status::service_unavailable, core::to_string(Errc::kTooManyRequests),
        core::message("too_many_uploads", "Too many uploads are in progress; try again in a moment."));
    co_return std::move(busy.add("Retry-After", "2"));
  }
  Receiver receiver(environment, request);
  const auto outcome = co_await receiver.run();
  if (!outcome) {
    environment.metrics.upload_done(core::to_string(outcome.error().code));
    if (outcome.error().code == Errc::kMissingTags)
      co_return missing_tags_problem(outcome.error(), receiver.from_path());
    co_return problem(outcome.error());
  }
  environment.metrics.upload_done(outcome->added ? "added" : "already_there");
  auto response = json_response(to_json(*outcome, receiver.guessed()),
                                outcome->added ? http::status::created : http::status::ok);
  response.add("Location",
               std::string(request.forwarded_prefix()) + "/api/v1/songs/" + outcome->song.id.text());
  co_return response;
}

core::Task<Response> get_uploaded(Environment& environment, Request& request) {
  const auto audio = id_argument<core::Digest>(request, "audio");
  if (!audio) co_return problem(audio.error());
  UploadParameters parameters;
  for (const auto& [name, value] : request.target.query) {
    if (const auto set = parameters.take(name, value); !set) co_return problem(set.error());
  }
  const auto song =
      co_await environment.library.find_uploaded(*audio, std::move(parameters.overrides), request.deadline);
  if (!song && song.error().code != Errc::kNotFound) co_return problem(song.error());
  JsonWriter json;
  json.begin_object().key("song");
  song ? write(json, *song) : void(json.null());
  auto response = json_response(json.end_object().take());
  response.add("Cache-Control", "no-store");
  co_return response;
}

}  // namespace kadenza::views
