// SPDX-License-Identifier: AGPL-3.0-or-later
// What Kadenza does not offer to apps. Lists are empty, so that an app's page opens; the rest is an error.
#include <string>

#include "views/subsonic/endpoints.hpp"

namespace kadenza::views::subsonic {
namespace {

Outcome get_videos(Call& call) {
  call.out.object("videos").list("video");
  co_return core::Result<void>();
}

Outcome get_podcasts(Call& call) {
  if (call.text("id")) co_return core::fail(core::Errc::kNotFound, "Kadenza does not support podcasts.");
  call.out.object("podcasts").list("channel");
  co_return core::Result<void>();
}

Outcome get_newest_podcasts(Call& call) {
  call.out.object("newestPodcasts").list("episode");
  co_return core::Result<void>();
}

Outcome get_chat_messages(Call& call) {
  call.out.object("chatMessages").list("chatMessage");
  co_return core::Result<void>();
}

Outcome not_supported(Call& call) {
  const std::string& name = call.request.target.segments.back();
  co_return core::fail(core::Errc::kNotFound,
                       "Kadenza does not support " + name.substr(0, name.find('.')) + ".");
}

Outcome no_administration(Call& /*call*/) {
  co_return core::fail(core::Errc::kForbidden,
                       "App passwords cannot manage accounts. Use the web player or `kadenza account`.");
}

}  // namespace

std::vector<Endpoint> unsupported_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/getVideos", kRead, get_videos},
          {"/rest/getVideoInfo", kRead, not_supported},
          {"/rest/getCaptions", kRead, not_supported},
          {"/rest/hls", kRead, not_supported},
          {"/rest/hls.m3u8", kRead, not_supported},
          {"/rest/getPodcasts", kRead, get_podcasts},
          {"/rest/getNewestPodcasts", kRead, get_newest_podcasts},
          {"/rest/getPodcastEpisode", kRead, not_supported},
          {"/rest/refreshPodcasts", kWrite, not_supported},
          {"/rest/createPodcastChannel", kWrite, not_supported},
          {"/rest/deletePodcastChannel", kWrite, not_supported},
          {"/rest/deletePodcastEpisode", kWrite, not_supported},
          {"/rest/downloadPodcastEpisode", kWrite, not_supported},
          {"/rest/getChatMessages", kRead, get_chat_messages},
          {"/rest/addChatMessage", kWrite, not_supported},

          {"/rest/getUsers", kRead, no_administration},
          {"/rest/createUser", kWrite, no_administration},
          {"/rest/updateUser", kWrite, no_administration},
          {"/rest/deleteUser", kWrite, no_administration},
          {"/rest/changePassword", kWrite, no_administration}};
}

}  // namespace kadenza::views::subsonic
