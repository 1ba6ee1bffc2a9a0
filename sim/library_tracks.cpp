// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_tracks.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/attachments.hpp"
#include "core/sha256.hpp"
#include "core/song_editor.hpp"
#include "services/library/editing/editor.hpp"
#include "sim/library_checks.hpp"

namespace kadenza::sim {
namespace {

using core::Correction;
using core::Task;

constexpr int kFixedSongs = 4;
constexpr std::uint16_t kPreparedTracks = 2;
constexpr std::size_t kTrackBytes = 500;
/// Uploads go to the same album for this long, so that both sides of a partition add to it.
constexpr core::Duration kAlbumFashion = std::chrono::seconds(20);

std::string bpm_of(const core::Song& row) {
  return row.tags.bpm == 0 ? "" : std::to_string(row.tags.bpm);
}

}  // namespace

LibraryTracks::Track& LibraryTracks::add_track(std::string album, std::string release, std::uint16_t number) {
  auto label = fmt::format("track {} of {} ({})", number, album, release);
  return tracks_.emplace_back(Track{std::move(label), std::move(album), std::move(release), number});
}

std::string LibraryTracks::remember(const Bytes& content, std::string name) {
  contents_[core::sha256(content)] = {name, content.size()};
  return name;
}

std::string LibraryTracks::name_of(const std::optional<core::Digest>& content) const {
  if (!content) return "";
  const auto found = contents_.find(*content);
  return found == contents_.end() ? content->text() : found->second.name;
}

std::vector<core::Song> LibraryTracks::rows_of(const Visit& visit, const Track& track) {
  std::vector<core::Song> rows;
  const auto& catalogue = visit.host().rows;
  catalogue.for_each([&](const core::Song& row) {
    const auto& tags = row.tags;
    if (!row.attachment && tags.album == track.album && tags.musicbrainz_release == track.release &&
        tags.track == track.number)
      rows.push_back(row);
  });
  if (rows.size() > 1)
    std::erase_if(rows, [&](const core::Song& row) { return is_withdrawn(row, catalogue); });
  return rows;
}

void LibraryTracks::release_files(const Visit& visit, const Track& track, core::Instant began,
                                  const core::Digest& kept) {
  for (const auto& file : track.files) {
    // A crashed host may have lost its catalogue.
    const bool known = !visit.process().alive() || !visit.host().rows.rows_with(file).empty();
    if (known && file != kept) world_.files().release(track.label, file, began);
  }
}

Task<void> LibraryTracks::prepare(Visit& visit) {
  for (int i = 0; i < kFixedSongs; ++i) {
    auto audio = pretended_audio(fmt::format("Evergreen {}", i), "Band", "", ++serial_, kTrackBytes);
    core::TagOverrides none;
    const auto stored = co_await visit.process().upload(std::move(audio), visit.deadline(), std::move(none));
    if (visit.end("tracks uploaded", Visit::Writes(), stored)) fixed_songs_.push_back(stored->song.id);
  }
  for (std::uint16_t number = 1; number <= kPreparedTracks; ++number)
    co_await upload(visit, add_track("Studio", "first", number), std::nullopt);
}

Task<void> LibraryTracks::request(Visit& visit) {
  if (tracks_.empty()) co_return;
  if (random_.chance(0.35)) {
    const auto album = fmt::format("Live {}", world_.now().time_since_epoch() / kAlbumFashion);
    const std::string release = random_.chance(0.5) ? "first" : "second";
    std::uint16_t number = 1;
    for (const auto& track : tracks_) {
      if (track.album == album && track.release == release) ++number;
    }
    co_return co_await upload(visit, add_track(album, release, number), std::nullopt);
  }
  // The older tracks more often, so that corrections of one field meet.
  auto& track = tracks_[random_.below(1 + random_.below(tracks_.size()))];
  auto rows = rows_of(visit, track);
  if (!track.stored || rows.empty()) co_return;
  if (random_.chance(0.2)) co_return co_await upload(visit, track, std::move(rows.front()));
  co_await correct(visit, track, std::move(rows.front()));
}

Task<void> LibraryTracks::upload(Visit& visit, Track& track, std::optional<core::Song> replaces) {
  auto audio = pretended_audio("Intro", "Band", track.album, ++serial_, kTrackBytes);
  const auto digest = core::sha256(audio);
  core::TagOverrides overrides{.track = track.number, .by_admin = true};
  overrides.fields.emplace("musicbrainz_release", track.release);
  overrides.receipt = visit.request_of({}).receipt;
  std::optional<std::string> saw;
  if (replaces) {
    overrides.replace = replaces->id;
    saw = name_of(replaces->audio);
  }
  const auto write =
      visit.begin(track.label + ": audio", remember(audio, fmt::format("file {}", serial_)), saw);
  track.files.push_back(digest);
  const auto began = world_.now();
  const auto outcome =
      co_await visit.process().upload(std::move(audio), visit.deadline(), std::move(overrides));
  if (replaces) release_files(visit, track, began, digest);
  if (!visit.end(replaces ? "replacements" : "tracks uploaded", write, outcome)) co_return;
  const auto& tags = outcome->song.tags;
  if (!replaces && outcome->song.audio != digest)
    world_.violation("{} was taken for another track", track.label);
  if (!tags.title_qualifier.empty() || !tags.album_qualifier.empty()) world_.happened("qualified names");
  track.stored = true;
  world_.files().acknowledge(track.label, digest);
}

Task<void> LibraryTracks::correct(Visit& visit, const Track& track, core::Song row) {
  Correction correction{.target = row.id, .by = visit.request_of({"admin", core::Role::kAdmin})};
  const auto text = std::to_string(++serial_);
  Visit::Writes writes;
  const auto choice = random_.below(10);
  if (choice < 2 || (row.removed && choice < 8)) {
    correction.change = Correction::Restore{};
    writes.push_back(visit.begin(track.label + ": removed", flag(false), flag(row.removed.has_value())));
  } else if (choice < 4) {
    correction.change = Correction::Remove{};
    writes.push_back(visit.begin(track.label + ": removed", flag(true)));
  } else if (choice < 6) {
    correction.change = Correction::SetTags{{{"bpm", text}}};
    writes.push_back(visit.begin(track.label + ": bpm", text, bpm_of(row)));
  } else {
    const bool cover = choice < 8;
    // Few texts, so that songs share an attachment, and one that is no longer used gets used again.
    const auto name = random_.chance(0.5) ? "attachment " + text : std::string("common attachment");
    const Bytes content(name.begin(), name.end());
    correction.change = Correction::SetLyrics{name};
    if (cover) correction.change = Correction::SetCover{content};
    writes.push_back(visit.begin(track.label + (cover ? ": cover" : ": lyrics"), remember(content, name),
                                 name_of(cover ? row.cover : row.lyrics)));
  }
  const bool needs_replicas = !std::holds_alternative<Correction::SetTags>(correction.change);
  const bool removes = std::holds_alternative<Correction::Remove>(correction.change);
  const auto began = world_.now();
  services::library::Editor editor(visit.process().member().replicator()->editing());
  const auto corrected = co_await editor.correct(std::move(correction), visit.deadline());
  if (removes) {
    release_files(visit, track, began);
    // A removal hides only the file that its node knew, before or after asking the others.
    visit.limit(writes.front(), name_of(row.audio));
    const auto known = corrected ? *corrected : rows_of(visit, track);
    for (const auto& song : known) visit.limit(writes.front(), name_of(song.audio));
  }
  if (!needs_replicas) visit.must_not_refuse("corrections", corrected);
  visit.end("corrections", writes, corrected);
}

Task<void> LibraryTracks::check_content(Visit& visit, std::string what, core::SongId id,
                                        core::Digest content) {
  const auto known = contents_.find(content);
  if (known == contents_.end()) co_return;  // the history rejects it
  Bytes bytes(known->second.size);
  const core::ByteRange all{0, bytes.size()};
  const auto stream = co_await visit.process().open(id, content, all, visit.deadline());
  if (!visit.answered(what, stream)) co_return;
  for (std::span rest(bytes); !rest.empty();) {
    const auto got = co_await (*stream)->read(rest, visit.deadline());
    if (!visit.answered(what, got) || *got == 0) break;
    rest = rest.subspan(*got);
  }
  if (core::sha256(bytes) != content) visit.not_yet(what + " has other bytes");
}

Task<void> LibraryTracks::survey(Visit& visit, bool with_bytes) {
  for (const auto& track : tracks_) {
    const auto rows = rows_of(visit, track);
    if (rows.size() > 1) visit.not_yet(fmt::format("{} has {} rows", track.label, rows.size()));
    visit.saw(track.label + ": audio", rows.empty() ? "" : name_of(rows.front().audio));
    if (rows.empty() || !track.stored) continue;
    const auto& row = rows.front();
    visit.saw(track.label + ": removed", flag(row.removed.has_value()), name_of(row.audio));
    visit.saw(track.label + ": bpm", bpm_of(row));
    visit.saw(track.label + ": cover", name_of(row.cover));
    visit.saw(track.label + ": lyrics", name_of(row.lyrics));
    if (!with_bytes || core::is_expired(row)) continue;
    co_await check_content(visit, track.label, row.id, row.audio);
    const std::vector attachments{row.cover, row.lyrics};
    for (const auto& attachment : attachments) {
      if (!attachment) continue;
      co_await check_content(visit, "an attachment of " + track.label, core::attachment_id(*attachment),
                             *attachment);
    }
  }
}

}  // namespace kadenza::sim
