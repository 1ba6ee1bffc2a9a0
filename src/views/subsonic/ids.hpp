// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/listeners.hpp"
#include "views/subsonic/parameters.hpp"

namespace kadenza::views::subsonic {

// Subsonic ids are those of the REST API, so they are the same on every node. Albums, artists and playlists
// get a prefix, because some endpoints take any kind in one parameter.

/// The music folder that is the whole library.
inline constexpr int kMusicFolderId = 1;

std::string to_text(const core::ItemRef& item);
template <class Tag>
std::string to_text(const core::Id<Tag>& id) {
  return to_text(core::ItemRef::of(id));
}

/// An id without a prefix is of kind `otherwise`. kNotFound if it is malformed.
core::Result<core::ItemRef> parse_item(std::string_view text,
                                       core::ItemKind otherwise = core::ItemKind::kSong);

/// kNotFound if it is malformed or of another kind.
template <class IdType>
core::Result<IdType> parse_id(std::string_view text) {
  const auto kind = core::ItemRef::of(IdType{}).kind;
  KADENZA_TRY(const auto item, parse_item(text, kind));
  if (item.kind != kind)
    return core::fail(core::Errc::kNotFound, "The id refers to a different type of item.");
  return IdType{item.id.bytes};
}

template <class IdType>
core::Result<IdType> required_id(const Parameters& call, std::string_view name = "id") {
  KADENZA_TRY(const auto text, call.required(name));
  return parse_id<IdType>(text);
}

core::Result<core::ItemRef> required_item(const Parameters& call);

/// Every value of a repeatable parameter, in order.
core::Result<std::vector<core::SongId>> song_ids(const Parameters& call, std::string_view name);
core::Result<std::vector<core::ItemRef>> item_ids(const Parameters& call, std::string_view name,
                                                  core::ItemKind otherwise);

}  // namespace kadenza::views::subsonic
