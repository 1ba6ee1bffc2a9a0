// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/distributed_library.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <span>
#include <tuple>

#include "core/amendments.hpp"
#include "core/artist_picture.hpp"
#include "core/attachments.hpp"
#include "core/groups.hpp"
#include "core/holds.hpp"
#include "distributed/catch_up/catch_up_state.hpp"
#include "distributed/replication/replicated_upload.hpp"
#include "distributed/replication/replicator.hpp"
#include "distributed/search/cluster_search.hpp"
#include "distributed/streaming/failover_stream.hpp"
#include "distributed/streaming/remote_songs.hpp"
#include "services/library/file_references.hpp"
#include "services/library/image_type.hpp"
#include "services/library/local_library.hpp"
#include "services/library/referenced_songs.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed {

using core::Errc;
using core::Result;
using core::Task;

constexpr std::uint64_t kAttachmentBytesMax = 32 << 20;
constexpr auto kPreviousVersionTimeout = std::chrono::seconds(2);

/// Whether the song's file is in a library folder of this node that cannot be read.
bool is_offline_here(services::library::SongStore& songs, const core::Song& row) {
  const auto* references = songs.references();
  return references != nullptr &&
         references->state(row.audio) == services::blobs::ReferenceState::kUnavailable;
}

namespace {

/// A song of another node's shard is found only once its row has reached that node.
class ShardedUpload final : public core::Upload {
 public:
  ShardedUpload(std::unique_ptr<core::Upload> upload, const services::search::ShardIndex& index)
      : upload_(std::move(upload)), index_(index) {}

  Task<Result<void>> check_quorum(core::Receipt receipt, core::Deadline deadline) override {
    return upload_->check_quorum(std::move(receipt), deadline);
  }
  Task<Result<void>> write(std::span<const std::uint8_t> bytes, core::Deadline deadline) override {
    return upload_->write(bytes, deadline);
  }
  Task<Result<core::UploadOutcome>> finish(core::TagOverrides overrides, core::Deadline deadline) override {
    auto outcome = co_await upload_->finish(std::move(overrides), deadline);
    if (outcome && outcome->added && !index_.status().assigned[outcome->song.id.bytes[0]])
      outcome->searchable = false;
    co_return outcome;
  }

 private:
  const std::unique_ptr<core::Upload> upload_;
  const services::search::ShardIndex& index_;
};

template <class T>
bool shows_nothing(const Result<T>& answer) {
  if (!answer) return answer.error().code == Errc::kNotFound;
  if constexpr (requires { answer->items; }) return answer->items.empty();
  return false;
}

/// Runs `read` on the catalogue. A node that is behind serves what it last knew, but never "nothing", nor the
/// fraction that it has during its first fetch.
template <class T>
Task<Result<T>> when_caught_up(const CatchUpState& catch_up, core::Deadline deadline,
                               std::function<Task<Result<T>>()> read) {
  const auto has_rows = co_await catch_up.await_rows(deadline);
  if (!has_rows && catch_up.is_filling()) co_return std::unexpected(has_rows.error());
  auto answer = co_await read();
  if (!has_rows && shows_nothing(answer)) co_return std::unexpected(has_rows.error());
  co_return answer;
}

/// A removed song is known: it has a row.
Task<Result<bool>> knows_all(services::library::RowStore& rows, const core::LookupRequest& request,
                             const core::LookupResult& found) {
  const auto is_found = [](const auto& item) { return item.has_value(); };
  if (!std::ranges::all_of(found.albums, is_found) || !std::ranges::all_of(found.artists, is_found))
    co_return false;
  std::set<core::SongId> missing;
  for (std::size_t i = 0; i < found.songs.size(); ++i) {
    if (!found.songs[i]) missing.insert(request.songs[i]);
  }
  if (missing.empty()) co_return true;
  std::vector<core::SongId> ids(missing.begin(), missing.end());
  KADENZA_CO_TRY(const auto known, co_await rows.rows(std::move(ids)));
  co_return known.size() == missing.size() && std::ranges::all_of(known, &core::Song::hidden);
}

Task<bool> is_out_of_reach(services::library::SongStore& songs, const replication::Replicator& replicator,
                           const core::Song& song) {
  if (song.missing || is_offline_here(songs, song)) co_return true;
  if (!replicator.is_source_away(song)) co_return false;
  const auto record = co_await songs.record(song.id);
  co_return !record;
}

/// Replaces a song whose folder is offline by another copy of its track.
Task<void> prefer_available(services::library::LocalLibrary& local, const replication::Replicator& replicator,
                            core::Song& song, core::Deadline deadline) {
  bool unreachable = co_await is_out_of_reach(local.songs(), replicator, song);
  if (!unreachable) co_return;
  const auto groups = co_await local.groups(deadline);
  if (!groups) co_return;
  for (const auto& member : (*groups)->group_of(core::ItemRef::of(song.id))) {
    const core::SongId id{member.item.id.bytes};
    auto copy = co_await local.song(id, deadline);
    if (copy) unreachable = co_await is_out_of_reach(local.songs(), replicator, *copy);
    if (unreachable) continue;
    song = std::move(*copy);
    song.tags.disc = member.disc;
    song.tags.track = member.track;
    break;
  }
}

/// A transcode or a ZIP file may still need the file that a retag or a replacement has displaced, and that is
/// now stored under the id of a hold. Null if no node serves it.
Task<std::unique_ptr<core::AudioStream>> open_earlier_version(services::library::LocalLibrary& local,
                                                              streaming::RemoteSongs& remote,
                                                              core::Digest audio, core::ByteRange range,
                                                              core::Deadline deadline) {
  const auto rows = co_await local.referenced_songs().rows_with(audio);
  if (!rows) co_return nullptr;
  for (const core::Song& row : *rows) {
    if (!core::Hold::of(row) || core::is_expired(row)) continue;
    auto stream = co_await local.open(row.id, audio, range, deadline);
    if (!stream) stream = co_await remote.open(row.id, audio, range, deadline);
    if (stream) co_return std::move(*stream);
  }
  co_return nullptr;
}

}  // namespace

