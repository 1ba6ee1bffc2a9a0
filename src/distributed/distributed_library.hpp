// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <utility>

#include "core/music_library.hpp"
#include "services/library/editing/editor.hpp"

namespace kadenza::services::library {
class LocalLibrary;
}
namespace kadenza::distributed::replication {
class Replicator;
}
namespace kadenza::distributed::search {
class ClusterSearch;
}
namespace kadenza::distributed::streaming {
class RemoteSongs;
}

namespace kadenza::distributed {

class CatchUpState;

/// The music of the whole network: uploads go to their holders, songs come from this node's disk or from the
/// best replica, and the catalogue, which follows that of all nodes, answers lists here.
/// Until it has caught up, an empty list or an unknown id is kUnavailable. Thread-safe.
class DistributedLibrary final : public core::MusicLibrary {
 public:
  /// `local`, `searcher` and `catch_up` outlive the library.
  DistributedLibrary(services::library::LocalLibrary& local,
                     std::shared_ptr<replication::Replicator> replicator,
                     std::shared_ptr<streaming::RemoteSongs> remote, search::ClusterSearch& searcher,
                     const CatchUpState& catch_up);

  core::Task<core::Result<std::unique_ptr<core::Upload>>> start_upload(
      std::optional<std::uint64_t> expected_size, std::string uploader, core::Deadline deadline) override;
  core::Task<core::Result<core::Song>> find_uploaded(core::Digest audio, core::TagOverrides overrides,
                                                     core::Deadline deadline) override;
  core::Task<core::Result<core::Song>> song(core::SongId id, core::Deadline deadline) override;
  core::Task<core::Result<std::unique_ptr<core::AudioStream>>> open(core::SongId id, core::Digest audio,
                                                                    core::ByteRange range,
                                                                    core::Deadline deadline) override;
  core::Task<core::Result<core::Image>> artist_picture(core::ArtistId id, std::uint32_t pixels,
                                                       core::Deadline deadline) override;
  core::Task<core::Result<core::Image>> cover(core::SongId id, std::uint32_t pixels,
                                              core::Deadline deadline) override;
  core::Task<core::Result<core::Image>> collage(std::array<core::Image, core::kCollageTiles> tiles,
                                                std::uint32_t pixels, core::Deadline deadline) override;
  core::Task<core::Result<core::DerivedFacts>> derived_facts(core::SongId id,
                                                             core::Deadline deadline) override;
  core::Task<core::Result<core::LoudnessById>> local_loudness(std::vector<const core::Song*> songs) override;
  core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request,
                                                       core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Song>>> songs(core::SongListRequest request,
                                                         core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Album>>> albums(core::AlbumListRequest request,
                                                           core::Deadline deadline) override;
  core::Task<core::Result<core::AlbumDetail>> album(core::AlbumId id, core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Artist>>> artists(core::PageRequest page,
                                                             core::Deadline deadline) override;
  core::Task<core::Result<core::ArtistDetail>> artist(core::ArtistId id, core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Genre>>> genres(core::PageRequest page,
                                                           core::Deadline deadline) override;
  core::Task<core::Result<std::shared_ptr<const core::Groups>>> groups(core::Deadline deadline) override;
  core::Task<core::Result<core::AlbumDetail>> grouped_album(core::AlbumId id,
                                                            core::Deadline deadline) override;
  core::Task<core::Result<core::ArtistDetail>> grouped_artist(core::ArtistId id,
                                                              core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Artist>>> artist_list(core::ArtistListRequest request,
                                                                 core::Deadline deadline) override;
  core::Task<core::Result<core::LibraryTotals>> totals(core::Deadline deadline) override;
  core::Task<core::Result<core::LookupResult>> lookup(core::LookupRequest request,
                                                      core::Deadline deadline) override;
  core::Task<core::Result<core::SongChanges>> song_changes(std::uint64_t after, std::size_t limit,
                                                           core::Deadline deadline) override;
  core::Task<core::Result<std::string>> lyrics(core::SongId id, core::Deadline deadline) override;

  core::SongEditor* editor() override { return &editor_; }

 private:
  /// The row, or its version from before a retag if that is what the replicas have.
  core::Task<core::Song> playable_version(core::Song row, core::Deadline deadline);
  core::Task<core::Result<std::vector<std::uint8_t>>> read_attachment(core::Digest content,
                                                                      core::Deadline deadline);
  core::Task<core::Result<core::Image>> read_cover(core::Song song, core::Digest cover,
                                                   core::Deadline deadline);

  services::library::LocalLibrary& local_;
  const std::shared_ptr<replication::Replicator> replicator_;
  const std::shared_ptr<streaming::RemoteSongs> remote_;
  search::ClusterSearch& searcher_;
  const CatchUpState& catch_up_;
  services::library::Editor editor_;
};

}  // namespace kadenza::distributed
