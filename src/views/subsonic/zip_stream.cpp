// SPDX-License-Identifier: AGPL-3.0-or-later
// libarchive writes front to back; libzip and minizip need an output that can seek.
#include "views/subsonic/zip_stream.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <new>
#include <span>
#include <utility>

#include <archive.h>
#include <archive_entry.h>

#include "core/reopen_song.hpp"
#include "core/utf8_locale.hpp"

namespace kadenza::views::subsonic {
namespace {

class ZipStream final : public core::AudioStream {
 public:
  ZipStream(core::MusicLibrary& library, const core::Clock& clock, std::vector<ZipMember> members)
      : library_(library),
        clock_(clock),
        members_(std::move(members)),
        writer_(archive_write_new(), archive_write_free) {
    if (!writer_) throw std::bad_alloc();
  }

  core::Result<void> begin() {
    KADENZA_TRY_VOID(check(archive_write_set_format_zip(writer_.get())));
    KADENZA_TRY_VOID(check(archive_write_zip_set_compression_store(writer_.get())));
    KADENZA_TRY_VOID(check(archive_write_set_bytes_per_block(writer_.get(), 0)));
    return check(archive_write_open(writer_.get(), &output_, nullptr, append, nullptr));
  }

  /// Writes the next header, piece of a song, or the directory at the end.
  core::Task<core::Result<void>> advance(core::Deadline deadline) {
    if (left_ > 0) {
      const std::span into(piece_.data(), std::min<std::uint64_t>(piece_.size(), left_));
      KADENZA_CO_TRY(const auto count, co_await song_->read(into, deadline));
      if (count == 0)
        co_return core::fail(core::Errc::kCorrupted, "The stored copy of the song is too short.");
      left_ -= count;
      co_return check(archive_write_data(writer_.get(), piece_.data(), count));
    }
    song_.reset();
    ended_ = next_ == members_.size();
    if (ended_) co_return check(archive_write_close(writer_.get()));
    const ZipMember& member = members_[next_++];
    const core::ByteRange whole{0, member.size};
    auto opening = next_ == 1
                       ? library_.open(member.song, member.audio, whole, deadline)
                       : core::reopen_song(library_, clock_, member.song, member.audio, whole, deadline);
    KADENZA_CO_TRY(song_, co_await std::move(opening));
    left_ = member.size;
    co_return write_header(member);
  }

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline deadline) override {
    while (sent_ == output_.size() && !ended_) {
      output_.clear();
      sent_ = 0;
      KADENZA_CO_TRY_VOID(co_await advance(deadline));
    }
    const auto count = std::min(out.size(), output_.size() - sent_);
    std::copy_n(output_.data() + sent_, count, out.data());
    sent_ += count;
    co_return count;
  }

 private:
  static la_ssize_t append(archive*, void* output, const void* bytes, std::size_t count) {
    static_cast<std::string*>(output)->append(static_cast<const char*>(bytes), count);
    return static_cast<la_ssize_t>(count);
  }

  static core::Result<void> check(la_ssize_t status) {
    if (status >= ARCHIVE_OK || status == ARCHIVE_WARN) return {};
    return core::fail(core::Errc::kInternal, "The ZIP file cannot be written.");
  }

  core::Result<void> write_header(const ZipMember& member) {
    const core::Utf8Locale locale;
    const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(),
                                                                         archive_entry_free);
    if (!entry) throw std::bad_alloc();
    archive_entry_set_pathname(entry.get(), member.path.c_str());
    archive_entry_set_mode(entry.get(), AE_IFREG | 0644U);
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(member.size));
    const auto seconds = std::chrono::floor<std::chrono::seconds>(member.modified.time_since_epoch());
    archive_entry_set_mtime(entry.get(), seconds.count(), 0);
    return check(archive_write_header(writer_.get(), entry.get()));
  }

  core::MusicLibrary& library_;
  const core::Clock& clock_;
  std::vector<ZipMember> members_;
  std::size_t next_ = 0;
  std::unique_ptr<core::AudioStream> song_;
  std::uint64_t left_ = 0;  ///< bytes of `song_`
  std::vector<std::uint8_t> piece_ = std::vector<std::uint8_t>(32U << 10U);
  std::string output_;  ///< outlives `writer_`, which writes to it when it is freed
  std::size_t sent_ = 0;
  bool ended_ = false;
  std::unique_ptr<archive, int (*)(archive*)> writer_;
};

}  // namespace

core::Task<core::Result<std::unique_ptr<core::AudioStream>>> open_zip(core::MusicLibrary& library,
                                                                      const core::Clock& clock,
                                                                      std::vector<ZipMember> members,
                                                                      core::Deadline deadline) {
  auto stream = std::make_unique<ZipStream>(library, clock, std::move(members));
  KADENZA_CO_TRY_VOID(stream->begin());
  KADENZA_CO_TRY_VOID(co_await stream->advance(deadline));
  co_return std::move(stream);
}

}  // namespace kadenza::views::subsonic
