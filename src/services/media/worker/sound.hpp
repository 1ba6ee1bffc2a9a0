// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <span>

#include "core/sound.hpp"

namespace kadenza::services::media {

/// Computes a core::SoundVector in constant memory. Every feature is independent of the volume. A change of
/// the result needs a new core::kSoundVersion. One owner.
class SoundMeter {
 public:
  SoundMeter(int rate, unsigned channels);
  ~SoundMeter();

  /// Interleaved and finite.
  void add(std::span<const float> samples);
  core::SoundVector finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace kadenza::services::media
