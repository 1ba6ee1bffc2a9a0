// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/corrections.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/grouped_search.hpp"
#include "core/identity.hpp"
#include "core/loudness.hpp"
#include "core/lyrics.hpp"
#include "core/song_editor.hpp"
#include "core/sound.hpp"
#include "views/answer.hpp"
#include "views/grouping.hpp"
#include "views/handlers.hpp"
#include "views/url.hpp"

namespace kadenza::views {
namespace {

using core::Correction;
using Change = decltype(Correction::change);
using ChangeReader = core::Task<core::Result<Change>> (*)(Request&);

constexpr std::size_t kTagEditBytesMax = std::size_t{64} * 1024;

std::optional<std::string> tag_text(const boost::json::value& value) {
  if (!value.is_string() || value.get_string().size() > core::kTagTextBytesMax) return std::nullopt;
  std::string text(value.get_string().data(), value.get_string().size());
  std::ranges::replace(text, '\n', ' ');
  return text;
}

std::optional<std::string> tag_list(const boost::json::value& value) {
  if (!value.is_array() || value.get_array().size() > core::kTagListMax) return std::nullopt;
  std::string joined;
  for (const auto& item : value.get_array()) {
    const auto text = tag_text(item);
    if (!text) return std::nullopt;
    joined += *text + '\n';
  }
  return joined;
}

core::Result<std::string> tag_value(const core::TagField& field, const boost::json::value& value) {
  if (value.is_null() || (value.is_string() && value.get_string().empty())) return std::string();
  std::optional<std::string> text;
  std::string expected;
  switch (field.type) {
    case core::TagField::Type::kText:
      text = tag_text(value);
      expected = fmt::format("a string of at most {} bytes", core::kTagTextBytesMax);
      break;
    case core::TagField::Type::kList:
      text = tag_list(value);
      expected = fmt::format("a list of at most {} strings", core::kTagListMax);
      break;
    case core::TagField::Type::kNumber: {
      const int largest = field.name == "year" ? 9999 : UINT16_MAX;
      if (value.is_int64() && value.get_int64() >= 0 && value.get_int64() <= largest)
        text = std::to_string(value.get_int64());
      expected = fmt::format("a whole number from 0 to {}", largest);
      break;
    }
    case core::TagField::Type::kReal:
      if (value.is_number()) text = fmt::format("{}", value.to_number<double>());
      expected = "a number";
      break;
    case core::TagField::Type::kFlag:
      if (value.is_bool()) text = value.get_bool() ? "1" : "";
      expected = "true or false";
      break;
  }
  if (text) return std::move(*text);
  return core::fail(core::Errc::kInvalidArgument,
                    fmt::format("{} must be {}, or null.", field.name, expected));
}

template <bool OfAlbum>
core::Task<core::Result<Change>> read_tag_edits(Request& request) {
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kTagEditBytesMax));
  Correction::SetTags edits;
  for (const auto& member : body) {
    std::string_view name(member.key().data(), member.key().size());
    if (OfAlbum && name == "title") name = "album";
    if (OfAlbum && name == "sort_title") name = "album_sort";
    const auto* field = core::find_tag_field(name);
    if (field == nullptr || (OfAlbum && field->is(core::TagField::kPerTrack))) {
      co_return core::fail(
          core::Errc::kInvalidArgument,
          core::message("tag_not_editable", "\"{}\" is not a tag that can be edited here.", name));
    }
    KADENZA_CO_TRY(edits.values[std::string(name)], tag_value(*field, member.value()));
  }
  if (edits.values.empty())
    co_return core::fail(core::Errc::kInvalidArgument, "Name at least one tag to change.");
  if (OfAlbum && edits.values.contains("album") && core::normalise(edits.values["album"]).empty()) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("album_title_required", "An album needs a title."));
  }
  co_return Change(std::move(edits));
}

core::Task<core::Result<std::vector<std::uint8_t>>> read_whole_body(Request& request, std::size_t bytes_max) {
  constexpr std::size_t kStep = std::size_t{64} * 1024;
  KADENZA_CO_TRY_VOID(request.body.limit(bytes_max));
  std::vector<std::uint8_t> bytes;
  for (std::size_t got = kStep; got > 0;) {
    const auto filled = bytes.size();
    bytes.resize(filled + kStep);
    const auto room = std::span(bytes).subspan(filled);
    KADENZA_CO_TRY(got, co_await request.body.read(room));
    bytes.resize(filled + got);
  }
  if (bytes.empty())
    co_return core::fail(core::Errc::kInvalidArgument, "The body is empty; use DELETE to clear it.");
  co_return bytes;
}

core::Task<core::Result<Change>> read_new_cover(Request& request) {
  KADENZA_CO_TRY(auto image, co_await read_whole_body(request, core::kCoverUploadBytesMax));
  co_return Change(Correction::SetCover{std::move(image)});
}

