// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/tags.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <string_view>

#include <taglib/aifffile.h>
#include <taglib/apefile.h>
#include <taglib/asffile.h>
#include <taglib/flacfile.h>
#include <taglib/id3v1genres.h>
#include <taglib/id3v2framefactory.h>
#include <taglib/mp4file.h>
#include <taglib/mpcfile.h>
#include <taglib/mpegfile.h>
#include <taglib/oggflacfile.h>
#include <taglib/opusfile.h>
#include <taglib/tpropertymap.h>
#include <taglib/vorbisfile.h>
#include <taglib/wavfile.h>
#include <taglib/wavpackfile.h>

#include "services/media/messages.hpp"
#include "services/media/worker/cover.hpp"
#include "services/media/worker/tag_stream.hpp"

namespace kadenza::services::media {
namespace {

using core::AudioFormat;

std::string utf8(const TagLib::String& text) {
  return text.to8Bit(true);
}

std::string_view trimmed(std::string_view text) {
  const auto begin = text.find_first_not_of(" \t\r\n");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t\r\n") - begin + 1);
}

/// The number at the start of a text; 0 when there is none or it is out of range.
std::uint16_t leading_number(std::string_view text) {
  text = trimmed(text);
  std::uint16_t value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc{}) return 0;
  return value;
}

/// Calls `add` for each part of a text that holds several values.
template <class F>
void for_each_part(std::string_view text, F add) {
  constexpr std::array<std::string_view, 3> kSeparators{";", "|", " / "};
  while (!text.empty()) {
    auto end = text.size(), next = text.size();
    if (const auto nul = text.find('\0'); nul != std::string_view::npos) end = nul, next = nul + 1;
    for (const auto separator : kSeparators) {
      if (const auto at = text.find(separator); at < end) end = at, next = at + separator.size();
    }
    if (const auto part = trimmed(text.substr(0, end)); !part.empty()) add(part);
    text = text.substr(next);
  }
}

/// ID3v1's numbers, also in the forms "17", "(17)" and "(17)Rock" of ID3v2.
std::string genre_name(std::string_view genre) {
  auto number = genre;
  if (number.starts_with('(')) {
    const auto close = number.find(')');
    if (close == std::string_view::npos) return std::string(genre);
    if (close + 1 < number.size()) return genre_name(trimmed(number.substr(close + 1)));
    number = number.substr(1, close - 1);
  }
  const bool numeric = !number.empty() && number.size() <= 3 &&
                       std::ranges::all_of(number, [](char c) { return c >= '0' && c <= '9'; });
  if (!numeric) return std::string(genre);
  const auto name = TagLib::ID3v1::genre(leading_number(number));
  return name.isEmpty() ? std::string(genre) : utf8(name);
}

class Properties {
 public:
  explicit Properties(const TagLib::PropertyMap& map) : map_(map) {}

  /// All values of the first of `keys` that has any.
  TagLib::StringList values(std::initializer_list<const char*> keys) const {
    for (const auto* key : keys) {
      const auto found = map_.find(key);
      if (found != map_.end() && !found->second.isEmpty()) return found->second;
    }
    return {};
  }

  std::string text(std::initializer_list<const char*> keys) const {
    std::string joined;
    for (const auto& value : values(keys)) {
      if (!joined.empty()) joined += "; ";
      joined += utf8(value);
      if (joined.size() > kTextBytesMax) break;
    }
    return joined;
  }

  std::uint16_t number(std::initializer_list<const char*> keys) const { return leading_number(text(keys)); }

  /// The first plausible year in a date of any order: "1999-04-12", "12.04.1999", "April 1999", "19990412".
  std::uint16_t year(std::initializer_list<const char*> keys) const {
    constexpr const char* kDigits = "0123456789";
    for (const auto* key : keys) {
      const auto date = text({key});
      for (auto at = date.find_first_of(kDigits); at != std::string::npos;) {
        const auto end = date.find_first_not_of(kDigits, at);
        const auto digits = std::string_view(date).substr(at, end - at);
        const auto first = leading_number(digits.substr(0, 4));
        const auto last = digits.size() == 8 ? leading_number(digits.substr(4)) : std::uint16_t{0};
        if (last >= 1900 && last < 2200) return last;
        if (first >= 1000 && first < 2200) return first;
        at = date.find_first_of(kDigits, end);
      }
    }
    return 0;
  }

  /// "3" or "3/12".
  void number_of(std::initializer_list<const char*> keys, std::initializer_list<const char*> total_keys,
                 std::uint16_t& number, std::uint16_t& total) const {
    const auto both = text(keys);
    number = leading_number(both);
    if (const auto slash = both.find('/'); slash != std::string::npos)
      total = leading_number(std::string_view(both).substr(slash + 1));
    if (total == 0) total = leading_number(text(total_keys));
  }

  std::vector<std::string> list(const char* key) const {
    std::vector<std::string> parts;
    for (const auto& value : values({key})) {
      for_each_part(utf8(value), [&](std::string_view part) {
        if (parts.size() < kListMax) parts.emplace_back(part);
      });
      if (parts.size() == kListMax) break;
    }
    return parts;
  }

