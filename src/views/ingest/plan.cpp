// SPDX-License-Identifier: AGPL-3.0-or-later
// POST /api/v1/uploads/plan: applies the folder rules to inspected files. Stores nothing.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/ingest/file_roles.hpp"
#include "core/ingest/text.hpp"
#include "views/ingest/facts_json.hpp"
#include "views/ingest/routes.hpp"
#include "views/ingest/upload_parameters.hpp"
#include "views/message_writer.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

using core::ingest::Folder;
using core::ingest::FolderPlan;
using core::ingest::PlannedSong;
using core::ingest::Release;

constexpr std::size_t kPlanBytesMax = 24U << 20U;
constexpr std::size_t kPlannedFilesMax = 8000;
constexpr std::size_t kPlannedPathBytesMax = 4096;

void add_manifest(Folder& folder, core::ingest::FolderFile& file) {
  auto entries = read_manifest(std::exchange(file.facts.text, {}), core::ingest::folder_of(file.path));
  if (entries) {
    std::ranges::move(*entries, std::back_inserter(folder.manifest));
  } else if (!file.facts.error) {
    file.facts.error = entries.error();
  }
}

core::Result<Folder> read_folder(const boost::json::object& body) {
  const auto files = json_items(body, "files");
  if (files.size() > kPlannedFilesMax)
    return core::fail(core::Errc::kTooLarge,
                      fmt::format("Plan at most {} files in one request.", kPlannedFilesMax));
  UploadParameters parameters;
  for (const std::string_view name : {"title", "artist", "album", "encoding"}) {
    if (auto value = json_text(body, name); !value.empty())
      KADENZA_TRY_VOID(parameters.take(name, std::move(value)));
  }
  Folder folder{{},
                {},
                std::move(parameters.overrides),
                json_flag(body, "guess"),
                json_number(body, "skip"),
                json_flag(body, "partial")};
  for (const auto& item : files) {
    const auto& object = json_object(&item);
    folder.files.push_back({json_text(object, "path"), json_number(object, "size"),
                            read_facts(json_object(object.if_contains("facts")))});
    auto& file = folder.files.back();
    if (file.path.empty() || file.path.size() > kPlannedPathBytesMax)
      return core::fail(core::Errc::kInvalidArgument, "Each file needs a \"path\" of at most 4,096 bytes.");
    if (core::ingest::role_of(file.path) == core::ingest::FileRole::kManifest) add_manifest(folder, file);
  }
  return folder;
}

struct PlannedAlbum {
  std::vector<PlannedSong*> songs;
  std::vector<core::Tags> stored_tags;  ///< of `songs`, as checked_tags() leaves them
};

Release release_from(const std::vector<core::Tags>& songs) {
  std::vector<const core::Tags*> tags;
  tags.reserve(songs.size());
  for (const core::Tags& song : songs) tags.push_back(&song);
  return core::ingest::release_of(tags);
}

std::map<core::AlbumId, PlannedAlbum> planned_albums(FolderPlan& plan) {
  std::map<core::AlbumId, PlannedAlbum> albums;
  for (PlannedSong& song : plan.songs) {
    auto tags = core::checked_tags(song.tags);
    if (!tags || tags->album.empty() || song.error || song.from_manifest) continue;
    auto& album = albums[core::album_id(tags->listed_artist(), tags->album)];
    album.songs.push_back(&song);
    album.stored_tags.push_back(std::move(*tags));
  }
  return albums;
}

/// The albums of the library whose ids `release` could get.
core::Task<core::Result<std::vector<Release>>> stored_releases(Environment& environment, core::Tags names,
                                                               const Release& release,
                                                               core::Deadline deadline) {
  core::LookupRequest lookup;
  lookup.albums.push_back(release.name);
  for (auto& qualifier : core::ingest::possible_qualifiers(release)) {
    names.album_qualifier = std::move(qualifier);
    lookup.albums.push_back(core::album_id(names.listed_artist(), names.qualified_album()));
  }
  std::vector<Release> releases;
  if (lookup.albums.size() == 1) co_return releases;
  KADENZA_CO_TRY(const auto found, co_await environment.library.lookup(std::move(lookup), deadline));
  for (const auto& album : found.albums) {
    if (!album) continue;
    auto detail = co_await environment.library.album(album->id, deadline);
    if (!detail || detail->songs.empty()) continue;
    std::vector<core::Tags> songs;
    for (core::Song& song : detail->songs) songs.push_back(std::move(song.tags));
    releases.push_back(release_from(songs));
  }
  co_return releases;
}

