// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/listeners.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "core/random.hpp"
#include "core/semaphore.hpp"
#include "rules/importing/journal.hpp"
#include "services/listeners/annotation_cache.hpp"
#include "services/listeners/last_known_store.hpp"
#include "services/listeners/play_writer.hpp"
#include "services/listeners/smart_playlists.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// Implements core::Listeners, which states the contract, by keeping personal data in a document store
/// (docs/reference/formats/personal-data.md). Each subject is implemented in its own file. It runs on its
/// callers' strands and has no background work.
class StoredListeners final : public core::Listeners, public rules::importing::Journal {
 public:
  template <class T = void>
  using Async = core::Task<core::Result<T>>;
  using Principal = core::Principal;
  using Deadline = core::Deadline;

  /// The referenced objects must outlive the StoredListeners.
  struct Dependencies {
    Store& store;
    core::MusicLibrary& library;
    const core::Clock& clock;
    core::Random& random;  ///< used by nobody else; unpredictable in production, since it makes share links
    std::function<core::Result<Principal>(std::string_view user)> principal_of;  ///< of an enabled account
    boost::asio::any_io_executor blocking = {};  ///< for evaluating smart playlists; null: the caller's
  };
  explicit StoredListeners(Dependencies dependencies)
      : library_(dependencies.library),
        clock_(dependencies.clock),
        principal_of_(std::move(dependencies.principal_of)),
        documents_(dependencies.store),
        annotations_(dependencies.store, library_, clock_),
        plays_(annotations_),
        smart_(documents_, annotations_, library_, clock_, std::move(dependencies.blocking)),
        random_(dependencies.random) {}

  // annotations.cpp
  core::Task<std::shared_ptr<const core::Annotations>> annotations(Principal who, Deadline deadline) override;
  Async<std::shared_ptr<const core::Annotations>> current_annotations(Principal who, bool complete,
                                                                      Deadline deadline) override;
  Async<> mark(Principal who, std::vector<core::Mark> marks, Deadline deadline) override;
  Async<> add_plays(Principal who, std::vector<core::Play> plays, Deadline deadline) override;
  Async<> add_base_counts(Principal who, std::vector<core::BaseCount> counts, Deadline deadline) override;
  Async<core::Selection> select(Principal who, core::SelectionRequest request, Deadline deadline) override;

  // now_playing.cpp
  Async<> report_playing(Principal who, core::NowPlaying playing, Deadline deadline) override;
  Async<> report_stopped(Principal who, std::string client, Deadline deadline) override;
  Async<std::vector<core::NowPlaying>> now_playing(Deadline deadline) override;
  Async<bool> shows_playing(Principal who, Deadline deadline) override;
  Async<> show_playing(Principal who, bool shown, Deadline deadline) override;

  // playlists.cpp
  Async<std::vector<core::PlaylistInfo>> playlists(Principal who, Deadline deadline) override;
  Async<std::vector<core::PlaylistInfo>> counted_playlists(Principal who, Deadline deadline) override;
  Async<core::Playlist> playlist(Principal who, core::PlaylistId id, Deadline deadline) override {
    return read_playlist(std::move(who), id, true, deadline);
  }
  Async<core::Playlist> ungrouped_playlist(Principal who, core::PlaylistId id, Deadline deadline) override {
    return read_playlist(std::move(who), id, false, deadline);
  }
  Async<core::Playlist> create_playlist(Principal who, core::PlaylistEdit content,
                                        Deadline deadline) override;
  Async<core::Playlist> edit_playlist(Principal who, core::PlaylistId id, core::PlaylistEdit edit,
                                      Deadline deadline) override;
  Async<> remove_playlist(Principal who, core::PlaylistId id, Deadline deadline) override;
  Async<std::vector<core::PlaylistRemoval>> playlist_removals(Principal who, core::PlaylistId id,
                                                              Deadline deadline) override;
  Async<std::vector<core::PlaylistInfo>> deleted_playlists(Principal who, Deadline deadline) override;
  Async<core::Playlist> restore_playlist(Principal who, core::PlaylistId id, Deadline deadline) override;
  Async<core::Playlist> preview_playlist(Principal who, std::string rules, std::size_t limit,
                                         Deadline deadline) override;

