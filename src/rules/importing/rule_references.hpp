// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>

namespace kadenza::rules::importing {

/// The rules of a smart playlist with the id in each inPlaylist and notInPlaylist replaced by `replace(id)`.
/// Text that is not JSON is returned as it is.
std::string replace_playlist_ids(const std::string& rules,
                                 const std::function<std::string(const std::string&)>& replace);

}  // namespace kadenza::rules::importing
