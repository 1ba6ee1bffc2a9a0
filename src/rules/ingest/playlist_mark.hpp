// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kadenza::rules::ingest {

/// Ties a playlist to the file that it was made of. It is kept as the playlist's comment, in the form
/// "FILE #[FOLDER-]PATH #CONTENT". Release 0.5 wrote "ABSOLUTE_PATH #CONTENT", which is read as an upload's
/// mark. Pure.
struct PlaylistMark {
  std::string file;     ///< the file's name
  std::string folder;   ///< the id of its library folder; empty for an upload
  std::string path;     ///< a hash of its path in that folder, or of an upload's absolute path
  std::string content;  ///< 8 characters: a hash of its songs or rules

  /// Without content. `path` may be any bytes.
  static PlaylistMark of(std::string folder, std::string_view path);
  /// None for any other comment.
  static std::optional<PlaylistMark> parse(std::string_view comment);
  std::string text() const;

  /// Whether the file may have this absolute path. A library folder may be anywhere.
  bool may_be_at(std::string_view source) const;
};

}  // namespace kadenza::rules::ingest
