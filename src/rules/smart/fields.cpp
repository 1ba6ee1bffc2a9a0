// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/smart/fields.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <utility>
#include <variant>

#include "core/accounts.hpp"
#include "core/date_added.hpp"
#include "core/tag_fields.hpp"

namespace kadenza::rules::smart {
namespace {

using Texts = Field::Texts;
using Type = Field::Type;
using Source = Field::Source;
using Part = Field::Part;

constexpr double kNotGiven = std::numeric_limits<double>::quiet_NaN();

Field text_field(std::string_view name, Field::TextsOf texts) {
  return {name, Type::kText, Source::kSong, std::move(texts)};
}

Field number_field(std::string_view name, Field::NumberOf number, Type type = Type::kNumber,
                   Source source = Source::kSong) {
  return {name, type, source, nullptr, std::move(number)};
}

Field annotation_field(std::string_view name, Source source, Part part) {
  const bool dated = part == Part::kDateLoved || part == Part::kLastPlayed;
  const Type type = part == Part::kLoved ? Type::kFlag : dated ? Type::kDate : Type::kNumber;
  return {name, type, source, nullptr, nullptr, part};
}

/// Makes the field for a tag from the type of its member.
struct FieldOfTag {
  const core::TagField& tag;

  Field operator()(std::string core::Tags::*member) const {
    if (tag.is(core::TagField::kDate)) {
      return number_field(
          tag.rule_name, [member](const core::Song& song) { return date_value(song.tags.*member); },
          Type::kDate);
    }
    return text_field(tag.rule_name, [member](const core::Song& song) { return Texts{song.tags.*member}; });
  }
  Field operator()(Texts core::Tags::*member) const {
    return text_field(tag.rule_name, [member](const core::Song& song) { return song.tags.*member; });
  }
  Field operator()(std::uint16_t core::Tags::*member) const {
    return number_field(tag.rule_name,
                        [member](const core::Song& song) -> double { return song.tags.*member; });
  }
  Field operator()(std::optional<double> core::ReplayGain::*member) const {
    return number_field(tag.rule_name, [member](const core::Song& song) {
      return (song.tags.replay_gain.*member).value_or(kNotGiven);
    });
  }
  Field operator()(bool core::Tags::*member) const {
    return number_field(
        tag.rule_name, [member](const core::Song& song) { return song.tags.*member ? 1.0 : 0.0; },
        Type::kFlag);
  }
};

template <auto Member>
double audio_property(const core::Song& song) {
  return song.properties.*Member;
}

/// The whole credit, and each artist in it.
Texts with_each(std::string_view credit, Texts each) {
  each.emplace(each.begin(), credit);
  return each;
}

/// "Teo Lind (violin)" is also "Teo Lind".
Texts performers_of(const core::Song& song) {
  Texts names = song.tags.performers;
  for (const auto& credit : song.tags.performers) {
    if (credit.ends_with(')')) names.push_back(credit.substr(0, credit.rfind(" (")));
  }
  return names;
}

/// The tag holds the ids of all artists, separated by semicolons.
Texts artist_ids_of(const core::Song& song) {
  Texts ids(1);
  for (const char c : song.tags.musicbrainz_artist) {
    if (c == ';') {
      ids.emplace_back();
    } else if (c != ' ') {
      ids.back() += c;
    }
  }
  return ids;
}

double date_added_of(const core::Song& song) {
  return static_cast<double>(core::date_added(song).time_since_epoch().count());
}

double seconds_of(const core::Song& song) {
  return static_cast<double>(std::chrono::round<std::chrono::seconds>(song.properties.duration).count());
}

double bytes_of(const core::Song& song) {
  return static_cast<double>(song.size);
}

Texts owner_of(const core::Song& song) {
  return {song.owner};
}

/// The fields of a song that are more than the plain value of a tag. They override a tag of the same rule
/// name.
std::vector<Field> computed_fields() {
  return {
      text_field("artist",
                 [](const core::Song& song) { return with_each(song.tags.artist, song.tags.artists); }),
      text_field("albumartist",
                 [](const core::Song& song) {
                   return with_each(song.tags.listed_artist(), song.tags.album_artists);
                 }),
      text_field("performer", performers_of),
      text_field("albumcomment", [](const core::Song& song) { return Texts{song.tags.album_version}; }),
      text_field("mbz_artist_id", artist_ids_of),
      text_field("filetype",
                 [](const core::Song& song) {
                   return Texts{std::string(core::file_extension(song.properties.format))};
                 }),
      text_field(
          "codec",
          [](const core::Song& song) { return Texts{std::string(core::to_string(song.properties.format))}; }),
      text_field(
          "addedby",
          [](const core::Song& song) { return Texts{std::string(core::account_name_of(song.owner))}; }),
      {"addedbyme", Type::kFlag, Source::kAddedByOwner, owner_of},

      number_field(
          "originalyear",
          [](const core::Song& song) -> double { return core::year_of_tag_date(song.tags.original_date); }),
      number_field(
          "hascoverart", [](const core::Song& song) -> double { return song.cover.has_value(); },
          Type::kFlag),
      number_field(
          "lyrics", [](const core::Song& song) -> double { return song.lyrics.has_value(); }, Type::kFlag),
      number_field(
          "missing", [](const core::Song& song) -> double { return song.missing; }, Type::kFlag),
      number_field("dateadded", date_added_of, Type::kDate),
      number_field("size", bytes_of),
      number_field("duration", seconds_of),
      number_field("bitrate",
                   [](const core::Song& song) -> double {
                     const std::uint32_t kilobits = (song.properties.bit_rate + 500) / 1000;
                     return kilobits;
                   }),
      number_field("bitdepth", audio_property<&core::AudioProperties::bits_per_sample>),
      number_field("samplerate", audio_property<&core::AudioProperties::sample_rate>),
      number_field("channels", audio_property<&core::AudioProperties::channels>),
  };
}

std::vector<Field> album_and_annotation_fields() {
  return {
      number_field("albumdateadded", date_added_of, Type::kDate, Source::kAlbumLowest),
      number_field("albumduration", seconds_of, Type::kNumber, Source::kAlbumSum),
      number_field("albumsize", bytes_of, Type::kNumber, Source::kAlbumSum),
      number_field(
          "albumsongcount", [](const core::Song&) { return 1.0; }, Type::kNumber, Source::kAlbumSum),

      annotation_field("loved", Source::kSongAnnotation, Part::kLoved),
      annotation_field("dateloved", Source::kSongAnnotation, Part::kDateLoved),
      annotation_field("rating", Source::kSongAnnotation, Part::kRating),
      annotation_field("playcount", Source::kSongAnnotation, Part::kPlayCount),
      annotation_field("lastplayed", Source::kSongAnnotation, Part::kLastPlayed),
      annotation_field("albumloved", Source::kAlbumAnnotation, Part::kLoved),
      annotation_field("albumdateloved", Source::kAlbumAnnotation, Part::kDateLoved),
      annotation_field("albumrating", Source::kAlbumAnnotation, Part::kRating),
      annotation_field("albumplaycount", Source::kAlbumAnnotation, Part::kPlayCount),
      annotation_field("albumlastplayed", Source::kAlbumAnnotation, Part::kLastPlayed),
      annotation_field("artistloved", Source::kArtistAnnotation, Part::kLoved),
      annotation_field("artistdateloved", Source::kArtistAnnotation, Part::kDateLoved),
      annotation_field("artistrating", Source::kArtistAnnotation, Part::kRating),
      annotation_field("artistplaycount", Source::kArtistAnnotation, Part::kPlayCount),
      annotation_field("artistlastplayed", Source::kArtistAnnotation, Part::kLastPlayed),
  };
}

std::vector<Field> all_fields() {
  auto all = computed_fields();
  for (auto& field : album_and_annotation_fields()) all.push_back(std::move(field));
  for (const auto& tag : core::tag_fields()) {
    if (!tag.rule_name.empty() && !std::ranges::contains(all, tag.rule_name, &Field::name))
      all.push_back(std::visit(FieldOfTag{tag}, tag.member));
  }
  return all;
}

}  // namespace

const Field* find_field(std::string_view name) {
  static const std::vector<Field> table = all_fields();
  const auto found = std::ranges::find(table, name, &Field::name);
  return found == table.end() ? nullptr : &*found;
}

double date_value(std::string_view text) {
  if (text.empty() || !core::is_tag_date(text)) return kNotGiven;
  const auto part = [text](std::size_t at) {
    return at < text.size() ? static_cast<unsigned>((text[at] - '0') * 10 + (text[at + 1] - '0')) : 1U;
  };
  const std::chrono::sys_days day(std::chrono::year(core::year_of_tag_date(text)) /
                                  std::chrono::month(part(5)) / std::chrono::day(part(8)));
  return static_cast<double>(std::chrono::milliseconds(day.time_since_epoch()).count());
}

}  // namespace kadenza::rules::smart
