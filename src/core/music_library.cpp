// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/music_library.hpp"

#include <utility>

#include "core/amendments.hpp"
#include "core/identity.hpp"

namespace kadenza::core {

Tags TagOverrides::apply_to(Tags tags) const {
  auto values = fields;
  for (const auto& [name, given] : {std::pair{"title", &title},
                                    {"artist", &artist},
                                    {"album", &album},
                                    {"album_artist", &album_artist}}) {
    if (*given) values[name] = **given;
  }
  tags = with_values(std::move(tags), values);
  const auto take = [](auto& value, const auto& given) {
    if (given) value = *given;
  };
  take(tags.track, track);
  take(tags.disc, disc);
  take(tags.year, year);
  take(tags.genres, genres);
  for (const auto& [name, value] : defaults) {
    const auto* field = find_tag_field(name);
    if (field != nullptr && field->get(tags).empty()) field->set(tags, value);
  }
  return tags;
}

bool TagOverrides::lead_to(const Song& song) const {
  const auto keeps_names = [this](const Tags& known) {
    const auto tags = checked_tags(apply_to(known));
    return tags &&
           song_id(tags->title, tags->artist, tags->album) == song_id(known.title, known.artist, known.album);
  };
  return !song.attachment && (keeps_names(song.tags) || keeps_names(as_stored(song).tags));
}

}  // namespace kadenza::core
