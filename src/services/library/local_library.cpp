// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_library.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>
#include <sys/stat.h>

#include "core/artist_picture.hpp"
#include "core/attachments.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/loudness.hpp"
#include "services/library/cue_tracks.hpp"
#include "services/library/editing/filed_upload.hpp"
#include "services/library/editing/maintenance.hpp"
#include "services/library/editing/reference_editing.hpp"
#include "services/library/image_type.hpp"
#include "services/library/local_audio_stream.hpp"
#include "services/library/local_song_store.hpp"
#include "services/library/local_upload.hpp"
#include "services/library/parts.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;

namespace {

constexpr std::size_t kCachedRecords = 512;
constexpr std::size_t kCachedCoverBytes = 8 << 20;
constexpr std::size_t kVerifiedBlobs = 4096;
constexpr std::size_t kOpenBlobs = 256;

/// The sizes that covers are scaled to, so that a stranger's choice of numbers cannot make work without end.
/// Includes every size that the web player requests.
constexpr auto kCoverPixels = std::to_array<std::uint32_t>(
    {1, 8, 16, 32, 48, 64, 96, 128, 160, 192, 256, 300, 384, 512, 600, 768, 1024, 1280, 1536, 2048});

/// The largest size that does not exceed `wanted`, which is at least 1.
std::uint32_t offered_pixels(std::uint32_t wanted) {
  return *(std::ranges::upper_bound(kCoverPixels, wanted) - 1);
}

Result<void> check_inside(core::ByteRange range, std::uint64_t size) {
  if (range.offset <= size && range.length <= size - range.offset) return {};
  return core::fail(Errc::kInvalidArgument,
                    fmt::format("the audio is {} bytes long; bytes {} to {} are out of range", size,
                                range.offset, range.offset + range.length));
}

/// An open descriptor still reads a deleted file, which would then pass for a stored copy.
bool is_linked(const blobs::DiskFile& file) {
  struct stat status {};
  return ::fstat(file.get(), &status) == 0 && status.st_nlink > 0;
}

}  // namespace

LocalLibrary::Parts::Parts(Options given, blobs::BlobStore store,
                           std::unique_ptr<blobs::ReferenceStore> referenced,
                           std::unique_ptr<DatabaseFile> opened)
    : options(std::move(given)),
      blobs(std::move(store)),
      reference_store(std::move(referenced)),
      file(std::move(opened)),
      database(&file->database()),
      records(*database),
      catalogue(*database),
      rows(catalogue, burst_reads, options.data, blobs.disk(), options.blocking,
           [this] { recovery.note_catalogue_complete(); }),
      documents(*database, options.data / "documents", options.blocking),
      references(blobs, records),
      sidecars(options.data, blobs.disk()),
      writer({*database, records, catalogue, blobs, *reference_store, references, sidecars, *options.clock,
              [this](const core::Song& song) { note_stored(song); }}),
      media(*options.clock, media::MediaOptions{.program = options.media_program}),
      orphans({blobs, references, catalogue, writer, media, *options.clock}),
      analyser({options.io, options.blocking, *database, records,
                [this](const core::Digest& audio) { return open_audio(audio); }, media,
                options.data / "analysis.db"}),
      record_cache(kCachedRecords),
      cover_cache(kCachedCoverBytes),
      open_blobs(kOpenBlobs),
      verified(kVerifiedBlobs),
      song_store(*this),
      replication(song_store, *options.clock),
      editing(std::make_shared<const Editing>(Editing{song_store, rows, replication, *options.clock})),
      editor(editing),
      referenced_songs(make_referenced_songs(editing)),
      maintenance(boost::asio::make_strand(options.io)),
      recovery({options.data, *file, records, sidecars, blobs, *reference_store, references, writer, orphans,
                documents, [this](const std::stop_token& stop) { return rows.reconcile_sidecars(stop); }}) {}

/// The two threads call each other's owners, so both end before any member does.
LocalLibrary::Parts::~Parts() {
  blobs.disk()->watch({});
  reference_store->watch({});
  folder_files.join();
  recovery.stop();
  index_updater.reset();
}

