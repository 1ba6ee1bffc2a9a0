// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/song_file.hpp"

#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "core/song.hpp"
#include "core/text.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kFileNameMax = 255;
constexpr std::string_view kPartial = ".part";
constexpr std::size_t kReadBytes = 256u << 10;

std::unexpected<core::Error> io_error(const std::filesystem::path& file) {
  return std::unexpected(write_error(file, errno));
}

/// Like rename(), but fails with EEXIST if `to` exists.
int rename_new(const char* from, const char* to) {
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return 0;
  if (errno != EINVAL && errno != ENOSYS) return -1;
  // NFS and some FUSE file systems lack the flag: claim the name first.
  const int claimed = ::open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (claimed < 0) return -1;
  ::close(claimed);
  return ::rename(from, to);
}

core::Task<core::Result<void>> download_rest(middleware::Client& client, const middleware::SongInfo& song,
                                             SongFile& file, Progress& progress) {
  middleware::Download download = client.audio(song.id, file.size());
  std::vector<std::uint8_t> piece(kReadBytes);
  while (file.size() < song.size) {
    KADENZA_CO_TRY(const std::size_t count, co_await download.read(piece));
    if (count == 0) break;
    KADENZA_CO_TRY_VOID(file.append(std::span(piece).first(count)));
    progress.moved(static_cast<std::int64_t>(count));
  }
  co_return file.finish(song.audio_hash);
}

}  // namespace

core::Task<core::Result<void>> download_song(middleware::Client& client, const middleware::SongInfo& song,
                                             SongFile& file, Progress& progress) {
  if (file.size() > song.size) KADENZA_CO_TRY_VOID(file.clear());
  const bool resumed = file.size() > 0;
  progress.skipped(file.size());
  auto finished = co_await download_rest(client, song, file, progress);
  const bool wrong_bytes = !finished && finished.error().code == core::Errc::kCorrupted && file.size() == 0;
  if (!resumed || !wrong_bytes) co_return finished;
  progress.moved(-static_cast<std::int64_t>(song.size));
  co_return co_await download_rest(client, song, file, progress);
}

core::Error write_error(const std::filesystem::path& file, int number) {
  const core::Errc code =
      number == ENOSPC || number == EDQUOT ? core::Errc::kNoSpace : core::Errc::kInvalidArgument;
  return {code, trf("Cannot write {}: {}.", file.string(), std::generic_category().message(number))};
}

std::string file_name_for(const middleware::SongInfo& song) {
  std::string name = printable(fmt::format("{} - {}", song.artist, song.title));
  for (char& c : name) {
    if (c == '/') c = '_';
  }
  if (name.starts_with('.') || name.starts_with('-')) name.front() = '_';
  const auto format = core::parse_audio_format(song.format);
  const std::string extension = format ? fmt::format(".{}", core::file_extension(*format)) : "";
  core::truncate_utf8(name, kFileNameMax - extension.size() - kPartial.size());
  return name + extension;
}

SongFile::SongFile(std::filesystem::path target, std::filesystem::path partial, int descriptor)
    : target_(std::move(target)), partial_(std::move(partial)), descriptor_(descriptor) {}

SongFile::SongFile(SongFile&& other) noexcept
    : target_(std::move(other.target_)),
      partial_(std::move(other.partial_)),
      descriptor_(std::exchange(other.descriptor_, -1)),
      replaces_(other.replaces_),
      size_(other.size_),
      hash_(std::move(other.hash_)) {}

SongFile::~SongFile() {
  if (descriptor_ < 0) return;
  ::close(descriptor_);
  if (size_ == 0) ::unlink(partial_.c_str());
}

core::Result<SongFile> SongFile::open(std::filesystem::path target) {
  std::filesystem::path partial = target;
  partial += kPartial;
  KADENZA_TRY(SongFile file, open_new(std::move(target), std::move(partial)));
  file.replaces_ = true;
  return file;
}

core::Result<SongFile> SongFile::open_new(std::filesystem::path target, std::filesystem::path partial) {
  const int descriptor = ::open(partial.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
  if (descriptor < 0) return io_error(partial);
  SongFile file(std::move(target), std::move(partial), descriptor);
  KADENZA_TRY_VOID(file.hash_existing());
  return file;
}

core::Result<void> SongFile::hash_existing() {
  std::vector<std::uint8_t> piece(kReadBytes);
  while (true) {
    const ssize_t count = ::read(descriptor_, piece.data(), piece.size());
    if (count < 0) return io_error(partial_);
    if (count == 0) return {};
    hash_.update(std::span(piece).first(static_cast<std::size_t>(count)));
    size_ += static_cast<std::uint64_t>(count);
  }
}

core::Result<void> SongFile::append(std::span<const std::uint8_t> bytes) {
  hash_.update(bytes);
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor_, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return io_error(partial_);
    size_ += static_cast<std::uint64_t>(written);
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
  return {};
}

core::Result<void> SongFile::clear() {
  if (::ftruncate(descriptor_, 0) != 0 || ::lseek(descriptor_, 0, SEEK_SET) != 0) return io_error(partial_);
  hash_.finish();
  size_ = 0;
  return {};
}

core::Result<void> SongFile::finish(std::string_view audio_hash) {
  if (hash_.finish().text() != audio_hash) {
    KADENZA_TRY_VOID(clear());
    return core::fail(core::Errc::kCorrupted,
                      tr("The download does not match the song's hash; nothing was saved."));
  }
  if (::fsync(descriptor_) != 0) return io_error(partial_);
  const int renamed =
      replaces_ ? ::rename(partial_.c_str(), target_.c_str()) : rename_new(partial_.c_str(), target_.c_str());
  if (renamed != 0) return io_error(target_);
  ::close(std::exchange(descriptor_, -1));
  return {};
}

}  // namespace kadenza::interface
