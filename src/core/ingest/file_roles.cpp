// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/ingest/file_roles.hpp"

#include "core/ingest/pattern.hpp"
#include "core/ingest/text.hpp"

namespace kadenza::core::ingest {

FileRole role_of(std::string_view path) {
  const auto name = lower_ascii(name_of(path));
  if (name == kManifestName) return FileRole::kManifest;
  if (name.ends_with(".cue")) return FileRole::kCueSheet;
  if (name.ends_with(".lrc")) return FileRole::kLyrics;
  for (const std::string_view extension : {".jpg", ".jpeg", ".png", ".gif", ".bmp", ".webp"}) {
    if (name.ends_with(extension)) return FileRole::kPicture;
  }
  return FileRole::kAudio;
}

bool joins_parent(std::string_view name) {
  static const NamePattern name_pattern(
      u"(?:.*[^a-z])?(?:cd|dis[ck]o?|disque|lp|side|cara|lado)[ ._-]*(?:[0-9]+|[a-h])(?:[^a-z0-9].*)?|"
      u"art|artwork|covers?|scans?");
  return name_pattern.match(name).has_value();
}

std::string_view album_folder_of(std::string_view path) {
  const auto folder = folder_of(path);
  return joins_parent(name_of(folder)) ? folder_of(folder) : folder;
}

}  // namespace kadenza::core::ingest