/// Qualifies the albums whose names other releases have, in the library or earlier in this upload.
core::Task<core::Result<std::vector<Release>>> qualify_albums(Environment& environment, FolderPlan& plan,
                                                              std::vector<Release> earlier,
                                                              core::Deadline deadline) {
  std::vector<Release> releases;
  for (const auto& [id, album] : planned_albums(plan)) {
    Release release = release_from(album.stored_tags);
    KADENZA_CO_TRY(auto known,
                   co_await stored_releases(environment, album.stored_tags.front(), release, deadline));
    std::ranges::copy_if(earlier, std::back_inserter(known),
                         [&](const Release& other) { return other.name == release.name; });
    release.qualifier = core::ingest::choose_qualifier(release, known);
    for (PlannedSong* song : album.songs) song->tags.album_qualifier = release.qualifier;
    releases.push_back(std::move(release));
  }
  co_return releases;
}

void write_planned_song(JsonWriter& json, const PlannedSong& song, bool full) {
  const core::Tags tags = core::checked_tags(song.tags).value_or(song.tags);
  json.begin_object().member("file", song.file).member("query", upload_query(song));
  json.member("title", tags.title).member("artist", tags.artist).member("album", tags.album);
  json.member("album_artist", tags.listed_artist()).member("album_qualifier", tags.album_qualifier);
  json.member("disc", tags.disc).member("track", tags.track).member("year", tags.year);
  json.member("guessed", song.guessed).member("cut", song.cut.has_value());
  if (full) {
    json.key("tags").begin_object();
    for (const auto& [name, value] : core::changed_tags({}, tags)) json.member(name, value);
    json.end_object();
  }
  if (song.cover) json.member("cover", *song.cover);
  if (song.lyrics) json.member("lyrics", *song.lyrics);
  if (song.after) json.member("after", *song.after);
  if (song.error) write_error(json, "error", *song.error);
  if (song.expected_error) write_error(json, "expected_error", *song.expected_error);
  if (!song.encodings.empty()) {
    json.key("encodings").begin_array();
    for (const auto& [name, sample] : song.encodings)
      json.begin_object().member("name", name).member("sample", sample).end_object();
    json.end_array();
  }
  write_warnings(json, song.warnings).end_object();
}

std::string plan_json(const FolderPlan& plan, const std::vector<Release>& releases, bool full) {
  JsonWriter json;
  json.begin_object().key("songs").begin_array();
  for (const PlannedSong& song : plan.songs) write_planned_song(json, song, full);
  json.end_array().key("used").begin_array();
  for (const std::size_t file : plan.used) json.value(file);
  json.end_array().key("warnings").begin_array();
  for (const auto& [file, detail] : plan.warnings)
    write_message(json.begin_object().member("file", file), detail).end_object();
  json.end_array().key("albums").begin_array();
  for (const Release& release : releases) write_release(json, release);
  return json.end_array().end_object().take();
}

core::Task<core::Result<std::string>> make_plan(Environment& environment, Request& request) {
  auto& budget = environment.budgets.upload_cover_bytes;
  const auto length = std::min<std::size_t>(request.body.length().value_or(kPlanBytesMax), kPlanBytesMax);
  constexpr std::size_t kCopies = 4;  // text, JSON tree, plan, answer
  const auto memory = co_await budget.acquire(environment.options.timeouts.store,
                                              std::min(kCopies * length, budget.capacity()));
  if (!memory) co_return std::unexpected(overloaded());
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kPlanBytesMax));
  KADENZA_CO_TRY(const auto folder, read_folder(body));
  std::vector<Release> earlier;
  for (const auto& item : json_items(body, "earlier_albums"))
    earlier.push_back(read_release(json_object(&item)));
  auto plan = core::ingest::plan_folder(folder);
  const auto deadline = environment.clock.now() + environment.options.timeouts.call;
  KADENZA_CO_TRY(const auto releases,
                 co_await qualify_albums(environment, plan, std::move(earlier), deadline));
  co_return plan_json(plan, releases, json_flag(body, "full"));
}

}  // namespace

core::Task<Response> post_plan(Environment& environment, Request& request) {
  auto answer = co_await make_plan(environment, request);
  co_return answer ? json_response(std::move(*answer)) : problem(answer.error());
}

}  // namespace kadenza::views
