// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/music_library.hpp"
#include "core/seek_table.hpp"
#include "core/song.hpp"
#include "core/sound.hpp"
#include "core/task.hpp"
#include "core/unique_fd.hpp"
#include "rules/ingest/media_reader.hpp"
#include "services/media/packet_hash.hpp"
#include "services/media/transcode_messages.hpp"

namespace kadenza::services::media {

/// What an audio file is and says of itself.
struct Probe {
  core::Tags tags;  ///< as the file has them; core::checked_tags() bounds them and says what is missing
  core::AudioProperties properties;
  std::optional<core::Image> cover;  ///< the front cover, or else its first picture, as embedded
  bool legacy_text = false;          ///< some text is not Unicode and was read as Latin-1: see interpret()
  std::optional<std::string> lyrics{};
  std::optional<core::Digest> stream{};  ///< of the audio alone, so retagging leaves it unchanged
  std::vector<core::Message> warnings{};
  PacketHash packets{};
};

struct MediaOptions {
  /// The executable kadenza-media. It is started with the first job and ends itself when it had none for
  /// `idle_exit`, so an idle node does not pay for its memory.
  std::filesystem::path program;
  std::chrono::seconds idle_exit{60};
  std::uint32_t foreground_jobs = 4;        ///< probes and resizes that run at once
  std::uint32_t early_jobs = 2;             ///< early probes that run at once, beside the others
  std::uint32_t background_jobs = 1;        ///< analyses that run at once, at low priority
  std::uint32_t cut_jobs = 2;               ///< CUE tracks that are encoded at once
  std::uint32_t waiting_jobs = 4096;        ///< of each kind; further ones are refused with kTooManyRequests
  std::uint64_t memory_bytes = 512u << 20;  ///< what one job may allocate
  std::chrono::milliseconds foreground_limit{30'000};  ///< wall-clock and CPU time of one probe or resize
  std::chrono::milliseconds background_limit{600'000};
  std::chrono::milliseconds arrival_limit{4'000};  ///< how long an early probe waits for the rest of its file
};

class EarlyProbe;

/// The node's side of parsing untrusted media. Files are parsed by processes that can do nothing but read
/// that file and answer, and that see files of one uploader at most: a file that crashes, hangs or takes over
/// its process harms nobody else. Thread-safe. Calls run on their caller's executor and may be cancelled;
/// those under way must have ended before the service is destroyed.
///
/// Errors of all calls: kUnsupportedMedia (not one of the formats of core::AudioFormat), kDamagedMedia (cut
/// or broken, or its process crashed or went over a limit), kDeadlineExceeded, kTooManyRequests (queue
/// full), kUnavailable (the host failed, not the file: no sandbox, a read error, overload), kCancelled.
class MediaService {
 public:
  MediaService(const core::Clock& clock, MediaOptions options);
  ~MediaService();
  MediaService(const MediaService&) = delete;
  MediaService& operator=(const MediaService&) = delete;

  /// Parses a built-in valid file in the sandbox. kUnavailable says why this host cannot, and what to do.
  core::Task<core::Result<void>> self_test();

  /// Checks a file before it is acknowledged: what it is (by content), its tags and cover, every packet
  /// demuxed, the first and last 5 s decoded. `file` is borrowed until the call ends, is read from offset 0
  /// whatever its position, and should be open for reading only. `uploader`: whose file it is, by any name;
  /// when it is empty, nobody else's file meets the same process.
  core::Task<core::Result<Probe>> probe(int file, std::string uploader, core::Deadline deadline);

  /// Begins to probe a file that will have `size` bytes and whose end is about to arrive. Has places of its
  /// own, so that whoever is slow to send keeps nobody else's file waiting. None when they are taken or the
  /// media process does not take the file: then probe() it when it is whole. Blocks for milliseconds at most.
  std::unique_ptr<EarlyProbe> probe_early(int file, std::uint64_t size, std::string_view uploader);

  /// Starts a worker and returns the socket to it (transcode_messages.hpp); closing that ends the worker. The
  /// caller limits how many run. Blocks for milliseconds at most.
  core::Result<core::UniqueFd> start_transcode(const TranscodeJob& job, std::uint64_t file_bytes);

  /// Decodes a stored file whole, at low priority: loudness, waveform, and whether it is damaged
  /// (which is a fact, not an error).
  core::Task<core::Result<core::Analysis>> analyse(int file, core::Deadline deadline);

  /// Demuxes a stored file. kUnsupportedMedia if it can have no table.
  core::Task<core::Result<core::SeekTable>> seek_table(int file, core::Deadline deadline);

  /// Decodes a file whole, and a FLAC against the MD5 in its header. Shares the slots of cut().
  core::Task<core::Result<void>> verify(int file, core::Deadline deadline);

  /// Scales a cover down to at most `pixels` wide and high (0, or more than it has: its own size), as JPEG,
  /// or as PNG when it has transparent pixels.
  core::Task<core::Result<core::Image>> resize(std::vector<std::uint8_t> image, std::uint32_t pixels,
                                               core::Deadline deadline);

  /// Joins covers into a square JPEG of `pixels`, row by row, each cropped to its middle. They should come
  /// from resize(), so that no uploader's own bytes meet another's cover in one process.
  core::Task<core::Result<core::Image>> collage(std::array<core::Image, core::kCollageTiles> tiles,
                                                std::uint32_t pixels, core::Deadline deadline);

  /// Reads the tags from parts of a file, or says which part is missing.
  core::Task<core::Result<rules::ingest::Inspection>> inspect(rules::ingest::Excerpts excerpts,
                                                              std::string uploader, core::Deadline deadline);

  /// A picture as a cover that can be stored: unchanged, or scaled down. kTooLarge if it has too many pixels.
  core::Task<core::Result<core::Image>> prepare_cover(std::vector<std::uint8_t> picture, std::string uploader,
                                                      core::Deadline deadline);

  using Sink = std::function<core::Task<core::Result<void>>(std::span<const std::uint8_t>)>;
  /// Encodes a range of a lossless file as FLAC frames into `sink`, and returns their STREAMINFO block.
  core::Task<core::Result<std::vector<std::uint8_t>>> cut(int file, rules::ingest::CueRange range, Sink sink,
                                                          core::Deadline deadline);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kadenza::services::media
