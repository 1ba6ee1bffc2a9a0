// SPDX-License-Identifier: AGPL-3.0-or-later
// POST /api/v1/uploads/plan: applies the folder rules to inspected files. Stores nothing.
#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "rules/ingest/known_files.hpp"
#include "rules/ingest/library_plan.hpp"
#include "views/ingest/facts_json.hpp"
#include "views/ingest/routes.hpp"
#include "views/ingest/upload_parameters.hpp"
#include "views/message_writer.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

using rules::ingest::Folder;
using rules::ingest::FolderPlan;
using rules::ingest::PlannedSong;
using rules::ingest::Release;

constexpr std::size_t kPlanBytesMax = 24U << 20U;
constexpr std::size_t kPlannedFilesMax = 8000;
constexpr std::size_t kPlannedPathBytesMax = 4096;
constexpr std::size_t kVanishedSongsMax = 8;

core::Result<Folder> read_folder(const boost::json::object& body) {
  const auto files = core::json_items(body, "files");
  if (files.size() > kPlannedFilesMax)
    return core::fail(core::Errc::kTooLarge,
                      fmt::format("Plan at most {} files in one request.", kPlannedFilesMax));
  UploadParameters parameters;
  for (const std::string_view name : {"title", "artist", "album", "encoding"}) {
    if (auto value = core::json_text(body, name); !value.empty())
      KADENZA_TRY_VOID(parameters.take(name, std::move(value)));
  }
  Folder folder{{},
                {},
                std::move(parameters.overrides),
                core::json_flag(body, "guess"),
                fact_number(body, "skip"),
                core::json_flag(body, "partial")};
  for (const auto& item : files) {
    const auto& object = core::json_object(item);
    folder.files.push_back({core::json_text(object, "path"), fact_number(object, "size"),
                            read_facts(core::json_object(core::json_member(object, "facts")))});
    auto& file = folder.files.back();
    if (file.path.empty() || file.path.size() > kPlannedPathBytesMax)
      return core::fail(core::Errc::kInvalidArgument, "Each file needs a \"path\" of at most 4,096 bytes.");
    file.song = core::SongId::parse(core::json_text(object, "song"));
    for (const auto& id : core::json_items(object, "vanished")) {
      const auto song = id.is_string() ? core::SongId::parse(id.get_string()) : std::nullopt;
      if (song && file.vanished.size() < kVanishedSongsMax) file.vanished.push_back(*song);
    }
  }
  return folder;
}

std::string_view matching_name(core::Matching match) {
  if (match == core::Matching::kCopy) return "copy";
  return match == core::Matching::kExact ? "exact" : "recording";
}

void write_planned_song(JsonWriter& json, const Folder& folder, const PlannedSong& song,
                        const std::optional<core::Song>& stored, bool full) {
  const core::Tags tags = core::checked_tags(song.tags).value_or(song.tags);
  json.begin_object().member("file", song.file).member("query", upload_query(song));
  json.member("title", tags.title).member("artist", tags.artist).member("album", tags.album);
  json.member("album_artist", tags.listed_artist()).member("album_qualifier", tags.album_qualifier);
  json.member("disc", tags.disc).member("track", tags.track).member("year", tags.year);
  json.member("guessed", song.guessed).member("cut", song.cut.has_value());
  json.member("match", matching_name(song.match));
  write_audio(json, rules::ingest::planned_audio(folder, song));
  core::PreviousFile planned;
  planned.identity.song = tags.song_id();
  planned.identity.tags = core::TagPrint::of(tags);
  json.member("source", rules::ingest::encode_previous_file(planned));
  if (stored) {
    json.key("stored").begin_object().member("id", stored->id.text());
    json.member("lossless", core::is_lossless(stored->properties)).end_object();
  }
  if (full) {
    json.key("tags").begin_object();
    for (const auto& [name, value] : core::changed_tags({}, tags)) json.member(name, value);
    json.end_object();
  }
  if (song.cover) json.member("cover", *song.cover);
  if (song.artist_picture) json.member("artist_picture", *song.artist_picture);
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

std::string plan_json(const Folder& folder, const FolderPlan& plan, const std::vector<Release>& releases,
                      const std::vector<std::optional<core::Song>>& stored, bool full) {
  JsonWriter json;
  json.begin_object().key("songs").begin_array();
  for (std::size_t i = 0; i < plan.songs.size(); ++i)
    write_planned_song(json, folder, plan.songs[i], stored[i], full);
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
  constexpr std::size_t kCopies = 5;  // text, JSON tree, folder, plan, answer
  const auto memory = co_await budget.acquire(environment.options.timeouts.store,
                                              std::min(kCopies * length, budget.capacity()));
  if (!memory) co_return std::unexpected(overloaded());
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kPlanBytesMax));
  KADENZA_CO_TRY(const auto folder, read_folder(body));
  std::vector<Release> earlier;
  for (const auto& item : core::json_items(body, "earlier_albums"))
    earlier.push_back(read_release(core::json_object(item)));
  const auto deadline = environment.clock.now() + environment.options.timeouts.call;
  KADENZA_CO_TRY(const auto planned,
                 co_await rules::ingest::plan_for_library(environment.library, environment.clock, folder,
                                                          std::move(earlier), deadline));
  std::vector<std::optional<core::Song>> stored(planned.plan.songs.size());
  if (core::json_flag(body, "predict")) {
    KADENZA_CO_TRY(stored, co_await rules::ingest::predict_stored(environment.library, environment.clock,
                                                                  folder, planned.plan,
                                                                  core::json_flag(body, "update"), deadline));
  }
  co_return plan_json(folder, planned.plan, planned.releases, stored, core::json_flag(body, "full"));
}

}  // namespace

core::Task<Response> post_plan(Environment& environment, Request& request) {
  auto answer = co_await make_plan(environment, request);
  co_return answer ? json_response(std::move(*answer)) : problem(answer.error());
}

}  // namespace kadenza::views
