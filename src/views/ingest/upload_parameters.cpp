// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/ingest/upload_parameters.hpp"

#include <limits>

#include <fmt/format.h>

#include "core/lyrics.hpp"
#include "core/percent_encoding.hpp"
#include "rules/ingest/known_files.hpp"
#include "views/request.hpp"

namespace kadenza::views {
namespace {

using core::Errc;
using core::fail;

core::Result<void> set_override(core::TagOverrides& overrides, std::string_view name, std::string value) {
  const auto number = [&](std::optional<std::uint16_t>& field) -> core::Result<void> {
    KADENZA_TRY(const auto parsed, parse_number(name, value, 0, 65535));
    field = static_cast<std::uint16_t>(parsed);
    return {};
  };
  if (!is_clean_utf8(value))
    return fail(Errc::kInvalidArgument, "The field " + std::string(name) + " is not UTF-8.");
  if (name == "track") return number(overrides.track);
  if (name == "disc") return number(overrides.disc);
  if (name == "year") return number(overrides.year);
  if (name == "title") overrides.title = value;
  if (name == "artist") overrides.artist = value;
  if (name == "album") overrides.album = value;
  if (name == "album_artist") overrides.album_artist = value;
  if (name == "genre") {
    if (!overrides.genres) overrides.genres.emplace();
    if (overrides.genres->size() < core::kTagListMax) overrides.genres->push_back(std::move(value));
  }
  return {};
}

/// "NAME=VALUE".
core::Result<void> set_tag_field(core::TagValues& fields, std::string_view text) {
  const auto name = text.substr(0, text.find('='));
  const auto* const field = core::find_tag_field(name);
  core::Tags scratch;
  if (field == nullptr || name == text || !field->set(scratch, text.substr(name.size() + 1)))
    return fail(Errc::kInvalidArgument,
                "The parameter tag must be NAME=VALUE, with a tag's name and a value of its type.");
  fields[std::string(name)] = text.substr(name.size() + 1);
  return {};
}

core::Result<void> add_previous(core::TagOverrides& overrides, std::string_view text) {
  constexpr std::size_t kPreviousFilesMax = 64;
  auto file = rules::ingest::decode_previous_file(text);
  if (!file || overrides.previous.size() == kPreviousFilesMax)
    return fail(Errc::kInvalidArgument,
                "The parameter previous must be the source of an earlier upload, at most 64 times.");
  overrides.previous.push_back(std::move(*file));
  return {};
}

template <class T>
core::Result<void> set_number(T& field, std::string_view name, std::string_view value,
                              std::uint64_t largest = std::numeric_limits<T>::max()) {
  KADENZA_TRY(const auto parsed, parse_number(name, value, 0, largest));
  field = static_cast<T>(parsed);
  return {};
}

}  // namespace

core::Result<void> UploadParameters::take(std::string_view name, std::string value) {
  KADENZA_TRY_VOID(set_override(overrides, name, value));
  if (name == "tag") return set_tag_field(overrides.fields, value);
  if (name == "cover_bytes") return set_number(cover_bytes, name, value, rules::ingest::kFolderCoverBytesMax);
  if (name == "lyrics_bytes") return set_number(lyrics_bytes, name, value, core::kLyricsBytesMax);
  if (name == "start") return set_number(range.start, name, value);
  if (name == "end") return set_number(range.end, name, value);
  if (name == "artist_picture_bytes")
    return set_number(artist_picture_bytes, name, value, rules::ingest::kFolderCoverBytesMax);
  if (name == "previous") return add_previous(overrides, value);
  if (name == "match" && value == "copy") overrides.match = core::Matching::kCopy;
  if (name == "match" && value == "recording") overrides.match = core::Matching::kRecording;
  if (name == "match" && value == "exact") overrides.match = core::Matching::kExact;
  if (name == "upgrade") overrides.upgrade = value == "1";
  if (name == "guess") guess = value == "1";
  if (name == "update") overrides.update = value == "1";
  if (name == "restore") overrides.restore = value == "1";
  if (name == "clear" && value == "cover") overrides.cover.emplace();
  if (name == "clear" && value == "lyrics") overrides.lyrics.emplace();
  if (name == "path") path = value;
  if (name == "image") image = value;
  if (name == "encoding" && !value.empty()) {
    KADENZA_TRY_VOID(rules::ingest::check_encoding(value));
    overrides.encoding = value;
  }
  if (name == "replace") {
    overrides.replace = core::SongId::parse(value);
    if (!overrides.replace)
      return fail(Errc::kNotFound, core::message("song_id_unknown", "There is no song with this id."));
  }
  return {};
}

std::string upload_query(const rules::ingest::PlannedSong& song) {
  std::vector<std::string> parameters;
  const auto add = [&parameters](std::string_view name, std::string_view value) {
    parameters.push_back(fmt::format("{}={}", name, core::percent_encoded(value)));
  };
  if (!song.encoding.empty()) add("encoding", song.encoding);
  for (const auto& [name, value] : rules::ingest::planned_values(song))
    add("tag", fmt::format("{}={}", name, value));
  if (song.cut) add("start", std::to_string(song.cut->start));
  if (song.cut) add("end", std::to_string(song.cut->end));
  if (song.from_manifest && !song.cover) add("clear", "cover");
  if (song.from_manifest && !song.lyrics) add("clear", "lyrics");
  return fmt::format("{}", fmt::join(parameters, "&"));
}

}  // namespace kadenza::views
