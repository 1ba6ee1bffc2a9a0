// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/music_library.hpp"
#include "rules/ingest/media_reader.hpp"

namespace kadenza::services::blobs {
class BlobStore;
}

namespace kadenza::services::documents {
class DocumentStore;
}

namespace kadenza::services::media {
class MediaService;
}

namespace kadenza::services::search {
class ShardIndex;
}

namespace kadenza::services::library {

class Analyser;
class LocalScrub;
class ReferencedSongs;
class SongStore;
class RowStore;

/// One node's own library: catalogue, search index, blobs and media worker as one core::MusicLibrary.
/// Thread-safe. Whatever may block runs on `blocking`, but for searches, lists and rows while they are short
/// (ShortCalls); calls resume on their caller's executor. Stored records are durable when an upload is
/// acknowledged; search follows within a second, loudness and waveform as the machine has time.
class LocalLibrary final : public core::MusicLibrary {
 public:
  struct Options {
    std::filesystem::path data;               ///< created when missing; one process at a time
    std::uint64_t capacity = UINT64_MAX;      ///< bytes of audio and covers
    std::uint64_t upload_limit = UINT64_MAX;  ///< bytes of one file
    std::filesystem::path media_program;      ///< kadenza-media
    boost::asio::any_io_executor io;          ///< for background coroutines; run until stop() has answered
    boost::asio::any_io_executor blocking;    ///< a pool that may block
    /// A pool for calls that wait for the audio disk, so that searches need not; null: `blocking`.
    boost::asio::any_io_executor audio = {};
    const core::Clock* clock = nullptr;
    /// Other nodes may know the songs of files that have no record here. Such files then wait for
    /// RowStore::note_synchronized() or SongStore::note_alone() before their own tags are used.
    bool clustered = false;
    /// Whether the files of all library folders have their holds. Nothing expires before. Null: they have.
    std::function<bool()> are_folders_held = {};
    /// Bytes for the search index. If the library needs more, ShardIndex::assign() says what to index.
    std::uint64_t search_budget = UINT64_MAX;
    /// Implements SongStore::purge(). Null: this node has no attic.
    std::function<core::Task<core::Result<void>>(std::string, std::vector<core::Digest>)> purge = {};
  };

  /// Opens the library, rebuilding library.db if necessary (docs/operations/recovery.md), and starts
  /// indexing, analysis and periodic checks. Blocks, but waits for neither executor.
  static core::Result<std::unique_ptr<LocalLibrary>> open(Options options);
  ~LocalLibrary() override;

  /// cover() for the picture `cover`, which `original` fetches unless it is known in this size already:
  /// scaled here, and remembered.
  core::Task<core::Result<core::Image>> scaled_cover(
      core::Digest cover, std::uint32_t pixels, core::Deadline deadline,
      std::function<core::Task<core::Result<core::Image>>()> original);

  /// find_uploaded() by the catalogue alone, whoever holds the song.
  core::Task<core::Result<core::Song>> known_upload(core::Digest audio, core::TagOverrides overrides,
                                                    core::Deadline deadline);

  /// The same songs, as the distributed layer stores and reads them. Lives as long as the library.
  SongStore& songs();
  /// Library folders on a standalone node. Lives as long as the library.
  ReferencedSongs& referenced_songs();
  /// For folder uploads. Lives as long as the library.
  rules::ingest::MediaReader& ingest();

  /// The catalogue as other nodes exchange it with this one. It may have rows of songs that are held
  /// elsewhere: open(), cover() and derived_facts() answer kNotFound for those.
  RowStore& rows();

  /// The search index as the distributed layer uses it. Lives as long as the library.
  search::ShardIndex& search_shards();

  /// Listeners' documents that this node keeps. Lives as long as the library.
  documents::DocumentStore& documents();

  /// The sandbox in which untrusted media is parsed. Lives as long as the library.
  media::MediaService& media();

  /// Both live as long as the library.
  Analyser& analyser();
  /// Whether searches see the whole catalogue, after a short wait for the index.
  core::Task<bool> is_indexed();
  LocalScrub& scrub();
  /// For the attic. Lives as long as the library.
  const blobs::BlobStore& blob_store() const;

  /// Ends the background work; calls under way must have ended before.
  core::Task<void> stop();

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

  core::SongEditor* editor() override;

 private:
  friend class LocalReferences;
  friend class LocalScrub;
  friend class LocalSongStore;
  friend class LocalUpload;
  struct Parts;
  explicit LocalLibrary(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace kadenza::services::library
