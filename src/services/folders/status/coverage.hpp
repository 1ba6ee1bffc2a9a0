// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string_view>

#include "core/clock.hpp"
#include "core/message.hpp"
#include "rules/ingest/known_files.hpp"
#include "services/library/referenced_songs.hpp"

/// Classifies a listed file by how well a restore could recover it, and estimates the speed of the backup.
/// The caller queries the nodes and passes in their answers; nothing here does I/O or reads a clock.
namespace kadenza::services::folders {

enum class Coverage : std::uint8_t { kExact, kPending, kOtherRip, kNotCovered, kUnknown, kDeleted, kMissing };
inline constexpr std::array<std::string_view, 7> kCoverageNames{
    "exact", "pending", "other_rip", "not_covered", "unknown", "deleted", "missing"};

struct FileCoverage {
  Coverage coverage = Coverage::kNotCovered;
  core::Message reason = {};
};

/// A CUE image is listed without a duration, because its songs are its tracks. This is also true for a file
/// without songs, so check that separately.
inline bool is_cue_image(const rules::ingest::KnownFile& file) {
  return file.duration.count() == 0;
}

/// What the folder holds for this entry. None for a CUE image that an earlier release listed without its
/// hash.
std::optional<library::FileSong> held_file(const rules::ingest::KnownFile& file);

/// When the entry last changed. One that was made while the clock was not set counts as the latest.
core::WallTime listed_at(const rules::ingest::KnownFile& file);

/// Why a lone node's folder has no backup.
core::Message no_other_node();

/// `songs` are the states of `file.songs`, and `complete` is Backup::complete. A present file counts as
/// backed up only by copies on other nodes, because this node's store may share the folder's disk.
FileCoverage coverage_of(const rules::ingest::KnownFile& file, std::span<const library::Backup::Song> songs,
                         bool complete);

/// The same for a file that has a hold, whose backup is of the file itself. `by_songs` is the result above.
FileCoverage coverage_of(const library::Backup::File& file, bool deleted, bool complete,
                         const FileCoverage& by_songs);

/// The speed of a backup over the last half hour.
class BackupRate {
 public:
  /// `added`: all bytes that the backup has been given so far; only its growth matters.
  void note(core::Instant now, std::uint64_t left, std::uint64_t added);
  /// 0 if unknown or stalled.
  std::uint64_t bytes_per_second() const;

 private:
  struct Sample {
    core::Instant time;
    std::int64_t copied = 0;
  };
  std::deque<Sample> samples_;
};

}  // namespace kadenza::services::folders
