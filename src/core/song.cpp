// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/song.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <utility>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "core/message_ids.hpp"
#include "core/tag_fields.hpp"
#include "core/text.hpp"

namespace kadenza::core {
namespace {

struct FormatNames {
  AudioFormat format;
  std::string_view name, content_type, extension;
};

constexpr std::array<FormatNames, 21> kFormats{{
    {AudioFormat::kMp3, "mp3", "audio/mpeg", "mp3"},
    {AudioFormat::kFlac, "flac", "audio/flac", "flac"},
    {AudioFormat::kVorbis, "vorbis", "audio/ogg", "ogg"},
    {AudioFormat::kOpus, "opus", "audio/ogg", "opus"},
    {AudioFormat::kAac, "aac", "audio/mp4", "m4a"},
    {AudioFormat::kAlac, "alac", "audio/mp4", "m4a"},
    {AudioFormat::kWav, "wav", "audio/wav", "wav"},
    {AudioFormat::kAiff, "aiff", "audio/aiff", "aiff"},
    {AudioFormat::kWavPack, "wavpack", "audio/x-wavpack", "wv"},
    {AudioFormat::kApe, "ape", "audio/x-ape", "ape"},
    {AudioFormat::kWma, "wma", "audio/x-ms-wma", "wma"},
    {AudioFormat::kMusepack, "musepack", "audio/x-musepack", "mpc"},
    {AudioFormat::kDsf, "dsf", "audio/x-dsf", "dsf"},
    {AudioFormat::kMp2, "mp2", "audio/mpeg", "mp2"},
    {AudioFormat::kAdts, "adts", "audio/aac", "aac"},
    {AudioFormat::kOggFlac, "oggflac", "audio/ogg", "oga"},
    {AudioFormat::kWebM, "webm", "audio/webm", "webm"},
    {AudioFormat::kMatroska, "matroska", "audio/x-matroska", "mka"},
    {AudioFormat::kMp4Flac, "mp4flac", "audio/mp4", "m4a"},
    {AudioFormat::kMp4Opus, "mp4opus", "audio/mp4", "m4a"},
    {AudioFormat::kMp4, "mp4", "audio/mp4", "m4a"},
}};

const FormatNames& names_of(AudioFormat format) noexcept {
  static constexpr FormatNames kUnknown{{}, "unknown", "application/octet-stream", "bin"};
  const auto found = std::ranges::find(kFormats, format, &FormatNames::format);
  return found == kFormats.end() ? kUnknown : *found;
}

/// Codes that turn the direction in which following text is read, with which a name can pass for another.
bool turns_direction(UChar32 c) {
  return (c >= 0x202A && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

bool is_control(UChar32 c) {
  const auto type = u_charType(c);
  return type == U_CONTROL_CHAR || type == U_LINE_SEPARATOR || type == U_PARAGRAPH_SEPARATOR;
}

/// Valid UTF-8 without control characters, trimmed, at most kTagTextBytesMax bytes. Joiners stay: Persian
/// words and emoji are written with them.
std::string clean_text(const std::string& raw) {
  if (raw.empty()) return {};
  auto text = icu::UnicodeString::fromUTF8(raw);
  icu::UnicodeString cleaned;
  for (int32_t i = 0; i < text.length(); i = text.moveIndex32(i, 1)) {
    const UChar32 c = text.char32At(i);
    if (!turns_direction(c)) cleaned.append(is_control(c) ? u' ' : c);
  }
  cleaned.trim();
  std::string utf8;
  cleaned.toUTF8String(utf8);
  truncate_utf8(utf8, kTagTextBytesMax);
  return utf8;
}

std::vector<std::string> clean_list(const std::vector<std::string>& raw) {
  std::vector<std::string> cleaned;
  for (const auto& item : raw) {
    if (cleaned.size() == kTagListMax) break;
    auto text = clean_text(item);
    if (!text.empty() && std::ranges::find(cleaned, text) == cleaned.end())
      cleaned.push_back(std::move(text));
  }
  return cleaned;
}

struct CleanTag {
  void operator()(std::string& text) const { text = clean_text(text); }
  void operator()(std::vector<std::string>& list) const { list = clean_list(list); }
  void operator()(std::optional<double>& real) const {
    if (real && !std::isfinite(*real)) real.reset();
  }
  void operator()(const auto& /*number*/) const {}
};

/// Cuts the values that it is given to the room that the earlier ones have left.
struct FitCredits {
  static constexpr std::size_t kFramingBytes = 4;  ///< a protobuf key and length
  std::size_t room = kCreditBytesMax;

  void operator()(std::string& text) {
    truncate_utf8(text, room - std::min(room, kFramingBytes));
    while (text.ends_with(' ')) text.pop_back();
    if (!text.empty()) room -= text.size() + kFramingBytes;
  }
  void operator()(std::vector<std::string>& list) {
    auto end = list.begin();
    for (; end != list.end() && end->size() + kFramingBytes <= room; ++end)
      room -= end->size() + kFramingBytes;
    list.erase(end, list.end());
  }
  void operator()(const auto& /*number*/) const {}
};

/// Leaves `names` empty where it says no more than `credit`.
void drop_redundant_names(std::vector<std::string>& names, const std::string& credit) {
  std::erase_if(names, [](const std::string& name) { return normalise(name).empty(); });
  if (names.size() == 1 && names.front() == credit) names.clear();
}

bool names_guests(std::string_view text) {
  return std::ranges::any_of(
      std::to_array<std::string_view>({"feat ", "feat. ", "featuring ", "ft. "}),
      [&](auto word) { return boost::beast::iequals(text.substr(0, word.size()), word); });
}

/// "Anna" for "Anna feat. Ben". A bare number is no artist: there is a band named "10 Ft. Ganja Plant".
std::string_view without_guests(std::string_view artist) {
  constexpr std::string_view kBetween = " ([";
  for (auto end = artist.find_first_of(kBetween); end != artist.npos;) {
    const auto leader = artist.substr(0, end);
    const auto word = std::min(artist.find_first_not_of(kBetween, end), artist.size());
    if (names_guests(artist.substr(word))) {
      const bool is_name =
          std::ranges::any_of(leader, [](unsigned char c) { return c >= 0x80 || std::isalpha(c) != 0; });
      return is_name ? leader : artist;
    }
    end = artist.find_first_of(kBetween, word);
  }
  return artist;
}

/// "Anna" and "Ben" for "Anna (feat. Ben)"; empty without guests. "Ben & Co" may be one band and stays whole.
std::vector<std::string> split_guests(std::string_view artist) {
  const auto leader = without_guests(artist);
  if (leader == artist) return {};
  auto guest = artist.substr(leader.size());
  const auto word = guest.find_first_not_of(" ([");
  const bool bracketed = guest.find_first_of("([") < word;
  guest.remove_prefix(guest.find(' ', word));
  if (bracketed && (guest.ends_with(')') || guest.ends_with(']'))) guest.remove_suffix(1);
  return {std::string(leader), std::string(guest)};
}

std::string qualified(const std::string& name, const std::string& qualifier) {
  return qualifier.empty() ? name : name + " (" + qualifier + ")";
}

}  // namespace

std::string_view to_string(AudioFormat format) noexcept {
  return names_of(format).name;
}
std::string_view content_type(AudioFormat format) noexcept {
  return names_of(format).content_type;
}
std::string_view file_extension(AudioFormat format) noexcept {
  return names_of(format).extension;
}

std::optional<AudioFormat> parse_audio_format(std::string_view name) noexcept {
  const auto found = std::ranges::find(kFormats, name, &FormatNames::name);
  if (found == kFormats.end()) return std::nullopt;
  return found->format;
}

std::string Tags::qualified_title() const {
  return qualified(title, title_qualifier);
}
std::string Tags::qualified_album() const {
  return qualified(album, album_qualifier);
}
SongId Tags::song_id() const {
  return core::song_id(qualified_title(), artist, qualified_album());
}

std::vector<std::string> Tags::credited_artists() const {
  return artists.empty() ? std::vector{artist} : artists;
}
std::string_view Tags::main_artist() const noexcept {
  return artists.empty() ? artist : artists.front();
}

std::string_view Tags::listed_artist() const noexcept {
  if (!album_artist.empty()) return album_artist;
  return compilation && !album.empty() ? kVariousArtists : main_artist();
}

std::vector<std::string> Tags::listed_artists() const {
  return album_artists.empty() ? std::vector{std::string(listed_artist())} : album_artists;
}

std::optional<AlbumId> Song::album_id() const {
  if (tags.album.empty()) return std::nullopt;
  return core::album_id(tags.listed_artist(), tags.qualified_album());
}

ArtistId Song::artist_id() const {
  return core::artist_id(tags.main_artist());
}
ArtistId Song::listed_artist_id() const {
  return core::artist_id(tags.album_artists.empty() ? tags.listed_artist() : tags.album_artists.front());
}

Result<Tags> checked_tags(Tags tags) {
  for (const auto& field : tag_fields()) field.visit(tags, CleanTag());
  if (tags.artists.empty()) tags.artists = clean_list(split_guests(tags.artist));
  drop_redundant_names(tags.artists, tags.artist);
  if (normalise(tags.album_artist).empty())
    tags.album_artist = clean_text(fmt::format("{}", fmt::join(tags.album_artists, "; ")));
  drop_redundant_names(tags.album_artists, tags.album_artist);
  if (!is_tag_date(tags.original_date)) tags.original_date.clear();
  FitCredits fit;
  for (const auto& field : tag_fields()) {
    if (field.group == TagField::Group::kCredits) field.visit(tags, fit);
  }

  // A name of only invisible characters normalises to nothing and would name no song.
  const bool no_title = normalise(tags.title).empty();
  const bool no_artist = normalise(tags.artist).empty();
  if (no_title && no_artist)
    return fail(Errc::kMissingTags,
                core::message("title_and_artist_missing", "title and artist are missing"));
  if (no_title)
    return fail(Errc::kMissingTags, core::message(core::message_ids::kTitleMissing, "title is missing"));
  if (no_artist)
    return fail(Errc::kMissingTags, core::message(core::message_ids::kArtistMissing, "artist is missing"));
  if (normalise(tags.album).empty()) tags.album.clear();
  if (normalise(tags.album_artist).empty()) tags.album_artist.clear();
  if (tags.album.empty()) tags.album_qualifier.clear();
  if (tags.album_artist.empty() && !tags.album.empty() && !tags.compilation && !tags.artists.empty()) {
    tags.album_artist = tags.artists.front();
  }
  return tags;
}

ReleaseType release_type_of(const Tags& tags) {
  auto type = ReleaseType::kAlbum;
  for (const std::string& value : tags.release_types) {
    for (const std::string& word : folded_words(value)) {
      const auto* name = std::ranges::find(kReleaseTypeNames, std::string_view(word));
      if (name != kReleaseTypeNames.end())
        type = std::max(type, static_cast<ReleaseType>(name - kReleaseTypeNames.begin()));
    }
  }
  if (!tags.release_types.empty()) return type;
  const auto title = ' ' + lower_ascii(tags.album);
  const auto has_note = [&title](const std::string& word) {
    return title.ends_with(" - " + word) || title.contains('(' + word + ')') ||
           title.contains('[' + word + ']');
  };
  if (has_note("live") || title.contains(" live at ") || title.contains(" live from ") ||
      title.starts_with(" live in "))
    return ReleaseType::kLive;
  if (has_note("ep") || title.ends_with(" ep")) return ReleaseType::kEp;
  return has_note("single") ? ReleaseType::kSingle : type;
}

std::uint16_t Album::original_year() const {
  std::uint16_t original = 0;
  std::from_chars(original_date.data(), original_date.data() + std::min<std::size_t>(original_date.size(), 4),
                  original);
  return original != 0 ? original : year;
}

}  // namespace kadenza::core