Result<void> LocalLibrary::Parts::start() {
  const search::SearchIndex::Options index_options{.budget = options.search_budget};
  // Before recovery, while an index that is ahead of an old database can still be recognised.
  KADENZA_TRY(index, search::SearchIndex::open(options.data / "search", catalogue, index_options));
  lyrics.emplace(search::LyricsSearch::Parts{options.data / "search" / "lyrics", catalogue, *options.clock,
                                             options.blocking, [this] { return index->status().assigned; }});
  const auto last_change = catalogue.last_change();
  KADENZA_TRY_VOID(recovery.restore());
  if (catalogue.last_change() != last_change) {
    index.reset();  // opened again, it knows that its results are partial
    KADENZA_TRY(index, search::SearchIndex::open(options.data / "search", catalogue, index_options));
  }
  index_updater.emplace(*index, [](const core::Error& error) {
    core::log::error("cannot update the search index: {}", error.detail);
  });
  searching.emplace(*index, *index_updater, *lyrics, *options.clock, options.blocking);
  rows.start(*index_updater);
  blobs.disk()->watch([this] { song_store.note_disk_changed(); });
  reference_store->watch([this] { song_store.note_references_changed(); });
  analyser.start();
  if (!options.clustered) recovery.note_catalogue_complete();
  recovery.start();
  if (!options.clustered)
    maintenance.spawn([this] { return maintain_songs(*editing, system_clock, timers); });
  return {};
}

void LocalLibrary::Parts::note_stored(const core::Song& song) {
  if (!index_updater) return;  // restored during start(), before anything listens
  record_cache.erase(song.id);
  rows.forget(song.id);
  song_store.note_stored(song);
  rows.changed();
  analyser.notify();
}

Result<std::shared_ptr<const core::SongRecord>> LocalLibrary::Parts::record(core::SongId id) {
  if (auto cached = cached_record(id)) return cached;
  const auto erasures = record_cache.erasures();
  auto row = records.get(id);
  if (!row && row.error().code == Errc::kCorrupted) {
    if (auto sidecar = sidecars.read(id); sidecar && !sidecar->chunks.empty()) row = std::move(sidecar);
  }
  KADENZA_TRY(auto stored, std::move(row));
  if (!stored)
    return core::fail(Errc::kNotFound, core::message("song_not_found", "there is no song {}", id.text()));
  auto shared = std::make_shared<const core::SongRecord>(std::move(*stored));
  record_cache.put_if_current(erasures, id, shared);
  return shared;
}

Result<std::unique_ptr<core::AudioStream>> LocalLibrary::Parts::stream(
    std::shared_ptr<const core::SongRecord> record, blobs::DiskFile blob, core::ByteRange range) {
  KADENZA_TRY_VOID(check_inside(range, record->song.size));
  auto marks = verified.of(record->song.audio, blob.get(), record->chunks.size(), options.clock->now());
  auto on_rotten = [this, record, blob] {
    if (song_store.note_corrupt_audio(record->song, blob)) song_store.note_rotten(record->song.id);
  };
  return std::make_unique<LocalAudioStream>(std::move(record), std::move(blob), std::move(marks), range,
                                            options.audio, std::move(on_rotten));
}

Result<blobs::DiskFile> LocalLibrary::Parts::open_audio(const core::Digest& audio) {
  if (!folder_files.is_reference(audio)) return blobs.open_blob(audio);
  KADENZA_TRY(auto opened, blobs::ReferenceStore::Reader(*reference_store, audio).open());
  return std::move(opened.file);
}

Result<void> LocalLibrary::Parts::in_time(core::Deadline deadline) const {
  if (options.clock->now() <= deadline) return {};
  return core::fail(
      Errc::kDeadlineExceeded,
      core::message("request_queue_timeout", "the request timed out in the node's queue; try again"));
}

