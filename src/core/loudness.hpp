// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>
#include <span>

#include "core/song.hpp"

namespace kadenza::core {

/// A song's loudness as it is heard. What is stored is the measurement of the file's channels, but players
/// send a mono file to both speakers, which doubles its power.
inline std::optional<Loudness> played_loudness(std::optional<Loudness> measured, const Song& song) {
  if (measured && song.properties.channels == 1) measured->integrated_lufs += 10 * std::log10(2.0);
  return measured;
}

struct TrackLoudness {
  Loudness loudness;
  std::chrono::milliseconds duration{0};
};

/// The loudness of tracks played one after another: their mean power weighted by duration, without tracks
/// more than 10 LU below it. This applies BS.1770's relative gate to whole tracks. Has no range. Empty for
/// silence.
inline std::optional<Loudness> album_loudness(std::span<const TrackLoudness> tracks) {
  const auto mean_above = [&](double gate) {
    double energy = 0, time = 0;
    for (const auto& [loudness, duration] : tracks) {
      if (loudness.integrated_lufs < gate) continue;
      energy += std::pow(10.0, loudness.integrated_lufs / 10) * static_cast<double>(duration.count());
      time += static_cast<double>(duration.count());
    }
    return 10 * std::log10(energy / time);
  };
  Loudness album{.integrated_lufs = mean_above(mean_above(-HUGE_VAL) - 10)};
  if (!std::isfinite(album.integrated_lufs)) return std::nullopt;
  for (const auto& track : tracks) album.true_peak = std::max(album.true_peak, track.loudness.true_peak);
  return album;
}

}  // namespace kadenza::core
