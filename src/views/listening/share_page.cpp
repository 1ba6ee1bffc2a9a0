// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/listening/share_page.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/links.hpp"
#include "core/listeners.hpp"
#include "core/text.hpp"
#include "views/link_base.hpp"

namespace kadenza::views::listening {
namespace {

constexpr auto kPreviewTimeout = std::chrono::seconds(3);
constexpr std::size_t kPreviewArtistsMax = 3;
constexpr std::size_t kPreviewTextBytesMax = 300;

std::string html_escaped(std::string_view text) {
  std::string html;
  for (const char c : text) {
    if (std::string_view("&<>\"'").contains(c)) {
      html += fmt::format("&#{};", static_cast<int>(c));
    } else {
      html += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
  }
  return html;
}

std::string shortened(std::string text) {
  if (text.size() <= kPreviewTextBytesMax) return text;
  core::truncate_utf8(text, kPreviewTextBytesMax);
  return text.append("…");
}

std::string first_artists(const std::vector<core::Song>& songs) {
  std::vector<std::string_view> names;
  for (const auto& song : songs) {
    if (std::ranges::contains(names, song.tags.artist)) continue;
    if (names.size() == kPreviewArtistsMax) return fmt::format("{}…", fmt::join(names, ", "));
    names.emplace_back(song.tags.artist);
  }
  return fmt::to_string(fmt::join(names, ", "));
}

/// Made of the users' own words, because a crawler does not tell the reader's language.
std::string preview_tags(const core::OpenedShare& opened, const std::string& base) {
  const auto& [share, name, songs] = opened;
  std::string title = name.empty() ? share.description : name;
  if (title.empty()) title = songs.empty() ? "Kadenza" : songs.front().tags.title;
  const bool described = !share.description.empty() && share.description != title;
  title = shortened(std::move(title));

  std::string html = fmt::format("<title>{}</title>", html_escaped(title));
  const auto add = [&html](std::string_view property, std::string_view content) {
    html += fmt::format(R"(<meta property="og:{}" content="{}" />)", property, html_escaped(content));
  };
  add("site_name", "Kadenza");
  add("type", songs.size() == 1 ? "music.song" : "music.playlist");
  add("title", title);
  add("description", shortened(described ? share.description : first_artists(songs)));
  add("url", core::share_link(base, share.token));
  const auto covered = std::ranges::find_if(songs, [](const auto& song) { return song.cover.has_value(); });
  if (covered != songs.end()) {
    add("image", fmt::format("{}/api/v1/shared/songs/{}/cover?token={}&size=600", base, covered->id.text(),
                             share.token));
  }
  return html;
}

}  // namespace

bool is_share_page(const Request& request) {
  const auto& path = request.target.segments;
  return !path.empty() && path.size() <= 2 && path.front() == "share" &&
         (request.method == http::verb::get || request.method == http::verb::head);
}

core::Task<Response> share_page(Environment& environment, Request& request) {
  const auto& path = request.target.segments;
  std::string token(request.parameter("token").value_or(""));
  if (path.size() == 2 && !path[1].empty()) token = path[1];
  std::string head;
  const auto place = environment.visitors.begin_request(request.source());
  if (place && environment.listeners != nullptr) {
    const core::Deadline deadline = environment.clock.now() + kPreviewTimeout;
    const auto opened = co_await environment.listeners->open_share(std::move(token), false, deadline);
    if (opened) head = preview_tags(**opened, link_base(environment, request));
  }
  auto response = page_with_head(environment.site, request, head);
  response.replace("Cache-Control", "no-store").add("X-Robots-Tag", "noindex");
  co_return response;
}

}  // namespace kadenza::views::listening