Result<std::unique_ptr<LocalLibrary>> LocalLibrary::open(Options options) {
  if (!options.audio) options.audio = options.blocking;
  blobs::BlobStore::Options store_options{.folder = options.data / "blobs",
                                          .capacity_bytes = options.capacity,
                                          .data = options.data,
                                          .has_attic = options.purge != nullptr};
  KADENZA_TRY(auto store, blobs::BlobStore::open(std::move(store_options)));
  KADENZA_TRY(auto referenced, blobs::ReferenceStore::open(options.data / "references.log"));
  KADENZA_TRY(auto database, DatabaseFile::open(options.data, store));
  auto parts = std::make_unique<Parts>(std::move(options), std::move(store), std::move(referenced),
                                       std::move(database));
  KADENZA_TRY_VOID(parts->start());
  std::unique_ptr<LocalLibrary> library(new LocalLibrary(std::move(parts)));
  if (auto& own = *library->parts_; !own.options.clustered) {
    const search::LyricsReader read = [self = library.get()](core::SongId id, core::Digest,
                                                             core::Deadline by) {
      return self->lyrics(id, by);
    };
    own.maintenance.spawn([&own, read] { return own.lyrics->keep(read); });
  }
  return library;
}

LocalLibrary::LocalLibrary(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
LocalLibrary::~LocalLibrary() = default;

rules::ingest::MediaReader& LocalLibrary::ingest() {
  return parts_->ingest;
}

SongStore& LocalLibrary::songs() {
  return parts_->song_store;
}

ReferencedSongs& LocalLibrary::referenced_songs() {
  return *parts_->referenced_songs;
}

RowStore& LocalLibrary::rows() {
  return parts_->rows;
}

search::ShardIndex& LocalLibrary::search_shards() {
  return *parts_->searching;
}

documents::DocumentStore& LocalLibrary::documents() {
  return parts_->documents;
}

core::Task<void> LocalLibrary::stop() {
  co_await core::run_on(parts_->options.blocking, [this] { parts_->recovery.stop(); });
  co_await parts_->maintenance.stop();
  co_await parts_->analyser.stop();
  // Otherwise the first searches after the next start would be partial.
  (void)co_await parts_->index_updater->catch_up(LocalSearch::kIndexTimeout);
}

media::MediaService& LocalLibrary::media() {
  return parts_->media;
}

core::Task<bool> LocalLibrary::is_indexed() {
  const bool current = co_await parts_->index_updater->catch_up(LocalSearch::kIndexTimeout);
  co_return current && !search_shards().status().building;
}

Analyser& LocalLibrary::analyser() {
  return parts_->analyser;
}

const blobs::BlobStore& LocalLibrary::blob_store() const {
  return parts_->blobs;
}

LocalScrub& LocalLibrary::scrub() {
  return parts_->scrub;
}

core::SongEditor* LocalLibrary::editor() {
  return &parts_->editor;
}

namespace {

/// Runs `work` unless the deadline has passed when its turn comes: here when such calls are short, else on
/// the blocking pool.
template <class Parts, class Work>
core::Task<std::invoke_result_t<Work>> in_turn(Parts& parts, ShortCalls& calls, core::Deadline deadline,
                                               Work work) {
  auto timely = [&parts, &calls, deadline, work = std::move(work)]() mutable -> std::invoke_result_t<Work> {
    if (auto in_time = parts.in_time(deadline); !in_time) return std::unexpected(in_time.error());
    return calls.run(work);
  };
  if (calls.expected()) co_return timely();
  co_return co_await core::run_on(parts.options.blocking, std::move(timely));
}

/// A coroutine of its own, because the frame of in_turn() is larger than what malloc has at hand.
core::Task<Result<core::Song>> song_of(std::shared_ptr<const core::Song> song) {
  co_return *song;
}

core::Task<Result<Bytes>> read_attachment(SongStore& songs, core::Digest content) {
  const auto id = core::attachment_id(content);
  KADENZA_CO_TRY(const auto record, co_await songs.record(id));
  const core::ByteRange all{0, record->song.size};
  co_return co_await songs.read(id, all);
}

core::Task<Result<core::Image>> read_cover(SongStore& songs, core::Song song, core::Digest cover) {
  const auto record = co_await songs.record(song.id);
  if (record && (*record)->song.cover == cover) co_return co_await songs.cover_of(song.id);
  KADENZA_CO_TRY(auto bytes, co_await read_attachment(songs, cover));
  co_return core::Image{std::string(image_content_type(bytes)), std::move(bytes)};
}

}  // namespace

core::Task<Result<std::unique_ptr<core::Upload>>> LocalLibrary::start_upload(
    std::optional<std::uint64_t> expected_size, std::string uploader, core::Deadline deadline) {
  auto purpose = SongStore::Purpose::upload(uploader);
  auto upload = co_await parts_->song_store.start(expected_size, std::move(purpose), deadline);
  if (!upload) co_return std::unexpected(std::move(upload).error());
  co_return std::make_unique<FiledUpload>(parts_->editing, std::move(*upload), std::move(uploader));
}

core::Task<Result<core::Song>> LocalLibrary::known_upload(core::Digest audio, core::TagOverrides overrides,
                                                          core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this, audio, overrides = std::move(overrides)]() -> Result<core::Song> {
                               KADENZA_TRY(auto song, parts_->catalogue.song_of(audio, overrides));
                               // Only an upload that is really sent protects the track from its folder's
                               // prune.
                               if (!song.removed && is_scanned_track(song))
                                 return core::fail(Errc::kNotFound,
                                                   "this file is kept only for a library folder");
                               return song;
                             });
}

