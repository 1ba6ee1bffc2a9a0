// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/name_rules.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "core/text.hpp"

namespace kadenza::rules::ingest {
namespace {

constexpr auto kAudioExtensions = std::to_array<std::string_view>(
    {".aac",  ".adts", ".aif", ".aifc", ".aiff", ".alac", ".ape",  ".asf",  ".bwf",  ".dsf", ".flac",
     ".m2a",  ".m4a",  ".m4b", ".m4r",  ".mka",  ".mp+",  ".mp2",  ".mp3",  ".mp4",  ".mpa", ".mpc",
     ".mpga", ".mpp",  ".oga", ".ogg",  ".opus", ".wav",  ".wave", ".weba", ".webm", ".wma", ".wv"});
constexpr auto kUnsupportedExtensions = std::to_array<std::string_view>(
    {".aa",   ".aa3", ".aax", ".ac3", ".amr",  ".at3", ".au",  ".awb", ".caf", ".dff", ".dts", ".dtshd",
     ".eac3", ".ec3", ".m4p", ".mid", ".midi", ".mlp", ".mod", ".mp1", ".ofr", ".ofs", ".oma", ".ra",
     ".s3m",  ".shn", ".snd", ".spx", ".tak",  ".thd", ".tta", ".voc", ".vqf", ".w64", ".xm"});
constexpr auto kSystemFolders =
    std::to_array<std::string_view>({"$recycle.bin", "#recycle", "#snapshot", "@eadir", "@recently-snapshot",
                                     "@recycle", "__macosx", "~snapshot", "lost+found"});
/// Case matters: "Recycler" may be an album.
constexpr auto kExactSystemFolders = std::to_array<std::string_view>(
    {"RECYCLED", "RECYCLER", "Network Trash Folder", "System Volume Information", "trashbox"});

bool is_listed(std::span<const std::string_view> list, std::string_view name) {
  return std::ranges::contains(list, name);
}

/// An ellipsis or a decimal point starts a title, not a hidden name.
bool has_hiding_dot(std::string_view name) {
  return name.starts_with('.') && name.find_first_of(". 0123456789", 1) != 1;
}

}  // namespace

FileKind file_kind(std::string_view name) {
  if (name.starts_with("._")) return FileKind::kMetadata;
  const std::string extension = lower_extension(name);
  const bool supported = is_listed(kAudioExtensions, extension);
  if (!supported && !is_listed(kUnsupportedExtensions, extension)) {
    return name.starts_with('.') ? FileKind::kMetadata : FileKind::kOther;
  }
  if (has_hiding_dot(name)) return FileKind::kHidden;
  return supported ? FileKind::kAudio : FileKind::kUnsupported;
}

bool is_hidden_folder(std::string_view name) {
  return has_hiding_dot(name) || is_listed(kSystemFolders, core::lower_ascii(name)) ||
         is_listed(kExactSystemFolders, name);
}

std::string lower_extension(std::string_view name) {
  return core::lower_ascii(name.substr(std::min(name.rfind('.'), name.size())));
}

}  // namespace kadenza::rules::ingest
