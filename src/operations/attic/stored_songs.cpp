// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/attic/stored_songs.hpp"

#include <filesystem>
#include <functional>

#include "services/library/record_sidecars.hpp"

namespace kadenza::operations {

core::Result<void> visit_stored_songs(const std::filesystem::path& audio_folder,
                                      const std::function<void(const core::Song&)>& visit) {
  const services::library::RecordSidecars sidecars(services::blobs::SidecarFolder(audio_folder / "records"));
  KADENZA_TRY(const auto ids, sidecars.ids());
  for (const core::SongId& id : ids) {
    if (const auto record = sidecars.read(id)) visit(record->song);
  }
  return {};
}

}  // namespace kadenza::operations
