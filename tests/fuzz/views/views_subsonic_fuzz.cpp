// SPDX-License-Identifier: AGPL-3.0-or-later
// Subsonic requests: a URL, then after a line break a form. Every parameter goes through every parser.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/check.hpp"
#include "views/subsonic/credentials.hpp"
#include "views/subsonic/ids.hpp"
#include "views/subsonic/parameters.hpp"
#include "views/subsonic/search_query.hpp"
#include "views/url.hpp"

using namespace kadenza::views;
using namespace kadenza::views::subsonic;

namespace {

/// The callback is the only text that a response repeats unescaped.
void check_format(const Target& target) {
  const auto callback = requested_format({target}).callback;
  KADENZA_CHECK(callback.find_first_of("()<>;/'\" \n") == std::string_view::npos);
}

void check_parameter(const Parameters& parameters, std::string_view name, std::string_view value) {
  KADENZA_CHECK(is_clean_utf8(name) && is_clean_utf8(value));
  if (const auto number = parameters.integer(name, 0, kMillisecondsMax))
    KADENZA_CHECK(*number >= 0 && *number <= kMillisecondsMax);
  if (const auto count = parameters.count(name, 0)) KADENZA_CHECK(*count <= kListSizeMax);
  if (const auto offset = parameters.time_offset(name)) KADENZA_CHECK(offset->count() >= 0);
  (void)parameters.flag(name, false);
  if (const auto item = parse_item(value)) KADENZA_CHECK(parse_item(to_text(*item)) == *item);
  const auto query = SearchQuery::parse(value);
  KADENZA_CHECK(is_clean_utf8(query.words));
  kadenza::core::Tags tags;
  tags.artist = query.artist;
  tags.album = query.album;
  tags.title = query.title;
  KADENZA_CHECK(query.score(tags) > 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  Target refused;
  salvage_format(text, refused);
  check_format(refused);

  const auto end = text.find('\n');
  auto target = parse_target(text.substr(0, end));
  if (!target || (end != std::string_view::npos && !parse_form(text.substr(end + 1), *target))) return 0;
  check_format(*target);
  const Parameters parameters{*target};
  if (const auto credentials = presented_credentials(parameters))
    KADENZA_CHECK(credentials->api_key.empty() != credentials->user.empty());
  (void)song_ids(parameters, "id");
  for (const auto& [name, value] : target->query) check_parameter(parameters, name, value);
  return 0;
}
