// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/cue_sheet.hpp"

#include <array>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "core/text.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

/// Editors and web pages indent with no-break spaces.
std::string_view skip_blanks(std::string_view text) {
  for (text = core::trimmed(text, core::kWhitespace); text.starts_with("\u00a0");
       text = core::trimmed(text, core::kWhitespace))
    text.remove_prefix(2);
  return text;
}

std::string take_keyword(std::string_view& line) {
  line = skip_blanks(line);
  const auto word = line.substr(0, std::min(line.find_first_of(" \t\""), line.find("\u00a0")));
  line = skip_blanks(line.substr(word.size()));
  return core::lower_ascii(word);
}

/// Sheets have no escapes, so quotes within the outer ones belong to the text.
std::string unquoted(std::string_view value) {
  if (!value.starts_with('"')) return std::string(value);
  value.remove_prefix(1);
  return std::string(core::trimmed(value.substr(0, value.rfind('"')), core::kWhitespace));
}

std::uint16_t cue_number(std::string_view text) {
  std::uint16_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

/// "MM:SS:FF"; the minutes may exceed 99.
std::optional<std::uint32_t> cue_time(std::string_view text) {
  std::array<std::uint16_t, 3> parts{};
  const char* at = text.data();
  const char* const end = at + text.size();
  for (std::uint16_t& part : parts) {
    if (at != text.data()) {
      if (at == end || *at != ':') return std::nullopt;
      ++at;
    }
    const auto read = std::from_chars(at, end, part);
    if (read.ec != std::errc{}) return std::nullopt;
    at = read.ptr;
  }
  if (at != end || parts[1] >= 60 || parts[2] >= kCueFramesPerSecond) return std::nullopt;
  return (parts[0] * 60U + parts[1]) * kCueFramesPerSecond + parts[2];
}

class CueParser {
 public:
  core::Result<std::vector<CueFile>> parse(std::string_view text) {
    while (!text.empty()) {
      ++line_;
      KADENZA_TRY_VOID(read_line(take_line(text)));
    }
    KADENZA_TRY_VOID(end_track());
    std::erase_if(files_, [](const CueFile& file) { return file.tracks.empty(); });
    if (files_.empty()) return core::fail(core::Errc::kInvalidArgument, "it lists no audio track");
    for (CueFile& file : files_) {
      file.tracks.front().range.start = 0;
      for (CueTrack& track : file.tracks) track.tags.track_total = count_;
    }
    return std::move(files_);
  }

 private:
  struct OpenTrack {
    core::Tags tags;
    bool is_audio = true;
    std::optional<std::uint32_t> start;
    std::size_t file = 0;
  };

  std::unexpected<core::Error> wrong(std::string_view why) const {
    return core::fail(core::Errc::kInvalidArgument, fmt::format("line {}: {}", line_, why));
  }

  core::Result<void> read_line(std::string_view line) {
    auto keyword = take_keyword(line);
    if (keyword == "track") return begin_track(line);
    if (keyword == "index") return read_index(line);
    if (keyword == "file") {
      const auto type = line.find_last_of(" \t");
      files_.push_back(
          {unquoted(line.starts_with('"') ? line : core::trimmed(line.substr(0, type), core::kWhitespace)),
           {}});
    } else if (keyword == "rem") {
      keyword = take_keyword(line);
      read_remark(keyword, unquoted(line));
    } else {
      read_name(keyword, unquoted(line));
    }
    return {};
  }

  void read_name(std::string_view keyword, const std::string& value) {
    core::Tags& tags = track_ ? track_->tags : album_;
    if (value.empty()) return;
    if (keyword == "title") (track_ ? tags.title : tags.album) = value;
    if (keyword == "performer") tags.artist = value;
    if (keyword == "performer" && !track_) tags.album_artist = value;
    if (keyword == "songwriter") tags.composers = {value};
    if (keyword == "isrc") tags.isrc = value;
  }

  void read_remark(std::string_view keyword, const std::string& value) {
    core::Tags& tags = track_ ? track_->tags : album_;
    if (value.empty()) return;
    if (keyword == "genre") tags.genres = {value};
    if (keyword == "composer") tags.composers = {value};
    if (keyword == "discnumber") tags.disc = cue_number(value);
    if (keyword == "totaldiscs") tags.disc_total = cue_number(value);
    if (keyword != "date" && keyword != "year") return;
    for (std::size_t at = 0; at + 4 <= value.size() && tags.year == 0; ++at) {
      const auto year = cue_number(std::string_view(value).substr(at, 4));
      if (year >= 1000 && year < 2200) tags.year = year;
    }
  }

  core::Result<void> begin_track(std::string_view line) {
    const auto number = cue_number(take_keyword(line));
    KADENZA_TRY_VOID(end_track());
    if (files_.empty()) return wrong("TRACK comes before any FILE");
    if (count_ == kCueTracksMax)
      return wrong(fmt::format("a cue sheet can have at most {} tracks", kCueTracksMax));
    track_.emplace(OpenTrack{album_, !take_keyword(line).starts_with("mode"), std::nullopt, 0});
    track_->tags.track = number;
    return {};
  }

  core::Result<void> read_index(std::string_view line) {
    if (cue_number(take_keyword(line)) != 1) return {};
    if (!track_) return wrong("INDEX comes before any TRACK");
    if (track_->start) return wrong("the track has INDEX 01 twice");
    track_->start = cue_time(take_keyword(line));
    track_->file = files_.size() - 1;
    if (!track_->start) return wrong("the time must be minutes:seconds:frames, with at most 74 frames");
    const auto& earlier = files_.back().tracks;
    if (track_->is_audio && !earlier.empty() && earlier.back().range.start >= *track_->start)
      return wrong("the track does not start after the one before it");
    return {};
  }

  core::Result<void> end_track() {
    if (!track_ || !track_->is_audio) return {};
    if (!track_->start) return wrong(fmt::format("track {} has no INDEX 01", track_->tags.track));
    auto& tracks = files_[track_->file].tracks;
    if (!tracks.empty()) tracks.back().range.end = *track_->start;
    tracks.push_back({std::move(track_->tags), {*track_->start, 0}});
    ++count_;
    return {};
  }

  std::vector<CueFile> files_;
  core::Tags album_;
  std::optional<OpenTrack> track_;
  std::size_t line_ = 0;
  std::uint16_t count_ = 0;
};

}  // namespace

core::Result<std::vector<CueFile>> parse_cue_sheet(std::string_view text) {
  return CueParser().parse(text);
}

}  // namespace kadenza::rules::ingest