DistributedLibrary::DistributedLibrary(services::library::LocalLibrary& local,
                                       std::shared_ptr<replication::Replicator> replicator,
                                       std::shared_ptr<streaming::RemoteSongs> remote,
                                       search::ClusterSearch& searcher, const CatchUpState& catch_up)
    : local_(local),
      replicator_(std::move(replicator)),
      remote_(std::move(remote)),
      searcher_(searcher),
      catch_up_(catch_up),
      editor_(replicator_->editing()) {}

Task<Result<std::unique_ptr<core::Upload>>> DistributedLibrary::start_upload(
    std::optional<std::uint64_t> expected_size, std::string uploader, core::Deadline deadline) {
  auto purpose = services::library::SongStore::Purpose::upload(uploader);
  purpose.may_overflow = replicator_->has_quorum_without_self();
  auto incoming = co_await local_.songs().receive(expected_size, std::move(purpose), deadline);
  if (!incoming) co_return std::unexpected(std::move(incoming).error());
  auto upload =
      std::make_unique<replication::ReplicatedUpload>(replicator_, std::move(*incoming), std::move(uploader));
  co_return std::make_unique<ShardedUpload>(std::move(upload), local_.search_shards());
}

Task<Result<core::Song>> DistributedLibrary::find_uploaded(core::Digest audio, core::TagOverrides overrides,
                                                           core::Deadline deadline) {
  auto song = co_await local_.known_upload(audio, std::move(overrides), deadline);
  if (!song || song->removed) co_return song;
  if (core::as_stored(*song).source)
    co_return core::fail(Errc::kNotFound, "this file is kept only for a library folder");
  const bool stored = co_await replicator_->is_stored(*song, deadline);
  if (!stored)
    co_return core::fail(Errc::kNotFound, core::message("song_replicas_insufficient",
                                                        "too few replicas of this song are available"));
  co_return song;
}

Task<core::Song> DistributedLibrary::playable_version(core::Song row, core::Deadline deadline) {
  auto record = co_await local_.songs().record(row.id);
  if (!record || is_offline_here(local_.songs(), row)) {
    const auto by = std::min<core::Deadline>(deadline, remote_->clock().now() + kPreviousVersionTimeout);
    record = co_await remote_->record(row.id, by);
  }
  if (record && core::have_same_audio((*record)->song, row)) {
    row.audio = (*record)->song.audio;
    row.size = (*record)->song.size;
  }
  co_return row;
}