 private:
  const TagLib::PropertyMap& map_;
};

/// "B2", "B-2" or "B" alone: each side of a record counts as a disc.
void read_vinyl_position(std::string_view text, core::Tags& tags) {
  text = trimmed(text);
  const int side = text.empty() ? 0 : (text.front() | 0x20) - 'a' + 1;
  if (side < 1 || side > 26) return;
  tags.track = text.size() == 1 ? 1 : leading_number(text.substr(text[1] == '-' || text[1] == '.' ? 2 : 1));
  if (tags.track == 0) return;
  tags.disc = static_cast<std::uint16_t>(side);
  tags.disc_total = tags.track_total = 0;
}

core::Tags to_tags(const TagLib::PropertyMap& map) {
  const Properties properties(map);
  core::Tags tags;
  tags.title = properties.text({"TITLE"});
  tags.artist = properties.text({"ARTIST"});
  tags.album = properties.text({"ALBUM"});
  tags.album_artist = properties.text({"ALBUMARTIST", "ALBUM ARTIST", "ALBUM_ARTIST"});
  if (trimmed(tags.artist).empty()) tags.artist = tags.album_artist;
  properties.number_of({"TRACKNUMBER", "TRACK"}, {"TRACKTOTAL", "TOTALTRACKS"}, tags.track, tags.track_total);
  properties.number_of({"DISCNUMBER", "DISC"}, {"DISCTOTAL", "TOTALDISCS"}, tags.disc, tags.disc_total);
  if (tags.track == 0) read_vinyl_position(properties.text({"TRACKNUMBER", "TRACK"}), tags);
  tags.year = properties.year({"DATE", "YEAR", "ORIGINALDATE", "DATE_RELEASED", "DATE_RECORDED"});
  for (const auto& genre : properties.list("GENRE")) tags.genres.push_back(genre_name(genre));
  tags.composers = properties.list("COMPOSER");
  tags.bpm = properties.number({"BPM", "TEMPO"});
  tags.isrc = properties.text({"ISRC"});
  tags.musicbrainz_recording = properties.text({"MUSICBRAINZ_TRACKID"});
  tags.compilation = properties.number({"COMPILATION"}) == 1;
  return tags;
}

/// TagLib gives the properties of a file's first tag alone, which may say no more than how loud to play it:
/// title, artist and the like are then taken from the others.
template <class File>
TagLib::PropertyMap properties_of(const File& file) {
  auto properties = file.properties();
  const TagLib::Tag& all_tags = *file.tag();
  const auto common = all_tags.TagLib::Tag::properties();
  for (const auto& [key, values] : common) {
    if (properties[key].toString().isEmpty()) properties.replace(key, values);
  }
  return properties;
}

template <class File>
TagsAndCover read_with(File&& file, const AudioFile& audio) {
  TagsAndCover read;
  if (!file.isValid() || file.tag() == nullptr) return read;
  read.tags = to_tags(properties_of(file));
  if constexpr (requires { read_cover(file); }) {
    read.cover = read_cover(file);
  } else {
    read.cover = read_cover(audio.context());
  }
  return read;
}

TagsAndCover read_with_ffmpeg(const AudioFile& audio) {
  TagLib::PropertyMap properties;
  for (const AVDictionary* tags : {audio.stream().metadata, audio.context().metadata}) {
    for (const AVDictionaryEntry* tag = nullptr;
         (tag = av_dict_get(tags, "", tag, AV_DICT_IGNORE_SUFFIX)) != nullptr;) {
      properties.replace(TagLib::String(tag->key, TagLib::String::UTF8),
                         TagLib::String(tag->value, TagLib::String::UTF8));
    }
  }
  return {to_tags(properties), read_cover(audio.context())};
}

}  // namespace

TagsAndCover read_tags(FileSource& source, const AudioFile& audio) {
  TagStream stream(source);
  auto* const frames = TagLib::ID3v2::FrameFactory::instance();
  switch (audio.format()) {
    case AudioFormat::kMp3:
    case AudioFormat::kMp2:
    case AudioFormat::kAdts:
      return read_with(TagLib::MPEG::File(&stream, frames, false), audio);
    case AudioFormat::kFlac:
      return read_with(TagLib::FLAC::File(&stream, frames, false), audio);
    case AudioFormat::kVorbis:
      return read_with(TagLib::Ogg::Vorbis::File(&stream, false), audio);
    case AudioFormat::kOpus:
      return read_with(TagLib::Ogg::Opus::File(&stream, false), audio);
    case AudioFormat::kAac:
    case AudioFormat::kAlac:
      return read_with(TagLib::MP4::File(&stream, false), audio);
    case AudioFormat::kWav:
      return read_with(TagLib::RIFF::WAV::File(&stream, false), audio);
    case AudioFormat::kAiff:
      return read_with(TagLib::RIFF::AIFF::File(&stream, false), audio);
    case AudioFormat::kWavPack:
      return read_with(TagLib::WavPack::File(&stream, false), audio);
    case AudioFormat::kApe:
      return read_with(TagLib::APE::File(&stream, false), audio);
    case AudioFormat::kWma:
      return read_with(TagLib::ASF::File(&stream, false), audio);
    case AudioFormat::kMusepack:
      return read_with(TagLib::MPC::File(&stream, false), audio);
    case AudioFormat::kOggFlac:
      return read_with(TagLib::Ogg::FLAC::File(&stream, false), audio);
    case AudioFormat::kDsf:
    case AudioFormat::kWebM:
    case AudioFormat::kMatroska:
      return read_with_ffmpeg(audio);
  }
  return {};
}

}  // namespace kadenza::services::media
