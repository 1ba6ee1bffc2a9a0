// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include <taglib/tpropertymap.h>

#include "core/song.hpp"

// Maps the keys and values of any tag format to song fields. Pure functions.
namespace kadenza::services::media {

core::Tags to_tags(const TagLib::PropertyMap& map);
std::string to_lyrics(const TagLib::PropertyMap& map);
std::string to_cue_sheet(const TagLib::PropertyMap& map);

}  // namespace kadenza::services::media
