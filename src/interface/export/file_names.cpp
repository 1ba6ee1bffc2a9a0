// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/export/file_names.hpp"

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/song.hpp"
#include "core/text.hpp"
#include "interface/console.hpp"
#include "interface/song_file.hpp"

namespace kadenza::interface {
namespace {

/// Leaves room for a suffix and an extension within 255 bytes.
constexpr std::size_t kPortableNameBytes = 200;

/// Windows reserves these names with any extension.
bool is_device_name(std::string_view name) {
  const auto stem = core::normalise(name.substr(0, name.find('.')));
  if (stem == "con" || stem == "prn" || stem == "aux" || stem == "nul") return true;
  return stem.size() == 4 && (stem.starts_with("com") || stem.starts_with("lpt")) && stem[3] >= '0' &&
         stem[3] <= '9';
}

}  // namespace

std::string portable_name(std::string_view text) {
  std::string name = printable(text);
  core::truncate_utf8(name, kPortableNameBytes);
  for (char& c : name) {
    if (std::string_view("/\\:*?\"<>|").contains(c)) c = '_';
  }
  name.erase(0, name.find_first_not_of(' '));
  name.erase(name.find_last_not_of(". ") + 1);
  if (name.empty() || is_device_name(name)) return fmt::format("_{}", name);
  if (name.front() == '.' || name.front() == '-') name.front() = '_';
  return name;
}

std::string track_file_name(const ExportTrack& track, bool with_disc, unsigned attempt) {
  std::string prefix;
  if (with_disc && track.disc > 0) {
    prefix = fmt::format("{}-{:02} ", track.disc, track.number);
  } else if (track.number > 0) {
    prefix = fmt::format("{:02} ", track.number);
  }
  std::string name = portable_name(prefix + track.song.title);
  if (attempt > 0) name += fmt::format(" [{:.8}]", track.song.id);
  if (attempt > 1) name += fmt::format(" ({})", attempt);
  const auto format = core::parse_audio_format(track.song.format);
  return fmt::format("{}.{}", name, format ? core::file_extension(*format) : "audio");
}

}  // namespace kadenza::interface
