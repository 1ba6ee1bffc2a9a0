// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/listeners/playlists.hpp"
#include "core/listeners/presence.hpp"
#include "core/listeners/radio_stations.hpp"
#include "core/listeners/resume_points.hpp"
#include "core/listeners/shares.hpp"
#include "core/listeners/stars_and_plays.hpp"

namespace kadenza::core {

/// Every kind of personal data behind one reference, for callers that need several, such as the HTTP server
/// and imports. Code that needs one subject takes that interface instead. New methods belong in a subject,
/// not here.
class Listeners : public StarsAndPlays,
                  public Presence,
                  public Playlists,
                  public ResumePoints,
                  public Shares,
                  public RadioStations {};

}  // namespace kadenza::core