core::Task<core::Result<Change>> read_new_lyrics(Request& request) {
  KADENZA_CO_TRY(const auto bytes, co_await read_whole_body(request, core::kLyricsBytesMax));
  std::string text(bytes.begin(), bytes.end());
  auto one_line = text;
  std::ranges::replace_if(
      one_line, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  if (!is_clean_utf8(one_line))
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("lyrics_not_utf8", "Lyrics must be UTF-8 text."));
  co_return Change(Correction::SetLyrics{std::move(text)});
}

template <class Kind>
core::Task<core::Result<Change>> without_body(Request& /*request*/) {
  co_return Change(Kind());
}

/// Equal files of two people are one song, which belongs to whoever added it first. Its owner must not take
/// it away from the other, who could not even restore it.
core::Task<core::Result<void>> check_not_in_another_folder(Environment& environment,
                                                           const Correction& removal,
                                                           core::Deadline deadline) {
  if (removal.by.role == core::Role::kAdmin) co_return core::Result<void>();
  std::vector<core::Song> songs;
  if (const auto* id = std::get_if<core::AlbumId>(&removal.target)) {
    auto album = co_await environment.library.album(*id, deadline);
    if (album) songs = std::move(album->songs);
  } else {
    auto song = co_await environment.library.song(std::get<core::SongId>(removal.target), deadline);
    if (song) songs.push_back(std::move(*song));
  }
  const auto collections = co_await collections_of(environment);
  for (const core::Song& song : songs) {
    const auto has_it = [&](const core::Collections::Folder& folder) {
      return folder.owner != removal.by.user && folder.songs &&
             std::ranges::binary_search(*folder.songs, core::prefix_of(song.id));
    };
    if (song.owner != core::owner_key(removal.by) || std::ranges::none_of(collections->folders, has_it))
      continue;
    co_return core::fail(core::Errc::kConflict,
                         core::message("song_in_another_folder",
                                       "“{}” is also in somebody else's library folder, so nothing was "
                                       "removed. An admin can remove it for everybody.",
                                       song.tags.title));
  }
  co_return core::Result<void>();
}

/// The songs that the correction applied to.
core::Task<core::Result<std::vector<core::Song>>> apply_correction(Environment& environment, Request& request,
                                                                   bool of_album, ChangeReader read) {
  KADENZA_CO_TRY(auto* const editor, editor_of(environment));
  Correction correction{.by = request.principal.value_or(core::Principal())};
  if (of_album) {
    KADENZA_CO_TRY(auto id, id_argument<core::AlbumId>(request, "album"));
    const auto current = co_await environment.library.album(id, request.deadline);
    // A removed album's id may resolve to another album, to which one of its songs once moved.
    if (current && read != without_body<Correction::Restore>) id = current->album.id;
    correction.target = id;
  } else {
    KADENZA_CO_TRY(correction.target, id_argument<core::SongId>(request, "song"));
  }
  auto& budget = environment.budgets.upload_cover_bytes;
  const auto wanted = std::min<std::uint64_t>(request.body.length().value_or(core::kCoverUploadBytesMax),
                                              core::kCoverUploadBytesMax);
  const auto bytes = std::clamp<std::size_t>(wanted, 1, budget.capacity());
  const auto memory = co_await budget.acquire(request.deadline - environment.clock.now(), bytes);
  if (!memory) co_return std::unexpected(overloaded());
  KADENZA_CO_TRY(correction.change, co_await read(request));
  if (std::holds_alternative<Correction::Remove>(correction.change))
    KADENZA_CO_TRY_VOID(co_await check_not_in_another_folder(environment, correction, request.deadline));
  co_return co_await editor->correct(std::move(correction), environment.clock.now() + kCorrectionTimeout);
}

template <ChangeReader Read>
core::Task<Response> correct_song(Environment& environment, Request& request) {
  const auto songs = co_await apply_correction(environment, request, false, Read);
  if (!songs) co_return problem(songs.error());
  if (songs->front().removed) co_return empty_response(http::status::no_content);
  co_return json_response(to_json(songs->front()));
}

template <ChangeReader Read>
core::Task<Response> correct_album(Environment& environment, Request& request) {
  const auto songs = co_await apply_correction(environment, request, true, Read);
  if (!songs) co_return problem(songs.error());
  const auto id = songs->front().album_id();
  if (songs->front().removed || !id) co_return empty_response(http::status::no_content);
  const auto album =
      co_await environment.library.album(*id, environment.clock.now() + environment.options.timeouts.call);
  co_return answer(album);
}

core::Task<Response> get_removed_songs(Environment& environment, Request& request) {
  const auto editor = editor_of(environment);
  if (!editor) co_return problem(editor.error());
  auto page = cursor_page_of(request);
  if (!page) co_return problem(page.error());
  auto by = request.principal.value_or(core::Principal());
  const auto songs = co_await (*editor)->removed(std::move(by), std::move(*page), request.deadline);
  co_return answer(songs);
}

