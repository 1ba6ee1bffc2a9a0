// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/sender.hpp"

#include <algorithm>

#include "core/json_getters.hpp"
#include "core/message_ids.hpp"
#include "core/percent_encoding.hpp"

namespace kadenza::interface {
namespace {

/// The end of the path, from which the node may guess tags. Empty if it is not printable UTF-8.
std::string path_for_guessing(const UploadFile& file) {
  constexpr std::ptrdiff_t kFolders = 3;  // artist, album, disc
  std::string path = file.path.substr(file.root_length);
  while (std::ranges::count(path, '/') > kFolders) path.erase(0, path.find('/') + 1);
  return printable(path) == path ? path : std::string();
}

}  // namespace

core::Task<core::Result<middleware::UploadAnswer>> FileSender::send(const PlannedUpload& song,
                                                                    std::string identity, bool always_send) {
  if (song.error) co_return std::unexpected(*song.error);
  if (!body_) {
    auto moved = [this](std::int64_t bytes) {
      if (bytes <= 0) began_ = Progress::Clock::now();
      progress_.moved(bytes);
    };
    KADENZA_CO_TRY(body_, middleware::FileBody::open(song.file->path, moved));
  }
  const auto open_picture = [&](const UploadFile* picture) -> std::unique_ptr<middleware::FileBody> {
    if (picture == nullptr) return nullptr;
    auto opened = middleware::FileBody::open(picture->path, {});
    if (opened) return std::move(*opened);
    batch_.report.warn(song.file->path, opened.error().detail);
    return nullptr;
  };
  const auto cover = open_picture(song.cover), artist_picture = open_picture(song.artist_picture);
  const UploadOptions& options = batch_.options;
  const middleware::UploadDetails details{.title = options.title,
                                          .artist = options.artist,
                                          .album = options.album,
                                          .path = path_for_guessing(*song.file),
                                          .guess = options.guess,
                                          .update = options.update,
                                          .restore = options.restore,
                                          .query = song.query,
                                          .cover = cover.get(),
                                          .lyrics = song.lyrics,
                                          .artist_picture = artist_picture.get(),
                                          .identity = std::move(identity),
                                          .always_send = always_send};
  const std::function<UploadThrottle::Answer()> request = [&] {
    return song.cut ? send_track(details) : batch_.client.upload(*body_, details);
  };
  KADENZA_CO_TRY(auto answer, co_await retry_.run([&] { return throttle_.send(request, began_); }));
  sent_ = sent_ || answer.sent;
  answer.guessed = answer.guessed || song.guessed;
  // This warning recommends --guess, so drop it if that is already set.
  if (options.guess)
    std::erase_if(answer.warnings,
                  [](const auto& warning) { return warning.is(core::message_ids::kTagIsPlaceholder); });
  co_return answer;
}

core::Task<core::Result<void>> FileSender::send_image() {
  auto request = batch_.client.call(boost::beast::http::verb::post, "/api/v1/uploads/images", body_.get());
  KADENZA_CO_TRY(const auto answer, co_await std::move(request));
  image_ = core::json_text(answer, "image");
  co_return core::Result<void>();
}

core::Task<core::Result<middleware::UploadAnswer>> FileSender::send_track(middleware::UploadDetails details) {
  // The node may have restarted or evicted the image, or another node may answer now.
  constexpr int kImageAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    if (image_.empty()) KADENZA_CO_TRY_VOID(co_await send_image());
    auto answer = co_await batch_.client.upload_track(image_, details);
    if (answer || answer.error().code != core::Errc::kNotFound || attempt == kImageAttemptsMax)
      co_return answer;
    image_.clear();
  }
}

core::Task<void> FileSender::finish(const UploadFile& file) {
  if (sent_) batch_.report.bytes += file.stamp.size;
  if (!sent_) progress_.skipped(file.stamp.size);
  if (image_.empty()) co_return;
  auto request = batch_.client.call(boost::beast::http::verb::delete_,
                                    "/api/v1/uploads/images/" + core::percent_encoded(image_));
  (void)co_await std::move(request);  // otherwise the image expires
}

}  // namespace kadenza::interface
