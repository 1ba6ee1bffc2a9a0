// SPDX-License-Identifier: AGPL-3.0-or-later
// Addresses, languages and JSON bodies of requests, and the profile field that says whose music a listener
// hides.
#include <array>

#include <boost/json/serialize.hpp>

#include "core/check.hpp"
#include "core/shown_music.hpp"
#include "views/listening/session_json.hpp"
#include "views/request.hpp"
#include "views/router.hpp"

using namespace kadenza::views;

namespace {

// One route of each shape; no handler is called.
const std::vector<Route> kRoutes{
    {http::verb::get, "/healthz", Access::kOpen, nullptr, {}},
    {http::verb::get, "/api/v1/songs/{id}", Access::kLogIn, nullptr, {}},
    {http::verb::post, "/api/v1/session/code", Access::kLogIn, nullptr, {}},
    {http::verb::get, "/api/v1/songs/{id}/audio", Access::kLogIn, nullptr, {}},
};

void check_hidden(const std::string& field) {
  using kadenza::core::HiddenSources;
  const auto hidden = HiddenSources::parse(field), again = HiddenSources::parse(hidden.text());
  KADENZA_CHECK(again.only_mine == hidden.only_mine && again.people == hidden.people &&
                again.folders == hidden.folders);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto target = parse_target(text)) {
    for (const auto& segment : target->segments) KADENZA_CHECK(is_clean_utf8(segment));
    for (const auto& [name, value] : target->query)
      KADENZA_CHECK(is_clean_utf8(name) && is_clean_utf8(value));
    find_route(kRoutes, http::verb::get, target->segments);
  }
  check_hidden(std::string(text));
  constexpr std::array<std::string_view, 1> kOffered{"es"};
  const auto language = first_language(text, kOffered);
  KADENZA_CHECK(language.empty() || language == "es");
  redacted(text);
  code_points(text, size / 2);
  if (const auto object = parse_json_object(text)) {
    (void)text_member(*object, "user");
    if (const auto command = listening::parse_command(*object))
      KADENZA_CHECK(command->id <= kadenza::core::kCommandIdMax && command->position.count() >= 0);
    KADENZA_CHECK(parse_json_object(boost::json::serialize(*object)));
  }
  return 0;
}