Task<Result<core::Song>> DistributedLibrary::song(core::SongId id, core::Deadline deadline) {
  auto row = co_await local_.song(id, deadline);
  if (row && row->generation > 0 &&
      (replicator_->is_source_away(*row) || is_offline_here(local_.songs(), *row)))
    co_return co_await playable_version(std::move(*row), deadline);
  if (row || row.error().code != Errc::kNotFound) co_return row;
  const auto editing = replicator_->editing();
  KADENZA_CO_TRY(const auto known, co_await services::library::find_row(*editing, id));
  if (known && known->hidden()) co_return row;
  const bool had_rows = catch_up_.has_rows();
  const auto record = co_await remote_->record(id, deadline);
  if (!record && !had_rows) {
    KADENZA_CO_TRY_VOID(co_await catch_up_.await_rows(deadline));
    row = co_await local_.song(id, deadline);
    if (row) co_return row;
  }
  if (!record && record.error().code == Errc::kNotFound) {
    // A member that has been offline since this node started was not asked.
    if (auto offline = remote_->offline_members_error()) co_return std::unexpected(std::move(*offline));
  }
  if (!record) co_return std::unexpected(record.error());
  if ((*record)->song.attachment) co_return row;
  co_return (*record)->song;
}

Task<Result<std::unique_ptr<core::AudioStream>>> DistributedLibrary::open(core::SongId id, core::Digest audio,
                                                                          core::ByteRange range,
                                                                          core::Deadline deadline) {
  auto local = co_await local_.open(id, audio, range, deadline);
  if (local) {
    co_return std::make_unique<streaming::FailoverStream>(std::move(*local), remote_, id, audio, range);
  }
  const bool elsewhere =
      local.error().code != Errc::kInvalidArgument && local.error().code != Errc::kDeadlineExceeded;
  if (!elsewhere) co_return std::unexpected(std::move(local).error());
  auto remote = co_await remote_->open(id, audio, range, deadline);
  if (remote || remote.error().code != Errc::kNotFound) co_return remote;
  const auto known = co_await local_.song(id, deadline);
  if (!known) co_return remote;
  if (known->missing) co_return std::unexpected(services::library::missing_song_error());
  if (known->audio != audio) {
    auto earlier = co_await open_earlier_version(local_, *remote_, audio, range, deadline);
    if (earlier) co_return std::move(earlier);
  }
  // Its holders may have come back a moment ago, as after a partition.
  co_await remote_->look_around(id, deadline);
  remote = co_await remote_->open(id, audio, range, deadline);
  if (remote || remote.error().code != Errc::kNotFound) co_return remote;
  if (local.error().code != Errc::kNotFound) co_return std::unexpected(std::move(local).error());
  if (known->audio == audio && replicator_->all_members_are_candidates()) {
    co_return core::fail(
        Errc::kNotFound,
        core::message("song_lost",
                      "this song is lost: no node has a copy; upload it again with "
                      "“kadenza upload --verify FILE”. “kadenza health” lists all lost songs"));
  }
  if (auto offline = remote_->offline_members_error()) co_return std::unexpected(std::move(*offline));
  co_return core::fail(
      Errc::kUnavailable,
      core::message("song_replicas_unreachable",
                    "no online node has this song; start the offline nodes, or run “kadenza health”"));
}

Task<Result<core::Image>> DistributedLibrary::cover(core::SongId id, std::uint32_t pixels,
                                                    core::Deadline deadline) {
  auto local = co_await local_.cover(id, pixels, deadline);
  if (local) co_return local;
  const auto known = co_await song(id, deadline);
  if (!known) co_return std::unexpected(known.error());
  if (!known->cover)
    co_return core::fail(Errc::kNotFound, core::message("song_cover_missing", "this song has no cover"));
  co_return co_await local_.scaled_cover(*known->cover, pixels, deadline,
                                         [this, song = *known, picture = *known->cover, deadline] {
                                           return read_cover(song, picture, deadline);
                                         });
}

Task<Result<core::Image>> DistributedLibrary::artist_picture(core::ArtistId id, std::uint32_t pixels,
                                                             core::Deadline deadline) {
  auto local = co_await local_.artist_picture(id, pixels, deadline);
  if (local) co_return local;
  KADENZA_CO_TRY(const auto picture, co_await core::find_artist_picture(local_, id, deadline));
  co_return co_await local_.scaled_cover(picture, pixels, deadline, [this, picture, deadline] {
    return read_cover(core::Song(), picture, deadline);
  });
}

