// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/ingest_media.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "services/media/ingest_flac.hpp"

namespace kadenza::services::media {
namespace {

constexpr std::size_t kImagesMax = 8;
constexpr std::ptrdiff_t kImagesPerUploaderMax = 4;
constexpr std::chrono::hours kImageLifetime{1};

std::unexpected<core::Error> temporary_file_error() {
  const int number = errno;
  return core::fail(number == ENOSPC || number == EDQUOT ? core::Errc::kNoSpace : core::Errc::kInternal,
                    fmt::format("cannot use a temporary file in the node's data directory: {}",
                                std::generic_category().message(number)));
}

}  // namespace

class IngestMedia::Receiver final : public rules::ingest::ImageUpload {
 public:
  Receiver(IngestMedia& owner, File file, std::string uploader)
      : owner_(owner), file_(std::move(file)), uploader_(std::move(uploader)) {}

  core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes) override {
    hash_.update(bytes);
    return owner_.append(file_->get(), bytes);
  }

  std::string finish() override {
    auto id = hash_.finish().text();
    owner_.keep({id, uploader_, file_, owner_.clock_.now()});
    return id;
  }

 private:
  IngestMedia& owner_;
  File file_;
  std::string uploader_;
  core::Sha256 hash_;
};

core::Task<core::Result<rules::ingest::Inspection>> IngestMedia::inspect(rules::ingest::Excerpts excerpts,
                                                                         std::string uploader,
                                                                         core::Deadline deadline) {
  drop_expired();
  return media_.inspect(std::move(excerpts), std::move(uploader), deadline);
}

core::Task<core::Result<IngestMedia::File>> IngestMedia::temporary_file() {
  co_return co_await core::run_on(blocking_, [this]() -> core::Result<File> {
    std::string name = (folder_ / ".image-XXXXXX").string();
    core::UniqueFd file(::mkostemp(name.data(), O_CLOEXEC));
    if (!file) return temporary_file_error();
    ::unlink(name.c_str());
    return std::make_shared<const core::UniqueFd>(std::move(file));
  });
}

core::Task<core::Result<void>> IngestMedia::append(int file, std::span<const std::uint8_t> bytes) {
  co_return co_await core::run_on(blocking_, [file, bytes]() -> core::Result<void> {
    for (auto rest = bytes; !rest.empty();) {
      const auto written = ::write(file, rest.data(), rest.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return temporary_file_error();
      rest = rest.subspan(static_cast<std::size_t>(written));
    }
    return {};
  });
}

core::Task<core::Result<std::unique_ptr<rules::ingest::ImageUpload>>> IngestMedia::receive_image(
    std::string uploader) {
  KADENZA_CO_TRY(auto file, co_await temporary_file());
  co_return std::make_unique<Receiver>(*this, std::move(file), std::move(uploader));
}

core::Task<core::Result<void>> IngestMedia::copy(int file, std::uint64_t size, core::Upload& upload,
                                                 core::Deadline deadline) {
  std::vector<std::uint8_t> piece(std::size_t{256} * 1024);
  for (std::uint64_t offset = 0; offset < size;) {
    auto read = [&]() -> core::Result<std::size_t> {
      const auto got = ::pread(file, piece.data(), piece.size(), static_cast<off_t>(offset));
      if (got <= 0) return temporary_file_error();
      return static_cast<std::size_t>(got);
    };
    KADENZA_CO_TRY(const std::size_t count, co_await core::run_on(blocking_, read));
    KADENZA_CO_TRY_VOID(co_await upload.write(std::span(piece).first(count), deadline));
    offset += count;
  }
  co_return core::Result<void>();
}

core::Task<core::Result<std::uint64_t>> IngestMedia::cut(std::string image, std::string uploader,
                                                         rules::ingest::CueTrack track, core::Upload& upload,
                                                         core::Deadline deadline) {
  const File source = find(image, uploader);
  if (!source)
    co_return core::fail(core::Errc::kNotFound, "This node does not have the image; send it again.");
  // The header states the length and checksum of the audio, so the frames wait in a file.
  KADENZA_CO_TRY(const File frames, co_await temporary_file());
  std::uint64_t size = 0;
  const MediaService::Sink sink = [&](std::span<const std::uint8_t> bytes) {
    size += bytes.size();
    return append(frames->get(), bytes);
  };
  KADENZA_CO_TRY(const auto stream_info, co_await media_.cut(source->get(), track.range, sink, deadline));
  const auto header = flac_header(stream_info, track.tags);
  KADENZA_CO_TRY_VOID(co_await upload.write(header, deadline));
  KADENZA_CO_TRY_VOID(co_await copy(frames->get(), size, upload, deadline));
  co_return header.size() + size;
}

core::Task<std::vector<bool>> IngestMedia::stores(std::vector<core::Digest> files) {
  co_return co_await core::run_on(blocking_, [this, &files] {
    std::vector<bool> stored;
    stored.reserve(files.size());
    for (const core::Digest& file : files) stored.push_back(has_blob_(file));
    return stored;
  });
}

void IngestMedia::keep(Image image) {
  release_image(image.id, image.uploader);
  const std::scoped_lock lock(mutex_);
  if (std::ranges::count(images_, image.uploader, &Image::uploader) >= kImagesPerUploaderMax)
    images_.erase(std::ranges::find(images_, image.uploader, &Image::uploader));
  if (images_.size() >= kImagesMax) images_.pop_front();
  images_.push_back(std::move(image));
}

IngestMedia::File IngestMedia::find(const std::string& image, const std::string& uploader) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find_if(
      images_, [&](const Image& kept) { return kept.id == image && kept.uploader == uploader; });
  if (found == images_.end()) return nullptr;
  found->used = clock_.now();
  images_.splice(images_.end(), images_, found);
  return found->file;
}

void IngestMedia::release_image(const std::string& image, const std::string& uploader) {
  drop_expired();
  const std::scoped_lock lock(mutex_);
  images_.remove_if([&](const Image& kept) { return kept.id == image && kept.uploader == uploader; });
}

void IngestMedia::drop_expired() {
  const std::scoped_lock lock(mutex_);
  while (!images_.empty() && clock_.now() - images_.front().used > kImageLifetime) images_.pop_front();
}

}  // namespace kadenza::services::media
