// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "interface/export/track.hpp"

/// The first step of `kadenza export`: asks the server which songs to export. It writes no files. The client
/// and the filters must outlive the call.
namespace kadenza::interface {

struct ExportSelection {
  std::vector<ExportTrack> tracks;  ///< by artist, album, disc and number
  bool partial = false;             ///< the server said that its list may be incomplete
};

/// Lists the songs that match both filters, each a name or an id. kNotFound when a filter is given and
/// nothing matches; otherwise the client's errors.
core::Task<core::Result<ExportSelection>> select_tracks(middleware::Client& client,
                                                        const std::optional<std::string>& artist,
                                                        const std::optional<std::string>& album);

}  // namespace kadenza::interface