core::Task<Response> get_album_loudness(Environment& environment, Request& request) {
  const auto id = id_argument<core::AlbumId>(request, "album");
  if (!id) co_return problem(id.error());
  const auto album = co_await environment.library.album(*id, request.deadline);
  if (!album) co_return problem(album.error());
  std::vector<core::TrackLoudness> tracks;
  for (const auto& song : album->songs) {
    const auto facts = co_await environment.library.derived_facts(song.id, request.deadline);
    if (!facts) co_return problem(facts.error());
    if (const auto played = core::played_loudness(facts->loudness, song))
      tracks.push_back({*played, song.properties.duration});
  }
  const auto loudness = core::album_loudness(tracks);
  if (!loudness)
    co_return json_response(R"({"album_gain_db":null,"album_peak":null,"integrated_lufs":null})");
  JsonWriter json;
  json.begin_object()
      .member("album_gain_db", loudness->track_gain_db())
      .member("album_peak", loudness->true_peak);
  co_return json_response(json.member("integrated_lufs", loudness->integrated_lufs).end_object().take());
}

}  // namespace

core::Result<core::SongEditor*> editor_of(Environment& environment) {
  if (auto* editor = environment.library.editor()) return editor;
  return core::fail(core::Errc::kForbidden, core::message("library_read_only", "This library is read-only."));
}

core::Result<core::PageRequest> cursor_page_of(const Request& request) {
  core::PageRequest page;
  KADENZA_TRY(const auto limit, request.number("limit", 1, core::kPageLimitMax, page.limit));
  page.limit = static_cast<std::uint32_t>(limit);
  page.cursor = request.parameter("cursor").value_or("");
  return page;
}

core::Task<Response> get_song_lyrics(Environment& environment, Request& request) {
  const auto id = id_argument<core::SongId>(request, "song");
  if (!id) co_return problem(id.error());
  const auto song = co_await core::copy_with(&core::Song::lyrics, environment.library, *id, request.deadline);
  if (!song) co_return problem(song.error());
  const auto text = co_await environment.library.lyrics(song->id, request.deadline);
  if (!text) co_return problem(text.error());
  JsonWriter json;
  co_return json_response(write_lyrics(json.begin_object(), *text).member("text", *text).end_object().take());
}

JsonWriter& write_lyrics(JsonWriter& json, std::string_view text) {
  const auto lyrics = core::parse_lyrics(text);
  json.member("synced", lyrics.synced).key("lines").begin_array();
  for (const auto& line : lyrics.lines) {
    json.begin_object().key("start_ms");
    line.start ? json.value(line.start->count()) : json.null();
    json.member("text", line.text).end_object();
  }
  return json.end_array();
}

std::vector<Route> correction_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::patch, "/api/v1/songs/{id}", kUploader, correct_song<read_tag_edits<false>>, {}},
      {verb::delete_, "/api/v1/songs/{id}", kUploader, correct_song<without_body<Correction::Remove>>, {}},
      {verb::post,
       "/api/v1/songs/{id}/restore",
       kUploader,
       correct_song<without_body<Correction::Restore>>,
       {}},
      {verb::post,
       "/api/v1/songs/{id}/revert-audio",
       kUploader,
       correct_song<without_body<Correction::RevertAudio>>,
       {}},
      {verb::put, "/api/v1/songs/{id}/cover", kUploader, correct_song<read_new_cover>, {}},
      {verb::delete_,
       "/api/v1/songs/{id}/cover",
       kUploader,
       correct_song<without_body<Correction::SetCover>>,
       {}},
      {verb::get, "/api/v1/songs/{id}/lyrics", kLogIn, get_song_lyrics, {}},
      {verb::put, "/api/v1/songs/{id}/lyrics", kUploader, correct_song<read_new_lyrics>, {}},
      {verb::delete_,
       "/api/v1/songs/{id}/lyrics",
       kUploader,
       correct_song<without_body<Correction::SetLyrics>>,
       {}},
      {verb::get, "/api/v1/removed", kUploader, get_removed_songs, {"limit", "cursor"}},
      {verb::patch, "/api/v1/albums/{id}", kUploader, correct_album<read_tag_edits<true>>, {}},
      {verb::delete_, "/api/v1/albums/{id}", kUploader, correct_album<without_body<Correction::Remove>>, {}},
      {verb::post,
       "/api/v1/albums/{id}/restore",
       kUploader,
       correct_album<without_body<Correction::Restore>>,
       {}},
      {verb::put, "/api/v1/albums/{id}/cover", kUploader, correct_album<read_new_cover>, {}},
      {verb::delete_,
       "/api/v1/albums/{id}/cover",
       kUploader,
       correct_album<without_body<Correction::SetCover>>,
       {}},
      {verb::get, "/api/v1/albums/{id}/loudness", kLogIn, get_album_loudness, {}},
  };
}

}  // namespace kadenza::views
