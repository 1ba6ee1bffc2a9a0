// SPDX-License-Identifier: AGPL-3.0-or-later
// A tag with several values, then after a zero byte the artists' credit: the values are distinct, and none is
// empty or made up.
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "core/check.hpp"
#include "core/uuid.hpp"
#include "fuzz/parts.hpp"
#include "services/media/messages.hpp"
#include "services/media/worker/tag_lists.hpp"
#include "views/subsonic/tag_values.hpp"

using namespace kadenza;
namespace media = kadenza::services::media;

namespace {

void check_distinct(const media::Texts& values) {
  const std::set<std::string> distinct(values.begin(), values.end());
  KADENZA_CHECK(distinct.size() == values.size() && !distinct.contains(""));
}

void check_parts(const media::Texts& values, const std::string& whole) {
  check_distinct(values);
  for (const auto& value : values) KADENZA_CHECK(whole.contains(value));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto [tag, credit] = testing::split_input<2>(data, size);
  const auto composers = media::split_composers(tag, credit), artists = media::split_artists({credit}, {tag});
  check_parts(composers, tag);
  check_parts(artists, tag + credit);
  KADENZA_CHECK(composers.size() <= media::kListMax && artists.size() <= media::kListMax);
  KADENZA_CHECK(artists.size() != 1);

  // They become part of a URL.
  for (const auto& id : core::uuids_in(tag))
    KADENZA_CHECK(id.size() == 36 && id.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos);

  core::Song song;
  song.tags.isrc = tag;
  song.tags.release_types = {tag, credit};
  const auto codes = views::subsonic::isrcs_of(song.tags);
  check_parts(codes, tag);
  for (const auto& code : codes) KADENZA_CHECK(code.find_first_of(";,/") == std::string::npos);
  check_distinct(views::subsonic::release_types_of({}, std::span(&song, 1)));
  return 0;
}