core::Task<Result<core::Song>> LocalLibrary::find_uploaded(core::Digest audio, core::TagOverrides overrides,
                                                           core::Deadline deadline) {
  auto song = co_await known_upload(audio, std::move(overrides), deadline);
  if (!song || song->removed) co_return song;
  const bool by_reference = co_await core::run_on(
      parts_->options.audio, [this, audio] { return parts_->folder_files.is_reference(audio); });
  if (by_reference) co_return core::fail(Errc::kNotFound, "only a library folder has this file");
  const bool whole = co_await has_whole_copy(parts_->song_store, *song, *parts_->options.clock, deadline);
  if (!whole) co_return core::fail(Errc::kNotFound, "the stored copy of this song is incomplete");
  co_return song;
}

core::Task<Result<core::Song>> LocalLibrary::song(core::SongId id, core::Deadline deadline) {
  auto cached = parts_->in_time(deadline) ? parts_->rows.cached_song(id) : nullptr;
  if (cached) return song_of(std::move(cached));
  return in_turn(*parts_, parts_->lookups, deadline, [this, id] { return parts_->rows.song(id); });
}

core::Task<Result<std::unique_ptr<core::AudioStream>>> LocalLibrary::Parts::open(
    core::SongId id, std::optional<core::Digest> audio, core::ByteRange range, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(in_time(deadline));
  scrub.note_playback(options.clock->now());
  if (auto record = cached_record(id); record && record->song.audio == audio.value_or(record->song.audio)) {
    if (auto blob = open_blobs.get(record->song.audio)) {
      if (is_linked(*blob)) co_return stream(std::move(record), std::move(*blob), range);
      open_blobs.erase(record->song.audio);
    }
  }
  co_return co_await core::run_on(
      audio_waiters(), [this, id, audio, range]() -> Result<std::unique_ptr<core::AudioStream>> {
        const auto erasures = open_blobs.erasures();
        auto held = record(id);
        if (!held && held.error().code == Errc::kNotFound) {
          if (const auto row = rows.song(id); row && row->missing)
            return std::unexpected(missing_song_error());
        }
        KADENZA_TRY(auto found, std::move(held));
        if (found->song.audio != audio.value_or(found->song.audio)) {
          return core::fail(Errc::kNotFound, "the song has different audio on this node");
        }
        if (folder_files.is_reference(found->song.audio)) {
          KADENZA_TRY_VOID(check_inside(range, found->song.size));
          return folder_files.stream(std::move(found), range);
        }
        auto opened = blobs.open_blob(found->song.audio);
        if (!opened) {
          if (opened.error().code == Errc::kNotFound) song_store.note_rotten(id);
          return std::unexpected(std::move(opened).error());
        }
        if (!opened->may_hang()) open_blobs.put_if_current(erasures, found->song.audio, *opened);
        return stream(std::move(found), std::move(*opened), range);
      });
}

