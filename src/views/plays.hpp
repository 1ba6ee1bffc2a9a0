// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <utility>
#include <vector>

#include "core/listeners.hpp"
#include "core/scrobbling.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"

/// What a client reports as it listens: stored, and forwarded to the user's scrobbling services.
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
