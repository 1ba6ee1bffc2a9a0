// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "core/music_library.hpp"
#include "core/song.hpp"
#include "core/sound.hpp"
#include "services/media/media_service.hpp"

/// What the node and its media process say to each other. Both are of the same build on the same machine.
/// A job is one packet with two descriptors: the file, and the socket for the reply. The reply comes from a
/// worker that a file may have taken over: it is read as anything a stranger sends.
namespace kadenza::services::media {

enum class JobKind : std::uint8_t {
  kProbe = 1,
  kAnalyse = 2,
  kResize = 3,
  kFitCover = 4,
  kInspect = 5,
  kCut = 6,
  kTranscode = 7,
  kVerify = 8,
  kCollage = 9,
  kSeekTable = 10
};

/// Sent by the trusted side only, as it lies in memory.
struct Job {
  JobKind kind = JobKind::kProbe;
  /// Whose file it is. Files of one uploader may be parsed by one worker, one after the other; 0: the worker
  /// gets no other file.
  std::uint64_t uploader = 0;
  TranscodeJob transcode{};      ///< kTranscode
  std::uint32_t pixels = 0;      ///< kResize, kCollage
  std::uint32_t limit_ms = 0;    ///< wall-clock time; CPU time is limited to the same, rounded up
  std::uint32_t arrival_ms = 0;  ///< wall-clock time more, which the rest of the file may take to arrive
  std::uint64_t file_bytes = 0;  ///< that the file has, or will have once its end has arrived
  /// The end of the file has not arrived: the node sends a byte, any byte, on the reply's socket when there
  /// is more of it.
  bool arriving = false;
  std::uint64_t memory_bytes = 0;
  rules::ingest::CueRange range{};  ///< kCut
};

/// kCut has several replies: FLAC frames, and at last the STREAMINFO block.
struct CutPiece {
  std::vector<std::uint8_t> bytes;
  bool last = false;
};

/// Reported when the parser crashed or ran out of memory, which either the file or the host may have caused.
/// MediaService finds out which, and never returns this code.
inline constexpr core::Errc kParserFailed = core::Errc::kCorrupted;

/// A reply is its length (4 bytes, little-endian) and as many bytes.
inline constexpr std::size_t kReplyHeaderBytes = 4;
inline constexpr std::uint32_t kReplyBytesMax = 24u << 20;
inline constexpr std::size_t kPictureBytesMax = 16u << 20;
inline constexpr std::size_t kTextBytesMax = 4096;
inline constexpr std::size_t kLongTextBytesMax = 256u << 10;  ///< lyrics, a CUE sheet
inline constexpr std::size_t kListMax = 64;

std::array<std::uint8_t, kReplyHeaderBytes> encode_header(std::size_t body_bytes);
/// kDamagedMedia when the length is over kReplyBytesMax.
core::Result<std::size_t> decode_header(std::span<const std::uint8_t, kReplyHeaderBytes> header);

/// Texts and lists over the limits are cut by the encoder and refused by the decoder.
std::vector<std::uint8_t> encode_failure(const core::Error& error);
std::vector<std::uint8_t> encode_reply(const Probe& probe);
std::vector<std::uint8_t> encode_reply(const core::Analysis& facts);
std::vector<std::uint8_t> encode_reply(const core::Image& image);
std::vector<std::uint8_t> encode_reply(const rules::ingest::Inspection& inspection);
std::vector<std::uint8_t> encode_reply(const core::SeekTable& table);
std::vector<std::uint8_t> encode_reply(const CutPiece& piece);

/// The file of a kInspect job, written by the trusted side.
std::vector<std::uint8_t> encode_excerpts(const rules::ingest::Excerpts& excerpts);
rules::ingest::Excerpts decode_excerpts(std::span<const std::uint8_t> bytes);

/// Likewise for kCollage.
using CollageTiles = std::array<core::Image, core::kCollageTiles>;
std::vector<std::uint8_t> encode_tiles(const CollageTiles& tiles);
CollageTiles decode_tiles(std::span<const std::uint8_t> bytes);

/// The result that a body tells, or kDamagedMedia when it is malformed: a worker that writes nonsense has
/// been led astray by its file.
core::Result<Probe> decode_probe(std::span<const std::uint8_t> body);
core::Result<core::Analysis> decode_facts(std::span<const std::uint8_t> body);
core::Result<core::Image> decode_image(std::span<const std::uint8_t> body);
core::Result<rules::ingest::Inspection> decode_inspection(std::span<const std::uint8_t> body);
core::Result<core::SeekTable> decode_seek_table(std::span<const std::uint8_t> body);
core::Result<CutPiece> decode_cut_piece(std::span<const std::uint8_t> body);

}  // namespace kadenza::services::media