core::Task<Result<std::unique_ptr<core::AudioStream>>> LocalLibrary::open(core::SongId id, core::Digest audio,
                                                                          core::ByteRange range,
                                                                          core::Deadline deadline) {
  return parts_->open(id, audio, range, deadline);
}

core::Task<Result<core::Image>> LocalLibrary::cover(core::SongId id, std::uint32_t pixels,
                                                    core::Deadline deadline) {
  KADENZA_CO_TRY(const auto found, co_await song(id, deadline));
  const auto stored = found.cover;
  if (!stored)
    co_return core::fail(Errc::kNotFound, core::message("song_cover_missing", "this song has no cover"));
  co_return co_await scaled_cover(*stored, pixels, deadline, [this, found, picture = *stored] {
    return read_cover(parts_->song_store, found, picture);
  });
}

core::Task<Result<core::Image>> LocalLibrary::artist_picture(core::ArtistId id, std::uint32_t pixels,
                                                             core::Deadline deadline) {
  KADENZA_CO_TRY(const auto picture, co_await core::find_artist_picture(*this, id, deadline));
  co_return co_await scaled_cover(picture, pixels, deadline, [this, picture] {
    return read_cover(parts_->song_store, core::Song(), picture);
  });
}

core::Task<Result<core::Image>> LocalLibrary::scaled_cover(
    core::Digest cover, std::uint32_t pixels, core::Deadline deadline,
    std::function<core::Task<Result<core::Image>>()> original) {
  const auto scaled = pixels == 0 ? 0 : offered_pixels(pixels);
  const auto key = fmt::format("{}/{}", cover.text(), scaled);
  if (const auto cached = parts_->cover_cache.get(key)) co_return **cached;
  auto embedded = co_await original();
  if (!embedded) co_return std::unexpected(std::move(embedded).error());
  auto image = std::make_shared<core::Image>(std::move(*embedded));
  if (scaled != 0) {
    auto resized = co_await parts_->media.resize(std::move(image->bytes), scaled, deadline);
    if (!resized) co_return std::unexpected(std::move(resized).error());
    *image = std::move(*resized);
  }
  parts_->cover_cache.put(key, image, image->bytes.size());
  co_return *image;
}

core::Task<Result<core::DerivedFacts>> LocalLibrary::derived_facts(core::SongId id, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(co_await song(id, deadline));
  co_return co_await parts_->song_store.facts_of(id);
}

core::Task<Result<core::LoudnessById>> LocalLibrary::local_loudness(std::vector<const core::Song*> songs) {
  co_return co_await core::run_on(parts_->options.blocking, [this, &songs]() -> Result<core::LoudnessById> {
    core::LoudnessById found;
    KADENZA_TRY_VOID(parts_->records.for_each_facts(
        songs, [&found](const core::Song& song, const core::DerivedFacts& facts) {
          found.emplace(song.id, core::played_loudness(facts.loudness, song));
        }));
    return found;
  });
}

core::Task<Result<core::SearchResults>> LocalLibrary::search(core::SearchRequest request,
                                                             core::Deadline deadline) {
  return parts_->searching->search(std::move(request), deadline);
}

core::Task<Result<core::Page<core::Song>>> LocalLibrary::songs(core::SongListRequest request,
                                                               core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lists, deadline, [this, request = std::move(request)] {
    return parts_->catalogue.songs(request);
  });
}

