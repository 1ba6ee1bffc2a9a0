// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/tag_rules.hpp"

#include <type_traits>

#include <fmt/format.h>

#include "core/message_ids.hpp"
#include "core/tag_fields.hpp"
#include "core/text.hpp"
#include "rules/ingest/pattern.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

template <class MaybeConstTags, class Visit>
void for_each_name(MaybeConstTags& tags, Visit visit) {
  const auto visit_texts = [&visit]<class Value>(Value& value) {
    if constexpr (std::is_same_v<std::remove_const_t<Value>, std::string>) {
      visit(value);
    } else if constexpr (std::is_same_v<std::remove_const_t<Value>, std::vector<std::string>>) {
      for (auto& text : value) visit(text);
    }
  };
  for (const auto& field : core::tag_fields()) {
    if (field.is(core::TagField::kName)) field.visit(tags, visit_texts);
  }
}

// "Untitled" and "Unknown" are also real titles of songs and albums, so they stay there.
bool is_placeholder_title(std::string_view title) {
  static const NamePattern title_pattern(
      u"[<\\[(]?(?:(?:\\d{1,3}[ ._-]*)?(?:audio ?)?(?:track|pista(?: de audio)?|piste(?: "
      u"audio)?|titel|traccia|faixa|"
      u"spår|spor|raita|ścieżka|дорожка|трек|トラック|曲目|音轨|트랙)[ ._#-]*(?:no\\.? ?)?\\d{1,3}|"
      u"unknown (?:title|track)|no title|título desconocido)[>\\])]?|<unknown>");
  return title_pattern.match(core::trimmed(title, core::kWhitespace)).has_value();
}

bool is_placeholder_artist(std::string_view artist) {
  static const NamePattern artist_pattern(
      u"[<\\[(]?(?:unknown(?: artist)?|no artist|new artist|artist|(?:artista|intérprete) "
      u"(?:desconocido|desconhecido|sconosciuto)|desconocido|(?:artiste|interprète) inconnu|unbekannter "
      u"(?:künstler|interpret)|onbekende artiest|okänd artist|nieznany wykonawca|неизвестный исполнитель|"
      u"неизвестен|未知艺术家|未知的演出者|不明なアーティスト|アーティスト情報なし|알 수 없는 "
      u"(?:음악가|아티스트))[>\\])]?");
  return artist_pattern.match(core::trimmed(artist, core::kWhitespace)).has_value();
}

/// Windows Media Player appends the time of the rip.
bool is_placeholder_album(std::string_view album) {
  static const NamePattern album_pattern(
      u"[<\\[(]?(?:unknown (?:album|title|disc)|no (?:album|title)|new title|[áa]lbum "
      u"(?:desconocido|desconhecido|sconosciuto|inconnu)|unbekanntes album|onbekend album|okänt album|"
      u"nieznany album|неизвестный альбом|未知专辑|未知唱片集|不明なアルバム|アルバム情報なし|알 수 없는 "
      u"앨범)[>\\])]?"
      u"(?: \\(\\d[^)]*\\))?|[<\\[]unknown[>\\]]");
  return album_pattern.match(core::trimmed(album, core::kWhitespace)).has_value();
}

}  // namespace

std::vector<std::string> legacy_texts(const core::Tags& tags) {
  std::vector<std::string> texts;
  core::Tags names = tags;
  names.comment.clear();  // often written by another program, in another encoding
  for_each_name(names, [&texts](const std::string& text) {
    if (auto bytes = legacy_bytes(text)) texts.push_back(std::move(*bytes));
  });
  return texts;
}

std::vector<std::string> legacy_lines(std::string_view text) {
  constexpr std::size_t kLinesMax = 30;
  std::vector<std::string> lines;
  while (!text.empty() && lines.size() < kLinesMax) {
    if (auto bytes = legacy_bytes(core::trimmed(take_line(text), core::kWhitespace)))
      lines.push_back(std::move(*bytes));
  }
  return lines;
}

std::string recoded(std::string_view text, const std::string& encoding) {
  const auto bytes = legacy_bytes(text);
  return bytes ? decode_legacy(*bytes, encoding) : std::string(text);
}

core::Tags recoded(core::Tags tags, const std::string& encoding) {
  for_each_name(tags, [&encoding](std::string& text) { text = recoded(text, encoding); });
  return tags;
}

core::Tags without_placeholders(core::Tags tags) {
  if (is_placeholder_title(tags.title)) tags.title = tags.title_sort = "";
  if (is_placeholder_album(tags.album)) tags.album = tags.album_sort = "";
  if (is_placeholder_artist(tags.album_artist)) {
    tags.album_artist = tags.album_artist_sort = "";
    tags.album_artists.clear();
  }
  if (is_placeholder_artist(tags.artist)) {
    tags.artist = tags.album_artist;
    tags.artist_sort.clear();
    tags.artists.clear();
  }
  std::erase_if(tags.genres, [](const std::string& genre) {
    const auto name = core::lower_ascii(genre);
    return name == "unknown" || name == "<unknown>" || name == "unknown genre" || name == "genre";
  });
  return tags;
}

core::Tags usable_tags(const core::Tags& tags) {
  core::Tags usable = without_placeholders(tags);
  if (usable.title.empty() == usable.artist.empty()) return usable;
  if (usable.title.empty()) usable.title = tags.title;
  if (usable.artist.empty()) usable.artist = tags.artist;
  return usable;
}

std::optional<core::Message> placeholder_warning(const core::Tags& tags) {
  const bool in_title = is_placeholder_title(tags.title);
  if (!in_title && !is_placeholder_artist(tags.artist)) return std::nullopt;
  return core::message(core::message_ids::kTagIsPlaceholder,
                       "“{}” is a placeholder; --guess takes the name from the path",
                       in_title ? tags.title : tags.artist);
}

core::Message describe_doubt(const DetectedEncoding& detected) {
  std::vector<std::string> readings;
  readings.reserve(detected.candidates.size());
  for (const auto& [name, sample] : detected.candidates)
    readings.push_back(fmt::format("{} “{}”", name, sample));
  return core::message("encoding_ambiguous", "the text encoding is ambiguous: {}; choose one with --encoding",
                       fmt::join(readings, ", "));
}

}  // namespace kadenza::rules::ingest
