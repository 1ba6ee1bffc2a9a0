// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/ids.hpp"

#include <array>
#include <utility>

namespace kadenza::views::subsonic {
namespace {

constexpr std::array<std::pair<core::ItemKind, std::string_view>, 3> kIdPrefixes{
    {{core::ItemKind::kAlbum, "al-"}, {core::ItemKind::kArtist, "ar-"}, {core::ItemKind::kPlaylist, "pl-"}}};

}  // namespace

std::string to_text(const core::ItemRef& item) {
  for (const auto& [kind, prefix] : kIdPrefixes) {
    if (kind == item.kind) return std::string(prefix) + item.id.text();
  }
  return item.id.text();
}

core::Result<core::ItemRef> parse_item(std::string_view text, core::ItemKind otherwise) {
  for (const auto& [kind, prefix] : kIdPrefixes) {
    if (!text.starts_with(prefix)) continue;
    text.remove_prefix(prefix.size());
    otherwise = kind;
    break;
  }
  if (const auto id = core::Digest::parse(text)) return core::ItemRef{otherwise, *id};
  return core::fail(core::Errc::kNotFound, "There is nothing with this id. Sync the app's library again.");
}

core::Result<core::ItemRef> required_item(const Parameters& call) {
  KADENZA_TRY(const auto text, call.required("id"));
  return parse_item(text);
}

core::Result<std::vector<core::SongId>> song_ids(const Parameters& call, std::string_view name) {
  std::vector<core::SongId> ids;
  for (const auto& [key, value] : call.target.query) {
    if (key != name || value.empty()) continue;
    KADENZA_TRY(ids.emplace_back(), parse_id<core::SongId>(value));
  }
  return ids;
}

core::Result<std::vector<core::ItemRef>> item_ids(const Parameters& call, std::string_view name,
                                                  core::ItemKind otherwise) {
  std::vector<core::ItemRef> items;
  for (const auto& [key, value] : call.target.query) {
    if (key != name || value.empty()) continue;
    KADENZA_TRY(items.emplace_back(), parse_item(value, otherwise));
  }
  return items;
}

}  // namespace kadenza::views::subsonic
