// SPDX-License-Identifier: AGPL-3.0-or-later
// What radio reads out of tags, which are the input's lines: a genre can always be skipped by its own name,
// and scores stay in their ranges.
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>

#include "core/check.hpp"
#include "services/radio/similarity.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace radio = kadenza::services::radio;
  kadenza::core::Song song;
  auto& tags = song.tags;
  std::istringstream lines(std::string(data, data + size));
  for (auto* tag : {&tags.title, &tags.artist, &tags.album, &tags.original_date, &tags.genres.emplace_back()})
    std::getline(lines, *tag);

  KADENZA_CHECK(radio::GenreList(tags.genres).matches(radio::style_of(tags)));
  KADENZA_CHECK(!radio::artist_key(song).empty() && !radio::version_key(song).empty());
  const auto profile = radio::profile_of({song});
  const double evidence = radio::tag_evidence(song, profile, 0), era = radio::era_match(song, profile);
  KADENZA_CHECK(evidence >= 0 && evidence <= 8 && era >= 0 && era <= 1);
  return 0;
}
