// SPDX-License-Identifier: AGPL-3.0-or-later
#include <cstdlib>

#include "app/proxy.hpp"
#include "app/serve.hpp"
#include "core/planted_bugs.hpp"
#include "interface/run.hpp"
#include "operations/attic/stored_songs.hpp"
#include "operations/joining/standing.hpp"

int main(int argc, char** argv) {
#ifdef KADENZA_PLANTED_BUGS
  if (const char* bug = std::getenv("KADENZA_PLANTED_BUG"))
    kadenza::core::planted_bug = static_cast<kadenza::core::PlantedBug>(std::atoi(bug));
#endif
  return kadenza::interface::run(argc, argv,
                                 {.version = KADENZA_VERSION,
                                  .serve = kadenza::app::serve,
                                  .proxy = kadenza::app::proxy,
                                  .recover = kadenza::operations::recover,
                                  .stored_songs = kadenza::operations::visit_stored_songs});
}
