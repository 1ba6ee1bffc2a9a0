// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <utility>
#include <vector>

#include "core/listeners.hpp"
#include "core/scrobbling.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"

/// Records the plays and the current song that a client reports, for both REST and Subsonic. Reports go
/// through core::Scrobbling if the node has it, so that they also reach the user's services. The request must
/// be authenticated, and `environment.listeners` must be set.
namespace kadenza::views {

inline core::Task<core::Result<void>> record_plays(Environment& environment, const Request& request,
                                                   std::vector<core::Play> plays,
                                                   std::chrono::milliseconds elapsed) {
  if (environment.scrobbling == nullptr)
    return environment.listeners->add_plays(*request.principal, std::move(plays), request.deadline);
  return environment.scrobbling->add_plays(*request.principal, std::move(plays), elapsed, request.deadline);
}

inline core::Task<core::Result<void>> record_plays(Environment& environment, const Request& request,
                                                   std::vector<core::Play> plays) {
  return record_plays(environment, request, std::move(plays), std::chrono::milliseconds(0));
}

inline core::Task<core::Result<void>> record_playing(Environment& environment, const Request& request,
                                                     core::NowPlaying playing) {
  if (environment.scrobbling == nullptr)
    return environment.listeners->report_playing(*request.principal, std::move(playing), request.deadline);
  return environment.scrobbling->report_playing(*request.principal, std::move(playing), request.deadline);
}

}  // namespace kadenza::views