Task<Result<core::Image>> DistributedLibrary::collage(std::array<core::Image, core::kCollageTiles> tiles,
                                                      std::uint32_t pixels, core::Deadline deadline) {
  return local_.collage(std::move(tiles), pixels, deadline);
}

Task<Result<core::DerivedFacts>> DistributedLibrary::derived_facts(core::SongId id, core::Deadline deadline) {
  auto local = co_await local_.derived_facts(id, deadline);
  if (local || local.error().code != Errc::kNotFound) co_return local;
  KADENZA_CO_TRY_VOID(co_await song(id, deadline));
  co_return co_await remote_->facts(id, deadline);
}

Task<Result<core::LoudnessById>> DistributedLibrary::local_loudness(std::vector<const core::Song*> songs) {
  return local_.local_loudness(std::move(songs));
}

Task<Result<core::SearchResults>> DistributedLibrary::search(core::SearchRequest request,
                                                             core::Deadline deadline) {
  return searcher_.search(std::move(request), deadline);
}
Task<Result<core::Page<core::Song>>> DistributedLibrary::songs(core::SongListRequest request,
                                                               core::Deadline deadline) {
  // Usually empty, and only a supplement to the lists of artists and albums, which would fail with it.
  if (request.without_album && !catch_up_.is_filling())
    co_return co_await local_.songs(std::move(request), deadline);
  const std::function read = [&] { return local_.songs(request, deadline); };
  KADENZA_CO_TRY(auto page, co_await when_caught_up(catch_up_, deadline, read));
  // Apps sync in the stable order, and would drop the downloads of ids that come and go.
  if (!request.grouped || request.order == core::SongListRequest::Order::kStable) co_return page;
  for (auto& song : page.items) {
    if (song.source) co_await prefer_available(local_, *replicator_, song, deadline);
  }
  co_return page;
}

Task<Result<core::Page<core::Album>>> DistributedLibrary::albums(core::AlbumListRequest request,
                                                                 core::Deadline deadline) {
  return when_caught_up<core::Page<core::Album>>(
      catch_up_, deadline,
      [this, request = std::move(request), deadline] { return local_.albums(request, deadline); });
}
Task<Result<core::AlbumDetail>> DistributedLibrary::album(core::AlbumId id, core::Deadline deadline) {
  return when_caught_up<core::AlbumDetail>(catch_up_, deadline,
                                           [this, id, deadline] { return local_.album(id, deadline); });
}
Task<Result<core::Page<core::Artist>>> DistributedLibrary::artists(core::PageRequest page,
                                                                   core::Deadline deadline) {
  return when_caught_up<core::Page<core::Artist>>(
      catch_up_, deadline,
      [this, page = std::move(page), deadline] { return local_.artists(page, deadline); });
}
Task<Result<core::ArtistDetail>> DistributedLibrary::artist(core::ArtistId id, core::Deadline deadline) {
  return when_caught_up<core::ArtistDetail>(catch_up_, deadline,
                                            [this, id, deadline] { return local_.artist(id, deadline); });
}
Task<Result<core::Page<core::Genre>>> DistributedLibrary::genres(core::PageRequest page,
                                                                 core::Deadline deadline) {
  return when_caught_up<core::Page<core::Genre>>(
      catch_up_, deadline,
      [this, page = std::move(page), deadline] { return local_.genres(page, deadline); });
}
Task<Result<core::LookupResult>> DistributedLibrary::lookup(core::LookupRequest request,
                                                            core::Deadline deadline) {
  if (catch_up_.has_rows()) {
    const bool avoids_offline = request.grouped || request.replace == core::Replace::kUnavailable;
    KADENZA_CO_TRY(auto all, co_await local_.lookup(std::move(request), deadline));
    for (auto& song : all.songs) {
      if (avoids_offline && song && song->source)
        co_await prefer_available(local_, *replicator_, *song, deadline);
    }
    co_return all;
  }
  KADENZA_CO_TRY(auto found, co_await local_.lookup(request, deadline));
  KADENZA_CO_TRY(const bool complete, co_await knows_all(local_.rows(), request, found));
  if (complete) co_return found;
  const auto has_rows = co_await catch_up_.await_rows(deadline);
  if (!has_rows && !request.best_effort) co_return std::unexpected(has_rows.error());
  co_return co_await local_.lookup(std::move(request), deadline);
}

