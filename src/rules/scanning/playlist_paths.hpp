// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

/// Finds the file that a playlist entry refers to. Playlists come from other programs and machines, so an
/// entry may be a file URL, have backslashes or a foreign prefix, or differ in case or Unicode form. The
/// matching keeps no state and does no I/O except through the PathLookup.
namespace kadenza::rules::scanning {

/// The files that entries may refer to: the local disk for an upload, the file list for a library folder.
/// Paths are absolute.
class PathLookup {
 public:
  virtual ~PathLookup() = default;

  virtual bool contains(const std::string& path) = 0;
  /// The path of a file that has the same ingest::path_key() as `path`, if there is one.
  virtual std::optional<std::string> find_equivalent(const std::string& path) = 0;
};

/// `playlist` is the absolute path of the playlist, and `location` is as parse_m3u() gives it. The most
/// literal reading wins, and any exact match beats an equivalent one. None if no file matches.
std::optional<std::string> match_entry(std::string_view playlist, std::string_view location,
                                       PathLookup& files);

}  // namespace kadenza::rules::scanning
