// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "core/listeners/stars_and_plays.hpp"
#include "core/lru_cache.hpp"
#include "services/listeners/annotation_cache.hpp"

namespace kadenza::services::listeners {

/// Stores single plays. A document is read and written whole, so a play goes to the first segment of its
/// month that has it already or is not full. Plays are never removed, so a full segment stays full, and the
/// writer caches its play times in order to skip it without a read. Thread-safe.
class PlayWriter {
 public:
  /// `annotations` outlives it.
  explicit PlayWriter(AnnotationCache& annotations) : annotations_(annotations) {}

  /// kTooLarge beyond the limit of a month; after a failure some plays may be stored.
  core::Task<core::Result<void>> write(core::Principal who, std::vector<core::Play> plays,
                                       core::Deadline deadline);

 private:
  struct Month;
  using Times = std::shared_ptr<const std::vector<core::WallTime>>;  ///< sorted
  static constexpr std::size_t kRememberedTimes = 1'000'000;

  void skip_full_segments(Month& month, const core::Principal& who);

  AnnotationCache& annotations_;
  core::LruCache<std::string, Times> full_{kRememberedTimes};  ///< by document name
};

}  // namespace kadenza::services::listeners
