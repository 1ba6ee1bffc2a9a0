// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/song_columns.hpp"

#include <algorithm>
#include <utility>

#include <unicode/normalizer2.h>
#include <unicode/unistr.h>

#include "core/check.hpp"
#include "core/identity.hpp"

namespace kadenza::services::listeners {
namespace {

/// A small library is not worth reading again.
constexpr std::size_t kDeadRowsTolerated = 1'000;

bool is_plain_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80 && c != '`'; });
}

std::string without_accents(std::string text) {
  if (is_plain_ascii(text)) return text;
  UErrorCode status = U_ZERO_ERROR;
  const auto* decomposer = icu::Normalizer2::getNFDInstance(status);
  KADENZA_CHECK(U_SUCCESS(status));
  const auto decomposed = decomposer->normalize(icu::UnicodeString::fromUTF8(text), status);
  icu::UnicodeString letters;
  for (std::int32_t i = 0; i < decomposed.length(); ++i) {
    if (decomposed[i] < 0x300 || decomposed[i] > 0x36f) letters.append(decomposed[i]);
  }
  text.clear();
  letters.toUTF8String(text);
  return text;
}

template <class Id>
std::uint32_t interned(const Id& id, std::vector<Id>& ids, std::unordered_map<Id, std::uint32_t>& indexes) {
  const auto [entry, added] = indexes.try_emplace(id, static_cast<std::uint32_t>(ids.size()));
  if (added) ids.push_back(id);
  return entry->second;
}

}  // namespace

std::string SongColumns::comparable(std::string_view text) {
  return is_plain_ascii(text) ? core::normalise(text) : core::normalise(core::fold_apostrophes(text));
}

bool SongColumns::add_column(const Field* field, bool for_sorting) {
  if (field == nullptr || field->is_annotation()) return false;
  if (field->number != nullptr) return numbers_.try_emplace(field).second;
  return (for_sorting && field->type == Field::Type::kText ? sort_keys_ : texts_).try_emplace(field).second;
}

void SongColumns::prepare(const rules::smart::Rules& rules) {
  // The usual fields come with the first pass over the catalogue, so that few rules need another.
  for (const auto* name : {"title", "artist", "album", "genre", "addedbyme", "year", "dateadded", "duration"})
    add_column(rules::smart::find_field(name), false);
  add_column(rules::smart::find_field("title"), true);
  bool added = false;
  rules.root.visit([&](const rules::smart::Rule& rule) { added |= add_column(rule.field, false); });
  for (const auto& key : rules.sort) added |= add_column(key.field, true);
  if (added || rows_.size() > 2 * row_of_slot_.size() + kDeadRowsTolerated) clear_rows();
}

void SongColumns::clear_rows() {
  SongColumns empty;
  for (const auto& column : numbers_) empty.numbers_.try_emplace(column.first);
  for (const auto& column : texts_) empty.texts_.try_emplace(column.first);
  for (const auto& column : sort_keys_) empty.sort_keys_.try_emplace(column.first);
  *this = std::move(empty);
}

void SongColumns::apply(const core::SongChanges& changes) {
  for (const auto slot : changes.emptied) empty_slot(slot);
  for (const auto& written : changes.written) {
    empty_slot(written.slot);
    append(written.slot, written.song);
  }
  last_change_ = changes.last;
}

void SongColumns::empty_slot(std::uint32_t slot) {
  if (const auto entry = row_of_slot_.extract(slot)) rows_[entry.mapped()].state = State::kDead;
}

void SongColumns::append(std::uint32_t slot, const core::Song& song) {
  row_of_slot_.emplace(slot, static_cast<Row>(rows_.size()));
  Basics& row = rows_.emplace_back();
  row.id = song.id;
  if (const auto album = song.album_id()) row.album = interned(*album, albums_, album_indexes_);
  row.artist = interned(song.artist_id(), artists_, artist_indexes_);
  row.disc_and_track = std::uint32_t{song.tags.disc} << 16U | song.tags.track;
  row.duration_ms = static_cast<std::uint32_t>(song.properties.duration.count());
  if (song.missing) row.state = State::kMissing;

  for (auto& [field, column] : numbers_) column.push_back(field->number(song));
  for (auto& [field, column] : texts_) {
    std::string joined = "\n";
    for (const auto& value : field->texts(song)) joined.append(comparable(value)).push_back('\n');
    column.push_back(joined.size() == 1 ? std::string_view("\n\n") : joined);
  }
  for (auto& [field, column] : sort_keys_) {
    const auto values = field->texts(song);
    column.push_back(values.empty() ? std::string() : without_accents(comparable(values.front())));
  }
}

}  // namespace kadenza::services::listeners