core::Task<Result<core::Page<core::Album>>> LocalLibrary::albums(core::AlbumListRequest request,
                                                                 core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lists, deadline, [this, request = std::move(request)] {
    return parts_->catalogue.albums(request);
  });
}

core::Task<Result<core::AlbumDetail>> LocalLibrary::album(core::AlbumId id, core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this, id] { return parts_->catalogue.album(id); });
}

core::Task<Result<core::Page<core::Artist>>> LocalLibrary::artists(core::PageRequest page,
                                                                   core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lists, deadline,
                             [this, page = std::move(page)] { return parts_->catalogue.artists(page); });
}

core::Task<Result<core::ArtistDetail>> LocalLibrary::artist(core::ArtistId id, core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this, id] { return parts_->catalogue.artist(id); });
}

core::Task<Result<core::Page<core::Genre>>> LocalLibrary::genres(core::PageRequest page,
                                                                 core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lists, deadline,
                             [this, page = std::move(page)] { return parts_->catalogue.genres(page); });
}

core::Task<Result<core::LookupResult>> LocalLibrary::lookup(core::LookupRequest request,
                                                            core::Deadline deadline) {
  co_return co_await core::run_on(
      parts_->options.blocking,
      [this, request = std::move(request), deadline]() -> Result<core::LookupResult> {
        KADENZA_TRY_VOID(parts_->in_time(deadline));
        return parts_->catalogue.lookup(request);
      });
}

core::Task<Result<core::SongChanges>> LocalLibrary::song_changes(std::uint64_t after, std::size_t limit,
                                                                 core::Deadline deadline) {
  co_return co_await core::run_on(parts_->options.blocking,
                                  [this, after, limit, deadline]() -> Result<core::SongChanges> {
                                    KADENZA_TRY_VOID(parts_->in_time(deadline));
                                    KADENZA_TRY(auto rows, parts_->catalogue.changes(after, limit));
                                    core::SongChanges changes{std::move(rows.removed.songs), {}, rows.last};
                                    changes.written.reserve(rows.songs.size());
                                    for (auto& row : rows.songs)
                                      changes.written.push_back({row.position, std::move(row.item)});
                                    return changes;
                                  });
}

core::Task<Result<core::Image>> LocalLibrary::collage(std::array<core::Image, core::kCollageTiles> tiles,
                                                      std::uint32_t pixels, core::Deadline deadline) {
  const auto side = offered_pixels(std::clamp(pixels, 1U, core::kCollagePixelsMax));
  return parts_->media.collage(std::move(tiles), side, deadline);
}

core::Task<Result<std::string>> LocalLibrary::lyrics(core::SongId id, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto found, co_await song(id, deadline));
  if (!found.lyrics)
    co_return core::fail(Errc::kNotFound, core::message("song_lyrics_missing", "this song has no lyrics"));
  KADENZA_CO_TRY(const auto bytes, co_await read_attachment(parts_->song_store, *found.lyrics));
  co_return std::string(bytes.begin(), bytes.end());
}

core::Task<Result<core::LibraryTotals>> LocalLibrary::totals(core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this] { return parts_->catalogue.totals(); });
}

core::Task<Result<std::shared_ptr<const core::Groups>>> LocalLibrary::groups(core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this] { return parts_->catalogue.groups(); });
}

core::Task<Result<core::AlbumDetail>> LocalLibrary::grouped_album(core::AlbumId id, core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this, id] { return parts_->catalogue.grouped_album(id); });
}

core::Task<Result<core::ArtistDetail>> LocalLibrary::grouped_artist(core::ArtistId id,
                                                                    core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lookups, deadline,
                             [this, id] { return parts_->catalogue.grouped_artist(id); });
}

core::Task<Result<core::Page<core::Artist>>> LocalLibrary::artist_list(core::ArtistListRequest request,
                                                                       core::Deadline deadline) {
  co_return co_await in_turn(*parts_, parts_->lists, deadline, [this, request = std::move(request)] {
    return parts_->catalogue.artist_list(request);
  });
}

}  // namespace kadenza::services::library