Task<Result<core::SongChanges>> DistributedLibrary::song_changes(std::uint64_t after, std::size_t limit,
                                                                 core::Deadline deadline) {
  return when_caught_up<core::SongChanges>(catch_up_, deadline,
                                           [=, this] { return local_.song_changes(after, limit, deadline); });
}

Task<Result<std::string>> DistributedLibrary::lyrics(core::SongId id, core::Deadline deadline) {
  auto local = co_await local_.lyrics(id, deadline);
  if (local) co_return local;
  KADENZA_CO_TRY(const auto known, co_await song(id, deadline));
  if (!known.lyrics)
    co_return core::fail(Errc::kNotFound, core::message("song_lyrics_missing", "this song has no lyrics"));
  KADENZA_CO_TRY(const auto bytes, co_await read_attachment(*known.lyrics, deadline));
  co_return std::string(bytes.begin(), bytes.end());
}

Task<Result<core::Image>> DistributedLibrary::read_cover(core::Song song, core::Digest cover,
                                                         core::Deadline deadline) {
  if (core::as_stored(song).cover == cover) co_return co_await remote_->cover(song.id, cover, deadline);
  KADENZA_CO_TRY(auto bytes, co_await read_attachment(cover, deadline));
  co_return core::Image{std::string(services::library::image_content_type(bytes)), std::move(bytes)};
}

Task<Result<std::vector<std::uint8_t>>> DistributedLibrary::read_attachment(core::Digest content,
                                                                            core::Deadline deadline) {
  const auto id = core::attachment_id(content);
  KADENZA_CO_TRY(const auto record, co_await remote_->record(id, deadline));
  if (record->song.size > kAttachmentBytesMax)
    co_return core::fail(Errc::kCorrupted, "a cover or lyrics file is too large");
  const core::ByteRange all{0, record->song.size};
  KADENZA_CO_TRY(const auto stream, co_await remote_->open(id, content, all, deadline));
  std::vector<std::uint8_t> bytes(all.length);
  for (std::span rest(bytes); !rest.empty();) {
    KADENZA_CO_TRY(const auto got, co_await stream->read(rest, deadline));
    if (got == 0) co_return core::fail(Errc::kCorrupted, "a cover or lyrics file is too short");
    rest = rest.subspan(got);
  }
  co_return bytes;
}

Task<Result<core::LibraryTotals>> DistributedLibrary::totals(core::Deadline deadline) {
  return local_.totals(deadline);
}

Task<Result<std::shared_ptr<const core::Groups>>> DistributedLibrary::groups(core::Deadline deadline) {
  return local_.groups(deadline);
}

Task<Result<core::AlbumDetail>> DistributedLibrary::grouped_album(core::AlbumId id, core::Deadline deadline) {
  const std::function read = [&] { return local_.grouped_album(id, deadline); };
  KADENZA_CO_TRY(auto album, co_await when_caught_up(catch_up_, deadline, read));
  for (auto& song : album.songs) {
    const bool has_the_cover = song.id == album.album.cover_song;
    if (song.source) co_await prefer_available(local_, *replicator_, song, deadline);
    if (has_the_cover && song.cover)
      std::tie(album.album.cover, album.album.cover_song) = std::tie(song.cover, song.id);
  }
  co_return album;
}

Task<Result<core::ArtistDetail>> DistributedLibrary::grouped_artist(core::ArtistId id,
                                                                    core::Deadline deadline) {
  return when_caught_up<core::ArtistDetail>(
      catch_up_, deadline, [this, id, deadline] { return local_.grouped_artist(id, deadline); });
}

Task<Result<core::Page<core::Artist>>> DistributedLibrary::artist_list(core::ArtistListRequest request,
                                                                       core::Deadline deadline) {
  return when_caught_up<core::Page<core::Artist>>(
      catch_up_, deadline,
      [this, request = std::move(request), deadline] { return local_.artist_list(request, deadline); });
}

}  // namespace kadenza::distributed