  // resume.cpp
  Async<core::PlayQueue> queue(Principal who, Deadline deadline) override;
  Async<> save_queue(Principal who, core::PlayQueue queue, Deadline deadline) override;
  Async<std::vector<core::Bookmark>> bookmarks(Principal who, Deadline deadline) override;
  Async<> save_bookmarks(Principal who, std::vector<core::Bookmark> bookmarks, Deadline deadline) override;
  Async<> remove_bookmark(Principal who, core::SongId song, Deadline deadline) override;

  // shares.cpp
  Async<std::vector<core::Share>> shares(Principal who, Deadline deadline) override;
  Async<core::Share> create_share(Principal who, std::vector<core::ItemRef> items, core::ShareEdit settings,
                                  Deadline deadline) override;
  Async<core::Share> edit_share(Principal who, std::string id, core::ShareEdit edit,
                                Deadline deadline) override;
  Async<> remove_share(Principal who, std::string id, Deadline deadline) override;
  Async<core::OpenedShare> share_content(Principal who, core::Share share, Deadline deadline) override;
  Async<std::shared_ptr<const core::OpenedShare>> open_share(std::string token, bool visit,
                                                             Deadline deadline) override;
  Async<core::SharePolicy> share_policy(Deadline deadline) override;
  Async<> set_share_policy(Principal who, core::SharePolicy policy, Deadline deadline) override;

  // radio.cpp
  Async<std::vector<core::RadioStation>> radio_stations(Deadline deadline) override;
  Async<core::RadioStation> save_radio_station(Principal who, core::RadioStation station,
                                               Deadline deadline) override;
  Async<> remove_radio_station(Principal who, std::string id, Deadline deadline) override;

  // import_journal.cpp
  Async<Records> read_journal(Principal who, Deadline deadline) override;
  Async<> extend_journal(Principal who, Records records, Deadline deadline) override;
  Async<LeaseAttempt> try_lease(Principal who, Key holder, Deadline deadline) override;
  Async<> release_lease(Principal who, Key holder, Deadline deadline) override;

  // playlist_sample.cpp
  /// The songs of some playlists that `who` may read. Skips those that cannot be read quickly.
  core::Task<std::vector<std::vector<core::SongId>>> sample_playlists(Principal who, core::Random& random,
                                                                      Deadline deadline);

 private:
  struct CachedShare {
    std::shared_ptr<const core::OpenedShare> opened;
    core::Instant read;
    std::uint64_t generation = 0;  ///< when its lookup began
  };
  static constexpr std::size_t kCachedSharedSongs = 20'000;

  Async<> follow_successors(Principal who, std::vector<core::AnnotatedItem> retired,
                            std::vector<core::ItemRef> successors, Deadline deadline);
  /// kNotFound if the item is missing or `who` may not read it.
  Async<core::OpenedShare> shared_item(Principal who, core::ItemRef item, Deadline deadline);
  Async<core::OpenedShare> resolve_share(std::string token, bool visit, Deadline deadline);
  /// Returns the share policy, or the default if this node has never seen one and cannot reach its replicas.
  core::Task<core::SharePolicy> known_share_policy(Deadline deadline);

  /// Returns kNotFound only if enough replicas answered to be sure. Repairs the index if it lists a playlist
  /// that is gone or private.
  Async<LastKnownStore::Known> readable_playlist(Principal who, core::PlaylistId id, Deadline deadline);

  Async<core::Playlist> read_playlist(Principal who, core::PlaylistId id, bool grouped, Deadline deadline);
  Async<core::PlaylistInfo> recount(Principal who, core::PlaylistInfo listed, Deadline deadline);
  core::Digest random_id() {
    const std::lock_guard lock(random_mutex_);
    core::Digest id;
    for (auto& byte : id.bytes) byte = static_cast<std::uint8_t>(random_.next());
    return id;
  }

  core::MusicLibrary& library_;
  const core::Clock& clock_;
  const std::function<core::Result<Principal>(std::string_view)> principal_of_;
  LastKnownStore documents_;
  AnnotationCache annotations_;
  PlayWriter plays_;
  SmartPlaylists smart_;
  core::LruCache<std::string, CachedShare> opened_shares_{kCachedSharedSongs};
  /// Grows with each change of a link. Erasing the cached one would miss a lookup that is in progress.
  std::atomic<std::uint64_t> share_generation_ = 0;
  core::Semaphore share_lookups_{4};  ///< bounds what anonymous visitors can make the node read at once
  std::mutex random_mutex_;
  core::Random& random_;
};

}  // namespace kadenza::services::listeners
